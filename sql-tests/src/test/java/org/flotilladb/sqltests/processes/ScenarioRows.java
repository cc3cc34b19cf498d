package org.flotilladb.sqltests.processes;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The three rows of a client: two in the first Region of the table, one in another Region. Other clients write them
 * only after the client was killed.
 */
public record ScenarioRows(int number) {
    private static final int BORDER = 1_000_000;
    private static final int EACH = 10;

    /** Creates the table with the rows of a number of clients. */
    public static void create(Connection connection, int clients) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE lives(id INT PRIMARY KEY, text VARCHAR(40), note INT)");
            statement.execute("CREATE INDEX lives_text ON lives(text)");
            for (int number = 0; number < clients; number++) {
                ScenarioRows rows = new ScenarioRows(number);
                for (int id : rows.ids()) {
                    statement.addBatch("INSERT INTO lives VALUES(" + id + ", '" + rows.before() + "', 0)");
                }
            }
            statement.executeBatch();
            statement.execute("CALL FLOTILLA_SPLIT('LIVES', " + BORDER + ")");
        }
    }

    List<Integer> ids() {
        int first = number * EACH;
        return List.of(first, first + 1, BORDER + first);
    }

    /** The initial text of the rows. */
    public String before() {
        return "before " + number;
    }

    /** The text of the rows after the transaction of the client. */
    public String written() {
        return "written " + number;
    }

    private String where() {
        return " WHERE id IN (" + ids().get(0) + ", " + ids().get(1) + ", " + ids().get(2) + ")";
    }

    /** Runs the transaction of the client. */
    void write(Connection connection) throws SQLException {
        update(connection);
        connection.commit();
    }

    /** Runs the transaction without its commit. */
    void update(Connection connection) throws SQLException {
        update(connection, written());
    }

    /** The key next to the last row. This row does not exist at first. */
    int another() {
        return ids().get(2) + 1;
    }

    void insertAnother(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.executeUpdate("INSERT INTO lives VALUES(" + another() + ", 'another', 0)");
        }
    }

    private void update(Connection connection, String text) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.executeUpdate("UPDATE lives SET text = '" + text + "'" + where());
        }
    }

    /**
     * Reads and writes the rows from another client in one transaction. Returns the different texts that it has read.
     */
    public Set<String> takeOver(Connection connection) throws SQLException {
        Set<String> found = new TreeSet<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT text FROM lives" + where())) {
            while (rows.next()) {
                found.add(rows.getString(1));
            }
        }
        update(connection, "taken over");
        connection.commit();
        return found;
    }
}
