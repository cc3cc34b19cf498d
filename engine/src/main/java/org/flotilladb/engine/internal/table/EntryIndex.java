package org.flotilladb.engine.internal.table;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import org.flotilladb.engine.internal.catalog.KeyRangeRemoval;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.KeyBytes;
import org.flotilladb.engine.internal.codec.KeyCodec;
import org.flotilladb.engine.internal.codec.KeyCodec.NoBoundException;
import org.flotilladb.engine.internal.codec.KeyCodec.Rounding;
import org.flotilladb.engine.internal.h2.ReadExplanations;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.mirror.IndexRebuild;
import org.flotilladb.engine.internal.pushdown.PushdownIndex;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.flotilladb.engine.keyspace.ReferenceCursor;
import org.h2.command.query.AllColumnsForPlan;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.index.Index;
import org.h2.index.IndexType;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.result.SortOrder;
import org.h2.table.IndexColumn;
import org.h2.table.TableFilter;
import org.h2.value.Value;

/**
 * An index with entries in the key space. The key of an entry has the encoded columns, followed by the row number
 * unless the entry must be unique. The value is the row number. A search reads the rows of the entries in batches. Safe
 * for many threads.
 */
public final class EntryIndex extends Index implements InsertChecks.Unique, PushdownIndex {
    private static final double COST_FACTOR = 10;
    private static final int FIRST_BATCH = 16;
    private static final int MAX_BATCH = 512;

    private final KeySpaceTable regionTable;
    private final byte[] prefix;
    private final KeyCodec codec;
    /** The state of all indexes whose keys depend on the order of texts. Null if this index does not depend on it. */
    private final TextIndexes texts;
    /** A part of the keys of all entries, see {@link TextIndexes}. */
    private final long generation;

    EntryIndex(
            KeySpaceTable table,
            int id,
            String name,
            IndexColumn[] columns,
            int uniqueColumnCount,
            IndexType indexType) {
        super(table, id, name, columns, uniqueColumnCount, indexType);
        this.regionTable = table;
        this.codec = new KeyCodec(columns, table.getCompareMode());
        this.texts = codec.ordersTexts() ? table.mirror().textIndexes() : null;
        this.generation = texts == null
                ? 0
                : texts.open(
                        table.getCompareMode(),
                        () -> !database.isStarting()
                                && TextEntries.indexes(table.mirror().keeper()).isEmpty());
        this.prefix = CatalogKeys.index(table.mirror().databaseId(), table.physicalId(), id, generation);
    }

    public long generation() {
        return generation;
    }

    /** Returns whether the keys depend on the order of texts. */
    boolean ordersTexts() {
        return texts != null;
    }

    /** Throws if this process orders texts in another way than the entries. */
    private void checkUsable() {
        if (texts != null) {
            texts.checkUsable();
        }
    }

    @Override
    public String getPlanSQL() {
        return ReadExplanations.explain(regionTable, super.getPlanSQL());
    }

    @Override
    public void close(SessionLocal session) {}

    /** Encodes the first columns of a row, and its number if requested. */
    private byte[] key(SessionLocal session, SearchRow row, int columnCount, boolean number) {
        checkUsable();
        return key(prefix, session, row, columnCount, number);
    }

    private byte[] key(byte[] start, SessionLocal session, SearchRow row, int columnCount, boolean number) {
        KeyBytes key = new KeyBytes(start);
        for (int i = 0; i < columnCount; i++) {
            codec.add(key, i, row.getValue(columnIds[i]), session, Rounding.EXACT);
        }
        if (number) {
            key.addSigned(row.getKey());
        }
        return key.toBytes();
    }

    /** Returns the key of the entry for a row. */
    public byte[] entryKey(SessionLocal session, SearchRow row) {
        checkUsable();
        return entryKey(prefix, session, row);
    }

    /**
     * Like {@link #entryKey(SessionLocal, SearchRow)} with another prefix. Does not check how the existing entries
     * order texts.
     */
    public byte[] entryKey(byte[] start, SessionLocal session, SearchRow row) {
        boolean unique = unique(row);
        return key(start, session, row, unique ? uniqueColumnColumn : columns.length, !unique);
    }

    /** Returns whether a key belongs to the entry of a row. */
    public boolean isEntryOf(SessionLocal session, SearchRow row, byte[] key) {
        byte[] expected = entryKey(session, row);
        return Arrays.equals(expected, key)
                || (hasDuplicates() && unique(row) && Arrays.equals(keyOfDuplicate(expected, entryValue(row)), key));
    }

    /**
     * Returns the key of an entry in a unique index if another row has an equal value. {@link IndexRebuild} creates
     * such entries when a new order makes different texts equal.
     */
    public static byte[] keyOfDuplicate(byte[] key, byte[] value) {
        return new KeyBytes(key).addAll(value).toBytes();
    }

    /** Returns whether the row has the entry of a duplicate, instead of one at the key. */
    public boolean isDuplicate(KeyTransaction reader, SearchRow row, byte[] key) {
        return hasDuplicates() && unique(row) && reader.get(keyOfDuplicate(key, entryValue(row))) != null;
    }

    private boolean hasDuplicates() {
        return texts != null && texts.hasDuplicates(getId());
    }

    /** Returns the value of an entry, which is the row number. */
    public static byte[] entryValue(SearchRow row) {
        return new KeyBytes().addSigned(row.getKey()).toBytes();
    }

    /** Returns the common prefix of all keys. */
    public byte[] prefix() {
        return prefix;
    }

    /** Returns the lowest key of the entries whose first columns have these values. */
    public byte[] splitKey(SessionLocal session, Value[] values) {
        checkUsable();
        KeyBytes key = new KeyBytes(prefix);
        for (int i = 0; i < values.length; i++) {
            codec.add(key, i, values[i], session, Rounding.EXACT);
        }
        return key.toBytes();
    }

    /** Returns whether no other row can have the values of this row. NULL makes an exception. */
    public boolean unique(SearchRow row) {
        return uniqueColumnColumn > 0 && needsUniqueCheck(row);
    }

    @Override
    public void add(SessionLocal session, Row row) {
        KeyTransaction transaction = regionTable.transaction(session);
        byte[] value = entryValue(row);
        if (!unique(row)) {
            byte[] key = key(session, row, columns.length, true);
            regionTable.state(session).locks().overwrite(transaction, key);
            transaction.put(key, value);
            return;
        }
        byte[] key = key(session, row, uniqueColumnColumn, false);
        SessionState state = regionTable.state(session);
        boolean duplicates = hasDuplicates();
        if (duplicates || !state.checks().postpones(session, regionTable, this, row, transaction, key)) {
            byte[] existing = state.locks().newEntry(transaction, key);
            if (existing == null && duplicates) {
                existing = first(transaction, key);
            }
            if (existing != null) {
                state.locks().foundDuplicate();
                throw duplicate(session, row, existing);
            }
        }
        transaction.insert(key, value);
    }

    /** Returns the value of the first entry with a prefix, or null. */
    private static byte[] first(KeyTransaction transaction, byte[] start) {
        KeyCursor cursor = transaction.scan(start, KeyBytes.after(start), false, 1);
        return cursor.next() ? cursor.value() : null;
    }

    @Override
    public DbException duplicate(SessionLocal session, Row row, byte[] existing) {
        StringBuilder what = new StringBuilder("(");
        for (int i = 0; i < uniqueColumnColumn; i++) {
            what.append(i == 0 ? "" : ", ").append(row.getValue(columnIds[i]).getTraceSQL());
        }
        return getDuplicateKeyException(what.append(')').toString());
    }

    @Override
    public void remove(SessionLocal session, Row row) {
        regionTable.state(session).checks().runPostponed(session);
        KeyTransaction transaction = regionTable.transaction(session);
        byte[] key = entryKey(session, row);
        if (hasDuplicates() && unique(row)) {
            byte[] value = entryValue(row);
            if (!Arrays.equals(regionTable.state(session).locks().entry(transaction, key), value)) {
                key = keyOfDuplicate(key, value);
            }
        }
        regionTable.state(session).locks().overwrite(transaction, key);
        transaction.delete(key);
    }

    @Override
    public void update(SessionLocal session, Row oldRow, Row newRow) {
        boolean moved = !Arrays.equals(entryKey(session, oldRow), entryKey(session, newRow));
        if (moved || oldRow.getKey() != newRow.getKey()) {
            remove(session, oldRow);
            add(session, newRow);
        }
    }

    /** Returns whether two rows with the same number have different entries. */
    boolean changes(Row oldRow, Row newRow) {
        for (int id : columnIds) {
            Value oldValue = oldRow.getValue(id);
            Value newValue = newRow.getValue(id);
            if (oldValue != newValue && !oldValue.equals(newValue)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Encodes a bound of a search. Uses the first columns up to one without a value.
     *
     * @param lower whether to return the lowest key of the range, or the lowest key above the range
     */
    private byte[] bound(SessionLocal session, SearchRow row, boolean lower) {
        KeyBytes key = new KeyBytes(prefix);
        if (row != null) {
            // The keys of a unique index contain only its unique columns.
            int bounded = uniqueColumnColumn > 0 ? uniqueColumnColumn : columns.length;
            for (int i = 0; i < bounded; i++) {
                Value value = row.getValue(columnIds[i]);
                if (value == null) {
                    break;
                }
                KeyBytes next = new KeyBytes(key.toBytes());
                try {
                    codec.add(next, i, value, session, lower != codec.descending(i) ? Rounding.DOWN : Rounding.UP);
                } catch (NoBoundException | DbException e) {
                    // A larger range is correct: H2 checks the conditions again.
                    break;
                }
                key = next;
            }
        }
        return lower ? key.toBytes() : KeyBytes.after(key.toBytes());
    }

    /**
     * H2 passes the bounds in the order of the index, also for descending columns. For a reverse search, it passes the
     * upper bound first.
     */
    @Override
    public Cursor find(SessionLocal session, SearchRow first, SearchRow last, boolean reverse) {
        checkUsable();
        try {
            byte[] start = bound(session, reverse ? last : first, true);
            byte[] end = bound(session, reverse ? first : last, false);
            if (end != null && Arrays.compareUnsigned(start, end) >= 0) {
                return new RowIndex.OneRow(null);
            }
            return entries(session, start, end, reverse, 0);
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
    }

    @Override
    public Cursor findFor(TableFilter filter, SessionLocal session, SearchRow first, SearchRow last) {
        Cursor groups = null;
        if (first == null && last == null && regionTable.mirror().pushesDown(session)) {
            checkUsable();
            try {
                groups = regionTable.rowIndex().findGroups(filter, session, this);
            } catch (KeySpaceException e) {
                throw SqlErrorConverter.convert(e);
            }
        }
        return groups != null ? groups : find(session, first, last, false);
    }

    private Cursor entries(SessionLocal session, byte[] start, byte[] end, boolean reverse, int limit) {
        KeyTransaction transaction = regionTable.transaction(session);
        long mark = regionTable.readsUpTo(session, regionTable.transaction(session));
        boolean asksForRows =
                !reverse && limit == 0 && mark < 0 && regionTable.mirror().pushesDown(session);
        KeyCursor cursor = asksForRows
                ? transaction.scanReferences(start, end, regionTable.rowsPrefix())
                : transaction.scan(start, end, reverse, limit, mark);
        Entries found = new Entries(session, cursor, mark, limit > 0 ? limit : FIRST_BATCH);
        regionTable.state(session).joinReads.opened(found);
        return found;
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
        checkUsable();
        return COST_FACTOR
                * getCostRangeIndex(
                        masks,
                        regionTable.getRowCountApproximation(session),
                        filters,
                        filter,
                        sortOrder,
                        false,
                        allColumnsSet,
                        isSelectCommand);
    }

    @Override
    public void remove(SessionLocal session) {
        regionTable.fence(session);
        KeyTransaction transaction = regionTable.transaction(session);
        if (!regionTable.isDropped(session) && KeyRangeRemoval.drop(session, transaction, prefix)) {
            regionTable.indexFactory().indexDropped(transaction, getId());
        }
        regionTable.wrote(session);
    }

    @Override
    public void truncate(SessionLocal session) {
        deleteAll(session, regionTable.transaction(session), prefix);
    }

    static void deleteAll(SessionLocal session, KeyTransaction transaction, byte[] prefix) {
        KeyCursor cursor = transaction.scan(prefix, KeyBytes.after(prefix), false, 0);
        while (cursor.next()) {
            session.checkCanceled();
            transaction.delete(cursor.key());
        }
    }

    @Override
    public boolean canGetFirstOrLast() {
        return true;
    }

    /** Ignores NULL, as MIN and MAX do. */
    @Override
    public Cursor findFirstOrLast(SessionLocal session, boolean first) {
        checkUsable();
        byte[] start = new KeyBytes(prefix).add(KeyCodec.NOT_NULL).toBytes();
        try {
            Cursor cursor = entries(session, start, KeyBytes.after(start), !first, 1);
            return new RowIndex.OneRow(cursor.next() ? cursor.get() : null).onRow();
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
    }

    /** H2 asks this only to decide whether FOR UPDATE can read in the order of the index, and stop at its limit. */
    @Override
    public boolean isRowIdIndex() {
        return true;
    }

    @Override
    public boolean needRebuild() {
        return true;
    }

    @Override
    public long getRowCount(SessionLocal session) {
        return regionTable.getRowCount(session);
    }

    @Override
    public long getRowCountApproximation(SessionLocal session) {
        return regionTable.getRowCountApproximation(session);
    }

    /** A cursor over entries. Reads their rows in batches, each larger than the one before. */
    private final class Entries implements Cursor, JoinReadAhead.OuterRows {
        private final SessionLocal session;
        private final KeyCursor entries;
        private final long mark;
        private List<Row> batch = List.of();
        private int at = -1;
        private int batchSize;
        private boolean ended;

        Entries(SessionLocal session, KeyCursor entries, long mark, int firstBatch) {
            this.session = session;
            this.entries = entries;
            this.mark = mark;
            this.batchSize = firstBatch;
        }

        @Override
        public Row get() {
            return at >= 0 && at < batch.size() ? batch.get(at) : null;
        }

        @Override
        public SearchRow getSearchRow() {
            return get();
        }

        @Override
        public boolean next() {
            at++;
            while (at >= batch.size()) {
                if (ended) {
                    return false;
                }
                fetch();
                at = 0;
            }
            return true;
        }

        private void fetch() {
            session.checkCanceled();
            List<byte[]> keys = new ArrayList<>(batchSize);
            List<byte[]> received = new ArrayList<>(batchSize);
            List<byte[]> missing = new ArrayList<>(batchSize);
            try {
                while (keys.size() < batchSize) {
                    if (!entries.next()) {
                        ended = true;
                        break;
                    }
                    byte[] key = regionTable.rowKey(KeyBytes.signedAt(entries.value(), 0));
                    byte[] value = entries instanceof ReferenceCursor withRows ? withRows.referenced() : null;
                    keys.add(key);
                    received.add(value);
                    if (value == null) {
                        missing.add(key);
                    }
                }
                batchSize = Math.min(MAX_BATCH, batchSize * 4);
                Iterator<byte[]> fetched =
                        regionTable.transaction(session).getAll(missing, mark).iterator();
                List<Row> rows = new ArrayList<>(keys.size());
                for (int i = 0; i < keys.size(); i++) {
                    byte[] value = received.get(i) != null ? received.get(i) : fetched.next();
                    if (value != null) {
                        rows.add(regionTable.decode(session, regionTable.rowNumber(keys.get(i)), value));
                    }
                }
                batch = rows;
            } catch (KeySpaceException e) {
                throw SqlErrorConverter.convert(e);
            }
        }

        @Override
        public boolean previous() {
            throw DbException.getUnsupportedException("previous");
        }

        @Override
        public Index index() {
            return EntryIndex.this;
        }

        @Override
        public Row row() {
            return get();
        }

        @Override
        public List<Row> ahead(int count) {
            int from = Math.min(at + 1, batch.size());
            return batch.subList(from, Math.min(from + count, batch.size()));
        }
    }
}
