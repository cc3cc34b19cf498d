package org.flotilladb.engine.internal.statistics;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The statistics of one table in this process: those in the key space, plus the changes of the process's own
 * transactions. Changes of open transactions are included, so that the planner immediately sees a table that has just
 * been filled. Thread-safe.
 */
public final class LiveStatistics {
    /** The assumed number of rows of a table without statistics. */
    private static final long ASSUMED_ROWS = 1000;

    private static final long FEW_ROWS = 20;

    private final Runnable onManyChanges;
    /** The change of the number of rows by transactions that are still open. */
    private final AtomicLong openRows = new AtomicLong();

    private StoredStatistics stored;
    /** The number of rows in the key space, if it has no statistics for this table. */
    private long baseRows;
    /** Whether {@link #baseRows} is a count and not an assumption. */
    private boolean isCounted;
    /** Whether the table is in the catalog, so that its statistics may be stored. */
    private boolean isKept;

    private long committedRows;
    private long committedChanges;

    /** The same since the start, including what is stored. */
    private long totalRows;

    private long totalChanges;

    private LiveStatistics(long baseRows, boolean isCounted, Runnable onManyChanges) {
        this.baseRows = baseRows;
        this.isCounted = isCounted;
        this.isKept = !isCounted;
        this.onManyChanges = onManyChanges;
    }

    /**
     * Creates the statistics of an existing table.
     *
     * @param onManyChanges called after a commit when the changes should be stored in the key space; must return
     *     quickly
     */
    public static LiveStatistics ofExisting(Runnable onManyChanges) {
        return new LiveStatistics(ASSUMED_ROWS, false, onManyChanges);
    }

    /** Creates the statistics of a table that this process is creating. {@link #keep} follows when it is committed. */
    public static LiveStatistics ofNew(Runnable onManyChanges) {
        return new LiveStatistics(0, true, onManyChanges);
    }

    /** The transaction that has created the table was committed. */
    public void keep() {
        synchronized (this) {
            isKept = true;
        }
        onManyChanges.run();
    }

    /** The approximate number of rows. */
    public long rows() {
        return Math.max(0, committedRows() + openRows.get());
    }

    /** The number of rows, or 0 if the table was never counted. Exact unless another process writes the table. */
    public long knownRows() {
        synchronized (this) {
            if (!isCounted) {
                return 0;
            }
        }
        return rows();
    }

    /** Rises with each analysis by any process. */
    synchronized long analysis() {
        return stored == null ? 0 : stored.analysis();
    }

    synchronized long committedRows() {
        return baseRows + committedRows;
    }

    /** Adds rows that an open transaction has inserted or deleted. */
    void changed(long rows) {
        openRows.addAndGet(rows);
    }

    /** Ends the changes of {@link #changed} after a commit or a rollback. */
    void ended(long rows, long changes, boolean isCommitted) {
        if (isCommitted) {
            boolean many;
            synchronized (this) {
                committedRows += rows;
                committedChanges += changes;
                totalRows += rows;
                totalChanges += changes;
                many = shouldStore(FEW_ROWS);
            }
            openRows.addAndGet(-rows);
            if (many) {
                onManyChanges.run();
            }
        } else {
            openRows.addAndGet(-rows);
        }
    }

    /** The selectivity of each column in percent, as far as it is known. */
    public synchronized List<Integer> selectivities() {
        return stored == null ? List.of() : stored.selectivities();
    }

    /** Replaces the statistics with those of the key space. */
    public synchronized void loaded(StoredStatistics newest) {
        if (unstored().isContainedIn(newest)) {
            committedRows = 0;
            committedChanges = 0;
        }
        replace(newest);
    }

    private void replace(StoredStatistics newest) {
        stored = newest;
        baseRows = newest.rows();
        isCounted = true;
        isKept = true;
    }

    /** Whether the table should be analyzed, because it has no statistics or many rows have changed. */
    public synchronized boolean isOutdated() {
        return isKept && (stored == null ? !isCounted : stored.isOutdated());
    }

    private boolean shouldStore(long fewRows) {
        if (!isKept || !isCounted) {
            return false;
        }
        return stored == null
                || Math.abs(committedRows) > fewRows + stored.rows() / 10
                || StoredStatistics.areMany(committedChanges, stored.rows());
    }

    /**
     * Committed changes that are not yet in the key space.
     *
     * @param countedRows the number of rows before these changes; negative if unknown
     * @param analysis the last analysis that this process knows
     * @param totalRows with {@code totalChanges}, the sums of all commits of this process so far
     */
    public record Unstored(
            long rows, long changes, long countedRows, long analysis, long totalRows, long totalChanges) {
        /** The statistics including these changes; null if the table must be analyzed first. */
        public StoredStatistics addTo(StoredStatistics there) {
            if (there != null) {
                return isContainedIn(there) ? there : there.plus(rows, changes);
            }
            return countedRows < 0 ? null : new StoredStatistics(0, countedRows, 0, List.of()).plus(rows, changes);
        }

        /**
         * Whether an analysis by another process already includes these changes. The times of the two cannot be
         * compared, so the number of rows decides: whether it is closer to the number expected with the changes, or to
         * the number without them.
         */
        boolean isContainedIn(StoredStatistics there) {
            if (there.analysis() == analysis) {
                return false;
            }
            long expectedRows = countedRows + rows;
            return countedRows < 0 || Math.abs(there.rows() - expectedRows) <= Math.abs(there.rows() - countedRows);
        }

        /**
         * Whether this process has changed the table while its rows were counted. Then its own count is more exact, if
         * the two roughly agree.
         *
         * @param before the changes that were not stored when the count began
         */
        public boolean isMoreExactThan(long foundRows, Unstored before) {
            if (countedRows < 0 || before.countedRows < 0 || equals(before)) {
                return false;
            }
            long least = countedRows + Math.min(rows, before.rows);
            long most = countedRows + Math.max(rows, before.rows);
            return foundRows >= least - least / 4 && foundRows <= most + most / 4;
        }
    }

    /** The changes that should be stored now, or null. */
    public synchronized Unstored toStore(boolean closes) {
        return shouldStore(closes ? 0 : FEW_ROWS) ? unstored() : null;
    }

    public synchronized Unstored unstored() {
        return new Unstored(
                committedRows,
                committedChanges,
                isCounted ? baseRows : -1,
                stored == null ? 0 : stored.analysis(),
                totalRows,
                totalChanges);
    }

    /** Replaces the statistics with those of the key space, which contain these changes. */
    public synchronized void stored(StoredStatistics newest, Unstored contained) {
        // ANALYZE and the background job may both store the same changes, which must not be subtracted twice.
        committedRows = totalRows - contained.totalRows();
        committedChanges = totalChanges - contained.totalChanges();
        replace(newest);
    }
}
