package org.flotilladb.sqltests.life;

import static org.flotilladb.sqltests.life.Patience.await;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/** A user outside the application, with one connection that it opens again only when it must. Thread-safe. */
final class Client {
    final String url;
    private final String user;
    private volatile String password;
    private Connection connection;

    interface Work<T> {
        T run(Statement statement) throws SQLException;
    }

    Client(Path folder, String user, String password) {
        this.url = "jdbc:flotilla://" + Fleet.NAME + ":" + Fleet.PORT + "/main;CA=" + folder.resolve("certs/ca.crt");
        this.user = user;
        this.password = password;
    }

    void usePassword(String next) {
        password = next;
    }

    /** One attempt. */
    synchronized <T> T attempt(Work<T> work) throws SQLException {
        connection = connection == null ? DriverManager.getConnection(url, user, password) : connection;
        try (Statement statement = connection.createStatement()) {
            return work.run(statement);
        } catch (SQLException e) {
            if (String.valueOf(e.getSQLState()).startsWith("08") || !connection.getAutoCommit()) {
                disconnect();
            }
            throw e;
        }
    }

    synchronized void disconnect() throws SQLException {
        try (Connection unused = connection) {
            connection = null;
        }
    }

    /** Repeats work after the errors that a fault may cause. So it must be idempotent. */
    <T> T repeat(Work<T> work) throws Exception {
        List<T> result = new ArrayList<>();
        SQLException[] last = {null};
        await(() -> "a success after " + last[0], () -> {
            try {
                return result.add(attempt(work));
            } catch (SQLException e) {
                last[0] = e;
                if (!Ledger.PASSING_STATES.contains(String.valueOf(e.getSQLState()))) {
                    throw e;
                }
                return false;
            }
        });
        return result.get(0);
    }

    void run(String sql) throws Exception {
        repeat(statement -> statement.execute(sql));
    }

    /** The first column of a query. */
    List<String> column(String sql) throws Exception {
        return repeat(statement -> {
            List<String> values = new ArrayList<>();
            for (ResultSet rows = statement.executeQuery(sql); rows.next(); ) {
                values.add(rows.getString(1));
            }
            return values;
        });
    }

    String value(String sql) throws Exception {
        return column(sql).get(0);
    }

    /** Returns the SQLState of an error that no retry ends, or an empty text. */
    String refusal(String sql) throws Exception {
        try {
            run(sql);
            return "";
        } catch (SQLException e) {
            return e.getSQLState();
        }
    }
}
