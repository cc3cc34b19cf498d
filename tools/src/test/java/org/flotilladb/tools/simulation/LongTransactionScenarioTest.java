package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.Fence;
import org.flotilladb.proto.ListLocksRequest;
import org.flotilladb.proto.RaiseFenceRequest;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.client.CommitMarkers;
import org.flotilladb.region.client.CommitMarkers.CommitMarker;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules of "Long transactions" in docs/internals/transactions.md, each with and without a seeded bug that switches it off. */
class LongTransactionScenarioTest extends ReadScenario {
    private static final long RETENTION_MS = 3000;
    private static final byte[] TABLE = WorkloadKeys.bytes(WorkloadKeys.branch(WorkloadKeys.BRANCHES - 1));
    private static final byte[] ROW = WorkloadKeys.bytes(WorkloadKeys.text(TABLE) + "k");
    private static final Object THREAD = new Object();

    private TransactionClient rival;

    @Override
    SimulationSettings settings() {
        return super.settings().withRetentionMs(RETENTION_MS);
    }

    @Override
    void form(String... bugs) {
        super.form(bugs);
        rival = world.clients().get(1).client();
    }

    private Transaction begin(TransactionClient process, boolean readCommitted) {
        Transaction transaction = process.begin(readCommitted);
        transaction.join(process.guards());
        assertNull(outcome(transaction.readTs()));
        return transaction;
    }

    private Transaction writer() {
        Transaction writer = begin(client, true);
        writer.put(ROW, new byte[1]);
        return writer;
    }

    private void renew(Transaction transaction) {
        transaction.rest(() -> false);
        long before = transaction.commitStartTs();
        await("it is renewed", () -> transaction.commitStartTs() > before);
    }

    private boolean isFree() {
        Transaction other = rival.begin(true);
        FailureKind failure = outcome(other.lock(ROW, 0));
        other.rollback();
        pass(5);
        return failure == null;
    }

    private void awaitSafePoint(long timestamp) {
        await("the safe point has passed", () -> {
            var unused = rival.placement().timestamp();
            pass(100);
            return region(ROW).getClosedSafePoint() > timestamp;
        });
    }

    @Test
    void lockOfTenRetentionsExcludesOthersAndKeepsNoHistory() {
        form();
        Transaction holder = begin(client, true);
        holder.plans(TABLE);
        assertNull(outcome(holder.lockForUpdate(ROW, 0, THREAD)));
        holder.put(ROW, new byte[1]);
        holder.put(KEY, WorkloadKeys.bytes("1"));
        for (int round = 1; round <= 10; round++) {
            holder.beginStatement();
            assertNull(outcome(holder.readTs()));
            long readTs = holder.readTs().join();
            assertNull(outcome(holder.lockForUpdate(ROW, 0, THREAD)));
            holder.rest(() -> false);
            switch (round) {
                case 3 -> assertNull(outcome(rival.split(ROW)));
                case 5 -> world.clients().get(0).node().pause(RETENTION_MS / 2 * MS);
                case 7 -> leaderOf(region(ROW)).crash();
                default -> {}
            }
            awaitSafePoint(readTs);
            assertFalse(isFree());
        }
        assertNull(outcome(holder.commit(LIMIT_MS, THREAD)));
        assertTrue(isFree());
        await("the write is visible", () -> "1".equals(read(leaderOf(region(KEY)))));
    }

    @Test
    void selectedRowIsWrittenWithTheTimestampOfALockBelowTheSafePoint() {
        form();
        Transaction holder = begin(client, true);
        long lockTs = holder.readTs().join();
        assertNull(outcome(holder.lockForUpdate(KEY, 0, THREAD)));
        renew(holder);
        assertNull(outcome(rival.split(KEY)));
        awaitSafePoint(lockTs);
        lead(
                world.servers().stream()
                        .filter(server -> server.store().tryTimestamp() > 0)
                        .findFirst()
                        .orElseThrow(),
                KEY);

        holder.beginStatement();
        assertNull(outcome(holder.deferTimestamp(true)));
        assertEquals(
                "0", WorkloadKeys.text(holder.lockIfPresent(KEY, 0).getNow(null).value()));
        holder.put(KEY, WorkloadKeys.bytes("1"));
        holder.put(ROW, new byte[1]);
        assertTrue(holder.confirmBySelectedRow(() -> true));
        assertNull(outcome(holder.commit(LIMIT_MS, THREAD)));
        await("the write is visible", () -> "1".equals(read(leaderOf(region(KEY)))));
    }

    @Test
    void openResultKeepsItsHistory() {
        form();
        Transaction reader = begin(client, true);
        AtomicBoolean isOpen = new AtomicBoolean(true);
        reader.rest(isOpen::get);
        write(1);
        pass(5 * RETENTION_MS);
        assertTrue(region(KEY).getSafePoint() < reader.startTs());
        isOpen.set(false);
        awaitSafePoint(reader.startTs());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void idleSnapshotExpiresAndKeepsOnlyLocksOfForUpdate(boolean isForUpdate) {
        form();
        Transaction idle = begin(client, false);
        assertNull(outcome(isForUpdate ? idle.lockForUpdate(ROW, 0, THREAD) : idle.lock(ROW, 0)));
        idle.rest(() -> false);
        awaitSafePoint(idle.startTs());
        pass(5 * RETENTION_MS);
        assertEquals(!isForUpdate, isFree());
        assertThrows(ClientException.class, idle::beginStatement);
        assertEquals(FailureKind.CONFLICT, outcome(idle.commit()));
        pass(100);
        assertTrue(isFree());
    }

    @Test
    void snapshotWithStatementsDoesNotExpire() {
        form();
        Transaction busy = begin(client, false);
        for (int i = 0; i < 8; i++) {
            busy.beginStatement();
            busy.rest(() -> false);
            pass(RETENTION_MS / 2);
        }
        busy.put(ROW, new byte[1]);
        assertNull(outcome(busy.commit()));
    }

    /** The conflict is in the last of several parts, and garbage collection removes its version. */
    private boolean commitsOverDeletedRow(String... bugs) {
        form(bugs);
        Transaction writer = writer();
        for (int i = 0; i < 2500; i++) {
            writer.put(WorkloadKeys.bytes(WorkloadKeys.branch(0) + "k" + i), new byte[1]);
        }
        Transaction deleter = begin(rival, true);
        deleter.delete(ROW);
        assertNull(outcome(deleter.commit()));
        writer.rest(() -> false);
        awaitSafePoint(deleter.commitTs());
        return outcome(writer.commit()) == null;
    }

    @Test
    void renewalFindsTheConflictsOfItsCommit() {
        assertFalse(commitsOverDeletedRow());
        assertTrue(commitsOverDeletedRow("renewal-keys-unchecked"));
    }

    private boolean commitsOverLateRival(String... bugs) {
        form(bugs);
        Transaction writer = writer();
        Transaction late = begin(rival, true);
        late.put(ROW, new byte[2]);
        renew(writer);
        assertNull(outcome(late.commit()));
        return outcome(writer.commit()) == null;
    }

    @Test
    void laterCommitsAreAboveTheRenewal() {
        assertFalse(commitsOverLateRival());
        assertTrue(commitsOverLateRival("renewal-max-ts-not-raised"));
    }

    private boolean commitsOverFence(String... bugs) {
        form(bugs);
        Transaction writer = writer();
        writer.plans(TABLE);
        assertNull(outcome(rival.raiseFence(TABLE, 0)));
        writer.rest(() -> false);
        awaitSafePoint(writer.startTs());
        return outcome(writer.commit()) == null;
    }

    @Test
    void renewalFindsFences() {
        assertFalse(commitsOverFence());
        assertTrue(commitsOverFence("renewal-plans-unchecked"));
    }

    /** The fence has its timestamp before the renewal, and arrives after it. */
    private boolean commitsOverLateFence(boolean leaderMoves, String... bugs) {
        form(bugs);
        Transaction writer = writer();
        writer.plans(TABLE);
        long fenceTs = begin(rival, true).startTs();
        renew(writer);
        if (leaderMoves) {
            lead(
                    world.servers().stream()
                            .filter(each -> !each.equals(leaderOf(region(ROW))))
                            .findFirst()
                            .orElseThrow(),
                    ROW);
        }
        command(
                ROW,
                RegionRequest.newBuilder()
                        .setRaiseFence(RaiseFenceRequest.newBuilder()
                                .setFence(Fence.newBuilder()
                                        .setPrefix(ByteString.copyFrom(TABLE))
                                        .setTimestamp(fenceTs))));
        return outcome(writer.commit()) == null;
    }

    @Test
    void fenceOnItsWayRejectsTheRenewedPlan() {
        assertFalse(commitsOverLateFence(false));
        assertFalse(commitsOverLateFence(true));
        assertTrue(commitsOverLateFence(false, "fence-below-renewal"));
    }

    private boolean fenceAwaitsRenewedCommit(String... bugs) {
        form(bugs);
        Transaction writer = writer();
        writer.plans(TABLE);
        writer.put(KEY, new byte[1]);
        long fenceTs = begin(rival, true).startTs();
        renew(writer);
        loseEntriesOf(region(KEY));
        var unused = writer.commit();
        pass(100);
        ListLocksRequest.Builder older = ListLocksRequest.newBuilder()
                .setStart(ByteString.copyFrom(TABLE))
                .setMaxStartTs(fenceTs);
        return command(ROW, RegionRequest.newBuilder().setListLocks(older))
                        .getListLocks()
                        .getLocksCount()
                > 0;
    }

    @Test
    void fenceAwaitsTheCommitOfARenewedTransaction() {
        assertTrue(fenceAwaitsRenewedCommit());
        assertFalse(fenceAwaitsRenewedCommit("renewed-locks-not-awaited"));
    }

    @Test
    void markerOfARenewedTransactionShowsItsCommit() {
        form();
        CommitMarkers markers = new CommitMarkers(client);
        Transaction writer = writer();
        writer.rest(() -> false);
        CommitMarker first = markers.of(writer);
        awaitSafePoint(writer.startTs());
        writer.wake();
        assertFalse(markers.shows(first, writer));
        CommitMarker renewed = markers.of(writer);
        assertNull(outcome(writer.commit()));
        CompletableFuture<Boolean> isCommitted = new CommitMarkers(rival).isCommitted(renewed);
        assertNull(outcome(isCommitted));
        assertTrue(isCommitted.join());
    }
}
