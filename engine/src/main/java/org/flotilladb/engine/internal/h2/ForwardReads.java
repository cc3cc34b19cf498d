package org.flotilladb.engine.internal.h2;

import java.util.ArrayDeque;
import org.h2.command.query.AllColumnsForPlan;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.index.Index;
import org.h2.index.SingleRowCursor;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.result.SortOrder;
import org.h2.table.Column;
import org.h2.table.TableFilter;
import org.h2.value.ValueNull;

/**
 * Stands for the index of a temporary table in a descending search, or for MAX. Above READ COMMITTED, H2 merges the changes of the transaction
 * into its snapshot as if both were ascending. So such a transaction reads forward, and turns the rows around. Safe for many threads.
 */
public final class ForwardReads extends Index {
    private final Index index;

    public ForwardReads(Index index) {
        super(index.getTable(), index.getId(), index.getName(), index.getIndexColumns(), 0, index.getIndexType());
        this.index = index;
    }

    private static boolean mergesChanges(SessionLocal session) {
        return !session.getTransaction().allowNonRepeatableRead()
                && session.getTransaction().hasChanges();
    }

    @Override
    public Cursor find(SessionLocal session, SearchRow first, SearchRow last, boolean reverse) {
        if (!reverse || !mergesChanges(session)) {
            return index.find(session, first, last, reverse);
        }
        ArrayDeque<Row> rows = new ArrayDeque<>();
        for (Cursor forward = index.find(session, last, first, false); forward.next(); ) {
            rows.push(forward.get());
        }
        return new Cursor() {
            private Row row;

            @Override
            public boolean next() {
                row = rows.poll();
                return row != null;
            }

            @Override
            public Row get() {
                return row;
            }

            @Override
            public SearchRow getSearchRow() {
                return row;
            }

            @Override
            public boolean previous() {
                throw onlyReads();
            }
        };
    }

    @Override
    public Cursor findFirstOrLast(SessionLocal session, boolean first) {
        if (first || !mergesChanges(session)) {
            return index.findFirstOrLast(session, first);
        }
        for (Cursor rows = find(session, null, null, true); rows.next(); ) {
            if (rows.get().getValue(columnIds[0]) != ValueNull.INSTANCE) {
                return new SingleRowCursor(rows.get());
            }
        }
        return SingleRowCursor.EMPTY;
    }

    @Override
    public int getColumnIndex(Column column) {
        return index.getColumnIndex(column);
    }

    @Override
    public double getCost(
            SessionLocal session,
            int[] masks,
            TableFilter[] filters,
            int filter,
            SortOrder order,
            AllColumnsForPlan columns,
            boolean isSelect) {
        return index.getCost(session, masks, filters, filter, order, columns, isSelect);
    }

    @Override
    public long getRowCount(SessionLocal session) {
        return index.getRowCount(session);
    }

    @Override
    public long getRowCountApproximation(SessionLocal session) {
        return index.getRowCountApproximation(session);
    }

    @Override
    public boolean needRebuild() {
        return false;
    }

    @Override
    public void close(SessionLocal session) {}

    @Override
    public void add(SessionLocal session, Row row) {
        throw onlyReads();
    }

    @Override
    public void remove(SessionLocal session, Row row) {
        throw onlyReads();
    }

    @Override
    public void remove(SessionLocal session) {
        throw onlyReads();
    }

    @Override
    public void truncate(SessionLocal session) {
        throw onlyReads();
    }

    private static RuntimeException onlyReads() {
        return DbException.getInternalError("this index only serves searches");
    }
}
