package org.flotilladb.server.cli.transfer.format;

import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Types;
import java.util.Locale;

/** How export writes the values of a column. */
enum ExportType {
    /** Text of a user, which may look like a formula. */
    TEXT,
    /** Text that may be larger than the heap. */
    LONG_TEXT,
    NUMBER,
    BOOLEAN,
    /** A date or a time, as the database prints it. */
    TEMPORAL,
    /** Bytes, as hexadecimal digits. They may be larger than the heap. */
    BINARY,
    JSON,
    /** An array, as JSON. */
    ARRAY,
    /** A row, as a JSON array of its fields. */
    ROW;

    static ExportType of(ResultSetMetaData columns, int column) throws SQLException {
        return switch (columns.getColumnType(column)) {
            case Types.CLOB, Types.NCLOB -> LONG_TEXT;
            case Types.TINYINT, Types.SMALLINT, Types.INTEGER, Types.BIGINT -> NUMBER;
            case Types.NUMERIC, Types.DECIMAL, Types.REAL, Types.FLOAT, Types.DOUBLE -> NUMBER;
            case Types.BOOLEAN -> BOOLEAN;
            case Types.DATE, Types.TIME, Types.TIMESTAMP -> TEMPORAL;
            case Types.TIME_WITH_TIMEZONE, Types.TIMESTAMP_WITH_TIMEZONE -> TEMPORAL;
            case Types.BINARY, Types.VARBINARY, Types.LONGVARBINARY, Types.BLOB, Types.JAVA_OBJECT ->
                columns.getColumnTypeName(column).equalsIgnoreCase("UUID") ? TEXT : BINARY;
            case Types.ARRAY -> ARRAY;
            default -> {
                String name = columns.getColumnTypeName(column).toUpperCase(Locale.ROOT);
                yield name.equals("JSON") ? JSON : name.startsWith("ROW(") ? ROW : TEXT;
            }
        };
    }
}
