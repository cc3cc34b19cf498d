package org.flotilladb.engine.internal.feature.admin;

import java.sql.SQLException;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.table.EntryIndex;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.h2.engine.SessionLocal;
import org.h2.index.Index;
import org.h2.message.DbException;
import org.h2.result.SearchRow;
import org.h2.table.Column;
import org.h2.value.Value;
import org.h2.value.ValueCollectionBase;
import org.h2.value.ValueNull;

/** Finds the key at which a table is split before a primary key. Stateless. */
final class SplitKeys {
    private SplitKeys() {}

    /**
     * Returns the key of the row with this primary key. If the primary key is not the row number, returns the key of
     * its index entry.
     */
    static byte[] of(SessionLocal session, KeySpaceTable table, Value given) throws SQLException {
        int main = table.rowIndex().mainColumn();
        Value[] values = given instanceof ValueCollectionBase row ? row.getList() : new Value[] {given};
        if (main != SearchRow.ROWID_INDEX) {
            return table.rowKey(converted(session, table, new Column[] {table.getColumn(main)}, values)[0].getLong());
        }
        Index primary = table.findPrimaryKey();
        if (!(primary instanceof EntryIndex index)) {
            throw SqlErrorConverter.invalid("The table " + table.getName()
                    + " has no primary key to split it by: use FLOTILLA_SPLIT_REGION with a key.");
        }
        return index.splitKey(session, converted(session, table, primary.getColumns(), values));
    }

    private static Value[] converted(SessionLocal session, KeySpaceTable table, Column[] columns, Value[] values)
            throws SQLException {
        if (values.length == 0 || values.length > columns.length) {
            throw SqlErrorConverter.invalid("The primary key of " + table.getName() + " has " + columns.length
                    + (columns.length == 1 ? " column" : " columns") + ", not " + values.length + ".");
        }
        Value[] result = new Value[values.length];
        for (int i = 0; i < values.length; i++) {
            if (values[i] == ValueNull.INSTANCE) {
                throw SqlErrorConverter.invalid("The primary key of " + table.getName() + " cannot be NULL.");
            }
            try {
                result[i] = columns[i].convert(session, values[i]);
            } catch (DbException e) {
                throw e.getSQLException();
            }
        }
        return result;
    }
}
