package org.flotilladb.engine.internal.table;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.codec.EntryLayout;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.pushdown.PushdownIndex.RowsAhead;
import org.flotilladb.engine.internal.pushdown.Search;
import org.flotilladb.engine.internal.pushdown.Search.RowUse;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.ReferenceCursor;
import org.h2.api.ErrorCode;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.result.SearchRow;

/**
 * A cursor over index entries. It reads their rows when the {@link RowUse} says so: in batches, each larger than the one before. Used by
 * the thread of the session.
 */
final class EntryCursor implements RowsAhead {
    private static final int FIRST_BATCH = 16;
    private static final int MAX_BATCH = 512;

    final SessionLocal session;
    final KeySpaceTable table;
    final EntryLayout layout;
    final RowUse use;
    private final KeyCursor entries;
    private final long mark;
    private final int distinctColumns;
    private final boolean isLocal;

    /** Entries that were read before H2 has asked for them. */
    private final ArrayDeque<EntryRow> ahead = new ArrayDeque<>(0);

    private EntryRow current;
    private byte[] lastKey;
    private int batchSize;
    private int seen;
    private boolean ended;
    /** Whether H2 has passed an entry whose row was not read. */
    private boolean skipsRows;

    /** @param entries null if the caller has the entries, see {@link #rowOf} */
    EntryCursor(SessionLocal session, EntryIndex index, KeyCursor entries, long mark, Search search) {
        this.session = session;
        this.table = (KeySpaceTable) index.getTable();
        this.layout = index.layout();
        this.use = search.rowUse();
        this.entries = entries;
        this.mark = mark;
        this.distinctColumns = search.distinctColumns();
        this.isLocal = index.isLocal();
        this.batchSize =
                ShortcutProbe.rows(search.rowCount() > 0 ? Math.min(search.rowCount(), MAX_BATCH) : FIRST_BATCH);
        Shortcut.COVERING_INDEX.countIf(use == RowUse.HARDLY);
        Shortcut.EXISTS_FROM_INDEX.countIf(use == RowUse.NEVER);
        Shortcut.DISTINCT_ENTRIES.countIf(distinctColumns > 0);
    }

    @Override
    public boolean next() {
        if (current != null) {
            current.isPassed = true;
            skipsRows |= !current.isRead;
        }
        do {
            current = ahead.isEmpty() ? readEntry() : ahead.remove();
            if (current != null && use == RowUse.ALWAYS && !current.isRead) {
                readBatch();
            }
        } while (current != null && use == RowUse.ALWAYS && current.stored == null);
        return current != null;
    }

    private EntryRow readEntry() {
        if ((++seen & 255) == 0) {
            session.checkCanceled();
        }
        try {
            ended = ended
                    || !(distinctColumns == 0 || lastKey == null ? entries.next() : entries.nextFrom(nextValue()));
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
        if (ended) {
            return null;
        }
        lastKey = entries.key();
        EntryRow row = rowOf(lastKey, entries.value());
        byte[] received = entries instanceof ReferenceCursor withRows ? withRows.referenced() : null;
        if (received != null) {
            Shortcut.ROWS_WITH_ENTRIES.count();
            setStored(row, received);
        }
        return row;
    }

    private byte[] nextValue() {
        return KeyBytes.after(Arrays.copyOf(lastKey, layout.length(lastKey, distinctColumns)));
    }

    EntryRow rowOf(byte[] key, byte[] value) {
        ShortcutProbe.atEntry();
        return new EntryRow(this, key, value);
    }

    /** Reads the rows of the current and the next entries. */
    private void readBatch() {
        List<EntryRow> batch = new ArrayList<>(entriesAhead(batchSize - 1));
        if (current != null) {
            batch.add(0, current);
        }
        batchSize = Math.min(ShortcutProbe.rows(MAX_BATCH), batchSize * 4);
        readRows(batch);
    }

    private List<EntryRow> entriesAhead(int count) {
        while (ahead.size() < count && !ended) {
            EntryRow row = readEntry();
            if (row != null) {
                ahead.add(row);
            }
        }
        return List.copyOf(ahead);
    }

    /** Reads the missing rows with one request for each Region. */
    void readRows(List<EntryRow> rows) {
        List<EntryRow> missing = new ArrayList<>(rows.size());
        List<byte[]> keys = new ArrayList<>(rows.size());
        for (EntryRow row : rows) {
            if (!row.isRead) {
                missing.add(row);
                keys.add(table.rowKey(row.getKey()));
            }
        }
        try {
            List<byte[]> values =
                    keys.isEmpty() ? List.of() : table.transaction(session).getAll(keys, mark);
            for (int i = 0; i < values.size(); i++) {
                setStored(missing.get(i), values.get(i));
            }
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
    }

    private void setStored(EntryRow row, byte[] value) {
        row.isRead = true;
        row.stored = value == null ? null : table.decode(session, row.getKey(), value);
    }

    Row stored(EntryRow row) {
        // In this process a batch saves less than one row in vain costs. The results of a program must not be read
        // ahead.
        boolean readsAlone = use.isCovered() || (isLocal && skipsRows);
        if (!row.isRead && !row.isPassed && !readsAlone) {
            readBatch();
        } else if (!row.isRead) {
            readAlone(row);
        }
        if (row.stored == null) {
            throw DbException.get(
                    ErrorCode.GENERAL_ERROR_1,
                    "An index of " + table.qualifiedName() + " has an entry for row " + row.getKey()
                            + ", which does not exist: run FLOTILLA_CHECK(), and then FLOTILLA_REBUILD_INDEXES().");
        }
        return row.stored;
    }

    private void readAlone(EntryRow row) {
        if (mark >= 0) {
            readRows(List.of(row));
            return;
        }
        try {
            setStored(row, table.transaction(session).get(table.rowKey(row.getKey())));
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
    }

    @Override
    public Row get() {
        return current == null ? null : stored(current);
    }

    @Override
    public SearchRow getSearchRow() {
        return current == null || current.stored == null ? current : current.stored;
    }

    @Override
    public List<Row> ahead(int count) {
        List<EntryRow> rows = entriesAhead(count);
        if (use != RowUse.ALWAYS) {
            return List.copyOf(rows);
        }
        readRows(rows);
        return rows.stream()
                .filter(row -> row.stored != null)
                .map(row -> row.stored)
                .toList();
    }
}
