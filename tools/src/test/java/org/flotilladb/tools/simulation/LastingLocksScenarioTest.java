package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.ChangeMembersRequest;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PrepareMergeRequest;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The rules of docs/internals/transactions.md. A scenario returns whether the promise has held. It runs with its rule, and with a
 * seeded bug that switches the rule off.
 */
@Tag("simulation")
class LastingLocksScenarioTest extends ReadScenario {
    /** In another Region than {@link #KEY}, on which the holder of the lock works. */
    private static final byte[] LOCK = WorkloadKeys.bytes(WorkloadKeys.branch(WorkloadKeys.BRANCHES - 1) + "k");

    private static final byte[] BEFORE_LOCK = WorkloadKeys.bytes(WorkloadKeys.branch(WorkloadKeys.BRANCHES - 1) + "j");
    private static final Object THREAD = new Object();
    private static final Object OTHER_THREAD = new Object();
    private static final long LEASE_MS = SimWorld.SCRIPTED_LOCK_LEASE_MS;

    private TransactionClient rival;

    /** The Placement Driver, the Region of the lock and that of the work have their leaders on different nodes. */
    @Override
    void form(String... bugs) {
        super.form(bugs);
        rival = world.clients().get(1).client();
        List<SimServer> others = world.servers().stream()
                .filter(each -> !each.equals(placementLeader()))
                .toList();
        lead(others.get(0), LOCK);
        lead(others.get(1), KEY);
        write(0);
        assertTrue(isFree(LOCK));
    }

    // ---- helpers ---------------------------------------------------------------------------------------------------

    private SimServer placementLeader() {
        return world.servers().stream()
                .filter(server -> server.up()
                        && server.peers().stream()
                                .anyMatch(peer -> peer.groupId() == PlacementGroup.GROUP_ID && peer.leads()))
                .findFirst()
                .orElse(null);
    }

    private SimNode process() {
        return world.clients().get(0).node();
    }

    private Transaction joined() {
        Transaction transaction = client.begin(true);
        transaction.join(client.guards());
        return transaction;
    }

    private Transaction forUpdate() {
        Transaction holder = joined();
        assertNull(outcome(holder.lockForUpdate(LOCK, 0, THREAD)));
        return holder;
    }

    private CompletableFuture<Void> work(Transaction transaction, Object thread) {
        transaction.put(KEY, WorkloadKeys.bytes("1"));
        return transaction.commit(LIMIT_MS, thread);
    }

    private Transaction takenByRival() {
        Transaction next = rival.begin(true);
        assertNull(outcome(next.lock(LOCK, LIMIT_MS)));
        return next;
    }

    private boolean isFree(byte[] key) {
        Transaction other = rival.begin(true);
        FailureKind failure = outcome(other.lock(key, 0));
        other.rollback();
        pass(5);
        assertTrue(failure == null || failure == FailureKind.LOCK_TIMEOUT, () -> "" + failure);
        return failure == null;
    }

    private void cutOffProcess() {
        world.addresses()
                .forEach(node -> world.network().cut(world.clients().get(0).name(), node));
    }

    private SimServer follower(byte[] key) {
        return world.servers().stream()
                .filter(each -> !each.equals(leaderOf(region(key))))
                .findFirst()
                .orElseThrow();
    }

    private long storedLocks() {
        KvReader data = leaderOf(region(LOCK)).data().written();
        long count = 0;
        try (KvCursor cursor = data.cursor(KvStore.Family.LOCK, new byte[0], null)) {
            for (boolean more = cursor.seek(new byte[0]); more; more = cursor.next()) {
                count++;
            }
        }
        return count;
    }

    // ---- orderly events --------------------------------------------------------------------------------------------

    enum OrderlyEvent {
        TRANSFER,
        SPLIT,
        MERGE,
        HAND_OVER
    }

    private void cause(OrderlyEvent event) {
        Region before = region(LOCK);
        SimServer leader = leaderOf(before);
        switch (event) {
            case TRANSFER -> lead(follower(LOCK), LOCK);
            case SPLIT -> assertNull(outcome(rival.split(BEFORE_LOCK)));
            case MERGE -> {
                Region left = world.invariants().records().newest().stream()
                        .filter(each -> each.getEnd().equals(before.getStart()))
                        .findFirst()
                        .orElseThrow();
                command(
                        LOCK,
                        RegionRequest.newBuilder()
                                .setPrepareMerge(
                                        PrepareMergeRequest.newBuilder().setTargetRegionId(left.getId())));
                await("the Regions are merged", () -> region(LOCK).getId() == left.getId());
            }
            case HAND_OVER -> {
                leader.node().run(() -> leader.store().handOver(left -> {}));
                await(
                        "another node leads",
                        () -> leaderOf(before) != null && !leaderOf(before).equals(leader));
            }
        }
    }

    private boolean writeLockOutlasts(OrderlyEvent event, String... bugs) {
        form(bugs);
        Transaction holder = client.begin(true);
        assertNull(outcome(holder.lock(LOCK, 0)));
        // So that it cannot take the lock again.
        cutOffProcess();
        cause(event);
        if (isFree(LOCK)) {
            return false;
        }
        world.network().heal();
        holder.put(LOCK, WorkloadKeys.bytes("1"));
        assertNull(outcome(holder.commit()));
        assertTrue(isFree(LOCK));
        assertEquals(0, storedLocks());
        return true;
    }

    @ParameterizedTest
    @EnumSource
    void orderlyEventEndsNoLock(OrderlyEvent event) {
        assertTrue(writeLockOutlasts(event));
        assertFalse(writeLockOutlasts(event, "locks-not-handed-over"));
    }

    @Test
    void newLeaderMustLoadCopies() {
        assertFalse(writeLockOutlasts(OrderlyEvent.TRANSFER, "lock-copies-not-loaded"));
    }

    @Test
    void rollbackFollowsLocksThroughSplit() {
        form();
        Transaction holder = client.begin(true);
        assertNull(outcome(holder.lock(LOCK, 0)));
        cause(OrderlyEvent.SPLIT);
        holder.rollback();
        pass(500);
        assertTrue(isFree(LOCK));
        assertEquals(0, storedLocks());
    }

    @Test
    void transferWaitsForCopiesOfManyLocks() {
        form();
        Transaction holder = client.begin(true);
        List<byte[]> keys = IntStream.range(1000, 6000)
                .mapToObj(i -> WorkloadKeys.bytes(WorkloadKeys.text(LOCK) + i + "-".repeat(1000)))
                .toList();
        assertNull(outcome(holder.lockNew(keys, 0)));
        cutOffProcess();
        cause(OrderlyEvent.TRANSFER);
        assertFalse(isFree(keys.get(0)));
        assertFalse(isFree(keys.get(keys.size() - 1)));
        world.network().heal();
        holder.rollback();
        await("the copies are deleted", () -> storedLocks() == 0);
    }

    private boolean lockDuringSplitLasts(String... bugs) {
        form(bugs);
        Transaction holder = client.begin(true);
        assertNull(outcome(holder.get(LOCK)));
        loseEntriesOf(region(LOCK));
        CompletableFuture<Void> split = rival.split(BEFORE_LOCK);
        pass(50);
        CompletableFuture<byte[]> lock = holder.lock(LOCK, LIMIT_MS);
        pass(50);
        world.network().filter(UnaryOperator.identity());
        assertNull(outcome(lock));
        cutOffProcess();
        assertNull(outcome(split));
        return !isFree(LOCK);
    }

    @Test
    void lockThatIsRequestedDuringSplitLasts() {
        assertTrue(lockDuringSplitLasts());
        assertFalse(lockDuringSplitLasts("locks-granted-in-split"));
    }

    // ---- the lease of a process ------------------------------------------------------------------------------------

    private boolean pausedProcessKeepsLock(String... bugs) {
        form(bugs);
        assertNull(outcome(client.begin(true).lock(LOCK, 0)));
        process().pause(2 * LEASE_MS * MS);
        pass(LEASE_MS - 1000);
        boolean isKept = !isFree(LOCK);
        pass(2000);
        assertTrue(isFree(LOCK));
        return isKept;
    }

    @Test
    void pausedProcessKeepsLockForItsLease() {
        assertTrue(pausedProcessKeepsLock());
        assertFalse(pausedProcessKeepsLock("process-lease-unseen"));
    }

    @Test
    void pausedProcessKeepsLockOfForUpdateWhenBothLeadersCrash() {
        form();
        lead(placementLeader(), LOCK);
        Transaction holder = forUpdate();
        pass(200);
        process().pause(LEASE_MS / 2 * MS);
        placementLeader().crash();
        pass(LEASE_MS / 2 - 100);
        assertFalse(isFree(LOCK));
        pass(200);
        assertNull(outcome(work(joined(), THREAD)));
        assertNull(outcome(holder.commit()));
    }

    private boolean pausedProcessKeepsPrewrite(String... bugs) {
        form(bugs);
        Transaction holder = client.begin(true);
        assertNull(outcome(holder.lock(LOCK, 0)));
        holder.put(KEY, WorkloadKeys.bytes("1"));
        // Rules out an async commit, which would need no further step of the process.
        holder.makesRoom();
        CompletableFuture<Void> commit = holder.commit();
        process().pause(LEASE_MS / 2 * MS);
        pass(LEASE_MS / 2 - 1000);
        return !isFree(LOCK) && outcome(commit) == null;
    }

    @Test
    void processThatPausesInItsCommitKeepsItsLocks() {
        assertTrue(pausedProcessKeepsPrewrite());
        assertFalse(pausedProcessKeepsPrewrite("process-lease-unseen"));
    }

    @Test
    void guardOfEndedProcessIsFreeWithinTwoSeconds() {
        form();
        forUpdate();
        assertNull(outcome(work(joined(), THREAD)));
        process().crash();
        pass(1900);
        assertTrue(isFree(LOCK));
        assertEquals(0, storedLocks());
    }

    @Test
    void lockOfLivingProcessEndsIfItsReleaseIsLost() {
        form();
        Transaction holder = forUpdate();
        world.network()
                .cut(world.clients().get(0).name(), leaderOf(region(LOCK)).address());
        holder.rollback();
        pass(1900);
        assertTrue(isFree(LOCK));
    }

    // ---- commits under a lock --------------------------------------------------------------------------------------

    private Transaction holderBeyondItsLease(String... bugs) {
        form(bugs);
        Transaction holder = forUpdate();
        pass(200);
        process().pause((LEASE_MS + 3000) * MS);
        takenByRival().rollback();
        pass(3000);
        return holder;
    }

    @ParameterizedTest
    @ValueSource(strings = {"guards-unchecked", "guard-unconfirmed"})
    void commitAfterLeaseNeedsConfirmation(String bug) {
        holderBeyondItsLease(bug);
        assertNull(outcome(work(joined(), OTHER_THREAD)));
    }

    @Test
    void nothingCommitsAfterLeaseUntilHolderHasEnded() {
        Transaction holder = holderBeyondItsLease();
        Transaction begun = joined();
        assertEquals(FailureKind.LOCK_LOST, outcome(work(joined(), OTHER_THREAD)));
        Transaction inTwoRegions = joined();
        inTwoRegions.put(BEFORE_LOCK, WorkloadKeys.bytes("1"));
        assertEquals(FailureKind.LOCK_LOST, outcome(work(inTwoRegions, THREAD)));
        assertEquals(FailureKind.LOCK_LOST, outcome(holder.commit()));
        pass(100);
        assertEquals(FailureKind.LOCK_LOST, outcome(work(begun, OTHER_THREAD)));
        assertNull(outcome(work(joined(), THREAD)));
    }

    @Test
    void rollbackOfHolderDoesNotHideLoss() {
        Transaction holder = holderBeyondItsLease();
        Transaction early = joined();
        Transaction late = joined();
        holder.rollback();
        assertEquals(FailureKind.LOCK_LOST, outcome(work(early, THREAD)));
        pass(100);
        assertEquals(FailureKind.LOCK_LOST, outcome(work(late, THREAD)));
        assertNull(outcome(work(joined(), THREAD)));
    }

    @Test
    void commitInTwoPhasesChecksGuardAtItsPrimary() {
        form();
        forUpdate();
        pass(200);
        Transaction work = joined();
        work.lockShared(BEFORE_LOCK);
        // Rules out an async commit.
        work.makesRoom();
        boolean[] hasPrewritten = {false};
        world.network().listen((from, message) -> {
            if (message.getRegionResponse().hasPrewrite()
                    && !hasPrewritten[0]
                    && from.equals(leaderOf(region(KEY)).address())) {
                hasPrewritten[0] = true;
                process().pause((LEASE_MS + 3000) * MS);
            }
        });
        CompletableFuture<Void> commit = work(work, THREAD);
        takenByRival();
        assertNotNull(outcome(commit));
    }

    private FailureKind workAfterCrashOfLeader(boolean isTaken, String... bugs) {
        form(bugs);
        forUpdate();
        cutOffProcess();
        leaderOf(region(LOCK)).crash();
        await("another node leads", () -> leaderOf(region(LOCK)) != null);
        if (isTaken) {
            takenByRival().rollback();
            pass(5);
        }
        world.network().heal();
        return outcome(work(joined(), THREAD));
    }

    @Test
    void lockWithoutCopyIsLostOnlyIfAnotherHasHadIt() {
        assertNull(workAfterCrashOfLeader(false));
        assertFalse(isFree(LOCK));
        assertEquals(FailureKind.LOCK_LOST, workAfterCrashOfLeader(true));
        assertNull(workAfterCrashOfLeader(true, "lock-history-unseen"));
        assertNull(workAfterCrashOfLeader(true, "guard-not-copied"));
    }

    private Transaction plannedForUpdate() {
        Transaction holder = joined();
        assertNull(outcome(holder.readTs()));
        holder.plans(LOCK);
        assertNull(outcome(holder.lockForUpdate(LOCK, 0, THREAD)));
        return holder;
    }

    private boolean raisesFence() {
        CompletableFuture<byte[]> locked = rival.raiseFenceUnlessGuarded(LOCK, 0);
        assertNull(outcome(locked));
        return locked.join() == null;
    }

    private boolean holderOutlastsDdl(boolean leaderCrashes, String... bugs) {
        form(bugs);
        Transaction holder = plannedForUpdate();
        if (leaderCrashes) {
            assertNull(outcome(holder.copyGuardLocks()));
            leaderOf(region(LOCK)).crash();
        }
        return !raisesFence() && outcome(holder.commit()) == null && raisesFence();
    }

    @Test
    void ddlRaisesNoFenceOverLockOfForUpdate() {
        assertTrue(holderOutlastsDdl(false));
        assertTrue(holderOutlastsDdl(true));
        assertFalse(holderOutlastsDdl(false, "fence-passes-guard"));
    }

    @ParameterizedTest
    @EnumSource(names = {"TRANSFER", "SPLIT", "MERGE"})
    void youngLockOfForUpdatePreventsFenceAfterOrderlyEvent(OrderlyEvent event) {
        form();
        plannedForUpdate();
        // So that it cannot ask for a copy.
        cutOffProcess();
        cause(event);
        assertFalse(raisesFence());
    }

    private FailureKind workAfterCrashAndDdl(String... bugs) {
        form(bugs);
        plannedForUpdate();
        cutOffProcess();
        leaderOf(region(LOCK)).crash();
        assertTrue(raisesFence());
        world.network().heal();
        return outcome(work(joined(), THREAD));
    }

    @Test
    void lockWithoutCopyIsLostAfterFence() {
        assertEquals(FailureKind.LOCK_LOST, workAfterCrashAndDdl());
        assertNull(workAfterCrashAndDdl("fenced-guard-copied"));
    }

    /** The session with the lock ends at its node, while the application commits in another one. */
    private boolean commitsAfterAbandonedLock(boolean placementMoves, String... bugs) {
        form(bugs);
        Transaction holder = client.begin(true);
        holder.join(client.newGuards());
        assertNull(outcome(holder.lockForUpdate(LOCK, 0, THREAD)));
        assertNull(outcome(holder.copyGuardLocks()));
        Supplier<FailureKind> work = () -> {
            Transaction other = joined();
            other.relyOn(() -> CompletableFuture.completedFuture(List.of(holder.startTs())));
            return outcome(work(other, THREAD));
        };
        assertNull(work.get());
        if (placementMoves) {
            SimServer next = leaderOf(region(LOCK));
            Region members = next.store().placementMembers();
            ChangeMembersRequest.Builder transfer = ChangeMembersRequest.newBuilder()
                    .setConfVersion(members.getEpoch().getConfVersion())
                    .setTransferTo(member(members, next).getId());
            assertNull(outcome(rival.placement()
                    .call(PlacementRequest.newBuilder()
                            .setChangeMembers(transfer)
                            .build())));
            await("the next node leads the Placement Driver", () -> next.equals(placementLeader()));
        }
        holder.abandon();
        holder.rollback();
        takenByRival();
        return work.get() == null;
    }

    @Test
    void revokedLockStaysUntilConfirmationsHaveEnded() {
        assertFalse(commitsAfterAbandonedLock(false));
        assertTrue(commitsAfterAbandonedLock(false, "abandoned-guard-not-revoked"));
        assertTrue(commitsAfterAbandonedLock(false, "confirmation-not-awaited"));
        assertFalse(commitsAfterAbandonedLock(true));
        assertTrue(commitsAfterAbandonedLock(true, "former-confirmation-not-awaited"));
    }

    /** The entry of the work commits long after its process has ended. */
    private List<String> readsBeforeLateCommit(String... bugs) {
        form(bugs);
        forUpdate();
        awaitLeases();
        loseEntriesOf(region(KEY));
        var unused = work(joined(), THREAD);
        pass(50);
        process().crash();
        CompletableFuture<byte[]> lock = rival.begin(true).lock(LOCK, LIMIT_MS);
        await("the rival has the lock", () -> {
            world.servers().forEach(ReadScenario::read);
            return lock.isDone();
        });
        List<String> reads = world.servers().stream()
                .map(ReadScenario::read)
                .filter(Objects::nonNull)
                .toList();
        world.network().filter(UnaryOperator.identity());
        await("the work is committed", () -> "1".equals(read(leaderOf(region(KEY)))));
        return reads;
    }

    @Test
    void nextHolderDoesNotReadPastCommitInProgress() {
        assertEquals(List.of(), readsBeforeLateCommit());
        assertEquals(List.of("0"), readsBeforeLateCommit("guarded-entry-not-awaited"));
    }

    // ---- costs -----------------------------------------------------------------------------------------------------

    private long entries(byte[] key) {
        return peer(leaderOf(region(key)), region(key)).lastIndex();
    }

    @Test
    void shortTransactionsGetNoFurtherLogEntry() {
        form();
        long before = entries(LOCK);
        Transaction holder = forUpdate();
        assertNull(outcome(work(joined(), OTHER_THREAD)));
        assertNull(outcome(holder.commit(LIMIT_MS, THREAD)));
        assertEquals(before + 1, entries(LOCK));

        forUpdate();
        pass(200);
        assertEquals(before + 2, entries(LOCK));
        before = entries(KEY);
        assertNull(outcome(work(joined(), OTHER_THREAD)));
        assertEquals(before + 1, entries(KEY));
    }
}
