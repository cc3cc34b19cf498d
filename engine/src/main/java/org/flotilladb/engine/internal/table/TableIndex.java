package org.flotilladb.engine.internal.table;

import org.flotilladb.engine.internal.codec.EntryLayout;
import org.flotilladb.engine.internal.h2.ReadExplanations;
import org.flotilladb.engine.internal.pushdown.PushdownIndex;
import org.flotilladb.engine.internal.pushdown.PushdownIndex.ClaimableRows;
import org.flotilladb.engine.internal.pushdown.Search;
import org.h2.command.query.AllColumnsForPlan;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.index.Index;
import org.h2.index.IndexType;
import org.h2.result.SearchRow;
import org.h2.result.SortOrder;
import org.h2.table.IndexColumn;
import org.h2.table.TableFilter;

/** What the indexes of a {@link KeySpaceTable} have in common. Safe for many threads. */
abstract class TableIndex extends Index implements PushdownIndex {
    private static final double COST_FACTOR = 10;

    final KeySpaceTable regionTable;

    TableIndex(KeySpaceTable table, int id, String name, IndexColumn[] columns, int uniqueColumnCount, IndexType type) {
        super(table, id, name, columns, uniqueColumnCount, type);
        this.regionTable = table;
    }

    @Override
    public String getPlanSQL() {
        return ReadExplanations.explain(regionTable, super.getPlanSQL());
    }

    @Override
    public void close(SessionLocal session) {}

    /** For a reverse search, H2 passes the upper bound first. */
    @Override
    public Cursor find(SessionLocal session, SearchRow first, SearchRow last, boolean reverse) {
        return find(session, reverse ? last : first, reverse ? first : last, Search.plain(reverse, 0));
    }

    @Override
    public boolean pushesDown(SessionLocal session) {
        return regionTable.mirror().pushesDown(session);
    }

    @Override
    public ClaimableRows claimable() {
        return new RowLocker(regionTable);
    }

    @Override
    public boolean isLocal() {
        return regionTable.mirror().keySpace().isOfThisProcess();
    }

    @Override
    public EntryLayout layout() {
        return null;
    }

    /** Called when H2 considers this index for a plan. */
    void planned(TableFilter[] filters, int filter, AllColumnsForPlan columns) {}

    @Override
    public double getCost(
            SessionLocal session,
            int[] masks,
            TableFilter[] filters,
            int filter,
            SortOrder order,
            AllColumnsForPlan columns,
            boolean isSelect) {
        planned(filters, filter, columns);
        long rows = getRowCountApproximation(session);
        return COST_FACTOR * getCostRangeIndex(masks, rows, filters, filter, order, !hasEntries(), columns, isSelect);
    }

    @Override
    public boolean canGetFirstOrLast() {
        return true;
    }

    /** H2 asks this only to decide whether FOR UPDATE can read in the order of the index, and stop at its limit. */
    @Override
    public boolean isRowIdIndex() {
        return true;
    }

    /** Only entries are built from the rows. */
    @Override
    public boolean needRebuild() {
        return hasEntries();
    }

    /** False if a search reads the rows themselves. */
    boolean hasEntries() {
        return false;
    }

    @Override
    public long getRowCount(SessionLocal session) {
        return regionTable.getRowCount(session);
    }

    @Override
    public long getRowCountApproximation(SessionLocal session) {
        return regionTable.getRowCountApproximation(session);
    }
}
