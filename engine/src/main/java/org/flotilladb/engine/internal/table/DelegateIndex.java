package org.flotilladb.engine.internal.table;

import java.util.List;
import org.flotilladb.engine.internal.codec.EntryLayout;
import org.flotilladb.engine.internal.h2.ReadExplanations;
import org.flotilladb.engine.internal.pushdown.PushdownIndex;
import org.flotilladb.engine.internal.pushdown.Search;
import org.h2.command.query.AllColumnsForPlan;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.index.Index;
import org.h2.index.IndexType;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.result.SortOrder;
import org.h2.table.Column;
import org.h2.table.IndexColumn;
import org.h2.table.TableFilter;
import org.h2.value.Value;

/**
 * The index of a primary key whose value is the row number. It has no entries, and searches the rows themselves. Safe
 * for many threads.
 */
final class DelegateIndex extends Index implements PushdownIndex {
    private static final double COST_FACTOR = 10;

    private final RowIndex rows;

    DelegateIndex(KeySpaceTable table, int id, String name, IndexColumn[] columns, RowIndex rows, IndexType indexType) {
        super(table, id, name, columns, 1, indexType);
        this.rows = rows;
        rows.setSource(this);
    }

    @Override
    public String getPlanSQL() {
        return ReadExplanations.explain((KeySpaceTable) table, super.getPlanSQL());
    }

    @Override
    public void close(SessionLocal session) {}

    @Override
    public void add(SessionLocal session, Row row) {}

    @Override
    public void remove(SessionLocal session, Row row) {}

    @Override
    public void update(SessionLocal session, Row oldRow, Row newRow) {}

    @Override
    public Cursor find(SessionLocal session, SearchRow first, SearchRow last, boolean reverse) {
        return rows.find(session, first, last, reverse);
    }

    @Override
    public boolean pushesDown(SessionLocal session) {
        return rows.pushesDown(session);
    }

    @Override
    public boolean isLocal() {
        return rows.isLocal();
    }

    @Override
    public EntryLayout layout() {
        return null;
    }

    @Override
    public Cursor find(SessionLocal session, SearchRow start, SearchRow end, Search search) {
        return rows.find(session, start, end, search);
    }

    @Override
    public List<Matches> findAll(SessionLocal session, List<Value[]> keys, Search search) {
        return rows.findAll(session, keys, search);
    }

    @Override
    public double getCost(
            SessionLocal session,
            int[] masks,
            TableFilter[] filters,
            int filter,
            SortOrder sortOrder,
            AllColumnsForPlan allColumnsSet,
            boolean isSelectCommand) {
        return COST_FACTOR
                * getCostRangeIndex(
                        masks,
                        rows.getRowCountApproximation(session),
                        filters,
                        filter,
                        sortOrder,
                        true,
                        allColumnsSet,
                        isSelectCommand);
    }

    @Override
    public void remove(SessionLocal session) {
        ((KeySpaceTable) table).fence(session);
        // The rows keep their numbers. New rows must get other ones.
        Cursor last = rows.findFirstOrLast(session, false);
        if (last.get() != null) {
            ((KeySpaceTable) table).skipRowNumbers(last.get().getKey());
        }
        rows.setMainColumn(SearchRow.ROWID_INDEX);
        rows.setSource(rows);
    }

    @Override
    public void truncate(SessionLocal session) {}

    @Override
    public boolean canGetFirstOrLast() {
        return true;
    }

    @Override
    public Cursor findFirstOrLast(SessionLocal session, boolean first) {
        return rows.findFirstOrLast(session, first);
    }

    @Override
    public int getColumnIndex(Column column) {
        return column.getColumnId() == rows.mainColumn() ? 0 : -1;
    }

    @Override
    public boolean isFirstColumn(Column column) {
        return getColumnIndex(column) == 0;
    }

    /** H2 asks this only to decide whether FOR UPDATE can read in the order of the index, and stop at its limit. */
    @Override
    public boolean isRowIdIndex() {
        return true;
    }

    @Override
    public boolean needRebuild() {
        return false;
    }

    @Override
    public long getRowCount(SessionLocal session) {
        return rows.getRowCount(session);
    }

    @Override
    public long getRowCountApproximation(SessionLocal session) {
        return rows.getRowCountApproximation(session);
    }

    @Override
    public Row getRow(SessionLocal session, long key) {
        return ((KeySpaceTable) table).getRow(session, key);
    }
}
