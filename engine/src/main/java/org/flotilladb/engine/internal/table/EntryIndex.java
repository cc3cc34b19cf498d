package org.flotilladb.engine.internal.table;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.catalog.KeyRangeRemoval;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.EntryLayout;
import org.flotilladb.engine.internal.codec.KeyCodec;
import org.flotilladb.engine.internal.codec.KeyCodec.NoBoundException;
import org.flotilladb.engine.internal.codec.KeyCodec.Rounding;
import org.flotilladb.engine.internal.codec.RowLayout;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.mirror.IndexRebuild;
import org.flotilladb.engine.internal.pushdown.ScanPushdown;
import org.flotilladb.engine.internal.pushdown.Search;
import org.flotilladb.engine.internal.pushdown.Search.RowUse;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.h2.command.query.AllColumnsForPlan;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.index.IndexType;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.table.IndexColumn;
import org.h2.table.TableFilter;
import org.h2.value.Value;

/**
 * An index with entries in the key space. The key of an entry has the encoded columns, followed by the row number
 * unless the entry must be unique. The value is the row number. A search reads a row only if its entry lacks a column. Safe
 * for many threads.
 */
public final class EntryIndex extends TableIndex implements InsertChecks.Unique {
    /** Of several searches together, one with more entries continues alone. */
    private static final int MAX_MATCHES = 64;

    private final int keyId;
    private final byte[] prefix;
    private final KeyCodec codec;
    private final EntryLayout keyLayout;
    /** The same with the primary key; null until it is needed. Immutable, so threads may race. */
    private EntryLayout numberedLayout;

    /** The state of all indexes whose keys depend on the order of texts. Null if this index does not depend on it. */
    private final TextIndexes texts;
    /** A part of the keys of all entries, see {@link TextIndexes}. */
    private final long generation;

    /** @param keyId the id in the keys. It differs from that of the object only while {@link KeptRows} replaces an index */
    EntryIndex(
            KeySpaceTable table,
            int id,
            int keyId,
            String name,
            IndexColumn[] columns,
            int uniqueColumnCount,
            IndexType indexType) {
        super(table, id, name, columns, uniqueColumnCount, indexType);

        this.codec = new KeyCodec(columns, table.getCompareMode(), table.mirror()::enumKeyOffset);
        this.texts = codec.ordersTexts() ? table.mirror().textIndexes() : null;
        this.generation = texts == null
                ? 0
                : texts.open(
                        table.getCompareMode(),
                        () -> !database.isStarting()
                                && TextEntries.indexes(table.mirror().keeper()).isEmpty());
        this.prefix = CatalogKeys.index(table.mirror().databaseId(), table.physicalId(), keyId, generation);
        this.keyId = keyId;
        this.keyLayout = codec.layout(prefix.length, columnIds, boundedColumns());
    }

    /** The keys of a unique index contain only its unique columns. */
    private int boundedColumns() {
        return uniqueColumnColumn > 0 ? uniqueColumnColumn : columns.length;
    }

    int keyId() {
        return keyId;
    }

    public long generation() {
        return generation;
    }

    /** Returns whether the keys depend on the order of texts. */
    public boolean ordersTexts() {
        return texts != null;
    }

    /** See {@link KeyCodec#shiftsEnums}. */
    public boolean shiftsEnums() {
        return codec.shiftsEnums();
    }

    /** Returns the key that the entry of a row would have with the numbers of this process for ENUM values. */
    public byte[] unshiftedKey(SessionLocal session, SearchRow row) {
        return entryKey(new KeyCodec(indexColumns, table.getCompareMode()), prefix, session, row);
    }

    /** Throws if this process orders texts in another way than the entries. */
    private void checkUsable() {
        if (texts != null) {
            texts.checkUsable();
        }
    }

    /** Encodes the first columns of a row, and its number if requested. */
    private byte[] key(SessionLocal session, SearchRow row, int columnCount, boolean number) {
        checkUsable();
        return key(codec, prefix, session, row, columnCount, number);
    }

    private byte[] key(
            KeyCodec encoder, byte[] start, SessionLocal session, SearchRow row, int columnCount, boolean number) {
        KeyBytes key = new KeyBytes(start);
        for (int i = 0; i < columnCount; i++) {
            encoder.add(key, i, row.getValue(columnIds[i]), session, Rounding.EXACT);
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
        return entryKey(codec, start, session, row);
    }

    private byte[] entryKey(KeyCodec encoder, byte[] start, SessionLocal session, SearchRow row) {
        boolean unique = unique(row);
        return key(encoder, start, session, row, unique ? uniqueColumnColumn : columns.length, !unique);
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
        StatementTransaction transaction = regionTable.transaction(session);
        byte[] value = entryValue(row);
        if (!unique(row)) {
            byte[] key = RowLimits.checkedKey(this, key(session, row, columns.length, true));
            regionTable.state(session).locks().overwrite(transaction, key);
            transaction.put(key, value);
            return;
        }
        byte[] key = RowLimits.checkedKey(this, key(session, row, uniqueColumnColumn, false));
        SessionState state = regionTable.state(session);
        boolean duplicates = hasDuplicates();
        if (duplicates || !state.checks().postpones(session, regionTable, this, row, transaction, key)) {
            byte[] existing = state.locks().newEntry(transaction, key);
            if (existing == null && duplicates) {
                existing = first(transaction, key);
            } else if (existing != null && !transaction.buffers(key)) {
                MergeRaces.check(session, regionTable, true, key, existing);
            }
            if (existing != null) {
                state.locks().foundDuplicate();
                throw duplicate(row);
            }
        }
        transaction.insert(key, value);
    }

    /** Returns the value of the first entry with a prefix, or null. */
    private static byte[] first(StatementTransaction transaction, byte[] start) {
        KeyCursor cursor = transaction.scan(start, KeyBytes.after(start), false, 1);
        return cursor.next() ? cursor.value() : null;
    }

    @Override
    public DbException duplicate(Row row) {
        StringBuilder what = new StringBuilder("(");
        for (int i = 0; i < uniqueColumnColumn; i++) {
            what.append(i == 0 ? "" : ", ").append(row.getValue(columnIds[i]).getTraceSQL());
        }
        return getDuplicateKeyException(what.append(')').toString());
    }

    @Override
    public void remove(SessionLocal session, Row row) {
        regionTable.state(session).checks().runPostponed(session);
        StatementTransaction transaction = regionTable.transaction(session);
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
            for (int i = 0; i < boundedColumns(); i++) {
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

    /** A table gains and loses its primary key without a change of its other indexes. */
    @Override
    public EntryLayout layout() {
        int main = regionTable.getMainIndexColumn();
        if (main < 0) {
            return keyLayout;
        }
        EntryLayout known = numberedLayout;
        if (known == null || !known.isRowNumber(main)) {
            known = keyLayout.withRowNumber(main, regionTable.getColumn(main).getType());
            numberedLayout = known;
        }
        return known;
    }

    @Override
    public Cursor find(SessionLocal session, SearchRow first, SearchRow last, Search search) {
        checkUsable();
        try {
            byte[] start = bound(session, first, true);
            byte[] end = bound(session, last, false);
            if (end != null && Arrays.compareUnsigned(start, end) >= 0) {
                return new RowIndex.OneRow(null);
            }
            BatchReads batch = regionTable.state(session).batchReads();
            if (batch.isOn() && isOneEntry(session, first, start, end)) {
                return new RowIndex.OneRow(rowInBatch(session, start, batch));
            }
            if (batch.collects()) {
                return new RowIndex.OneRow(null);
            }
            boolean aggregates = search.filter() != null
                    && search.filter().getSelect().isGroupQuery()
                    && search.distinctColumns() == 0;
            Cursor groups = aggregates ? groups(session, start, end, search.filter()) : null;
            if (aggregates
                    && groups == null
                    && first == null
                    && last == null
                    && !(search.rowUse().isCovered() && isLocal())) {
                groups = regionTable.rowIndex().findGroups(search.filter(), session, this);
            }
            return groups != null ? groups : entries(session, start, end, search);
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
    }

    @Override
    public Map.Entry<byte[], byte[]> range(SessionLocal session, SearchRow first, SearchRow last) {
        byte[] start = bound(session, first, true);
        byte[] end = bound(session, last, false);
        return Arrays.compareUnsigned(start, end) >= 0 || isOneEntry(session, first, start, end)
                ? null
                : Map.entry(start, end);
    }

    /** Returns whether a range can contain no other key than its start. */
    private boolean isOneEntry(SessionLocal session, SearchRow first, byte[] start, byte[] end) {
        boolean isOne = first != null && uniqueColumnColumn > 0 && !hasDuplicates();
        for (int i = 0; isOne && i < uniqueColumnColumn; i++) {
            isOne = first.getValue(columnIds[i]) != null;
        }
        try {
            return isOne
                    && unique(first)
                    && Arrays.equals(start, entryKey(session, first))
                    && Arrays.equals(end, KeyBytes.after(start));
        } catch (NoBoundException | DbException e) {
            return false;
        }
    }

    private Row rowInBatch(SessionLocal session, byte[] key, BatchReads batch) {
        StatementTransaction transaction = regionTable.transaction(session);
        if (batch.collects()) {
            batch.addEntry(transaction, key, regionTable.rowsPrefix());
            return null;
        }
        long mark = regionTable.readsUpTo(session, transaction);
        byte[] value = transaction.getAll(List.of(key), mark).get(0);
        if (value == null) {
            return null;
        }
        EntryCursor source = new EntryCursor(session, this, null, mark, Search.plain(false, 1));
        EntryRow row = source.rowOf(key, value);
        source.readRows(List.of(row));
        return row.stored;
    }

    /** Returns null unless a program can compute the groups from the entries. */
    private Cursor groups(SessionLocal session, byte[] start, byte[] end, TableFilter filter) {
        StatementTransaction transaction = regionTable.transaction(session);
        long mark = regionTable.readsUpTo(session, transaction);
        KeyCursor groups = new ScanPushdown(session, table, RowLayout.PLAIN, transaction, start, end, mark)
                .groups(filter, layout());
        return groups == null ? null : new EntryCursor(session, this, groups, mark, Search.ofEntries(false, 0));
    }

    private Cursor entries(SessionLocal session, byte[] start, byte[] end, Search search) {
        StatementTransaction transaction = regionTable.transaction(session);
        long mark = regionTable.readsUpTo(session, transaction);
        boolean needsRows = search.rowUse() == RowUse.ALWAYS || search.rowUse() == RowUse.MOSTLY;
        KeyCursor cursor = needsRows && !search.reverse() && mark < 0 && pushesDown(session)
                ? transaction.scanReferences(start, end, regionTable.rowsPrefix(), search.keyCount())
                : transaction.scan(start, end, search.reverse(), search.keyCount(), mark);
        return new EntryCursor(session, this, cursor, mark, search);
    }

    @Override
    public List<Matches> findAll(SessionLocal session, List<Value[]> keys, Search search) {
        int columnCount = keys.get(0).length;
        if (columnCount > boundedColumns() || hasDuplicates()) {
            return null;
        }
        List<byte[]> prefixes = new ArrayList<>(keys.size());
        keys.forEach(key -> prefixes.add(splitKey(session, key)));
        int maxRows =
                ShortcutProbe.rows(search.keyCount() > 0 ? Math.min(search.keyCount(), MAX_MATCHES) : MAX_MATCHES);
        boolean isUnique = columnCount == uniqueColumnColumn;
        try {
            StatementTransaction transaction = regionTable.transaction(session);
            long mark = regionTable.readsUpTo(session, transaction);
            List<List<byte[]>> found = isUnique
                    ? entriesAt(transaction, prefixes, mark)
                    : entriesWith(session, transaction, prefixes, mark, maxRows);
            return found == null
                    ? null
                    : matches(new EntryCursor(session, this, null, mark, search), found, isUnique ? 2 : maxRows);
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
    }

    /** Returns for each key its entry, as the key followed by the value. */
    private static List<List<byte[]>> entriesAt(StatementTransaction transaction, List<byte[]> keys, long mark) {
        List<List<byte[]>> found = new ArrayList<>(keys.size());
        for (byte[] value : transaction.getAll(keys, mark)) {
            found.add(value == null ? List.of() : List.of(keys.get(found.size()), value));
        }
        return found;
    }

    /** Returns for each prefix its first entries, or null if the Stores cannot search for them together. */
    private List<List<byte[]>> entriesWith(
            SessionLocal session, StatementTransaction transaction, List<byte[]> prefixes, long mark, int maxRows) {
        TreeMap<byte[], List<byte[]>> found = new TreeMap<>(Arrays::compareUnsigned);
        prefixes.forEach(each -> found.put(each, new ArrayList<>()));
        ScanPushdown range = new ScanPushdown(
                session, table, RowLayout.PLAIN, transaction, found.firstKey(), KeyBytes.after(found.lastKey()), mark);
        return range.addKeysWithPrefixes(found, maxRows)
                ? prefixes.stream().map(found::get).toList()
                : null;
    }

    /** @param maxRows a search with so many entries may have more */
    private static List<Matches> matches(EntryCursor source, List<List<byte[]>> found, int maxRows) {
        List<Matches> all = new ArrayList<>();
        List<EntryRow> batch = new ArrayList<>();
        for (int i = 0; i < found.size() && batch.size() < MAX_BATCH_ROWS; i++) {
            List<Row> rows = new ArrayList<>(found.get(i).size() / 2);
            for (Iterator<byte[]> entry = found.get(i).iterator(); entry.hasNext(); ) {
                EntryRow row = source.rowOf(entry.next(), entry.next());
                batch.add(row);
                rows.add(row);
            }
            all.add(new Matches(rows, rows.size() < maxRows));
        }
        if (!source.use.isCovered()) {
            source.readRows(batch);
            if (batch.stream().anyMatch(row -> row.stored == null)) {
                return null;
            }
            all.forEach(matches -> matches.rows().replaceAll(row -> ((EntryRow) row).stored));
        }
        return all;
    }

    @Override
    void planned(TableFilter[] filters, int filter, AllColumnsForPlan columns) {
        checkUsable();
    }

    @Override
    public void remove(SessionLocal session) {
        KeySpaceTable twin = KeptRows.twinOf(regionTable);
        if (twin != null && KeptRows.withKeyId(twin, keyId) != null) {
            return;
        }
        regionTable.fence(session);
        StatementTransaction transaction = regionTable.transaction(session);
        if (!regionTable.isDropped(session) && KeyRangeRemoval.drop(session, transaction, prefix)) {
            regionTable.indexFactory().indexDropped(transaction, getId());
        }
        regionTable.wrote(session);
    }

    @Override
    public void truncate(SessionLocal session) {
        deleteAll(session, regionTable.transaction(session), prefix);
    }

    static void deleteAll(SessionLocal session, StatementTransaction transaction, byte[] prefix) {
        KeyCursor cursor = transaction.scan(prefix, KeyBytes.after(prefix), false, 0);
        while (cursor.next()) {
            session.checkCanceled();
            transaction.delete(cursor.key());
        }
    }

    /** Ignores NULL, as MIN and MAX do. */
    @Override
    public Cursor findFirstOrLast(SessionLocal session, boolean first) {
        checkUsable();
        byte[] start = new KeyBytes(prefix).add(KeyCodec.NOT_NULL).toBytes();
        try {
            Search search = pushesDown(session) ? Search.ofEntries(!first, 1) : Search.plain(!first, 1);
            Cursor cursor = entries(session, start, KeyBytes.after(start), search);
            return new RowIndex.OneRow(cursor.next() ? (Row) cursor.getSearchRow() : null).onRow();
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
    }

    @Override
    boolean hasEntries() {
        return true;
    }
}
