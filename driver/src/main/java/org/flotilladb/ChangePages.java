package org.flotilladb;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.flotilladb.engine.ChangeOffset;
import org.h2.api.ErrorCode;

/** The connection of a listener, on which it reads {@code FLOTILLA_CHANGE_PAGE}. Used by one thread. */
final class ChangePages implements AutoCloseable {
    // The columns of a row.
    static final int OFFSET = 0;
    static final int KIND = 1;
    static final int POSITION = 2;
    static final int TRANSACTION = 3;
    static final int SCHEMA = 4;
    static final int TABLE = 5;
    static final int KEY = 6;
    static final int OLD_ROW = 7;
    static final int NEW_ROW = 8;
    static final int COLUMNS = 9;

    record TableName(String schema, String name) {}

    /**
     * @param rows the changes, in the order of their keys
     * @param to the position of the moment that was requested
     * @param end of the scan, which may lie before that
     * @param cursor null in the last page of a scan
     * @param readable null unless the rights of the user select the tables
     */
    record Page(
            List<String[]> rows,
            String to,
            ChangeOffset end,
            String cursor,
            Set<TableName> readable,
            long clockOffsetMs) {}

    private final Connection connection;
    private final PreparedStatement query;
    private final List<String> tables;
    private final String schema;

    /** @param schema of the names that have none; null for that of the connection */
    ChangePages(Changes.Connector connector, List<String> tables, String schema) throws SQLException {
        this.connection = connector.open();
        this.tables = tables;
        try {
            connection.setAutoCommit(true);
            this.schema = schema != null ? schema : connection.getSchema();
            this.query = prepare(connection);
        } catch (SQLException | RuntimeException e) {
            try (connection) {
                throw e;
            }
        }
    }

    private static PreparedStatement prepare(Connection connection) throws SQLException {
        try {
            return connection.prepareStatement("SELECT * FROM FLOTILLA_CHANGE_PAGE(?, ?, ?, ?, ?)");
        } catch (SQLException e) {
            if (e.getErrorCode() != ErrorCode.FUNCTION_NOT_FOUND_1) {
                throw e;
            }
            throw new SQLException(
                    "This connection cannot read changes: it is not one of Flotilla, or its node must be upgraded first.",
                    e.getSQLState(),
                    e.getErrorCode(),
                    e);
        }
    }

    Connection connection() {
        return connection;
    }

    String schema() {
        return schema;
    }

    /** The names as an argument of a function. A missing table is an error in a text, and none in an array. */
    static Object argument(List<String> tables, boolean mustExist) {
        return mustExist && !tables.isEmpty() ? String.join(",", tables) : tables.toArray(String[]::new);
    }

    /** Returns the result of a query with one value. */
    static String value(Connection connection, String sql, Object... parameters) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < parameters.length; i++) {
                statement.setObject(i + 1, parameters[i]);
            }
            try (ResultSet result = statement.executeQuery()) {
                return result.next() ? result.getString(1) : null;
            }
        }
    }

    /** @param moment may be an offset */
    ChangeOffset offset(String moment) throws SQLException {
        return new ChangeOffset(
                value(connection, "SELECT FLOTILLA_POSITION(?)", moment),
                ChangeOffset.parse(moment).detail());
    }

    /**
     * A page without changes. It shows that the position is in the history, and that the user may read the tables.
     *
     * @param position null for now
     */
    Page emptyAt(String position, boolean tablesMustExist) throws SQLException {
        return read(position, position, null, tablesMustExist);
    }

    /** Throws unless each table has existed at some moment of an interval, or exists now. */
    void checkTables(String from, String to) throws SQLException {
        try {
            emptyAt(from, true);
        } catch (SQLException e) {
            if (!String.valueOf(e.getSQLState()).startsWith("42S")) {
                throw e;
            }
            // Only the whole interval shows a table that was created and dropped within it.
            value(connection, "SELECT COUNT(*) FROM FLOTILLA_CHANGES(?, ?, ?)", from, to, argument(tables, true));
        }
    }

    /** @param to null for now */
    Page read(ChangeOffset from, String to, String cursor) throws SQLException {
        return read(from.toString(), to, cursor, false);
    }

    private Page read(String from, String to, String cursor, boolean tablesMustExist) throws SQLException {
        query.setString(1, from);
        query.setString(2, to);
        query.setString(3, cursor);
        query.setString(4, schema);
        query.setObject(5, argument(tables, tablesMustExist));
        List<String[]> rows = new ArrayList<>();
        List<String[]> parts = new ArrayList<>();
        Set<TableName> readable = null;
        try (ResultSet result = query.executeQuery()) {
            while (result.next()) {
                String[] row = new String[COLUMNS];
                for (int i = 0; i < COLUMNS; i++) {
                    row[i] = result.getString(i + 1);
                }
                switch (row[KIND]) {
                    case "RESTRICTED" -> readable = new HashSet<>();
                    case "READABLE" -> readable.add(new TableName(row[SCHEMA], row[TABLE]));
                    case "PART" -> parts.add(row);
                    case "END" -> {
                        long clockOffsetMs = row[TRANSACTION] == null ? 0 : Long.parseLong(row[TRANSACTION]);
                        return new Page(
                                rows,
                                row[POSITION],
                                ChangeOffset.parse(row[OFFSET]),
                                row[KEY],
                                readable,
                                clockOffsetMs);
                    }
                    default -> rows.add(joined(parts, row));
                }
            }
        }
        throw new SQLException(
                "A page of changes lacks its last row: remove the limit on rows from the connection.", "54000");
    }

    /** Puts the parts of long texts in front of their last ones, and clears the list. */
    private static String[] joined(List<String[]> parts, String[] last) {
        for (int column = KEY; column <= NEW_ROW && !parts.isEmpty(); column++) {
            StringBuilder text = new StringBuilder();
            for (String[] part : parts) {
                text.append(part[column] == null ? "" : part[column]);
            }
            last[column] =
                    last[column] == null ? null : text.append(last[column]).toString();
        }
        parts.clear();
        return last;
    }

    @Override
    public void close() throws SQLException {
        try (connection) {
            query.close();
        }
    }
}
