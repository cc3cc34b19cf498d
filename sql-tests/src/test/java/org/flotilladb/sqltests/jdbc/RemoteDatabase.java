package org.flotilladb.sqltests.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.server.node.NodeOptions;
import org.flotilladb.server.node.ServerNode;

/** A node in this process that its clients reach over the network, and an H2 database to compare it with. */
final class RemoteDatabase implements AutoCloseable {
    final Connection flotilla;
    final Connection h2;
    private final ServerNode node;
    private final String url;

    RemoteDatabase(Path folder) throws IOException, SQLException {
        String address = ReservedPorts.address();
        node = ServerNode.start(NodeOptions.of(folder.resolve("n1"), address), problem -> {}, notice -> {});
        url = "jdbc:flotilla://" + address + "/d";
        flotilla = connect();
        h2 = DriverManager.getConnection("jdbc:h2:mem:");
    }

    String url() {
        return url;
    }

    Connection connect() throws SQLException {
        return DriverManager.getConnection(url);
    }

    /** @param settings of the URL, each after a semicolon */
    Connection connect(String settings) throws SQLException {
        return DriverManager.getConnection(url + settings);
    }

    /** A connection with a client and a mirror of the catalog of its own, as in another process. */
    Connection connectApart() throws SQLException {
        return DriverManager.getConnection(url.replace("127.0.0.1", "localhost"));
    }

    /** Runs statements on both databases. They must succeed with equal results. */
    void assertSame(String... statements) throws SQLException {
        for (String sql : statements) {
            assertEquals(rows(h2, sql), rows(flotilla, sql), sql);
        }
    }

    /** The fewest requests that the node receives in several runs. Background tasks of the client add some to others. */
    long requests(String... statements) throws SQLException {
        return requests(() -> assertSame(statements));
    }

    interface Work {
        void run() throws SQLException;
    }

    long requests(Work work) throws SQLException {
        long fewest = Long.MAX_VALUE;
        long overhead = Long.MAX_VALUE;
        // The analysis of a table can outlast ten runs. It shows in the overhead, which is otherwise always the same.
        for (int run = 0, quietRuns = 0; run < 200 && (run < 10 || quietRuns < 5); run++) {
            long first = counter("requests");
            long before = counter("requests");
            work.run();
            quietRuns = before - first == overhead ? quietRuns + 1 : 0;
            overhead = Math.min(overhead, before - first);
            fewest = Math.min(fewest, counter("requests") - before);
        }
        return fewest - overhead;
    }

    long counter(String name) throws SQLException {
        try (Connection other = connect()) {
            return Long.parseLong(rows(other, "SELECT STATUS_VALUE FROM FLOTILLA_STATUS() WHERE NAME = '" + name + "'")
                    .get(0));
        }
    }

    /** The rows of a query as texts, or the update count. */
    static List<String> rows(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            if (!statement.execute(sql)) {
                return List.of(Integer.toString(statement.getUpdateCount()));
            }
            List<String> rows = new ArrayList<>();
            ResultSet result = statement.getResultSet();
            while (result.next()) {
                StringJoiner row = new StringJoiner("|");
                for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
                    row.add(result.getString(i));
                }
                rows.add(row.toString());
            }
            return rows;
        }
    }

    @Override
    public void close() throws SQLException {
        h2.close();
        flotilla.close();
        node.close();
    }
}
