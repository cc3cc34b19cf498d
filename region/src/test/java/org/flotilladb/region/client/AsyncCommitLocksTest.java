package org.flotilladb.region.client;

import static org.flotilladb.region.client.VirtualStore.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.AsyncCommitLimits;
import org.flotilladb.proto.CheckStatusRequest;
import org.flotilladb.proto.CheckStatusResponse;
import org.flotilladb.proto.CommitRequest;
import org.flotilladb.proto.HeartbeatRequest;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.proto.PrewriteRequest;
import org.flotilladb.proto.PrewriteResponse;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.ResolveLockRequest;
import org.flotilladb.proto.RollbackRequest;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What Stores and other clients do with the locks of an async commit. Each test sends the requests of the owner itself.
 * The owner writes the primary {@code a} and the secondary {@code z}, which are in different Regions.
 */
class AsyncCommitLocksTest {
    private static final long TTL_MS = 5000;
    /** Longer than the retention of MVCC garbage collection. */
    private static final long UNTIL_SAFE_POINT_MS = 15 * 60_000;

    private final VirtualStore cluster = new VirtualStore();
    private final TransactionClient other = cluster.client();
    private long startTs;

    @BeforeEach
    void writeOldValues() {
        Transaction load = other.begin(false);
        load.put(bytes("a"), bytes("old"));
        load.put(bytes("z"), bytes("old"));
        cluster.done(load.commit());
        cluster.run(100);
        startTs = timestamp();
    }

    @Test
    void lockIsAboveEarlierReadsAndNotAboveTheNextTimestamp() {
        Transaction reader = other.begin(false);
        assertEquals("old", read(reader, "z"));
        long minCommitTs = prewrite("z").getMinCommitTs();
        assertTrue(minCommitTs > reader.startTs());
        assertTrue(minCommitTs <= timestamp());
    }

    @Test
    void repeatedPrewriteReturnsTheSameTimestamp() {
        long first = prewrite("a").getMinCommitTs();
        assertEquals("old", read(other.begin(false), "a"));
        assertEquals(first, prewrite("a").getMinCommitTs());
    }

    @Test
    void transactionCommitsAtTheHighestTimestampOfItsLocks() {
        prewrite("a");
        Transaction before = other.begin(false);
        assertEquals("old", read(before, "z"));
        long highest = prewrite("z").getMinCommitTs();
        assertEquals("old", read(before, "a"));
        assertEquals("new", read(other.begin(false), "a"));
        assertEquals(highest, status("a", 0).getCommitTs());
        assertEquals(highest, prewrite("a").getOnePhaseCommitTs(), "a late prewrite learns the outcome");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "z"})
    void readIgnoresLockWhileAnotherIsMissingAndTheCommitIsAboveIt(String locked) {
        prewrite(locked);
        Transaction reader = other.begin(false);
        assertEquals("old", read(reader, locked));
        assertTrue(prewrite(locked.equals("a") ? "z" : "a").getMinCommitTs() > reader.startTs());
        assertEquals("old", read(reader, locked));
        assertBoth("new");
    }

    @Test
    void writerCommitsCompleteLocksWithoutWaitingForTheirTtl() {
        prewrite("a");
        prewrite("z");
        assertEquals("new", text(cluster.done(other.begin(true).lock(bytes("z"), TTL_MS / 5))));
        assertEquals(List.of(), cluster.lockedKeys());
    }

    @Test
    void writerWaitsWhileLockIsMissing() {
        prewrite("a");
        CompletionException failure = assertThrows(
                CompletionException.class, () -> cluster.done(other.begin(true).lock(bytes("a"), TTL_MS / 5)));
        assertEquals(FailureKind.LOCK_TIMEOUT, ClientException.of(failure).kind());
        assertEquals(0, prewrite("z").getErrorsCount());
        assertBoth("new");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "z"})
    void missingLockIsRejectedAfterRecoveryHasRolledBack(String locked) {
        prewrite(locked);
        cluster.run(2 * TTL_MS);
        assertEquals("old", read(other.begin(false), locked));
        assertFalse(prewrite(locked.equals("a") ? "z" : "a")
                .getErrors(0)
                .getAborted()
                .isEmpty());
        assertEquals(List.of(), cluster.lockedKeys());
    }

    @Test
    void expiredLocksAreCommittedIfNoneIsMissing() {
        prewrite("a");
        prewrite("z");
        cluster.run(2 * TTL_MS);
        assertBoth("new");
    }

    @Test
    void readerWhoseLockIsGoneResolvesNoOthers() {
        long commitTs = Math.max(prewrite("a").getMinCommitTs(), prewrite("z").getMinCommitTs());
        ResolveLockRequest.Builder resolve = ResolveLockRequest.newBuilder()
                .setStartTs(startTs)
                .setCommitTs(commitTs)
                .setFrom(key("y"));
        cluster.send("y", RegionRequest.newBuilder().setResolveLock(resolve));
        assertEquals(List.of("a", "z"), cluster.lockedKeys());

        cluster.send("z", RegionRequest.newBuilder().setResolveLock(resolve.setFrom(key("z"))));
        assertEquals(List.of("a"), cluster.lockedKeys());
    }

    @Test
    void readerResolvesALockWhileANewLeaderPassesThoseOfALargeCommit() {
        PrewriteRequest.Builder large = PrewriteRequest.newBuilder()
                .setPrimary(key("p10000"))
                .setStartTs(startTs)
                .setTtlMs(TTL_MS);
        for (int i = 10_000; i < 55_000; i++) {
            large.addMutations(Mutation.newBuilder().setKey(key("p" + i)).setValue(key("new")));
        }
        cluster.send("p", RegionRequest.newBuilder().setPrewrite(large));
        cluster.done(other.split(bytes("n")));
        cluster.run(1000);

        ResolveLockRequest.Builder resolve =
                ResolveLockRequest.newBuilder().setStartTs(startTs).addKeys(key("p10000"));
        assertTrue(cluster.send("p", RegionRequest.newBuilder().setResolveLock(resolve))
                .hasResolveLock());
        assertEquals(CheckStatusResponse.State.ROLLED_BACK, status("p10000", 0).getState());
        RegionRequest.Builder write = RegionRequest.newBuilder().setPrewrite(request("p"));
        assertTrue(cluster.send("p", write).hasError(), "a write waits for the copies of row locks");
    }

    @Test
    void versionOnSecondaryCommitsThePrimary() {
        long commitTs = Math.max(prewrite("a").getMinCommitTs(), prewrite("z").getMinCommitTs());
        commitSecondary(commitTs);
        cluster.run(2 * TTL_MS);
        assertBoth("new");
        assertEquals(commitTs, status("a", 0).getCommitTs());
    }

    @Test
    void heartbeatDelaysRecoveryAndKeepsTheSecondaries() {
        prewrite("a");
        HeartbeatRequest.Builder heartbeat = HeartbeatRequest.newBuilder()
                .setPrimary(key("a"))
                .setStartTs(startTs)
                .setTtlMs(10 * TTL_MS);
        cluster.send("a", RegionRequest.newBuilder().setHeartbeat(heartbeat));
        cluster.run(2 * TTL_MS);
        assertBoth("old");
        assertEquals(0, prewrite("z").getErrorsCount());
        assertBoth("new");
    }

    @Test
    void recoveryFindsLocksAfterSplit() {
        prewrite("a");
        prewrite("z");
        cluster.done(cluster.client().split(bytes("x")));
        assertBoth("new");
    }

    @Test
    void fenceWaitsUntilCompleteLocksAreCommitted() {
        prewrite("a");
        prewrite("z");
        cluster.done(other.raiseFence(bytes("z"), TTL_MS / 5));
        assertEquals(CheckStatusResponse.State.COMMITTED, status("z", 0).getState());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void storeResolvesLocksBelowTheSafePoint(boolean complete) {
        prewrite("a");
        if (complete) {
            prewrite("z");
        }
        cluster.run(UNTIL_SAFE_POINT_MS);
        assertEquals(List.of(), cluster.lockedKeys());
        assertBoth(complete ? "new" : "old");
    }

    @Test
    void statusCheckOfOlderClientNeitherPushesNorRollsBack() {
        long minCommitTs = prewrite("a").getMinCommitTs();
        prewrite("z");
        cluster.run(2 * TTL_MS);
        CheckStatusResponse status = status("a", timestamp());
        assertEquals(CheckStatusResponse.State.ALIVE, status.getState());
        assertEquals(minCommitTs, status.getMinCommitTs());
        assertFalse(status.getPushed());
        assertBoth("new");
    }

    @Test
    void rollbackOfOlderClientLeavesTheLocks() {
        prewrite("a");
        prewrite("z");
        for (String key : List.of("a", "z")) {
            RollbackRequest.Builder rollback =
                    RollbackRequest.newBuilder().addKeys(key(key)).setStartTs(startTs);
            assertTrue(cluster.send(key, RegionRequest.newBuilder().setRollback(rollback))
                    .getRollback()
                    .hasError());
        }
        rollBackAsOlderClient("a");
        assertBoth("new");
    }

    @Test
    void olderClientRemovesSecondaryAfterRollbackOfThePrimary() {
        prewrite("z");
        assertEquals(CheckStatusResponse.State.ROLLED_BACK, status("a", 0).getState());
        rollBackAsOlderClient("z");
        assertEquals(List.of(), cluster.lockedKeys());
    }

    @Test
    void storeRejectsLocksOfBothProtocolsInOneTransaction() {
        prewrite("a");
        assertRefused(request("a").setAsyncCommit(false));
    }

    @Test
    void storeRejectsAsyncCommitBeyondTheLimits() {
        assertRefused(request("a").setOnePhase(true));
        assertRefused(request("a").addSecondaries(key("y".repeat(AsyncCommitLimits.MAX_KEY_BYTES))));
        assertRefused(request("a")
                .setMutations(
                        0,
                        Mutation.newBuilder()
                                .setKind(MutationKind.DROP_RANGE)
                                .setKey(key("a"))
                                .setValue(key("b"))));
    }

    @ParameterizedTest
    @EnumSource(names = {"LOCK", "SHARED_LOCK"})
    void outcomeOutlastsSharedLockThatCommitsAtTheSameTimestamp(MutationKind kind) {
        long otherTs = timestamp();
        assertEquals("old", read(other.begin(false), "z"));
        prewrite("a");
        long commitTs = lockOnly(kind).getMinCommitTs();
        commitSecondary(commitTs);
        PrewriteRequest.Builder sharing = PrewriteRequest.newBuilder()
                .setOnePhase(true)
                .setPrimary(key("z"))
                .setStartTs(otherTs)
                .addMutations(
                        Mutation.newBuilder().setKind(MutationKind.SHARED_LOCK).setKey(key("z")));
        assertEquals(
                commitTs,
                cluster.send("z", RegionRequest.newBuilder().setPrewrite(sharing))
                        .getPrewrite()
                        .getOnePhaseCommitTs());

        assertEquals(commitTs, lockOnly(kind).getOnePhaseCommitTs(), "a late prewrite learns the outcome");
        cluster.done(other.split(bytes("x")));
        cluster.run(2 * TTL_MS);
        assertEquals("new", read(other.begin(false), "a"));
        assertEquals(commitTs, status("a", 0).getCommitTs());
    }

    @Test
    void prewriteOfSharedLockThatArrivesTwiceAtOnceHasOneTimestamp() {
        RegionRequest.Builder first = withoutWrite(MutationKind.SHARED_LOCK);
        RegionRequest.Builder second = first.clone();
        // Has the effect of a read between the two.
        second.getPrewriteBuilder().setMinCommitTs(timestamp());
        List<RegionResponse> responses = cluster.sendTogether("z", List.of(first, second));
        long stored = status("z", 0).getMinCommitTs();
        responses.forEach(
                response -> assertEquals(stored, response.getPrewrite().getMinCommitTs()));
    }

    @Test
    void deleteThatHasMissedTheChildConflictsWithItsSharedLock() {
        prewrite("a");
        Transaction parent = other.begin(false);
        assertEquals("old", read(parent, "a"));
        lockOnly(MutationKind.SHARED_LOCK);
        parent.delete(bytes("z"));
        CompletionException failure = assertThrows(CompletionException.class, () -> cluster.done(parent.commit()));
        assertEquals(FailureKind.CONFLICT, ClientException.of(failure).kind());
        assertEquals("new", read(other.begin(false), "a"));
    }

    @Test
    void garbageCollectionRemovesReceipt() {
        commitSecondary(Math.max(
                prewrite("a").getMinCommitTs(),
                lockOnly(MutationKind.SHARED_LOCK).getMinCommitTs()));
        byte[] receipt = MvccKeys.rollback(bytes("z"), startTs);
        assertNotNull(cluster.data.get(Family.ROLLBACK, receipt));
        cluster.run(2 * UNTIL_SAFE_POINT_MS);
        assertEquals("new", read(other.begin(false), "a"));
        assertNull(cluster.data.get(Family.ROLLBACK, receipt));
    }

    @Test
    void storeDividesNoCommitInOnePhase() {
        PrewriteRequest.Builder both =
                request("a").setOnePhase(true).addMutations(request("z").getMutations(0));
        RegionRequest.Builder spanning = RegionRequest.newBuilder().setSpansRegions(true);
        assertTrue(cluster.send("a", spanning.setPrewrite(both)).getPrewrite().getErrorsCount() > 0);
        assertTrue(cluster.send("a", spanning.setPrewrite(both.setAsyncCommit(false)))
                .getError()
                .hasChangeRefused());
        assertBoth("old");
    }

    @Test
    void fenceWaitsForUndecidedTransaction() {
        prewrite("a");
        assertThrows(CompletionException.class, () -> cluster.done(other.raiseFence(bytes("a"), TTL_MS / 5)));
        assertEquals(0, prewrite("z").getErrorsCount());
        assertBoth("new");
    }

    @Test
    void readThatDoesNotRaiseMaxTsIsDetected() {
        cluster.clientBug = "async-missing-not-pushed";
        assertThrows(AssertionError.class, () -> readIgnoresLockWhileAnotherIsMissingAndTheCommitIsAboveIt("a"));
    }

    @Test
    void rollbackOfExpiredLocksIsDetected() {
        cluster.clientBug = "async-expired-is-rollback";
        assertThrows(AssertionError.class, this::expiredLocksAreCommittedIfNoneIsMissing);
    }

    private void assertRefused(PrewriteRequest.Builder request) {
        PrewriteResponse response = cluster.send("a", RegionRequest.newBuilder().setPrewrite(request))
                .getPrewrite();
        assertFalse(response.getErrors(0).getRefused().isEmpty());
    }

    private void rollBackAsOlderClient(String key) {
        cluster.send(
                key,
                RegionRequest.newBuilder()
                        .setResolveLock(ResolveLockRequest.newBuilder().setStartTs(startTs)));
    }

    private PrewriteRequest.Builder request(String key) {
        return PrewriteRequest.newBuilder()
                .setAsyncCommit(true)
                .setPrimary(key("a"))
                .addAllSecondaries(key.equals("a") ? List.of(key("z")) : List.of())
                .setStartTs(startTs)
                .setTtlMs(TTL_MS)
                .addMutations(Mutation.newBuilder().setKey(key(key)).setValue(key("new")));
    }

    private PrewriteResponse prewrite(String key) {
        return cluster.send(key, RegionRequest.newBuilder().setPrewrite(request(key)))
                .getPrewrite();
    }

    /** Prewrites the secondary without a write. */
    private PrewriteResponse lockOnly(MutationKind kind) {
        return cluster.send("z", withoutWrite(kind)).getPrewrite();
    }

    private RegionRequest.Builder withoutWrite(MutationKind kind) {
        return RegionRequest.newBuilder()
                .setPrewrite(request("z")
                        .setMutations(0, Mutation.newBuilder().setKind(kind).setKey(key("z"))));
    }

    private void commitSecondary(long commitTs) {
        CommitRequest.Builder commit =
                CommitRequest.newBuilder().addKeys(key("z")).setStartTs(startTs).setCommitTs(commitTs);
        cluster.send("z", RegionRequest.newBuilder().setCommit(commit));
    }

    /** The status check of a client that considers the locks expired. */
    private CheckStatusResponse status(String key, long callerTs) {
        CheckStatusRequest.Builder check = CheckStatusRequest.newBuilder()
                .setPrimary(key(key))
                .setStartTs(startTs)
                .setCallerTs(callerTs)
                .setCurrentTs(timestamp())
                .setRollbackIfMissing(true);
        return cluster.send(key, RegionRequest.newBuilder().setCheckStatus(check))
                .getCheckStatus();
    }

    private void assertBoth(String value) {
        Transaction reader = other.begin(false);
        assertEquals(List.of(value, value), List.of(read(reader, "a"), read(reader, "z")));
        reader.rollback();
    }

    private long timestamp() {
        return cluster.done(other.placement().timestamp());
    }

    private String read(Transaction reader, String key) {
        return text(cluster.done(reader.get(bytes(key))));
    }

    private static String text(byte[] value) {
        return new String(value, StandardCharsets.UTF_8);
    }

    private static ByteString key(String text) {
        return ByteString.copyFromUtf8(text);
    }
}
