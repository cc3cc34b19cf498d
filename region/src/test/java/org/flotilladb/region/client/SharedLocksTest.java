package org.flotilladb.region.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.concurrent.CompletionException;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.Busy;
import org.flotilladb.proto.RegionError;
import org.flotilladb.region.client.common.ClientException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Shared locks of several transactions, which may be released in another order than that of the commits. */
class SharedLocksTest {
    private static final byte[] PARENT = VirtualStore.bytes("a");

    private final VirtualStore cluster = new VirtualStore();
    private TransactionClient client;

    @ParameterizedTest(name = "async commit {0}")
    @ValueSource(booleans = {true, false})
    void deleteConflictsWithNewerSharedLockAfterLateRelease(boolean async) {
        client = async ? cluster.client() : cluster.twoPhaseClient(request -> false);
        Transaction older = child("older");
        Transaction newer = child("newer");
        long delayed = older.startTs();
        RegionError later = RegionError.newBuilder()
                .setBusy(Busy.newBuilder().setReason("delayed by the test"))
                .build();
        cluster.refusal = request -> request.hasCommit()
                        && request.getCommit().getStartTs() == delayed
                        && !request.getCommit().getWithPrimary()
                ? later
                : null;
        cluster.done(older.commit());
        Transaction parent = client.begin(false);
        assertNull(cluster.done(parent.get(VirtualStore.bytes("znewer"))));
        cluster.done(newer.commit());
        cluster.run(100);
        cluster.refusal = request -> null;
        cluster.run(2000);
        parent.delete(PARENT);
        CompletionException refused =
                assertThrows(CompletionException.class, () -> cluster.done(parent.commit()), "a child row exists");
        assertEquals(FailureKind.CONFLICT, ((ClientException) refused.getCause()).kind());
    }

    private Transaction child(String row) {
        Transaction child = client.begin(false);
        cluster.done(child.readTs());
        child.lockShared(PARENT);
        // The primary, in the other Region.
        child.put(VirtualStore.bytes("z" + row), VirtualStore.bytes(row));
        return child;
    }
}
