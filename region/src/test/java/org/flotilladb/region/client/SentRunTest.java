package org.flotilladb.region.client;

import static org.flotilladb.region.client.VirtualStore.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.KeyRun;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.proto.PrewriteRequest;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.store.common.StoreCounter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions with a checkpoint in the first Region, and a run from z100 to z399 that the client has packed. */
class SentRunTest {
    private static final List<byte[]> PROBED = List.of(bytes("a"), bytes("z100"), bytes("z250"), bytes("z399"));

    private final VirtualStore cluster = new VirtualStore();
    private final TransactionClient client = cluster.client();

    private static KeyRun run() {
        KeyRun run = new KeyRun(0);
        for (int i = 100; i < 400; i++) {
            run.add(bytes("z" + i), new byte[4 * i]);
        }
        return run;
    }

    private Transaction load(TransactionClient from) {
        Transaction load = from.begin(false);
        cluster.done(load.readTs());
        load.put(bytes("a"), bytes("checkpoint"));
        load.insertRun(run());
        return load;
    }

    private long probedKeysOf(Transaction reader) {
        return cluster.done(reader.getAll(PROBED)).stream()
                .filter(Objects::nonNull)
                .count();
    }

    private void assertWhole() {
        assertEquals(PROBED.size(), probedKeysOf(client.begin(false)));
        assertEquals(List.of(), cluster.lockedKeys());
    }

    private void assertFailsWithoutATrace(FailureKind kind, CompletableFuture<Void> commit) {
        CompletionException failure = assertThrows(CompletionException.class, () -> cluster.done(commit));
        assertEquals(kind, ClientException.of(failure).kind());
        cluster.run(100);
        assertEquals(List.of(), cluster.lockedKeys());
        assertEquals(0, probedKeysOf(client.begin(false)));
    }

    private static boolean hasRun(RegionRequest request) {
        return request.getPrewrite().getMutationsList().stream().anyMatch(key -> key.getKind() == MutationKind.RUN);
    }

    @Test
    void runIsAnOrdinaryCommit() {
        Transaction earlier = client.begin(false);
        assertEquals(0, probedKeysOf(earlier));
        cluster.done(load(client).commit());

        assertWhole();
        assertEquals(0, probedKeysOf(earlier));
        assertArrayEquals(new byte[400], cluster.done(client.begin(false).get(bytes("z100"))));
        assertArrayEquals(new byte[1596], cluster.done(client.begin(false).get(bytes("z399"))));
        earlier.put(bytes("z250"), bytes("late"));
        assertThrows(CompletionException.class, () -> cluster.done(earlier.commit()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"z100", "z2505", "z399"})
    void versionInTheSpanRefusesTheRun(String key) {
        Transaction load = load(client);
        Transaction other = client.begin(false);
        other.delete(bytes(key));
        cluster.done(other.commit());
        assertFailsWithoutATrace(FailureKind.UNCONFIRMED, load.commit());
    }

    @Test
    void runOverAVersionIsDetected() {
        cluster.storeBug = "run-over-versions";
        assertThrows(AssertionError.class, () -> versionInTheSpanRefusesTheRun("z399"));
    }

    @Test
    void rowLockInTheSpanRefusesTheRun() {
        cluster.done(cluster.client().begin(true).lock(bytes("z2505"), 1000));
        assertFailsWithoutATrace(FailureKind.UNCONFIRMED, load(client).commit());
    }

    @Test
    void keysBesideTheSpanMayBeInUse() {
        Transaction other = client.begin(false);
        other.put(bytes("z10"), bytes("before"));
        other.put(bytes("z3990"), bytes("after"));
        cluster.done(other.commit());
        cluster.done(load(client).commit());
        assertWhole();
    }

    @Test
    void runInTwoRegionsIsRefused() {
        cluster.done(client.split(bytes("z3")));
        assertFailsWithoutATrace(FailureKind.UNCONFIRMED, load(client).commit());
    }

    @Test
    void ownKeyInTheSpanRefusesTheRun() {
        Transaction load = client.begin(false);
        cluster.done(load.readTs());
        load.put(bytes("z2505"), bytes("own"));
        load.insertRun(run());
        assertFailsWithoutATrace(FailureKind.UNCONFIRMED, load.commit());
    }

    @Test
    void runSucceedsWhenItIsRepeatedAfterASplitBeforeIt() {
        probedKeysOf(client.begin(false));
        cluster.done(cluster.client().split(bytes("y")));
        assertFailsWithoutATrace(FailureKind.CONFLICT, load(client).commit());
        cluster.done(load(client).commit());
        assertWhole();
    }

    @Test
    void repeatedRequestWritesNothing() {
        AtomicBoolean isLost = new AtomicBoolean();
        cluster.losesResponse = request -> hasRun(request) && !isLost.getAndSet(true);
        long before = cluster.store.counters().get(StoreCounter.ONE_PHASE_COMMITS);
        cluster.done(load(client).commit());
        assertTrue(isLost.get());
        assertEquals(before + 1, cluster.store.counters().get(StoreCounter.ONE_PHASE_COMMITS));
        assertWhole();
    }

    @Test
    void commitWhoseResponsesAreAllLostIsFound() {
        cluster.losesResponse = SentRunTest::hasRun;
        cluster.done(load(client).commit());
        assertWhole();
    }

    @Test
    void lockOfAFailedClientFollowsTheRun() {
        CompletableFuture<Void> commit =
                load(cluster.client(RegionRequest::hasCommit)).commit();
        cluster.run(100);
        assertEquals(List.of("a"), cluster.lockedKeys(), commit::toString);
        assertWhole();
    }

    @Test
    void runThatArrivesAfterItsRollbackIsRefused() {
        CompletableFuture<Void> commit =
                load(cluster.client(SentRunTest::hasRun)).commit();
        cluster.run(10_000);
        Transaction writer = client.begin(false);
        writer.delete(bytes("a"));
        cluster.done(writer.commit());
        RegionRequest late = cluster.requests.stream()
                .filter(SentRunTest::hasRun)
                .findFirst()
                .orElseThrow();

        assertEquals(1, cluster.send("z", late.toBuilder()).getPrewrite().getErrorsCount(), commit::toString);
        assertEquals(0, probedKeysOf(client.begin(false)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"cut", "other key", "two phases", "other primary"})
    void leaderRefusesAnInvalidRun(String fault) {
        ByteString rows = ByteString.copyFrom(run().toBytes());
        ByteString key = ByteString.copyFromUtf8(fault.equals("other key") ? "z0" : "z100");
        PrewriteRequest.Builder request = PrewriteRequest.newBuilder()
                .addMutations(Mutation.newBuilder()
                        .setKind(MutationKind.RUN)
                        .setKey(key)
                        .setValue(fault.equals("cut") ? rows.substring(0, rows.size() - 1) : rows))
                .setPrimary(fault.equals("other primary") ? ByteString.copyFromUtf8("z9") : key)
                .setOnePhase(!fault.equals("two phases"))
                .setStartTs(cluster.done(client.begin(false).readTs()));

        assertFalse(cluster.send("z", RegionRequest.newBuilder().setPrewrite(request))
                .getPrewrite()
                .getErrors(0)
                .getRefused()
                .isEmpty());
        assertEquals(0, probedKeysOf(client.begin(false)));
    }
}
