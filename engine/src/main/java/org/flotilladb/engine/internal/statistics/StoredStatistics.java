package org.flotilladb.engine.internal.statistics;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The statistics of one table in the key space. Immutable.
 *
 * @param analysis incremented by each analysis of the table; 0 if it was never analyzed
 * @param rows the number of rows
 * @param changes the number of rows that were inserted, updated or deleted since the last analysis
 * @param selectivities for each position in the rows the number of distinct values in percent of the rows, 0 if unknown; empty if the
 *     columns were never analyzed
 */
public record StoredStatistics(long analysis, long rows, long changes, List<Integer> selectivities) {
    private static final byte FORMAT = 1;
    private static final long MIN_CHANGES = 1000;

    public StoredStatistics {
        selectivities = List.copyOf(selectivities);
    }

    /**
     * Decodes a stored value. Returns null if there is none, or if a newer release has written it in an unknown format.
     */
    public static StoredStatistics of(byte[] stored) {
        if (stored == null || stored.length < 1 || stored[0] != FORMAT) {
            return null;
        }
        ByteBuffer in = ByteBuffer.wrap(stored, 1, stored.length - 1);
        long analysis = in.getLong();
        long rows = in.getLong();
        long changes = in.getLong();
        int columns = in.getInt();
        List<Integer> selectivities = new ArrayList<>(columns);
        for (int i = 0; i < columns; i++) {
            selectivities.add((int) in.get());
        }
        return new StoredStatistics(analysis, rows, changes, selectivities);
    }

    public byte[] toBytes() {
        ByteBuffer out = ByteBuffer.allocate(1 + 3 * Long.BYTES + Integer.BYTES + selectivities.size())
                .put(FORMAT)
                .putLong(analysis)
                .putLong(rows)
                .putLong(changes)
                .putInt(selectivities.size());
        selectivities.forEach(each -> out.put(each.byteValue()));
        return out.array();
    }

    /** The statistics after a process has committed more changes. */
    public StoredStatistics plus(long moreRows, long moreChanges) {
        return new StoredStatistics(analysis, Math.max(0, rows + moreRows), changes + moreChanges, selectivities);
    }

    /**
     * The statistics that replace older ones after an analysis.
     *
     * @param before the older statistics, or null
     * @param unstoredRows null to store the number of rows that the analysis has found; otherwise the change since the
     *     older statistics, which is more exact
     */
    public StoredStatistics after(StoredStatistics before, Long unstoredRows) {
        if (before == null) {
            return this;
        }
        long newest = unstoredRows == null ? rows : Math.max(0, before.rows + unstoredRows);
        return new StoredStatistics(before.analysis + 1, newest, 0, selectivities);
    }

    /** Whether so many rows have changed that the columns should be analyzed again. */
    public boolean isOutdated() {
        return areMany(changes, rows);
    }

    /** Whether this number of changed rows justifies an analysis of the table. */
    static boolean areMany(long changes, long rows) {
        return changes > MIN_CHANGES + rows / 2;
    }
}
