package org.flotilladb;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.Changes.Batch;
import org.flotilladb.Changes.Change;

/** Reads {@code FLOTILLA_CHANGES} on one connection, and divides the rows into batches that fit the heap. Used by one thread. */
final class ChangeBatches implements AutoCloseable {
    private static final int MAX_CHANGES = 10_000;
    private static final long MAX_CHARS = 8_000_000;

    private final Connection connection;
    private final PreparedStatement query;
    private final List<String> tables;
    private boolean allowsMissing;

    interface Receiver<E extends Exception> {
        void accept(Batch batch) throws E;
    }

    ChangeBatches(Connection connection, List<String> tables) throws SQLException {
        this.connection = connection;
        connection.setAutoCommit(true);
        this.query = connection.prepareStatement("SELECT * FROM FLOTILLA_CHANGES(?, ?, ?)");
        this.tables = tables;
        query.setObject(3, required(tables));
    }

    /** The form of the names in which a missing table is an error. */
    static Object required(List<String> tables) {
        return tables.isEmpty() ? new String[0] : String.join(",", tables);
    }

    /** From now on, a dropped table is no error. */
    void allowMissingTables() throws SQLException {
        if (!allowsMissing) {
            query.setObject(3, tables.toArray(String[]::new));
            allowsMissing = true;
        }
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

    String position(String moment) throws SQLException {
        return value(connection, "SELECT FLOTILLA_POSITION(?)", moment);
    }

    /**
     * Returns the position up to which the receiver has got the changes.
     *
     * @param from null for a RESET of each table
     * @param to null for now
     */
    <E extends Exception> String read(String from, String to, Receiver<E> receiver) throws SQLException, E {
        query.setString(1, from);
        query.setString(2, to);
        List<Change> changes = new ArrayList<>();
        String complete = from;
        String last = from;
        int completeCount = 0;
        long chars = 0;
        try (ResultSet rows = query.executeQuery()) {
            while (rows.next()) {
                if (!rows.getString(1).equals(last)) {
                    complete = last;
                    completeCount = changes.size();
                    last = rows.getString(1);
                }
                if (rows.getString(6).equals("END")) {
                    break;
                }
                if (changes.size() >= MAX_CHANGES || chars >= MAX_CHARS) {
                    List<Change> full = changes.subList(0, completeCount > 0 ? completeCount : changes.size());
                    receiver.accept(new Batch(full, complete, completeCount > 0));
                    full.clear();
                    completeCount = 0;
                    chars = changes.stream().mapToLong(ChangeBatches::chars).sum();
                }
                Change change = change(rows);
                changes.add(change);
                chars += chars(change);
            }
        }
        if (!changes.isEmpty()) {
            receiver.accept(new Batch(changes, last, true));
        }
        return last;
    }

    private static Change change(ResultSet row) throws SQLException {
        return new Change(
                row.getString(1),
                row.getObject(2, OffsetDateTime.class).toInstant(),
                row.getLong(3),
                row.getString(4),
                row.getString(5),
                Changes.Kind.valueOf(row.getString(6)),
                row.getString(7),
                row.getString(8),
                row.getString(9));
    }

    private static long chars(Change change) {
        return (change.oldRow() == null ? 0L : change.oldRow().length())
                + (change.newRow() == null ? 0L : change.newRow().length());
    }

    @Override
    public void close() throws SQLException {
        query.close();
    }
}
