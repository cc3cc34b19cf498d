package org.flotilladb.engine.internal.statistics;

import java.util.List;
import org.flotilladb.engine.internal.codec.DataTypes;
import org.flotilladb.engine.internal.codec.RowLayout;
import org.h2.table.Column;

/**
 * Passes the statistics of one table to H2's planner, which reads the selectivities from the columns of the table.
 * Thread-safe.
 */
public final class PlannerStatistics {
    /** H2 adds this number of rows to each table when it compares plans, so smaller differences change no plan. */
    private static final long MIN_ROWS = 1000;

    private static final int NOTABLE_SELECTIVITY_CHANGE = 5;

    private final LiveStatistics statistics;
    private final Column[] columns;
    private final RowLayout layout;
    /** The number of rows for which statements were last planned. */
    private volatile long plannedRows;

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
}
