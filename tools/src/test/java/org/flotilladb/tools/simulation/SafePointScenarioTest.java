package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** MVCC garbage collection, step by step, on three simulated nodes. */
class SafePointScenarioTest {
    private static final long MS = 1_000_000L;
    private static final long LIMIT_MS = 30_000;
    private static final long RETENTION_MS = 3000;
    /** Keys in different Regions: the cluster splits in the middle of the key space. */
    private static final byte[] LEFT = WorkloadKeys.bytes(WorkloadKeys.junk(0));

    private static final byte[] RIGHT = WorkloadKeys.bytes(WorkloadKeys.junk(WorkloadKeys.BRANCHES - 1));

    private final SimWorld world = new SimWorld(SimulationSettings.of(1)
            .withFaults(Set.of())
            .withMoving(false)
            .withDirected(false)
            .withRetentionMs(RETENTION_MS));
    private TransactionClient one;
    private TransactionClient two;

    @BeforeEach
    void form() {
        world.form();
        one = world.clients().get(0).client();
        two = world.clients().get(1).client();
        write("0");
    }

    private <T> T done(CompletableFuture<T> future) {
        world.await("the operation is complete", LIMIT_MS, future.handle((value, failure) -> null));
        return future.join();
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

    private void write(String value) {
        Transaction transaction = two.begin(false);
        transaction.put(LEFT, WorkloadKeys.bytes(value));
        transaction.put(RIGHT, WorkloadKeys.bytes(value));
        done(transaction.commit());
        // The reads complete the commit. Their timestamp lets the safe point pass it.
        Transaction reader = two.begin(false);
        assertEquals(List.of(value, value), List.of(read(reader, LEFT), read(reader, RIGHT)));
        reader.rollback();
    }

    private String read(Transaction transaction, byte[] key) {
        byte[] value = done(transaction.get(key));
        return value == null ? null : WorkloadKeys.text(value);
    }

    private void pass(long ms) {
        world.runUntil(world.time().nowNs() + ms * MS, () -> false);
    }

    private long versions(byte[] key) {
        long most = 0;
        for (SimServer server : world.servers()) {
            byte[] prefix = MvccKeys.prefix(key);
            long versions = 0;
            try (KvCursor cursor = server.data().cursor(Family.WRITE, prefix, MvccKeys.prefixEnd(prefix))) {
                for (boolean more = cursor.seek(prefix); more; more = cursor.next()) {
                    versions++;
                }
            }
            most = Math.max(most, versions);
        }
        return most;
    }

    private void await(String what, BooleanSupplier condition) {
        assertTrue(
                world.runUntil(world.time().nowNs() + LIMIT_MS * MS, condition),
                () -> "no progress within " + LIMIT_MS + " ms, expected that " + what);
    }

    private boolean locked(byte[] key) {
        return world.servers().stream()
                .anyMatch(server -> server.data().get(Family.LOCK, MvccKeys.prefix(key)) != null);
    }

    @Test
    void garbageCollectionKeepsNewestVersionOnAllNodes() {
        for (int i = 1; i <= 20; i++) {
            write(Integer.toString(i));
        }
        assertTrue(versions(LEFT) >= 20);
        await("one version is left", () -> versions(LEFT) == 1 && versions(RIGHT) == 1);
        assertEquals("20", read(one.begin(false), LEFT));
    }

    @Test
    void versionsAreKeptForOpenTransactions() {
        Transaction open = one.begin(false);
        assertEquals("0", read(open, LEFT));
        write("1");
        write("2");
        pass(5 * RETENTION_MS);
        assertEquals("0", read(open, RIGHT));
        open.rollback();
        await("one version is left", () -> versions(LEFT) == 1 && versions(RIGHT) == 1);
    }

    @Test
    void closingClientWithdrawsItsLastReport() {
        assertEquals("0", read(one.begin(false), LEFT));
        pass(1500);
        List<Long> reported = new ArrayList<>();
        world.network().listen((from, message) -> {
            if (from.equals("client1") && message.getPlacementRequest().hasAnnounce()) {
                reported.add(message.getPlacementRequest().getAnnounce().getOldestStartTs());
            }
        });
        one.withdrawTransactions();
        pass(1);
        assertEquals(List.of(0L), reported);
    }

    @Test
    void disconnectedClientDoesNotHoldSafePoint() {
        Transaction open = one.begin(false);
        assertEquals("0", read(open, LEFT));
        open.put(LEFT, WorkloadKeys.bytes("old"));
        write("1");
        world.servers().forEach(server -> world.network().cut("client1", server.address()));
        await("one version is left", () -> versions(LEFT) == 1 && versions(RIGHT) == 1);
        world.network().healCuts();
        assertEquals(FailureKind.TOO_OLD, failure(open.get(RIGHT)));
        assertEquals(FailureKind.TOO_OLD, failure(open.commit()));
        assertEquals("1", read(one.begin(false), LEFT));
    }

    @Test
    void orphanedLocksAreResolvedWithoutReaders() {
        Transaction dying = one.begin(false);
        dying.put(LEFT, WorkloadKeys.bytes("1"));
        dying.put(RIGHT, WorkloadKeys.bytes("1"));
        dying.commit();
        await("it has locks", () -> locked(LEFT) && locked(RIGHT));
        world.clients().get(0).node().crash();
        await("its locks are gone", () -> !locked(LEFT) && !locked(RIGHT));
        Transaction after = two.begin(false);
        String left = read(after, LEFT);
        assertEquals(left, read(after, RIGHT), "the two halves of a transaction differ");
    }

    @Test
    void removedOutcomeIsReportedAsUnknown() {
        Transaction transaction = one.begin(false);
        transaction.put(LEFT, WorkloadKeys.bytes("1"));
        done(transaction.readTs());
        CompletableFuture<Void> committed = transaction.commit();
        // The request arrives, but the response does not, and the client is paused until all records of the transaction
        // are removed.
        world.servers().forEach(server -> world.network().cut(server.address(), "client1"));
        await("it is committed", () -> versions(LEFT) == 2);
        world.clients().get(0).node().pause(6 * RETENTION_MS * MS);
        write("2");
        await("its version is removed", () -> versions(LEFT) == 1);
        world.network().healCuts();
        assertEquals(FailureKind.UNKNOWN_OUTCOME, failure(committed));
        assertNull(failure(two.begin(false).get(LEFT)));
    }
}
