package org.flotilladb.engine.internal.table;

import org.flotilladb.engine.internal.codec.EntryLayout;
import org.flotilladb.engine.internal.pushdown.Search.RowUse;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.value.Value;
import org.h2.value.ValueBigint;
import org.h2.value.ValueNull;

/** The row of an index entry. It has the columns of the entry, and reads the stored row when H2 asks for another. Used by one thread. */
final class EntryRow extends Row {
    private static final int OVERHEAD_BYTES = 128;

    private final EntryCursor source;
    private final byte[] entryKey;
    private final byte[] entryValue;
    /** Null if the row was not read, or is gone. */
    Row stored;

    boolean isRead;
    /** Whether the cursor has moved on. */
    boolean isPassed;

    private int decodedColumn = -1;
    private Value decoded;

    EntryRow(EntryCursor source, byte[] entryKey, byte[] entryValue) {
        this.source = source;
        this.entryKey = entryKey;
        this.entryValue = entryValue;
        setKey(KeyBytes.signedAt(entryValue, 0));
    }

    @Override
    public Value getValue(int column) {
        if (stored != null) {
            return stored.getValue(column);
        }
        if (column == ROWID_INDEX) {
            return ValueBigint.get(getKey());
        }
        if (column != decodedColumn) {
            decoded = source.layout.read(entryKey, entryValue, column, EntryLayout.Fidelity.EXACT, source.session);
            decodedColumn = column;
        }
        if (decoded != null) {
            return decoded;
        }
        boolean isIgnored = source.use == RowUse.NEVER && source.layout.fidelity(column) != EntryLayout.Fidelity.EXACT;
        return isIgnored ? ValueNull.INSTANCE : source.stored(this).getValue(column);
    }

    @Override
    public Value[] getValueList() {
        return source.stored(this).getValueList();
    }

    @Override
    public int getColumnCount() {
        return source.table.getColumns().length;
    }

    @Override
    public int getMemory() {
        return OVERHEAD_BYTES + entryKey.length + (stored == null ? 0 : stored.getMemory());
    }

    @Override
    public void setValue(int column, Value value) {
        throw DbException.getInternalError("a query changes a row");
    }

    @Override
    public void copyFrom(SearchRow row) {
        throw DbException.getInternalError("a query changes a row");
    }
}
