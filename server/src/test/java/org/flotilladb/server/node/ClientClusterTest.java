package org.flotilladb.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.base.ReservedPorts;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A JDBC client stays with its cluster, even if other clusters use the addresses of its URL. */
@Timeout(300)
class ClientClusterTest {
    @TempDir
    private Path folder;

    private final List<ServerNode> nodes = new ArrayList<>();
    private List<String> addresses;

    /** Two clusters of one node each. */
    @BeforeEach
    void start() throws Exception {
        addresses = ReservedPorts.addresses(2);
        start("n0", addresses.get(0));
        start("n1", addresses.get(1));
        // A node has no cluster id while its new cluster starts.
        for (String address : addresses) {
            DriverManager.getConnection(url(address)).close();
        }
    }

    @AfterEach
    void close() {
        nodes.forEach(ServerNode::close);
    }

    @Test
    void urlWithNodesOfTwoClustersDoesNotOpen() throws Exception {
        String first = addresses.get(0);
        String second = addresses.get(1);
        for (String url : List.of(url(first, second), url(second, first))) {
            SQLException e = assertThrows(
                    SQLException.class, () -> DriverManager.getConnection(url).close());
            assertEquals("08001", e.getSQLState());
            assertTrue(e.getMessage().startsWith("The addresses belong to different clusters"), e.getMessage());
            assertTrue(e.getMessage().contains(first) && e.getMessage().contains(second), e.getMessage());
        }
    }

    @Test
    void openDatabaseDoesNotFollowItsAddressToANewCluster() throws Exception {
        String address = addresses.get(0);
        try (Connection connection = DriverManager.getConnection(url(address));
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE t (id INT PRIMARY KEY)");
            statement.execute("INSERT INTO t VALUES (1)");
            nodes.remove(0).close();
            start("empty", address);
            SQLException e = assertThrows(SQLException.class, () -> statement.execute("INSERT INTO t VALUES (2)"));
            assertTrue(e.getSQLState().startsWith("08"), e.getSQLState() + " " + e.getMessage());
            assertTrue(e.getMessage().contains("before it belonged to cluster"), e.getMessage());
        }
        nodes.remove(1).close();
        start("n0", address);
        assertEquals(1, count(url(address)), "the rows of the cluster that the connection belonged to");
    }

    @Test
    void hostThatWasDownAndReturnsWithAnotherClusterIsNotUsed() throws Exception {
        String own = addresses.get(0);
        String other = addresses.get(1);
        nodes.remove(1).close();
        try (Connection connection = DriverManager.getConnection(url(other, own));
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE t (id INT PRIMARY KEY)");
            start("n1", other);
            for (int i = 0; i < 20; i++) {
                statement.execute("INSERT INTO t VALUES (" + i + ")");
            }
        }
        assertEquals(20, count(url(own)));
    }

    private void start(String directory, String address) {
        nodes.add(ServerNode.start(
                NodeOptions.of(folder.resolve(directory), address).withPeers(List.of(address)),
                errorMessage -> {},
                notice -> {}));
    }

    private static String url(String... hosts) {
        return "jdbc:flotilla://" + String.join(",", hosts) + "/d?OPERATION_TIMEOUT_MS=5000";
    }

    private static long count(String url) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT COUNT(*) FROM t")) {
            rows.next();
            return rows.getLong(1);
        }
    }
}
