package org.flotilladb.engine.internal.activity;

import org.flotilladb.engine.SqlCounters;
import org.flotilladb.engine.SqlCounters.CounterStripe;
import org.flotilladb.engine.SqlCounters.StatementKind;
import org.jspecify.annotations.Nullable;

/** How one user has run statements of one shape in this process. Thread-safe. */
public final class StatementUsage {
    /** @param text see {@link StatementShapes} */
    public record UsageKey(String user, StatementKind kind, String text) {}

    /** Guarded by the stripe at whose index it is. */
    static final class Cell {
        long calls;
        long totalNs;
        long maxNs;
        long rows;
        long requests;
        long localCalls;
        long errors;
        long conflicts;
    }

    final UsageKey key;

    /** False for statements that only look at the database. They appear in FLOTILLA.SESSIONS, and nowhere else. */
    final boolean isCounted;

    private final @Nullable Cell[] cells = new Cell[SqlCounters.STRIPES.size()];

    /** Whether {@link StatementStatistics} has this object. */
    volatile boolean isListed;

    /** The object with the same key in which the last execution has counted. Each session has its own object for a text. */
    volatile @Nullable StatementUsage listedAs;

    /** Of the first execution or the last slow one; null before. */
    volatile @Nullable String plan;

    public StatementUsage(UsageKey key, boolean isCounted) {
        this.key = key;
        this.isCounted = isCounted;
    }

    /** Requires the monitor of the stripe. */
    Cell cell(CounterStripe stripe) {
        Cell cell = cells[stripe.index()];
        if (cell == null) {
            cell = new Cell();
            cells[stripe.index()] = cell;
        }
        return cell;
    }

    /** @param clears whether to begin again at 0 */
    StatementTotals totals(boolean clears) {
        StatementTotals sum = StatementTotals.NONE;
        for (CounterStripe stripe : SqlCounters.STRIPES) {
            synchronized (stripe) {
                Cell cell = cells[stripe.index()];
                if (cell != null) {
                    sum = sum.plus(new StatementTotals(
                            cell.calls,
                            cell.totalNs,
                            cell.maxNs,
                            cell.rows,
                            cell.requests,
                            cell.localCalls,
                            cell.errors,
                            cell.conflicts));
                    cells[stripe.index()] = clears ? null : cell;
                }
            }
        }
        return sum;
    }
}
