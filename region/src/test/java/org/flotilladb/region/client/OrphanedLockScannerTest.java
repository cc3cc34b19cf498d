package org.flotilladb.region.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.flotilladb.base.Optimization;
import org.flotilladb.proto.RegionError;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.TooOld;
import org.flotilladb.region.client.OrphanedLockScanner.Left;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Clients fail during a commit over two Regions. The scan must find their orphaned locks without resolving them. */
@Isolated
class OrphanedLockScannerTest {
    private static final long MIN_AGE_MS = 60_000;

    private final VirtualStore cluster = new VirtualStore();

    private final TransactionClient client = cluster.client();
    private final OrphanedLockScanner finder = new OrphanedLockScanner(client);

    /** So that a client can end between them. */
    @BeforeEach
    void sendRequestToEachRegion() {
        Optimization.SPANNING_REQUESTS.setOff(true);
    }

    @AfterEach
    void spanRegionsAgain() {
        Optimization.SPANNING_REQUESTS.setOff(false);
    }

    @Test
    void scanFindsLocksOfClientThatFailedBeforeCommit() {
        commitAndFail(RegionRequest::hasCommit, "a", "b", "z");
        assertEquals(List.of(), orphanedLocks(), "their client may be alive");
        cluster.run(MIN_AGE_MS);
        List<String> all = List.of("a SILENT of a", "b SILENT of a", "z SILENT of a");
        assertEquals(all, orphanedLocks());
        assertEquals(all, orphanedLocks(), "the scan must not resolve locks");
        cluster.done(client.begin(false).get(VirtualStore.bytes("z")));
        assertEquals(List.of("b ROLLED_BACK of a"), orphanedLocks());
    }

    /**
     * Simulates a safe point that passes between the scan and the status check. All locks were resolved before this.
     */
    @Test
    void scanIgnoresLocksWithoutTransactionStatus() {
        commitAndFail(RegionRequest::hasCommit, "a", "z");
        cluster.run(MIN_AGE_MS);
        assertEquals(2, orphanedLocks().size());
        RegionError tooOld = RegionError.newBuilder()
                .setTooOld(TooOld.newBuilder().setOutcomeGone(true))
                .build();
        cluster.refusal = request -> request.hasCheckStatus() ? tooOld : null;
        assertEquals(List.of(), orphanedLocks());
    }

    @Test
    void scanFindsLocksOfClientThatFailedAfterCommit() {
        commitAndFail(request -> request.hasCommit() && !request.getCommit().getWithPrimary(), "a", "z");
        cluster.run(MIN_AGE_MS);
        assertEquals(List.of("z COMMITTED of a"), orphanedLocks());
    }

    @Test
    void scanReportsAsyncCommitWithAllLocksAsCommitted() {
        commit(cluster.client(RegionRequest::hasCommit), "a", "z");
        cluster.run(MIN_AGE_MS);
        assertEquals(List.of("a COMMITTED of a", "z COMMITTED of a"), orphanedLocks());
        assertEquals(List.of("a", "z"), cluster.lockedKeys(), "the scan must not resolve locks");
    }

    @Test
    void scanReportsAsyncCommitWithMissingLockAsUndecided() {
        commit(
                cluster.client(request ->
                        request.hasPrewrite() && request.getPrewrite().getSecondariesCount() == 0),
                "a",
                "z");
        cluster.run(MIN_AGE_MS);
        assertEquals(List.of("a SILENT of a"), orphanedLocks());
        assertEquals(List.of("a SILENT of a"), orphanedLocks(), "the scan must not write a rollback record");
    }

    private void commitAndFail(Predicate<RegionRequest> last, String... keys) {
        commit(cluster.twoPhaseClient(last), keys);
    }

    private void commit(TransactionClient failing, String... keys) {
        Transaction transaction = failing.begin(false);
        cluster.done(transaction.readTs());
        for (String key : keys) {
            transaction.put(VirtualStore.bytes(key), VirtualStore.bytes("1"));
        }
        transaction.commit();
        cluster.run(1000);
    }

    /** The key, state and primary of each orphaned lock. */
    private List<String> orphanedLocks() {
        List<String> found = new ArrayList<>();
        byte[] from = new byte[0];
        while (from != null) {
            OrphanedLockScanner.Page page = cluster.done(finder.page(from, new byte[0], MIN_AGE_MS));
            for (Left each : page.locks()) {
                found.add(each.lock().getKey().toStringUtf8() + " " + each.end() + " of "
                        + each.lock().getPrimary().toStringUtf8());
            }
            from = page.next();
        }
        return found;
    }
}
