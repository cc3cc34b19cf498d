package org.flotilladb.engine.internal.feature.check;

import org.flotilladb.engine.internal.feature.check.CheckReport.Finding;
import org.flotilladb.engine.internal.feature.check.CheckReport.Kind;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.SessionLocal;
import org.h2.index.Index;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.table.Column;
import org.h2.value.Value;

/** The rows and indexes of a table at the timestamp of a check. Used by one thread. */
final class CheckedTable {
    private final SessionLocal session;
    private final KeyTransaction reader;
    private final CheckReport report;
    private final KeySpaceTable table;
    private final String name;

    CheckedTable(SessionLocal session, KeyTransaction reader, CheckReport report, KeySpaceTable table) {
        this.session = session;
        this.reader = reader;
        this.report = report;
        this.table = table;
        this.name = table.qualifiedName();
    }

    KeySpaceTable table() {
        return table;
    }

    SessionLocal session() {
        return session;
    }

    KeyTransaction reader() {
        return reader;
    }

    /** Scans all keys with a prefix. */
    KeyCursor scan(byte[] prefix) {
        return reader.scan(prefix, KeyBytes.after(prefix), false, KeyTransaction.BULK);
    }

    /** Decodes all values of a row. Returns null if the bytes are no row of this table. */
    Row decode(byte[] key, byte[] value) {
        try {
            Row row = table.decode(session, table.rowNumber(key), value);
            row.getValueList();
            return row;
        } catch (RuntimeException e) {
            // Damaged bytes can cause any exception in the decoder.
            return null;
        }
    }

    /** Returns the primary key of a row as SQL writes it, or the {@code _ROWID_} if the table has none. */
    String primaryKey(Row row) {
        Index primary = table.findPrimaryKey();
        return primary == null ? rowId(row.getKey()) : values(row, primary.getColumns());
    }

    /** Like {@link #primaryKey(Row)}, for a row that is missing or cannot be read. */
    String primaryKey(long rowNumber) {
        return table.rowIndex().mainColumn() == SearchRow.ROWID_INDEX ? rowId(rowNumber) : Long.toString(rowNumber);
    }

    private static String rowId(long number) {
        return Column.ROWID + " " + number;
    }

    /** Returns the values of some columns as SQL writes them. */
    static String values(SearchRow row, Column[] columns) {
        StringBuilder text = new StringBuilder(columns.length == 1 ? "" : "(");
        for (int i = 0; i < columns.length; i++) {
            Value value = row.getValue(columns[i].getColumnId());
            text.append(i == 0 ? "" : ", ").append(value.getTraceSQL());
        }
        return text.append(columns.length == 1 ? "" : ")").toString();
    }

    /** Returns the values of some columns with their names: {@code A = 1, B = 'x'}. */
    static String assignments(SearchRow row, Column[] columns) {
        StringBuilder text = new StringBuilder();
        for (Column column : columns) {
            text.append(text.isEmpty() ? "" : ", ")
                    .append(column.getName())
                    .append(" = ")
                    .append(row.getValue(column.getColumnId()).getTraceSQL());
        }
        return text.toString();
    }

    void found(Kind kind, Index index, String primaryKey, byte[] key, String message) {
        report.add(new Finding(kind, name, index == null ? null : index.getName(), primaryKey, key, message));
    }
}
