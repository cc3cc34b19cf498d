package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Drops a key range and removes its rows, step by step, on three simulated nodes. */
class DroppedRangeScenarioTest {
    private static final long MS = 1_000_000L;
    private static final long LIMIT_MS = 60_000;
    private static final long RETENTION_MS = 3000;
    private static final int ROWS = 90;
    /** The range of the table, which three Regions contain. */
    private static final byte[] START = WorkloadKeys.bytes("a-table/");

    private static final byte[] END = WorkloadKeys.bytes("a-table0");
    private static final byte[] BELOW = WorkloadKeys.bytes("a-table.");
    private static final byte[] ABOVE = WorkloadKeys.bytes("a-table0");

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
        Transaction fill = one.begin(false);
        for (int i = 0; i < ROWS; i++) {
            fill.put(row(i), WorkloadKeys.bytes("value " + i));
        }
        fill.put(BELOW, WorkloadKeys.bytes("stays"));
        fill.put(ABOVE, WorkloadKeys.bytes("stays"));
        done(fill.commit());
        done(one.split(row(ROWS / 3)));
        done(one.split(row(2 * ROWS / 3)));
    }

    private static byte[] row(int number) {
        return WorkloadKeys.bytes(String.format("a-table/%04d", number));
    }

    private <T> T done(CompletableFuture<T> future) {
        world.await("the operation is complete", LIMIT_MS, future.handle((value, failure) -> null));
        return future.join();
    }

    private void drop() {
        Transaction drop = two.begin(false);
        drop.dropRange(START, END);
        done(drop.commit());
    }

    private long rows(Transaction reader) {
        long rows = 0;
        byte[] from = row(0);
        while (from != null) {
            Page page = done(reader.scan(from, END, false, 1000, 1 << 20));
            rows += page.rows().size();
            from = page.resumeKey();
        }
        return rows;
    }

    /** The number of keys of all families in the range, on the node with the most. */
    private long stored() {
        return world.servers().stream().mapToLong(this::stored).max().orElseThrow();
    }

    private long stored(SimServer server) {
        long rows = 0;
        for (Family family : Family.values()) {
            byte[] lower = MvccKeys.prefix(START);
            try (KvCursor cursor = server.data().written().cursor(family, lower, MvccKeys.prefix(END))) {
                for (boolean more = family != Family.META && cursor.seek(lower); more; more = cursor.next()) {
                    rows++;
                }
            }
        }
        return rows;
    }

    private void await(String what, BooleanSupplier condition) {
        assertTrue(
                world.runUntil(world.time().nowNs() + LIMIT_MS * MS, condition),
                () -> "no progress within " + LIMIT_MS + " ms, expected that " + what + "; there are " + stored()
                        + " rows");
    }

    private void assertAdjacentRowsExist() {
        Transaction reader = one.begin(false);
        assertEquals("stays", WorkloadKeys.text(done(reader.get(BELOW))));
        assertEquals("stays", WorkloadKeys.text(done(reader.get(ABOVE))));
        reader.rollback();
        world.servers().forEach(SimServer::compare);
    }

    private SimServer leader(byte[] key) {
        for (SimServer server : world.servers()) {
            for (PeerView peer : server.peers()) {
                if (peer.serves() && peer.region() != null && RegionData.contains(peer.region(), key)) {
                    return server;
                }
            }
        }
        throw new AssertionError("no leader for the Region of " + WorkloadKeys.text(key));
    }

    @Test
    void olderSnapshotsReadDroppedRangeUntilAllNodesRemoveIt() {
        Transaction reader = one.begin(false);
        assertEquals(ROWS, rows(reader));
        long before = stored();
        drop();
        assertEquals(before + 1, stored(), "a drop writes one row");
        world.runUntil(world.time().nowNs() + 5 * RETENTION_MS * MS, () -> false);
        assertEquals(ROWS, rows(reader), "an open transaction reads what it has read before");
        reader.rollback();
        await("nothing is left", () -> stored() == 0);
        assertAdjacentRowsExist();
    }

    @Test
    void rolledBackDropRemovesNothing() {
        Transaction undone = two.begin(false);
        undone.dropRange(START, END);
        undone.rollback();
        Transaction marked = two.begin(false);
        long mark = marked.mark();
        marked.dropRange(START, END);
        marked.rollbackTo(mark);
        marked.put(BELOW, WorkloadKeys.bytes("stays"));
        done(marked.commit());
        world.runUntil(world.time().nowNs() + 5 * RETENTION_MS * MS, () -> false);
        assertEquals(ROWS, rows(one.begin(false)));
    }

    @Test
    void removalContinuesAfterCrashOfAllNodesAndClient() {
        drop();
        world.clients().get(1).node().crash();
        for (SimServer server : world.servers()) {
            server.node().crash();
            world.restart(server, 100 * MS);
        }
        await("nothing is left", () -> stored() == 0);
        assertAdjacentRowsExist();
    }

    @Test
    void newLeaderRestartsInterruptedRemoval() {
        SimServer first = leader(START);
        long before = stored(first);
        drop();
        await("a part is removed", () -> stored(first) < before);
        assertTrue(stored(first) > 0, "the part that says that the range was dropped goes last");
        first.node().crash();
        world.restart(first, 5 * RETENTION_MS * MS);
        await("nothing is left", () -> stored() == 0);
        assertAdjacentRowsExist();
    }

    @Test
    void removalHandlesConcurrentSplits() {
        drop();
        for (int i = 10; i < ROWS; i += 20) {
            done(two.split(row(i)));
            world.runUntil(world.time().nowNs() + RETENTION_MS / 3 * MS, () -> false);
        }
        await("nothing is left", () -> stored() == 0);
        assertAdjacentRowsExist();
    }
}
