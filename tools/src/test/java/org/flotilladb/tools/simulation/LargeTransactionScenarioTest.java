package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.junit.jupiter.api.Test;

/** A transaction with many requests to two Regions. Every snapshot must contain either all of it or nothing. */
class LargeTransactionScenarioTest {
    private static final long LIMIT_MS = 60_000;
    /** Rows on each side of the boundary, more than one request can contain. */
    private static final int ROWS = 4500;

    private static final String LEFT = WorkloadKeys.junk(0) + "/";
    private static final String RIGHT = WorkloadKeys.junk(WorkloadKeys.BRANCHES - 1) + "/";

    private SimWorld world;
    private TransactionClient writer;
    private TransactionClient reader;

    private void form() {
        world = new SimWorld(
                SimulationSettings.of(1).withFaults(Set.of()).withMoving(false).withDirected(false));
        world.form();
        writer = world.clients().get(0).client();
        reader = world.clients().get(1).client();
    }

    private static byte[] key(String side, int number) {
        return WorkloadKeys.bytes(side + String.format("%05d", number));
    }

    private Transaction large() {
        Transaction transaction = writer.begin(false);
        for (int i = 0; i < ROWS; i++) {
            transaction.insert(key(LEFT, i), WorkloadKeys.bytes("new"));
            transaction.insert(key(RIGHT, i), WorkloadKeys.bytes("new"));
        }
        return transaction;
    }

    private <T> T done(CompletableFuture<T> future) {
        world.await("the operation is complete", LIMIT_MS, future.handle((value, failure) -> null));
        return future.join();
    }

    private int count(String side) {
        Transaction transaction = reader.begin(false);
        int rows = 0;
        byte[] from = WorkloadKeys.bytes(side);
        while (from != null) {
            Page page = done(transaction.scan(from, WorkloadKeys.bytes(side + "~"), false, 1000, 1 << 20));
            rows += page.rows().size();
            from = page.resumeKey();
        }
        return rows;
    }

    @Test
    void concurrentSnapshotsContainAllOrNothing() {
        form();
        CompletableFuture<Void> commit = large().commit();
        List<byte[]> ends = List.of(key(LEFT, 0), key(LEFT, ROWS - 1), key(RIGHT, 0), key(RIGHT, ROWS - 1));
        List<Long> seen = new ArrayList<>();
        while (!commit.isDone() || seen.get(seen.size() - 1) == 0) {
            seen.add(done(reader.begin(false).getAll(ends)).stream()
                    .filter(Objects::nonNull)
                    .count());
        }
        done(commit);
        assertEquals(Set.of(0L, 4L), Set.copyOf(seen));
        assertEquals(seen.stream().sorted().toList(), seen, "committed rows have disappeared");
        assertEquals(ROWS, count(LEFT));
        assertEquals(ROWS, count(RIGHT));
    }
}
