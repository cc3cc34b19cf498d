package org.flotilladb.engine.internal.table;

import java.util.function.Function;
import java.util.stream.IntStream;
import org.flotilladb.engine.internal.codec.DataTypes;
import org.flotilladb.engine.internal.codec.RowCodec;
import org.flotilladb.engine.internal.codec.StoredRow;
import org.flotilladb.engine.internal.codec.TypedValues;
import org.flotilladb.engine.internal.lob.LobStorage;
import org.flotilladb.engine.internal.lob.StoredLob;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.index.Index;
import org.h2.result.Row;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueLob;

/**
 * Stores the LOBs of a table's rows. A row contains up to {@link RowCodec#MAX_LOB_BYTES} of its LOBs, or less if its other values
 * need the space, and refers to the others. Each of those belongs to one row: a copy of the row gets copies of its LOBs. Safe for many threads.
 */
public final class RowLobs {
    private static final int REFERENCE_BYTES = 48;

    private final TableRows table;
    private final LobStorage storage;
    private volatile int[] columns;

    RowLobs(TableRows table, LobStorage storage) {
        this.storage = storage;
        this.table = table;
    }

    public boolean hasColumns() {
        return columns().length > 0;
    }

    /** Returns the columns of type BLOB and CLOB. */
    private int[] columns() {
        int[] known = columns;
        if (known == null) {
            TypeInfo[] types = table.types();
            known = IntStream.range(0, types.length)
                    .filter(i -> DataTypes.isLob(types[i].getValueType()))
                    .toArray();
            columns = known;
        }
        return known;
    }

    /** Called before a row is written under a new key. Stores its large LOBs. */
    void insert(SessionLocal session, Row row) {
        if (columns().length > 0) {
            store(session, null, row);
        }
    }

    /** Called before a row is replaced. Stores new LOBs, and drops those that only the old row has. */
    void update(SessionLocal session, Row oldRow, Row newRow) {
        removeDropped(session, oldRow);
        if (columns().length == 0) {
            return;
        }
        store(session, oldRow, newRow);
        if (namesLobs(oldRow)) {
            for (int column : columns()) {
                StoredLob lob = LobStorage.stored(oldRow.getValue(column));
                if (lob != null && !lob.equals(LobStorage.stored(newRow.getValue(column)))) {
                    storage.drop(table.transaction(session), lob);
                }
            }
        }
    }

    private void store(SessionLocal session, Row oldRow, Row row) {
        store(
                oldRow,
                row,
                value -> storage.write(table.transaction(session), table.physicalId(), value, session::checkCanceled));
    }

    /** Like {@link #insert}, for a job that writes in transactions of its own. */
    public void insertCopy(LobStorage storage, KeyTransaction transaction, Row row, Runnable checkCanceled) {
        store(null, row, value -> storage.write(transaction, table.physicalId(), value, checkCanceled));
    }

    /** @param write stores a LOB outside the row, and returns the reference */
    private void store(Row oldRow, Row row, Function<ValueLob, Value> write) {
        long roomBytes = roomBytes(row);
        for (int column : columns()) {
            if (!(row.getValue(column) instanceof ValueLob value)) {
                continue;
            }
            StoredLob lob = LobStorage.stored(value);
            if (lob != null && oldRow != null && lob.equals(LobStorage.stored(oldRow.getValue(column)))) {
                continue;
            }
            long sizeBytes = value.octetLength();
            if (sizeBytes <= roomBytes) {
                roomBytes -= sizeBytes;
                row.setValue(column, RowCodec.inline(value));
            } else {
                row.setValue(column, write.apply(value));
            }
        }
    }

    /** Returns how many bytes of LOBs the row can contain. */
    private static long roomBytes(Row row) {
        long roomBytes = RowLimits.MAX_ROW_BYTES;
        for (Value value : row.getValueList()) {
            roomBytes -= value == null || value instanceof ValueLob ? REFERENCE_BYTES : TypedValues.maxSizeBytes(value);
        }
        return Math.max(0, Math.min(roomBytes, RowCodec.MAX_LOB_BYTES));
    }

    /** Called before a row is deleted. */
    void remove(SessionLocal session, Row row) {
        removeDropped(session, row);
        if (columns().length > 0) {
            remove(storage, table.transaction(session), row);
        }
    }

    /** Drops the LOBs to which a row still refers in dropped columns. H2's copies of a row have lost these, so it is read again. */
    private void removeDropped(SessionLocal session, Row row) {
        if (table.layout().hasDroppedLobs()) {
            KeyTransaction transaction = table.transaction(session);
            byte[] stored = transaction.get(table.rowKey(row.getKey()));
            if (stored != null) {
                RowCodec.droppedLobs(stored, table.layout()).forEach(lob -> storage.drop(transaction, lob));
            }
        }
    }

    private boolean mayHaveLobs() {
        return columns().length > 0 || table.layout().hasDroppedLobs();
    }

    /** Drops the LOBs to which a row refers. */
    public void remove(LobStorage storage, KeyTransaction transaction, Row row) {
        if (!namesLobs(row)) {
            return;
        }
        for (int column : columns()) {
            StoredLob lob = LobStorage.stored(row.getValue(column));
            if (lob != null) {
                storage.drop(transaction, lob);
            }
        }
    }

    /** Called before all rows are deleted one by one. */
    void removeAll(SessionLocal session, Index rows) {
        if (!mayHaveLobs()) {
            return;
        }
        Cursor cursor = rows.find(session, null, null, false);
        while (cursor.next()) {
            remove(session, cursor.get());
        }
    }

    /** Called when all keys of the table are dropped. */
    void dropAll(SessionLocal session) {
        if (mayHaveLobs()) {
            storage.dropTable(table.transaction(session), table.physicalId());
        }
    }

    /** Returns whether a row refers to LOBs. Does not decode the small LOBs in the row. */
    private static boolean namesLobs(Row row) {
        return !(row instanceof StoredRow stored) || stored.namesLobs();
    }
}
