package org.flotilladb.engine.internal.statistics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Random;
import java.util.TreeSet;
import java.util.function.LongUnaryOperator;
import java.util.stream.LongStream;
import org.flotilladb.engine.internal.statistics.TableSampler.SampledRow;
import org.flotilladb.engine.internal.statistics.TableSampler.Visitor;
import org.junit.jupiter.api.Test;

/** Estimates for tables with known rows. */
class TableSamplerTest {
    private static final int ROW_BYTES = 100;

    @Test
    void smallTableIsCounted() {
        assertEquals(
                0,
                new TableSampler(new FakeTable(LongStream.empty(), n -> n))
                        .analyze()
                        .rows());
        new FakeTable(LongStream.rangeClosed(1, TableSampler.SMALL_TABLE_ROWS), n -> n).assertRows(0);
    }

    /** A table with one column, whose value depends on the row's number. */
    private static final class FakeTable implements TableSampler.Source {
        private final TreeSet<Long> numbers = new TreeSet<>();
        private final LongUnaryOperator column;
        private int rowBytes = ROW_BYTES;
        private long read;

        FakeTable(LongStream numbers, LongUnaryOperator column) {
            numbers.forEach(this.numbers::add);
            this.column = column;
        }

        @Override
        public void read(long first, int expectedRows, Visitor visitor) {
            for (long number : numbers.tailSet(first, true)) {
                read++;
                if (!visitor.visit(new SampledRow(number, new long[] {column.applyAsLong(number)}, rowBytes))) {
                    return;
                }
            }
        }

        @Override
        public Long last(long highest) {
            return numbers.floor(highest);
        }

        void assertRows(double tolerance) {
            long found = new TableSampler(this).analyze().rows();
            assertTrue(
                    Math.abs(found - numbers.size()) <= tolerance * numbers.size(),
                    "estimated " + found + " rows, there are " + numbers.size());
        }
    }

    @Test
    void largeTableIsEstimatedFromSample() {
        FakeTable table = new FakeTable(LongStream.range(0, 300_000).map(n -> n * 3), n -> n);
        table.assertRows(0.001);
        assertTrue(table.read < 30_000, table.read + " rows read");
    }

    @Test
    void gapsAndExtremeRowNumbersDoNotCountAsRows() {
        LongStream clusters = LongStream.concat(
                LongStream.of(Long.MIN_VALUE, Long.MAX_VALUE),
                LongStream.concat(
                        LongStream.range(0, 20_000), LongStream.range(1_000_000_000_000L, 1_000_000_060_000L)));
        new FakeTable(clusters, n -> n).assertRows(0.02);
    }

    @Test
    void randomRowNumbersAreEstimated() {
        long seed = Long.getLong("flotilla.seed", 1);
        System.out.println("seed " + seed);
        new FakeTable(new Random(seed).longs(100_000), n -> n).assertRows(0.2);
    }

    @Test
    void samplerReadsLimitedBytes() {
        FakeTable table = new FakeTable(LongStream.range(0, 20_000), n -> n);
        table.rowBytes = 10_000_000;
        table.assertRows(0.1);
        assertTrue(table.read < 100, table.read + " rows read");
    }

    @Test
    void selectivityIsPercentageOfDistinctValues() {
        assertSelectivity(100, 50_000, n -> n);
        assertSelectivity(10, 50_000, n -> n % 5_000);
        assertSelectivity(1, 50_000, n -> 7);
        assertSelectivity(50, 1_000, n -> n / 2);
    }

    private static void assertSelectivity(int expected, int rows, LongUnaryOperator column) {
        int found = new TableSampler(new FakeTable(LongStream.range(0, rows), column))
                .analyze()
                .selectivities()
                .get(0);
        assertTrue(Math.abs(found - expected) <= 4, "selectivity " + found + " instead of " + expected);
    }
}
