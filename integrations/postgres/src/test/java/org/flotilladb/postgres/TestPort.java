package org.flotilladb.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.StringJoiner;
import java.util.UUID;
import org.junit.jupiter.api.function.Executable;

/** A database in memory behind a port, with the administrator SA and the user APP, who may create tables. */
final class TestPort implements PortDatabases, AutoCloseable {
    final Connection admin;
    final PostgresPort port;
    private final String url;

    TestPort() throws Exception {
        this("", PostgresPort.Limits.DEFAULT);
    }

    TestPort(String settings, PostgresPort.Limits limits) throws Exception {
        url = "jdbc:flotilla:mem:" + UUID.randomUUID() + settings;
        admin = DriverManager.getConnection(url, "sa", "secret");
        run(admin, "CREATE USER app PASSWORD 'pw'; GRANT ALTER ANY SCHEMA TO app");
        port = new PostgresPort(new InetSocketAddress("127.0.0.1", 0), null, this, limits);
    }

    @Override
    public Connection connect(String database, String user, String password) throws SQLException {
        return DriverManager.getConnection(url, user, password);
    }

    @Override
    public boolean runAtNodes() {
        return false;
    }

    Connection client() throws SQLException {
        return client("app", "pw", "");
    }

    Connection client(String user, String password, String options) throws SQLException {
        return DriverManager.getConnection(
                "jdbc:postgresql://127.0.0.1:" + port.port() + "/shop?socketTimeout=120" + options, user, password);
    }

    RawClient raw() throws IOException {
        return new RawClient(port.port()).logIn("app", "pw", "shop");
    }

    static void run(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** Returns the values of a query, with commas between columns and bars between rows. */
    static String rows(Connection connection, String sql, Object... parameters) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement(sql)) {
            for (int i = 0; i < parameters.length; i++) {
                query.setObject(i + 1, parameters[i]);
            }
            StringJoiner text = new StringJoiner("|");
            for (ResultSet rows = query.execute() ? query.getResultSet() : null; rows != null && rows.next(); ) {
                StringJoiner row = new StringJoiner(",");
                for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
                    row.add(rows.getString(i));
                }
                text.add(row.toString());
            }
            return text.toString();
        }
    }

    static String assertState(String state, Executable work) {
        SQLException e = assertThrows(SQLException.class, work);
        assertEquals(state, e.getSQLState(), e.getMessage());
        return e.getMessage();
    }

    @Override
    public void close() throws Exception {
        try (admin) {
            port.close();
        }
    }
}
