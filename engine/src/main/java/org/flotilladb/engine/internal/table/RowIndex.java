package org.flotilladb.engine.internal.table;

import java.lang.ref.WeakReference;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.flotilladb.engine.internal.h2.ReadExplanations;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.pushdown.PushdownCursor;
import org.flotilladb.engine.internal.pushdown.ScanPushdown;
import org.flotilladb.engine.internal.pushdown.Search;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.h2.api.ErrorCode;
import org.h2.command.query.AllColumnsForPlan;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.index.Index;
import org.h2.index.IndexType;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.table.Column;
import org.h2.table.IndexColumn;
import org.h2.table.TableFilter;
import org.h2.value.DataType;
import org.h2.value.Value;
import org.h2.value.ValueNull;

/**
 * The rows of a table, in the order of their numbers. H2 uses it for scans and for look-ups by row number. Safe for
 * many threads.
 */
public final class RowIndex extends TableIndex implements InsertChecks.Unique {

    /** A range of up to so many row numbers is read with one page. */
    private static final int ONE_PAGE_ROWS = 256;

    private int mainColumn = SearchRow.ROWID_INDEX;
    private WeakReference<RunningCommand> lostMainColumnIn = new WeakReference<>(null);
    private Index source = this;

    RowIndex(KeySpaceTable table, int id) {
        super(
                table,
                id,
                table.getName() + "_DATA",
                IndexColumn.wrap(table.getColumns()),
                0,
                IndexType.createScan(true));
    }

    /** Returns the column whose value is the row number, or {@link SearchRow#ROWID_INDEX}. */
    public int mainColumn() {
        return mainColumn;
    }

    /** H2 drops a primary key before it drops its column, in the same statement. */
    void dropMainColumn(SessionLocal session) {
        mainColumn = SearchRow.ROWID_INDEX;
        lostMainColumnIn = new WeakReference<>(RunningCommand.of(session));
    }

    /** Whether the running statement has dropped the primary key whose values are the row numbers. */
    boolean hasJustLostMainColumn(SessionLocal session) {
        return RunningCommand.of(session) != null && lostMainColumnIn.refersTo(RunningCommand.of(session));
    }

    void setMainColumn(int column) {
        mainColumn = column;
    }

    /** Sets the index that errors about duplicate row numbers name. */
    void setSource(Index index) {
        source = index;
    }

    @Override
    public String getCreateSQL() {
        return null;
    }

    @Override
    public String getPlanSQL() {
        String plan = table.getSQL(new StringBuilder(), TRACE_SQL_FLAGS)
                .append(".tableScan")
                .toString();
        return ReadExplanations.explain(regionTable, plan);
    }

    @Override
    public void add(SessionLocal session, Row row) {
        boolean numbered = false;
        if (mainColumn != SearchRow.ROWID_INDEX) {
            row.setKey(row.getValue(mainColumn).getLong());
        } else if (row.getKey() == 0) {
            row.setKey(regionTable.nextRowNumber(session));
            numbered = true;
        } else {
            regionTable.skipRowNumber(row.getKey());
        }
        StatementTransaction transaction = regionTable.transaction(session);
        byte[] key = regionTable.rowKey(row.getKey());
        if (numbered) {
            // No other row has this number, so no read is necessary. The commit fails if the key exists nevertheless.
            regionTable.lobs().insert(session, row);
            transaction.insert(key, RowLimits.encode(regionTable, row));
            return;
        }
        if (!regionTable.state(session).checks().postpones(session, regionTable, this, row, transaction, key)) {
            byte[] existing = regionTable.state(session).locks().newEntry(transaction, key);
            if (existing != null) {
                if (!transaction.buffers(key)) {
                    MergeRaces.check(session, regionTable, false, key, existing);
                }
                regionTable.state(session).locks().foundDuplicate();
                throw duplicate(row);
            }
        }
        regionTable.lobs().insert(session, row);
        transaction.insert(key, RowLimits.encode(regionTable, row));
    }

    /** Returns the error for a row whose number exists. */
    @Override
    public DbException duplicate(Row row) {
        StringBuilder what = getDuplicatePrimaryKeyMessage(mainColumn);
        if (what == null) {
            what = new StringBuilder("PRIMARY KEY");
        }
        what.append(" VALUES (").append(row.getKey()).append(')');
        DbException e = DbException.get(ErrorCode.DUPLICATE_KEY_1, what.toString());
        e.setSource(source);
        return e;
    }

    @Override
    public void remove(SessionLocal session, Row row) {
        regionTable.state(session).checks().runPostponed(session);
        regionTable.lobs().remove(session, row);
        regionTable.transaction(session).delete(regionTable.rowKey(row.getKey()));
    }

    @Override
    public void update(SessionLocal session, Row oldRow, Row newRow) {
        if (mainColumn != SearchRow.ROWID_INDEX) {
            long number = newRow.getValue(mainColumn).getLong();
            if (number != oldRow.getKey()) {
                remove(session, oldRow);
                add(session, newRow);
                return;
            }
        }
        regionTable.state(session).checks().runPostponed(session);
        regionTable.lobs().update(session, oldRow, newRow);
        regionTable
                .transaction(session)
                .put(regionTable.rowKey(oldRow.getKey()), RowLimits.encode(regionTable, newRow));
    }

    @Override
    public void remove(SessionLocal session) {
        // The table has dropped all its keys before.
    }

    @Override
    public void truncate(SessionLocal session) {
        regionTable.lobs().removeAll(session, this);
        EntryIndex.deleteAll(session, regionTable.transaction(session), regionTable.rowsPrefix());
    }

    private Long bound(SearchRow row, boolean lower) {
        if (row == null) {
            return null;
        }
        if (mainColumn == SearchRow.ROWID_INDEX) {
            return row.getKey();
        }
        Value value = row.getValue(mainColumn);
        if (value == null) {
            return row.getKey();
        }
        if (value == ValueNull.INSTANCE) {
            return lower ? Long.MAX_VALUE : Long.MIN_VALUE;
        }
        return switch (value.getValueType()) {
            case Value.TINYINT, Value.SMALLINT, Value.INTEGER, Value.BIGINT -> value.getLong();
            default -> wholeBound(value, lower);
        };
    }

    private static Long wholeBound(Value value, boolean lower) {
        try {
            BigDecimal number = value.getBigDecimal().setScale(0, lower ? RoundingMode.FLOOR : RoundingMode.CEILING);
            if (number.toBigInteger().bitLength() > 63) {
                return null;
            }
            return number.longValue();
        } catch (DbException e) {
            // As in H2, the error shows the text. That of the comparison with a row would not.
            if (DataType.isCharacterStringType(value.getValueType())
                    && !value.getString().strip().matches("[+-]?(Infinity|NaN)")) {
                throw e;
            }
            return null;
        }
    }

    @Override
    public Cursor find(SessionLocal session, SearchRow start, SearchRow end, Search search) {
        try {
            return findRange(session, bound(start, true), bound(end, false), search);
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
    }

    @Override
    public Map.Entry<byte[], byte[]> range(SessionLocal session, SearchRow start, SearchRow end) {
        Long from = bound(start, true);
        Long to = bound(end, false);
        return from != null && to != null && from >= to ? null : Map.entry(firstKey(from), keyAfter(to));
    }

    private byte[] firstKey(Long from) {
        return from == null ? regionTable.rowsPrefix() : regionTable.rowKey(from);
    }

    private byte[] keyAfter(Long to) {
        return to == null || to == Long.MAX_VALUE
                ? KeyBytes.after(regionTable.rowsPrefix())
                : regionTable.rowKey(to + 1);
    }

    @Override
    public List<Matches> findAll(SessionLocal session, List<Value[]> keys, Search search) {
        List<byte[]> rowKeys = new ArrayList<>(keys.size());
        keys.forEach(key -> rowKeys.add(regionTable.rowKey(key[0].getLong())));
        try {
            StatementTransaction transaction = regionTable.transaction(session);
            List<Matches> all = new ArrayList<>(keys.size());
            for (byte[] value : transaction.getAll(rowKeys, regionTable.readsUpTo(session, transaction))) {
                long number = keys.get(all.size())[0].getLong();
                all.add(
                        value == null
                                ? Matches.NONE
                                : new Matches(List.of(regionTable.decode(session, number, value)), true));
            }
            return all;
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
    }

    private Cursor findRange(SessionLocal session, Long from, Long to, Search search) {
        StatementTransaction transaction = regionTable.transaction(session);
        long mark = regionTable.readsUpTo(session, transaction);
        SessionState state = regionTable.state(session);
        boolean isOneRow = from != null && from.equals(to);
        if (state.batchReads().collects()) {
            if (isOneRow) {
                state.batchReads().addRow(transaction, regionTable.rowKey(from));
            }
            return new OneRow(null);
        }
        if (isOneRow) {
            Row locked = state.locks().lockWithRead(session, regionTable, from);
            if (locked != null) {
                return new OneRow(locked);
            }
            byte[] value = mark < 0
                    ? state.checks().get(transaction, regionTable.rowKey(from))
                    : transaction
                            .getAll(List.of(regionTable.rowKey(from)), mark)
                            .get(0);
            return new OneRow(value == null ? null : regionTable.decode(session, from, value));
        }
        if (from != null && to != null && from > to) {
            return new OneRow(null);
        }
        byte[] start = firstKey(from);
        byte[] end = keyAfter(to);
        KeyCursor filtered = null;
        if (search.filter() != null) {
            ScanPushdown pushdown =
                    new ScanPushdown(session, regionTable, regionTable.layout(), transaction, start, end, mark);
            KeyCursor groups = pushdown.groups(search.filter(), null);
            if (groups != null) {
                return new Rows(session, groups);
            }
            filtered = pushdown.filteredRows(search);
        }
        // The difference overflows for the widest ranges.
        boolean isOnePage = search.keyCount() == 0
                && from != null
                && to != null
                && Long.compareUnsigned(to - from, ONE_PAGE_ROWS) < 0;
        int keyCount = isOnePage ? (int) (to - from) + 1 : search.keyCount();
        return new Rows(
                session, filtered != null ? filtered : transaction.scan(start, end, search.reverse(), keyCount, mark));
    }

    /** The groups of all rows in the order of another index, or null if the caller must read that index. */
    Cursor findGroups(TableFilter filter, SessionLocal session, Index order) {
        KeyCursor groups =
                allRows(session).groupsInOrderOf(order, filter, value -> regionTable.decode(session, 0, value));
        return groups == null ? null : new Rows(session, groups);
    }

    private ScanPushdown allRows(SessionLocal session) {
        StatementTransaction transaction = regionTable.transaction(session);
        long mark = regionTable.readsUpTo(session, transaction);
        byte[] start = regionTable.rowsPrefix();
        return new ScanPushdown(
                session, regionTable, regionTable.layout(), transaction, start, KeyBytes.after(start), mark);
    }

    /** Throws if the row does not exist. H2 runs a statement again after this error, without undoing it. */
    @Override
    public Row getRow(SessionLocal session, long number) {
        try {
            byte[] value = regionTable.transaction(session).get(regionTable.rowKey(number));
            if (value == null) {
                throw DbException.get(ErrorCode.ROW_NOT_FOUND_IN_PRIMARY_INDEX, getTraceSQL(), String.valueOf(number));
            }
            return regionTable.decode(session, number, value);
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
    }

    /** H2 asks for the cost of this index in each plan, before it chooses an index. */
    @Override
    void planned(TableFilter[] filters, int filter, AllColumnsForPlan columns) {
        if (filters != null && filters[filter].getTable() == table) {
            PushdownCursor.install(filters[filter], columns);
            regionTable.mirror().observer().plans(filters[filter]);
        }
    }

    @Override
    public int getColumnIndex(Column column) {
        return SearchRow.ROWID_INDEX;
    }

    @Override
    public boolean isFirstColumn(Column column) {
        return false;
    }

    @Override
    public Cursor findFirstOrLast(SessionLocal session, boolean first) {
        Cursor cursor = findRange(session, null, null, Search.plain(!first, 1));
        return new OneRow(cursor.next() ? cursor.get() : null).onRow();
    }

    @Override
    public long getRowCount(SessionLocal session) {
        if (regionTable.mirror().pushesDown(session)) {
            return allRows(session).countRows();
        }
        long count = 0;
        StatementTransaction transaction = regionTable.transaction(session);
        long mark = regionTable.readsUpTo(session, transaction);
        byte[] start = regionTable.rowsPrefix();
        KeyCursor cursor = transaction.scan(start, KeyBytes.after(start), false, 0, mark);
        while (cursor.next()) {
            count++;
            if ((count & 1023) == 0) {
                session.checkCanceled();
            }
        }
        return count;
    }

    /** A cursor over one row, or none if the row is null. */
    static final class OneRow implements Cursor {
        private Row row;
        private int position = -1;

        OneRow(Row row) {
            this.row = row;
        }

        /** Moves to the row without a call of {@link #next}. */
        OneRow onRow() {
            position = 0;
            return this;
        }

        @Override
        public Row get() {
            return position == 0 ? row : null;
        }

        @Override
        public SearchRow getSearchRow() {
            return get();
        }

        @Override
        public boolean next() {
            position++;
            return position == 0 && row != null;
        }

        @Override
        public boolean previous() {
            position--;
            return position == 0 && row != null;
        }
    }

    /** A cursor over a range of rows. Decodes a row when H2 asks for it. */
    private final class Rows implements RowsAhead {
        private static final int MAX_BYTES_AHEAD = 1 << 20;

        private final SessionLocal session;
        private final KeyCursor cursor;
        private Row current;
        private boolean valid;
        private int seen;
        /** Rows that were read before H2 has asked for them. */
        private final ArrayDeque<Row> ahead = new ArrayDeque<>();

        private boolean ended;

        Rows(SessionLocal session, KeyCursor cursor) {
            this.session = session;
            this.cursor = cursor;
        }

        @Override
        public Row get() {
            if (current == null && valid) {
                current = decode();
            }
            return current;
        }

        private Row decode() {
            return regionTable.decode(session, regionTable.rowNumber(cursor.key()), cursor.value());
        }

        @Override
        public SearchRow getSearchRow() {
            return get();
        }

        @Override
        public boolean next() {
            current = ahead.poll();
            valid = current != null || advance();
            return valid;
        }

        private boolean advance() {
            if ((++seen & 255) == 0) {
                session.checkCanceled();
            }
            try {
                ended = ended || !cursor.next();
            } catch (KeySpaceException e) {
                throw SqlErrorConverter.convert(e);
            }
            return !ended;
        }

        @Override
        public List<Row> ahead(int count) {
            // The cursor is about to move, and the current row may not have been decoded yet.
            get();
            long bytes = 0;
            while (ahead.size() < count && bytes < MAX_BYTES_AHEAD && advance()) {
                bytes += cursor.value().length;
                ahead.add(decode());
            }
            return List.copyOf(ahead);
        }
    }
}
