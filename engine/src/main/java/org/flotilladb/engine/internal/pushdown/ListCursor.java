package org.flotilladb.engine.internal.pushdown;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.pushdown.PushdownIndex.Matches;
import org.flotilladb.engine.internal.pushdown.PushdownIndex.RowsAhead;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.index.Index;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.table.Column;
import org.h2.value.Value;

/** Searches the first column of an index for the values of an IN, many with one request. Used by the thread of the session. */
final class ListCursor implements RowsAhead {
    /** The lists of applications are rarely longer. */
    private static final int FIRST_BATCH = 128;

    private final SessionLocal session;
    private final PushdownIndex index;
    private final Column column;
    private final Iterator<Value> values;
    private final Search search;
    /** The values that are next. The first ones have their matches in {@link #found}. */
    private final ArrayDeque<Value[]> keys = new ArrayDeque<>();

    private final ArrayDeque<Matches> found = new ArrayDeque<>();
    /** 0 if each value has its own search. */
    private int batchSize;

    private Cursor current;

    ListCursor(SessionLocal session, Index index, Iterator<Value> values, Search search) {
        this.session = session;
        this.index = (PushdownIndex) index;
        this.column = index.getColumns()[0];
        this.values = values;
        this.search = search;
        boolean batches = !search.reverse()
                && !index.getIndexType().isScan()
                && JoinLookups.readsAhead(session, this.index)
                && JoinLookups.isKeyType(column.getType().getValueType());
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
            current = found.isEmpty() ? find(key[0]) : new MatchCursor(found.remove(), () -> find(key[0]));
        }
        return true;
    }

    private void readBatch() {
        while (keys.size() < Math.max(1, batchSize) && values.hasNext()) {
            keys.add(new Value[] {values.next()});
        }
        if (batchSize == 0 || keys.isEmpty()) {
            return;
        }
        List<Matches> batch = keys.size() > 1 ? index.findAll(session, List.copyOf(keys), search) : List.of();
        if (batch != null) {
            Shortcut.LIST_LOOKUPS.countIf(!batch.isEmpty());
            found.addAll(batch);
        }
        batchSize = batch == null ? 0 : JoinLookups.nextBatchSize(batchSize, batch);
    }

    private Cursor find(Value value) {
        SearchRow key = column.getTable().getTemplateRow();
        key.setValue(column.getColumnId(), value);
        return index.find(session, key, key, search);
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
