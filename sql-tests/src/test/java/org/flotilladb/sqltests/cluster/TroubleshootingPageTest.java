package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.server.node.NodeOptions;
import org.flotilladb.server.node.ServerNode;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Each query of docs/troubleshooting.md returns the cause in the situation of its section. */
@Tag("heavy")
@Timeout(300)
class TroubleshootingPageTest {
    @TempDir
    private Path folder;

    private Connection observer;

    @Test
    void queriesNameTheCauses() throws Exception {
        List<String> peers = ReservedPorts.addresses(3);
        String url = "jdbc:flotilla:node:" + folder.resolve("0") + ";LISTEN=" + peers.get(0) + ";PEERS="
                + String.join(",", peers);
        try (ServerNode second = start(1, peers);
                ServerNode third = start(2, peers);
                FlotillaDataSource source = new FlotillaDataSource(url + ";LOCK_TIMEOUT=100", "", "");
                Connection first = source.getConnection();
                Connection holder = source.getConnection()) {
            observer = first;
            run(first, "CREATE TABLE boats (id INT PRIMARY KEY, n INT) AS SELECT X, X FROM SYSTEM_RANGE(1, 100)");
            run(first, "SELECT id FROM boats WHERE n = 7");
            await("A query is slow", 0, "BOATS.tableScan");

            // The waiter has given up when a person begins to look.
            run(holder, "BEGIN; UPDATE boats SET n = 0 WHERE id = 7");
            assertEquals(
                    "HYT00",
                    assertThrows(SQLException.class, () -> run(first, "DELETE FROM boats WHERE id = 7"))
                            .getSQLState());
            await(
                    "A statement waits for a lock",
                    0,
                    "IDLE IN TRANSACTION|UPDATE boats SET n = ? WHERE id = ?|PUBLIC.BOATS");
            await("A migration fails or waits", 0, "IDLE IN TRANSACTION");
            holder.rollback();

            assertThrows(
                    SQLException.class,
                    () -> run(first, "CREATE TABLE copied AS SELECT 1 / (X - 20000) FROM SYSTEM_RANGE(1, 20000)"));
            await("A migration fails or waits", 1, "FAILED");

            holder.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
            run(holder, "SELECT n FROM boats WHERE id = 8");
            await("Reads are not local", 0, "SELECT n FROM boats WHERE id = ?");
            await("Reads are not local", 1, "isolation");

            await("A disk is full or slow", 0, peers.get(1));
            await("A disk is full or slow", 1, "BOATS|");
            await("A disk is full or slow", 2, peers.get(1));

            while (!source.isReady()) {
                pause();
            }
            third.close();
            await("A node is down", 0, peers.get(2));
        }
    }

    private ServerNode start(int node, List<String> peers) {
        NodeOptions options = NodeOptions.of(folder.resolve("" + node), peers.get(node));
        return ServerNode.start(options.withPeers(peers), failure -> {}, notice -> {});
    }

    private void await(String heading, int number, String expected) throws IOException, SQLException {
        String page = Files.readString(Path.of(System.getProperty("flotilla.root"), "docs", "troubleshooting.md"));
        assertTrue(page.contains("## " + heading), heading);
        String query = Pattern.compile("(?ms)^SELECT .*?;")
                .matcher(page.substring(page.indexOf("## " + heading)))
                .results()
                .map(MatchResult::group)
                .toList()
                .get(number);
        for (int attempt = 0; !run(observer, query).contains(expected); attempt++) {
            assertTrue(attempt < 600, query + " returns " + run(observer, query));
            pause();
        }
    }

    private static void pause() {
        assertFalse(Thread.interrupted());
        LockSupport.parkNanos(100_000_000);
    }

    private static String run(Connection connection, String sql) throws SQLException {
        List<String> values = new ArrayList<>();
        try (Statement statement = connection.createStatement()) {
            for (ResultSet rows = statement.execute(sql) ? statement.getResultSet() : null;
                    rows != null && rows.next(); ) {
                for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
                    values.add(rows.getString(i));
                }
            }
        }
        return String.join("|", values);
    }
}
