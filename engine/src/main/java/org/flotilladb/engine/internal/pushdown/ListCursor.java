package org.flotilladb.engine.internal.pushdown;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.h2.SearchValues;
import org.flotilladb.engine.internal.pushdown.PushdownIndex.Matches;
import org.flotilladb.engine.internal.pushdown.PushdownIndex.RowsAhead;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.index.Index;
import org.h2.index.IndexCursor;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.table.Column;
import org.h2.value.Value;
import org.h2.value.ValueNull;

/**
 * Searches a column of an index for the values of an IN, many with one request. The columns before it have one value each, and those after it may
 * have bounds. Used by the thread of the session.
 */
final class ListCursor implements RowsAhead {
    /** The lists of applications are rarely longer. */
    private static final int FIRST_BATCH = 128;

    private final SessionLocal session;
    private final PushdownIndex index;
    private final Column column;
    private final SearchRow start;
    private final SearchRow end;

    /** The values of the first columns, as far as each search has only one. The listed column is null. */
    private final Value[] commonKey;

    private final int position;
    private final Iterator<Value> values;
    private final Search search;
    /** The values that are next. The first ones have their matches in {@link #found}. */
    private final ArrayDeque<Value[]> keys = new ArrayDeque<>();

    private final ArrayDeque<Matches> found = new ArrayDeque<>();
    /** 0 if each value has its own search. */
    private int batchSize;

    private Cursor current;

    /** @param prepared has the list, and the bounds of the other columns */
    ListCursor(SessionLocal session, Index index, IndexCursor prepared, Column column, Search search) {
        this.session = session;
        this.index = (PushdownIndex) index;
        this.column = column;
        this.start = prepared.getStart();
        this.end = prepared.getEnd();
        this.values = SearchValues.listedValues(prepared).iterator();
        this.search = search;
        Column[] columns = index.getColumns();
        this.position = Arrays.asList(columns).indexOf(column);
        int searchable = index.getUniqueColumnCount() > 0 ? index.getUniqueColumnCount() : columns.length;
        int length = position + 1;
        while (length < searchable && SearchValues.hasOneValue(session, prepared, columns[length])) {
            length++;
        }
        this.commonKey = new Value[length];
        boolean batches =
                !search.reverse() && !index.getIndexType().isScan() && JoinLookups.readsAhead(session, this.index);
        for (int i = 0; i < length; i++) {
            commonKey[i] = i == position ? null : start.getValue(columns[i].getColumnId());
            batches &= commonKey[i] != ValueNull.INSTANCE
                    && JoinLookups.isKeyType(columns[i].getType().getValueType());
        }
        int wanted = search.rowCount() == 0 ? FIRST_BATCH : Math.min(search.rowCount(), FIRST_BATCH);
        this.batchSize = batches ? ShortcutProbe.rows(wanted) : 0;
    }

    @Override
    public boolean next() {
        while (current == null || !current.next()) {
            if (found.isEmpty()) {
                readBatch();
            }
            Value[] key = keys.poll();
            if (key == null) {
                current = null;
                return false;
            }
            current = found.isEmpty() ? find(key) : new MatchCursor(found.remove(), () -> find(key));
        }
        return true;
    }

    private void readBatch() {
        while (keys.size() < Math.max(1, batchSize) && values.hasNext()) {
            Value[] key = commonKey.clone();
            key[position] = column.convert(session, values.next());
            keys.add(key);
        }
        if (batchSize == 0 || keys.isEmpty()) {
            return;
        }
        List<Matches> batch = keys.size() > 1 ? index.findAll(session, List.copyOf(keys), search) : List.of();
        if (batch != null) {
            Shortcut.LIST_LOOKUPS.countIf(!batch.isEmpty());
            Shortcut.LIST_OF_LATER_COLUMN.countIf(!batch.isEmpty() && position > 0);
            found.addAll(batch);
        }
        batchSize = batch == null ? 0 : JoinLookups.nextBatchSize(batchSize, batch);
    }

    /** A batch ignores the bounds of a range. Its rows for a value are the first ones of the index, so this search can continue them. */
    private Cursor find(Value[] key) {
        start.setValue(column.getColumnId(), key[position]);
        end.setValue(column.getColumnId(), key[position]);
        return index.find(session, start, end, search);
    }

    @Override
    public Row get() {
        return current == null ? null : current.get();
    }

    @Override
    public SearchRow getSearchRow() {
        return current.getSearchRow();
    }

    @Override
    public List<Row> ahead(int count) {
        List<Row> rows = new ArrayList<>(current instanceof RowsAhead cursor ? cursor.ahead(count) : List.of());
        for (Iterator<Matches> later = found.iterator(); later.hasNext() && rows.size() < count; ) {
            rows.addAll(later.next().rows());
        }
        return rows;
    }
}
