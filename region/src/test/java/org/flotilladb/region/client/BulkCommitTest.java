package org.flotilladb.region.client;

import static org.flotilladb.region.client.VirtualStore.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.store.common.StoreCounter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions of a load: one key in the first Region, and many in the second one. */
class BulkCommitTest {
    private static final int KEYS = 300;
    private static final long MINUTE_MS = 60_000;
    private static final List<String> NEW = List.of("new", "new", "new");
    private static final List<String> NONE = List.of("none", "none", "none");

    private final VirtualStore cluster = new VirtualStore();
    private final TransactionClient client = cluster.client();

    @Test
    void regionWithMostKeysGetsNoLocks() {
        Transaction load = load(client);
        cluster.requests.clear();
        cluster.done(load.commit());
        assertEquals(
                List.of("lock 1", "commit in one phase " + KEYS, "commit 1"),
                cluster.requests.stream().map(BulkCommitTest::describe).toList());
        assertEquals(List.of(), cluster.lockedKeys());
        assertEquals(NEW, read(client.begin(false)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "z0", "z150", "z299", "z99"})
    void conflictInEitherRegionLeavesNothing(String key) {
        Transaction load = load(client);
        Transaction newer = client.begin(false);
        newer.delete(bytes(key));
        cluster.done(newer.commit());
        assertEquals(FailureKind.CONFLICT, failureOf(load.commit()));
        assertEquals(List.of(), cluster.lockedKeys());
        assertEquals(NONE, read(client.begin(false)));
    }

    @Test
    void snapshotThatHasReadTheOtherRegionDoesNotSeeTheCommit() {
        Transaction load = load(client);
        cluster.run(100);
        Transaction earlier = client.begin(false);
        cluster.done(earlier.get(bytes("a")));
        cluster.done(load.commit());
        assertEquals(NONE, read(earlier));
    }

    @Test
    void commitWithoutNewTimestampIsDetected() {
        cluster.clientBug = "bulk-without-timestamp";
        assertThrows(AssertionError.class, this::snapshotThatHasReadTheOtherRegionDoesNotSeeTheCommit);
    }

    @Test
    void snapshotThatHasPassedTheLockDoesNotSeeTheCommit() {
        Transaction holder = holdLastKey();
        CompletableFuture<Void> commit = load(client).commit();
        cluster.run(100);
        assertEquals(List.of("a"), cluster.lockedKeys());
        Transaction earlier = cluster.client().begin(false);
        cluster.done(earlier.get(bytes("a")));
        holder.rollback();
        cluster.done(commit);
        assertEquals(NONE, read(earlier));
        assertEquals(NEW, read(client.begin(false)));
    }

    @Test
    void commitContinuesAfterASplitOfTheLastRegion() {
        Transaction holder = holdLastKey();
        CompletableFuture<Void> commit = load(client).commit();
        cluster.run(100);
        cluster.done(cluster.client().split(bytes("z2")));
        holder.rollback();
        cluster.done(commit);
        assertEquals(List.of(), cluster.lockedKeys());
        assertEquals(NEW, read(client.begin(false)));
    }

    @Test
    void twoPhasesFindTheCommitWhoseResponsesWereLost() {
        cluster.losesResponse = BulkCommitTest::isOnePhase;
        Transaction load = load(client);

        cluster.done(load.commit());
        assertEquals(List.of(), cluster.lockedKeys());
        assertEquals(NEW, read(client.begin(false)));
    }

    /** The request to the last Region waits for this transaction. */
    private Transaction holdLastKey() {
        Transaction holder = cluster.client().begin(true);
        cluster.done(holder.lock(bytes("z299"), 1000));
        return holder;
    }

    @Test
    void lockOfAFailedClientFollowsThePrimary() {
        CompletableFuture<Void> commit =
                load(cluster.client(RegionRequest::hasCommit)).commit();
        cluster.run(100);
        assertEquals(List.of("a"), cluster.lockedKeys(), commit::toString);
        assertEquals(NEW, read(client.begin(false)));
    }

    @Test
    void expiredLockPreventsTheLateCommit() {
        // With a key that is in no run, the request has something to propose beside the runs.
        Transaction earlier = client.begin(false);
        earlier.delete(bytes("z99"));
        cluster.done(earlier.commit());
        cluster.requests.clear();
        CompletableFuture<Void> commit =
                load(cluster.client(BulkCommitTest::isOnePhase)).commit();
        cluster.run(5000);
        assertEquals(NONE, read(client.begin(false)), commit::toString);
        RegionRequest late = cluster.requests.stream()
                .filter(BulkCommitTest::isOnePhase)
                .findFirst()
                .orElseThrow();
        assertEquals(1, cluster.send("z", late.toBuilder()).getPrewrite().getErrorsCount());
        assertEquals(NONE, read(client.begin(false)));
    }

    @Test
    void primaryWithinARunIsDetected() {
        cluster.storeBug = "run-has-primary";

        assertThrows(AssertionError.class, this::expiredLockPreventsTheLateCommit);
    }

    @Test
    void repeatedRequestWritesNothing() {
        cluster.losesResponse = once(BulkCommitTest::isOnePhase);
        Transaction load = load(client);

        long before = cluster.store.counters().get(StoreCounter.ONE_PHASE_COMMITS);
        cluster.done(load.commit());
        assertEquals(
                2, cluster.requests.stream().filter(BulkCommitTest::isOnePhase).count());
        assertEquals(before + 1, cluster.store.counters().get(StoreCounter.ONE_PHASE_COMMITS));
    }

    @Test
    void runKeepsLargeValuesAndTheRowsBetweenItsKeys() {
        Transaction earlier = client.begin(false);
        earlier.put(bytes("z1500"), bytes("between"));
        cluster.done(earlier.commit());
        Transaction load = client.begin(false);
        for (int i = 0; i < 2 * KEYS; i++) {
            load.insert(bytes("z" + i), new byte[3 * i]);
        }

        cluster.done(load.commit());

        Transaction reader = client.begin(false);
        assertArrayEquals(bytes("between"), cluster.done(reader.get(bytes("z1500"))));
        for (int i = 0; i < 2 * KEYS; i++) {
            assertArrayEquals(new byte[3 * i], cluster.done(reader.get(bytes("z" + i))));
        }
    }

    @Test
    void onlyOverwrittenKeysCauseAScanForOldVersions() {
        cluster.run(30 * MINUTE_MS);
        long scans = cluster.store.counters().get(StoreCounter.VERSION_SCANS);
        for (int round = 0; round < 2; round++) {
            assertEquals(scans, cluster.store.counters().get(StoreCounter.VERSION_SCANS));
            Transaction load = client.begin(false);
            for (int i = 0; i < KEYS; i++) {
                load.put(bytes("z" + i), new byte[i]);
            }
            cluster.done(load.commit());
            cluster.run(30 * MINUTE_MS);
        }
        assertTrue(cluster.store.counters().get(StoreCounter.VERSION_SCANS) > scans);
    }

    private Transaction load(TransactionClient from) {
        Transaction transaction = from.begin(false);
        cluster.done(transaction.readTs());
        transaction.put(bytes("a"), bytes("new"));
        for (int i = 0; i < KEYS; i++) {
            transaction.put(bytes("z" + i), bytes("new"));
        }
        return transaction;
    }

    private List<String> read(Transaction transaction) {
        return cluster.done(transaction.getAll(List.of(bytes("a"), bytes("z0"), bytes("z299")))).stream()
                .map(value -> value == null ? "none" : new String(value, StandardCharsets.UTF_8))
                .toList();
    }

    private static boolean isOnePhase(RegionRequest request) {
        return request.getPrewrite().getOnePhase();
    }

    private static Predicate<RegionRequest> once(Predicate<RegionRequest> kind) {
        AtomicBoolean hasMatched = new AtomicBoolean();
        return request -> kind.test(request) && !hasMatched.getAndSet(true);
    }

    private static String describe(RegionRequest request) {
        return request.hasCommit()
                ? "commit " + request.getCommit().getKeysCount()
                : (isOnePhase(request) ? "commit in one phase " : "lock ")
                        + request.getPrewrite().getMutationsCount();
    }

    private FailureKind failureOf(CompletableFuture<Void> commit) {
        return ClientException.of(assertThrows(CompletionException.class, () -> cluster.done(commit)))
                .kind();
    }
}
