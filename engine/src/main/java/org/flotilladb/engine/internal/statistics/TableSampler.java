package org.flotilladb.engine.internal.statistics;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * Estimates the number of rows of a table without reading all of them. Small tables are read completely. In larger
 * tables the distance between the numbers of adjacent rows indicates how many rows a range contains. The range with the
 * most rows is split repeatedly, and the first rows of each range form the sample. Not thread-safe.
 */
public final class TableSampler {
    /** Tables with fewer rows are read completely. */
    static final int SMALL_TABLE_ROWS = 10_000;

    private static final int SPLITS = 128;
    private static final int ROWS_PER_READ = 64;
    /** Rows may be large, so each of the two steps reads at most this much of a table. */
    private static final long MAX_BYTES = 32L << 20;

    /** One row: its number, the hashes of its columns, and its size. */
    public record SampledRow(long number, long[] hashes, int sizeBytes) {}

    /** Reads the table. Each call may read a later state than the previous one. */
    public interface Source {
        /** Passes the rows with numbers from {@code first} to the visitor until it returns false. */
        void read(long first, int expectedRows, Visitor visitor);

        /** The largest row number up to {@code highest}, or null. */
        Long last(long highest);
    }

    /** The last or first number up to {@code highest} of the rows with this prefix, or null. */
    public static Long outermost(KeyTransaction reader, byte[] prefix, boolean isLast, long highest) {
        byte[] limit = highest == Long.MAX_VALUE ? KeyBytes.after(prefix) : KeyBytes.withSigned(prefix, highest + 1);
        KeyCursor cursor = reader.scan(prefix, limit, isLast, 1);
        return cursor.next() ? KeyBytes.signedAt(cursor.key(), prefix.length) : null;
    }

    /** Receives rows in ascending order. */
    public interface Visitor {
        /** Returns whether to continue with the next row. */
        boolean visit(SampledRow row);
    }

    /** A part of the table, with the numbers of its first rows. */
    private record Range(long first, long last, List<Long> sample) {
        double rows() {
            long inside = sample.stream().filter(each -> each <= last).count();
            if (inside < sample.size() || inside < 2 || sample.get(sample.size() - 1) == last) {
                return inside;
            }
            double width = (double) last - first;
            double sampledWidth = (double) sample.get(sample.size() - 1) - first;
            return 1 + width / sampledWidth * (inside - 1);
        }

        boolean isKnown() {
            return sample.isEmpty() || sample.size() < 2 || sample.get(sample.size() - 1) >= last;
        }
    }

    private final Source source;
    private ColumnSample sample = new ColumnSample();
    private long readBytes;

    public TableSampler(Source source) {
        this.source = source;
    }

    /** Creates the statistics of the table in its present state. */
    public StoredStatistics analyze() {
        long[] count = {0};
        boolean[] isLarge = {false};
        source.read(Long.MIN_VALUE, SMALL_TABLE_ROWS, row -> {
            isLarge[0] = count[0] == SMALL_TABLE_ROWS || readBytes > MAX_BYTES;
            if (!isLarge[0]) {
                count[0]++;
                add(row);
            }
            return !isLarge[0];
        });
        long rows = isLarge[0] ? estimate() : count[0];
        return new StoredStatistics(1, rows, 0, sample.selectivities(rows));
    }

    private void add(SampledRow row) {
        readBytes += row.sizeBytes();
        sample.add(row.hashes());
    }

    /** Reads blocks of rows from all parts of the table, and returns its number of rows. */
    long estimate() {
        sample = new ColumnSample();
        readBytes = 0;
        Long last = source.last(Long.MAX_VALUE);
        if (last == null) {
            return 0;
        }
        PriorityQueue<Range> ranges =
                new PriorityQueue<>(Comparator.comparingDouble(Range::rows).reversed());
        double known = 0;
        Range whole = read(Long.MIN_VALUE, last);
        if (whole != null) {
            ranges.add(whole);
        }
        for (int i = 0; i < SPLITS && !ranges.isEmpty() && readBytes < MAX_BYTES; i++) {
            Range largest = ranges.remove();
            if (largest.isKnown()) {
                known += largest.rows();
                continue;
            }
            // Halves the range without overflow.
            long middle = (largest.first & largest.last) + ((largest.first ^ largest.last) >> 1);
            Long lowerEnd = source.last(middle);
            if (lowerEnd != null && lowerEnd >= largest.first) {
                ranges.add(new Range(largest.first, lowerEnd, largest.sample));
            }
            Range upper = read(middle + 1, largest.last);
            if (upper != null) {
                ranges.add(upper);
            }
        }
        return Math.round(known + ranges.stream().mapToDouble(Range::rows).sum());
    }

    /** The range between two row numbers, starting at its first row; null if it has no row. */
    private Range read(long first, long last) {
        List<Long> numbers = new ArrayList<>(ROWS_PER_READ);
        source.read(first, ROWS_PER_READ, row -> {
            if (row.number() > last) {
                return false;
            }
            numbers.add(row.number());
            add(row);
            return numbers.size() < ROWS_PER_READ && readBytes < MAX_BYTES;
        });
        return numbers.isEmpty() ? null : new Range(numbers.get(0), last, numbers);
    }
}
