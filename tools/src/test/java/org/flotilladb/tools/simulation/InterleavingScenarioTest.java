package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Scripted interleavings on three simulated nodes. Some have caused errors before, and others are error-prone. */
class InterleavingScenarioTest {
    private static final long MS = 1_000_000L;
    private static final long LIMIT_MS = 30_000;
    /** Keys in different Regions: the cluster splits in the middle of the key space. */
    private static final byte[] LEFT = WorkloadKeys.bytes(WorkloadKeys.junk(0));

    private static final byte[] RIGHT = WorkloadKeys.bytes(WorkloadKeys.junk(WorkloadKeys.BRANCHES - 1));

    private final SimWorld world = new SimWorld(
            SimulationSettings.of(1).withFaults(Set.of()).withMoving(false).withDirected(false));
    private TransactionClient one;
    private TransactionClient two;

    @BeforeEach
    void form() {
        world.form();
        one = world.clients().get(0).client();
        two = world.clients().get(1).client();
        commit(put(one.begin(false), "0", LEFT, RIGHT));
    }

    private static Transaction put(Transaction transaction, String value, byte[]... keys) {
        for (byte[] key : keys) {
            transaction.put(key, WorkloadKeys.bytes(value));
        }
        return transaction;
    }

    private <T> T done(CompletableFuture<T> future) {
        world.await("the operation is complete", LIMIT_MS, future.handle((value, failure) -> null));
        return future.join();
    }

    private void commit(Transaction transaction) {
        done(transaction.commit());
    }

    private FailureKind failure(CompletableFuture<?> future) {
        world.await("the operation is complete", LIMIT_MS, future.handle((value, failure) -> null));
        try {
            future.join();
            return null;
        } catch (CompletionException e) {
            return ((ClientException) e.getCause()).kind();
        }
    }

    private String read(TransactionClient client, byte[] key) {
        byte[] value = done(client.begin(false).get(key));
        return value == null ? null : WorkloadKeys.text(value);
    }

    private void pass(long ms) {
        world.runUntil(world.time().nowNs() + ms * MS, () -> false);
    }

    private Pair newest(byte[] key) {
        // Each node learns of it a little later than the leader.
        pass(500);
        byte[] prefix = MvccKeys.prefix(key);
        return world.servers().get(0).data().first(Family.WRITE, prefix, MvccKeys.prefixEnd(prefix));
    }

    /** The followers of the first Region. */
    private List<SimServer> followers() {
        return world.servers().stream()
                .filter(server -> server.peers().stream()
                        .noneMatch(peer -> peer.region() != null
                                && peer.region().getStart().isEmpty()
                                && peer.serves()))
                .toList();
    }

    /** A Store checks its disk periodically and informs the others. */
    private void full(List<SimServer> servers, boolean full) {
        servers.forEach(server -> server.full(full, false));
        pass(3000);
    }

    private boolean locked(byte[] key) {
        return world.servers().stream()
                .anyMatch(server -> server.data().get(Family.LOCK, MvccKeys.prefix(key)) != null);
    }

    @Test
    void commitTimestampIsAboveAllReadVersions() {
        Transaction reader = one.begin(true);
        done(reader.get(LEFT));
        put(reader, "1", LEFT);
        commit(put(two.begin(false), "2", RIGHT));
        reader.beginStatement();
        assertEquals("2", WorkloadKeys.text(done(reader.get(RIGHT))));
        commit(reader);
        long seen = MvccKeys.commitTs(newest(RIGHT).key());
        long own = MvccKeys.commitTs(newest(LEFT).key());
        assertTrue(own > seen, "committed at " + own + " after having seen a commit at " + seen);
    }

    @Test
    void locksOfLongTransactionAreNotTreatedAsOrphaned() {
        Transaction old = one.begin(false);
        done(old.get(LEFT));
        put(old, "1", LEFT, RIGHT);
        pass(4 * world.lockTtlMs());
        CompletableFuture<Void> committed = old.commit();
        assertTrue(world.runUntil(world.time().nowNs() + 1000 * MS, () -> locked(LEFT) && locked(RIGHT)));
        // Its client is paused for less than the time to live of the locks.
        world.clients().get(0).node().pause(world.lockTtlMs() / 2 * MS);
        CompletableFuture<byte[]> left = two.begin(false).get(LEFT);
        CompletableFuture<byte[]> right = two.begin(false).get(RIGHT);
        assertNull(failure(committed));
        done(left);
        done(right);
        assertEquals("1", read(two, LEFT));
        assertEquals("1", read(two, RIGHT));
    }

    @Test
    void sharedLockOfDeadClientBlocksWritersUntilExpiry() {
        Transaction dying = one.begin(false);
        done(dying.get(LEFT));
        dying.lockShared(LEFT);
        put(dying, "1", RIGHT);
        dying.commit();
        byte[] shared = MvccKeys.sharedLock(LEFT, dying.startTs());
        BooleanSupplier stands =
                () -> world.servers().stream().anyMatch(server -> server.data().get(Family.LOCK, shared) != null);
        assertTrue(world.runUntil(world.time().nowNs() + 1000 * MS, stands));
        world.clients().get(0).node().crash();
        // The seed determines the timeout of operations. It may be below the time to live.
        pass(2 * world.lockTtlMs());
        assertTrue(stands.getAsBoolean(), "no transaction has found the lock yet");
        Transaction writer = two.begin(false);
        writer.put(LEFT, WorkloadKeys.bytes("2"));
        commit(writer);
        assertEquals("2", read(two, LEFT));
    }

    @Test
    void endedTransactionReceivesNoLock() {
        Transaction holder = one.begin(true);
        done(holder.lock(LEFT, 1000));
        Transaction waiter = two.begin(true);
        CompletableFuture<byte[]> waiting = waiter.lock(LEFT, 20_000);
        pass(100);
        assertFalse(waiting.isDone());
        waiter.rollback();
        pass(100);
        holder.rollback();
        pass(100);
        Transaction third = one.begin(true);
        assertNull(failure(third.lock(LEFT, 0)));
        third.rollback();
        assertEquals(FailureKind.LOCK_TIMEOUT, failure(waiting));
    }

    @Test
    void lockWithConflictIsReleasedWithTransaction() {
        Transaction stale = one.begin(false);
        done(stale.lock(RIGHT, 1000));
        commit(put(two.begin(false), "2", LEFT));
        assertEquals(FailureKind.CONFLICT, failure(stale.lock(LEFT, 1000)));
        stale.rollback();
        pass(100);
        assertNull(failure(two.begin(true).lock(LEFT, 0)));
        assertNull(failure(two.begin(true).lock(RIGHT, 0)));
    }

    @Test
    void lockAfterSavepointIsReleasedByCommit() {
        Transaction transaction = one.begin(false);
        done(transaction.get(RIGHT));
        long mark = transaction.mark();
        done(transaction.lock(LEFT, 1000));
        transaction.rollbackTo(mark);
        put(transaction, "1", RIGHT);
        commit(transaction);
        pass(200);
        assertNull(failure(two.begin(true).lock(LEFT, 0)));
    }

    @Test
    void lostCommitResponseWithoutRegionIsUnknownOutcome() {
        Transaction transaction = put(one.begin(false), "1", LEFT);
        done(transaction.readTs());
        long before = MvccKeys.commitTs(newest(LEFT).key());
        CompletableFuture<Void> committed = transaction.commit();
        world.servers().forEach(server -> world.network().cut(server.address(), "client1"));
        assertEquals(FailureKind.UNKNOWN_OUTCOME, failure(committed));
        assertTrue(MvccKeys.commitTs(newest(LEFT).key()) > before, "the request was to arrive, and did not");
    }

    @Test
    void lostCommitResponseIsResolvedWithoutSecondCommit() {
        Transaction transaction = put(one.begin(false), "1", LEFT);
        done(transaction.readTs());
        CompletableFuture<Void> committed = transaction.commit();
        world.servers().forEach(server -> world.network().cut(server.address(), "client1"));
        pass(300);
        world.network().healCuts();
        assertNull(failure(committed));
        assertEquals("1", read(two, LEFT));
        assertNotNull(newest(LEFT));
    }

    @Test
    void oneFullDiskDoesNotStopWrites() {
        full(followers().subList(0, 1), true);
        commit(put(one.begin(false), "1", LEFT));
        assertEquals("1", read(two, LEFT));
    }

    @Test
    void fullDisksRejectWritesButAllowReadsAndDeletes() {
        List<SimServer> small = followers();
        assertEquals(2, small.size());
        full(small, true);
        assertEquals(FailureKind.FULL, failure(put(one.begin(false), "1", LEFT).commit()));
        assertEquals("0", read(two, LEFT));
        Transaction removing = one.begin(false);
        removing.delete(LEFT);
        commit(removing);
        assertNull(read(two, LEFT));
        full(small, false);
        commit(put(one.begin(false), "2", LEFT));
        assertEquals("2", read(two, LEFT));
    }
}
