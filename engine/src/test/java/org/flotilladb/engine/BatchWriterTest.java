package org.flotilladb.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BatchWriterTest {
    private final List<List<Integer>> committed = new ArrayList<>();

    @Test
    void batchEndsAtTheLimitOfKeysOrBytes() throws SQLException {
        try (BatchWriter<Integer> writer = new BatchWriter<>(1, committed::add)) {
            writer.add(1, BatchWriter.MAX_KEYS / 2, 1);
            writer.add(2, BatchWriter.MAX_KEYS / 2, 1);
            writer.add(3, 1, BatchWriter.MAX_BYTES);
            writer.add(4, 1, 1);
            writer.flush();
        }
        assertEquals(List.of(List.of(1, 2), List.of(3), List.of(4)), committed);
    }

    @Test
    void noBatchFollowsAFailedOne() throws SQLException {
        SQLException failure = new SQLException("refused");
        try (BatchWriter<Integer> writer = new BatchWriter<>(1, batch -> {
            committed.add(batch);
            throw failure;
        })) {
            writer.add(1, BatchWriter.MAX_KEYS, 1);
            assertSame(failure, assertThrows(SQLException.class, () -> writer.add(2, BatchWriter.MAX_KEYS, 1)));
        }
        assertEquals(List.of(List.of(1)), committed);
    }

    @Test
    void batchesOfARefusedRunAreCommittedOneByOne() throws SQLException {
        List<Integer> committed = new ArrayList<>();
        List<Integer> attempts = new ArrayList<>();
        BatchWriter.Commit<Integer> small = batch -> {
            assertTrue(batch.size() <= BatchWriter.MAX_KEYS);
            committed.addAll(batch);
        };
        BatchWriter.RunAttempt<Integer> runs =
                rows -> attempts.add(rows.size()) && attempts.size() % 3 == 0 && committed.addAll(rows);
        try (BatchWriter<Integer> writer = new BatchWriter<>(small, runs)) {
            for (int row = 0; row < 200_000; row++) {
                writer.add(row, 1, RunWriter.RUN_BYTES / 10_000);
            }
            writer.flush();
        }
        assertEquals(IntStream.range(0, 200_000).boxed().toList(), committed);
        assertTrue(attempts.size() > 3 && attempts.size() < 9, attempts::toString);
        assertTrue(attempts.getFirst() > BatchWriter.MAX_KEYS);
    }
}
