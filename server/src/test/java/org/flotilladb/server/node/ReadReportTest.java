package org.flotilladb.server.node;

import static org.flotilladb.server.node.JoiningNodesTest.value;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code EXPLAIN ANALYZE} on three nodes names the kind of each read and the replica that served it. */
@Timeout(300)
class ReadReportTest {
    private static final String QUERY = "EXPLAIN ANALYZE SELECT n FROM t WHERE id = 1";

    private static final List<FlotillaDataSource> SOURCES = new ArrayList<>();
    private static final List<Connection> CONNECTIONS = new ArrayList<>();
    private static List<String> addresses;

    @BeforeAll
    static void open(@TempDir Path folder) throws Exception {
        addresses = ReservedPorts.addresses(3);
        List<CompletableFuture<Connection>> opened = new ArrayList<>();
        for (String address : addresses) {
            FlotillaDataSource source =
                    new FlotillaDataSource("jdbc:flotilla:node:" + folder.resolve("n" + SOURCES.size()), "", "");
            source.setListen(address);
            source.setPeers(String.join(",", addresses));
            SOURCES.add(source);
            opened.add(CompletableFuture.supplyAsync(() -> connect(source), task -> new Thread(task).start()));
        }
        for (CompletableFuture<Connection> each : opened) {
            CONNECTIONS.add(each.join());
        }
        value(CONNECTIONS.get(0), "CREATE TABLE t (id INT PRIMARY KEY, n INT)");
        value(CONNECTIONS.get(0), "INSERT INTO t VALUES (1, 10), (2, 20)");
        value(CONNECTIONS.get(0), "CALL FLOTILLA_SPLIT('T', 2)");
    }

    @AfterAll
    static void close() {
        SOURCES.forEach(FlotillaDataSource::close);
    }

    @Test
    void readCommittedQueryUsesReplicaLease() throws Exception {
        for (int i = 0; i < 3; i++) {
            String replica;
            do {
                // The leader may change while the replica waits for its lease.
                replica = i == leader() ? "by the leader " : "by the replica lease of ";
            } while (!value(CONNECTIONS.get(i), QUERY).contains("the newest versions, " + replica + addresses.get(i)));
        }
    }

    @Test
    void queryOverSeveralRegionsReadsNewestVersionsLocally() throws Exception {
        for (int i = 0; i < 3; i++) {
            String counter = "SELECT STATUS_VALUE FROM FLOTILLA_STATUS() WHERE NAME = 'reads_newest_several_regions'"
                    + " AND NODE = '" + addresses.get(i) + "'";
            do {
                assertEquals("30", value(CONNECTIONS.get(i), "SELECT SUM(n) FROM t"));
            } while (value(CONNECTIONS.get(i), counter).equals("0"));
        }
    }

    @Test
    void transactionReadsAtClosedTimestampLocally() throws Exception {
        int leader = leader();
        int follower = (leader + 1) % 3;
        try (Connection connection = SOURCES.get(follower).getConnection()) {
            connection.setAutoCommit(false);
            connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            assertEquals("10", value(connection, "SELECT n FROM t WHERE id = 1"));
            await(connection, "at a closed timestamp, by the replica of " + addresses.get(follower));
            connection.rollback();
        }
    }

    private static Connection connect(FlotillaDataSource source) {
        try {
            return source.getConnection();
        } catch (SQLException e) {
            throw new CompletionException(e);
        }
    }

    private static int leader() throws SQLException {
        String address = value(
                CONNECTIONS.get(0),
                "SELECT S.ADDRESS FROM FLOTILLA.REGIONS R JOIN FLOTILLA.STORES S ON S.STORE_ID = R.LEADER_STORE LIMIT 1");
        return addresses.indexOf(address);
    }

    /**
     * Runs the query until its plan contains the text. A replica receives its lease some heartbeats after the first
     * read.
     */
    private static void await(Connection connection, String words) throws SQLException {
        String plan;
        do {
            plan = value(connection, QUERY);
            assertTrue(plan.contains(" by the "), plan);
        } while (!plan.contains(words));
    }
}
