package org.flotilladb.engine.internal.table;

import java.util.List;
import java.util.Map;
import org.flotilladb.engine.internal.pushdown.Search;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.index.IndexType;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.table.Column;
import org.h2.table.IndexColumn;
import org.h2.value.Value;

/**
 * The index of a primary key whose value is the row number. It has no entries, and searches the rows themselves. Safe
 * for many threads.
 */
final class DelegateIndex extends TableIndex {

    private final RowIndex rows;

    DelegateIndex(KeySpaceTable table, int id, String name, IndexColumn[] columns, RowIndex rows, IndexType indexType) {
        super(table, id, name, columns, 1, indexType);
        this.rows = rows;
        rows.setSource(this);
    }

    @Override
    public void add(SessionLocal session, Row row) {}

    @Override
    public void remove(SessionLocal session, Row row) {}

    @Override
    public void update(SessionLocal session, Row oldRow, Row newRow) {}

    @Override
    public Cursor find(SessionLocal session, SearchRow start, SearchRow end, Search search) {
        return rows.find(session, start, end, search);
    }

    @Override
    public Map.Entry<byte[], byte[]> range(SessionLocal session, SearchRow start, SearchRow end) {
        return rows.range(session, start, end);
    }

    @Override
    public List<Matches> findAll(SessionLocal session, List<Value[]> keys, Search search) {
        return rows.findAll(session, keys, search);
    }

    @Override
    public void remove(SessionLocal session) {
        regionTable.fence(session);
        // The rows keep their numbers. New rows must get other ones.
        if (KeptRows.twinOf(regionTable) == null) {
            regionTable.continueRowNumbers(session);
        }
        rows.dropMainColumn(session);
        rows.setSource(rows);
    }

    @Override
    public void truncate(SessionLocal session) {}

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

    @Override
    public Row getRow(SessionLocal session, long key) {
        return regionTable.getRow(session, key);
    }
}
