package org.flotilladb.engine.internal.statistics;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Collects hashes of the values of sampled rows, and estimates from them the number of distinct values in the whole
 * table. Not thread-safe.
 */
public final class ColumnSample {
    /** Limits the sample to 16 MB of heap, for any number of columns. */
    private static final int MAX_HASHES = 2_000_000;

    private static final int FIRST_ROWS = 64;
    /** The hash for a column that was added after the row was written, and whose value is NULL. */
    private static final long MISSING = 0;

    private final List<long[]> columns = new ArrayList<>();
    private int rows;

    /** Adds the hashes of one row's values. */
    public void add(long[] hashes) {
        if ((long) (rows + 1) * Math.max(hashes.length, columns.size()) > MAX_HASHES) {
            return;
        }
        while (columns.size() < hashes.length) {
            columns.add(new long[Math.max(FIRST_ROWS, rows + 1)]);
        }
        for (int i = 0; i < columns.size(); i++) {
            long[] column = columns.get(i);
            if (rows == column.length) {
                column = Arrays.copyOf(column, rows * 2);
                columns.set(i, column);
            }
            column[rows] = i < hashes.length ? hashes[i] : MISSING;
        }
        rows++;
    }

    /** The selectivity of each column, from 1 to 100, in a table with this number of rows. */
    public List<Integer> selectivities(long tableRows) {
        List<Integer> result = new ArrayList<>(columns.size());
        for (long[] column : columns) {
            long[] sorted = Arrays.copyOf(column, rows);
            Arrays.sort(sorted);
            double distinct = distinct(sorted, (double) rows / Math.max(rows, tableRows));
            result.add((int) Math.max(1, Math.min(100, Math.round(100 * distinct / Math.max(rows, tableRows)))));
        }
        return result;
    }

    /**
     * The estimator Duj1 of Haas and Stokes (IBM Research Report RJ 10025), which PostgreSQL also uses. From the values
     * that occur once in the sample it estimates how many other values exist outside the sample.
     */
    static double distinct(long[] sorted, double sampledShare) {
        int distinct = 0;
        int once = 0;
        for (int from = 0; from < sorted.length; ) {
            int to = from + 1;
            while (to < sorted.length && sorted[to] == sorted[from]) {
                to++;
            }
            distinct++;
            once += to - from == 1 ? 1 : 0;
            from = to;
        }
        double sampled = sorted.length;
        return sampled * distinct / (sampled - once + once * sampledShare);
    }
}
