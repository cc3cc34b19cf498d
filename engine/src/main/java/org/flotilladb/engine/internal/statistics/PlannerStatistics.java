package org.flotilladb.engine.internal.statistics;

import java.lang.ref.SoftReference;
import java.util.List;
import java.util.function.LongFunction;
import org.flotilladb.engine.internal.codec.DataTypes;
import org.flotilladb.engine.internal.codec.RowLayout;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.table.Column;

/**
 * Passes the statistics of one table to H2's planner, which reads the selectivities from the columns of the table.
 * Thread-safe.
 */
public final class PlannerStatistics {
    /** H2 adds this number of rows to each table when it compares plans, so smaller differences change no plan. */
    private static final long MIN_ROWS = 1000;

    private static final int NOTABLE_SELECTIVITY_CHANGE = 5;
    private static final long RETRY_NS = 10_000_000_000L;
    private static final long FEW_ROWS = 20;

    private final LiveStatistics statistics;
    private final Column[] columns;
    private final RowLayout layout;
    /** The number of rows for which statements were last planned. */
    private volatile long plannedRows;

    /** @param rows null after a read that has failed */
    private record KeptSample(SoftReference<TableSample> rows, long analysis, long tableRows, long readAtNs) {}

    private volatile KeptSample sample;

    public PlannerStatistics(LiveStatistics statistics, Column[] columns, RowLayout layout) {
        this.layout = layout;
        this.statistics = statistics;
        this.columns = columns;
        update();
    }

    /**
     * Updates the selectivities in H2's columns.
     *
     * @return whether the statistics have changed so much that statements should be planned again
     */
    public boolean update() {
        long rows = statistics.rows();
        boolean differ = Math.max(rows, plannedRows) + MIN_ROWS > 2 * (Math.min(rows, plannedRows) + MIN_ROWS);
        List<Integer> selectivities = statistics.selectivities();
        for (int i = 0; i < columns.length; i++) {
            int position = layout.position(i);
            int selectivity = position < selectivities.size() ? selectivities.get(position) : 0;
            // Like H2: large objects have no selectivity.
            if (selectivity > 0 && !DataTypes.isLob(columns[i].getType().getValueType())) {
                differ |= Math.abs(selectivity - columns[i].getSelectivity()) > NOTABLE_SELECTIVITY_CHANGE;
                columns[i].setSelectivity(selectivity);
            }
        }
        if (differ) {
            plannedRows = rows;
        }
        return differ;
    }

    /**
     * Returns a sample of the table, or null. It is read again after an analysis, and when the table has grown or shrunk by a fifth.
     *
     * @param read gets the expected number of rows; null if the caller must not wait for a read
     */
    public TableSample sample(LongFunction<TableSample> read) {
        KeptSample kept = sample;
        long analysis = statistics.analysis();
        long rows = statistics.committedRows();
        TableSample known = kept == null || kept.rows == null ? null : kept.rows.get();
        boolean isCurrent = kept != null
                && (kept.rows == null
                        ? System.nanoTime() - kept.readAtNs < RETRY_NS
                        : known != null
                                && kept.analysis == analysis
                                && Math.abs(rows - kept.tableRows) <= FEW_ROWS + kept.tableRows / 5);
        if (isCurrent || read == null) {
            return known;
        }
        try {
            known = read.apply(rows);
            sample = new KeptSample(new SoftReference<>(known), analysis, rows, 0);
            return known;
        } catch (KeySpaceException e) {
            // The statement reports the error if it needs these rows.
            sample = new KeptSample(null, analysis, rows, System.nanoTime());
            return null;
        }
    }
}
