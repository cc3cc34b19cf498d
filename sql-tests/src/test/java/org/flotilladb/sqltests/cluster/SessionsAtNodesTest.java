package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.UnaryOperator;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.driver.cluster.ClusterNetwork;
import org.flotilladb.proto.SessionRequest;
import org.flotilladb.server.node.NodeOptions;
import org.flotilladb.server.node.NodeTiming;
import org.flotilladb.server.node.ServerNode;
import org.flotilladb.server.node.access.NodeSecurity;
import org.flotilladb.server.node.session.SessionLimits;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What only a session at a node has: requests, moves and limits. The nodes run in this process. */
@Timeout(120)
class SessionsAtNodesTest {

    @TempDir
    private Path folder;

    private final List<ServerNode> nodes = new ArrayList<>();
    private final List<Connection> connections = new ArrayList<>();
    private List<String> addresses;

    @AfterEach
    void close() throws SQLException {
        for (Connection connection : connections) {
            connection.close();
        }
        nodes.forEach(ServerNode::close);
    }

    @Test
    void preparedStatementTakesOneRequest() throws SQLException {
        start(1, limits -> limits);
        Connection counter = connect("CLIENT");
        Connection session = connect("NODE");
        execute(session, "CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 0)");
        for (String sql : List.of("SELECT v FROM t WHERE id = ?", "UPDATE t SET v = v + 1 WHERE id = ?")) {
            long requests = Long.MAX_VALUE;
            // The first execution also describes the text, and a write after a long pause announces its commit.
            for (int i = 0; i < 5; i++) {
                long before = NodeStatus.sum(counter, "session_requests");
                try (PreparedStatement statement = session.prepareStatement(sql)) {
                    statement.setInt(1, 1);
                    statement.execute();
                }
                requests = Math.min(requests, NodeStatus.sum(counter, "session_requests") - before);
            }
            assertEquals(1, requests, sql);
        }
    }

    @Test
    void sessionKeepsItsStateThroughRestartOfNode() throws SQLException {
        start(1, limits -> limits);
        Connection session = connect("NODE");
        execute(session, "CREATE SCHEMA shop; SET SCHEMA shop; CREATE SEQUENCE s; CREATE TABLE t (id INT PRIMARY KEY)");
        execute(session, "SET @rate = 1.5; SET TIME ZONE 'Asia/Tokyo'; CALL NEXT VALUE FOR s");
        execute(session, "CREATE SEQUENCE dropped; CALL NEXT VALUE FOR dropped; DROP SEQUENCE dropped");
        session.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
        session.setAutoCommit(false);
        PreparedStatement insert = session.prepareStatement("INSERT INTO t VALUES (?)");
        insert.setInt(1, 7);
        Connection pinned = connect("NODE");
        execute(pinned, "CREATE LOCAL TEMPORARY TABLE scratch (id INT)");

        nodes.remove(0).close();
        startNode(0, limits -> limits);

        assertEquals(1, insert.executeUpdate());
        session.rollback();
        assertEquals(
                "1.5 1 9 0",
                value(
                        session,
                        "SELECT CONCAT_WS(' ', @rate, CURRENT VALUE FOR s, EXTRACT(TIMEZONE_HOUR FROM CURRENT_TIMESTAMP),"
                                + " (SELECT COUNT(*) FROM t))"));
        assertEquals(Connection.TRANSACTION_SERIALIZABLE, session.getTransactionIsolation());
        assertFails("08006", "temporary table", pinned, "SELECT * FROM scratch");
        assertFalse(pinned.isValid(10));
    }

    @Test
    @Tag("heavy")
    void sessionFollowsLeaderOfWhatItWrites() throws SQLException {
        start(3, limits -> limits);
        Connection admin = connect("CLIENT");
        execute(admin, "CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 0)");
        Connection session = connect("NODE");
        String region = value(admin, "SELECT REGION_ID FROM FLOTILLA_REGIONS('T')");
        int updates = 0;
        for (String address : addresses) {
            String place =
                    "SELECT STATUS_VALUE FROM FLOTILLA_STATUS() WHERE NAME = 'sessions' AND NODE = '" + address + "'";
            do {
                try {
                    execute(admin, "CALL FLOTILLA_TRANSFER_LEADER(" + region + ", '" + address + "')");
                } catch (SQLException e) {
                    assertEquals("55000", e.getSQLState(), e.getMessage());
                }
                execute(session, "UPDATE t SET v = v + 1");
                updates++;
            } while (!"1".equals(value(admin, place)));
        }
        assertEquals("" + updates, value(session, "SELECT v FROM t"));
    }

    /**
     * Each database returns its unused identity values when it closes. Without a majority, that commit fails after 40
     * seconds, and the last node has at least four databases.
     */
    @Test
    @Tag("slow")
    void lastNodeEndsWithoutWaitingForItsDatabases() throws SQLException {
        start(3, limits -> limits);
        for (int i = 0; i < 10; i++) {
            Connection session = connect("d" + i, "NODE");
            execute(session, "CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, v INT)");
            execute(session, "INSERT INTO t (v) VALUES 1, 2, 3");
        }
        String busiest = value(
                connections.get(0),
                "SELECT NODE FROM FLOTILLA_STATUS() WHERE NAME = 'sessions' ORDER BY CAST(STATUS_VALUE AS INT) DESC");
        for (Connection connection : connections) {
            connection.close();
        }
        nodes.add(nodes.remove(addresses.indexOf(busiest)));

        while (!nodes.isEmpty()) {
            nodes.remove(0).close();
        }

        for (int i = 0; i < 3; i++) {
            startNode(i, limits -> limits);
        }
        for (int i = 0; i < 10; i++) {
            Connection session = connect("d" + i, "NODE");
            execute(session, "INSERT INTO t (v) VALUES 4");
            assertEquals("4", value(session, "SELECT COUNT(*) FROM t"));
        }
    }

    @Test
    void idleTransactionIsRolledBackWithItsReason() throws SQLException {
        start(1, limits -> limits.withIdleTransactionMs(100));
        Connection other = connect("CLIENT;LOCK_TIMEOUT=60000");
        execute(other, "CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 0)");
        Connection idle = connect("NODE");
        idle.setAutoCommit(false);
        execute(idle, "UPDATE t SET v = 1");

        execute(other, "UPDATE t SET v = v + 10");

        SQLException lost = assertThrows(SQLException.class, idle::commit);
        assertEquals("40001", lost.getSQLState());
        assertTrue(lost.getMessage().contains("--idle-transaction-ms"), lost.getMessage());
        assertEquals("10", value(idle, "SELECT v FROM t"));
    }

    @Test
    void onlyOpenTransactionsCountForLimitOfSessions() throws SQLException {
        start(1, limits -> limits.withMaxSessions(10));
        execute(connect("CLIENT"), "CREATE TABLE t (id INT PRIMARY KEY)");
        List<Connection> sessions = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            sessions.add(connect("NODE"));
        }
        for (int i = 0; i < 9; i++) {
            sessions.get(i).setAutoCommit(false);
            execute(sessions.get(i), "INSERT INTO t VALUES (" + i + ")");
        }
        sessions.get(9).setAutoCommit(false);
        assertFails("53300", "--max-sessions", sessions.get(9), "INSERT INTO t VALUES (9)");
        assertEquals("0", value(sessions.get(10), "SELECT COUNT(*) FROM t"));
        sessions.get(0).commit();
        execute(sessions.get(9), "INSERT INTO t VALUES (9)");
        for (Connection session : sessions.subList(1, 10)) {
            session.rollback();
        }
    }

    @Test
    @Tag("heavy")
    void textBeyondLimitsFailsAloneAndLargeValuesTravelInParts() throws Exception {
        start(1, limits -> limits);
        Connection session = connect("NODE");
        assertFails("54001", "nested", session, "SELECT " + "(".repeat(501) + "1" + ")".repeat(501));
        assertFails("54001", "nested", session, "SELECT " + "- ".repeat(200_000) + "1");
        assertFails("54000", "characters", session, "SELECT '" + "x".repeat(17 << 20) + "'");

        execute(session, "CREATE TABLE files (content BLOB)");
        byte[] content = new byte[13 << 20];
        new Random(1).nextBytes(content);
        try (PreparedStatement insert = session.prepareStatement("INSERT INTO files VALUES (?)")) {
            insert.setBinaryStream(1, new ByteArrayInputStream(content));
            insert.executeUpdate();
        }
        try (Statement statement = session.createStatement()) {
            ResultSet rows = statement.executeQuery("SELECT content FROM files");
            assertTrue(rows.next());
            assertArrayEquals(content, rows.getBinaryStream(1).readAllBytes());
            rows = statement.executeQuery("SELECT x, REPEAT('é', 100) FROM SYSTEM_RANGE(1, 20000)");
            for (int i = 1; i <= 20_000; i++) {
                assertTrue(rows.next());
                assertEquals(i, rows.getInt(1));
            }
            assertFalse(rows.next());
        }
    }

    @Test
    @Tag("heavy")
    void statementEndsAtLimitOfTemporaryFiles() throws SQLException {
        start(1, limits -> new SessionLimits(10, limits.idleTransactionMs(), limits.answerTimeoutMs(), 1 << 20, false));
        Connection session = connect("NODE");
        assertFails("53400", "1 MB", session, "SELECT x, REPEAT('x', 200) || x FROM SYSTEM_RANGE(1, 100000000)");
        assertEquals("1", value(session, "SELECT 1"));
    }

    @Test
    void nodeDropsSessionThatDoesNotTakeItsResult() throws SQLException {
        start(1, limits -> new SessionLimits(10, limits.idleTransactionMs(), 50, limits.temporaryBytes(), false));
        Connection counter = connect("CLIENT");
        try (ClusterNetwork client =
                ClusterNetwork.open(NodeSecurity.of(null, false, null).client())) {
            RawSession slow = RawSession.open(client, addresses.get(0), 1);
            assertTrue(slow.query("SELECT REPEAT('x', 100) FROM SYSTEM_RANGE(1, 5000)")
                    .join()
                    .hasPage());
            while (NodeStatus.sum(counter, "sessions") > 0) {
                assertFalse(Thread.interrupted());
            }
            assertTrue(slow.send(SessionRequest.newBuilder().setAnswer(ByteString.EMPTY))
                    .join()
                    .hasGone());
        }
    }

    @Test
    void embeddedNodeServesSessionsOnlyIfItsUrlSaysSo() throws SQLException {
        addresses = ReservedPorts.addresses(1);
        String url = "jdbc:flotilla:node:" + folder.resolve("app") + ";LISTEN=" + addresses.get(0);
        try (FlotillaDataSource application = new FlotillaDataSource(url, "", "");
                Connection own = application.getConnection()) {
            execute(own, "CREATE TABLE t (id INT)");
            SQLException refusal = assertThrows(SQLException.class, () -> connect("NODE"));
            assertTrue(refusal.getMessage().contains("SERVE_SESSIONS=TRUE"), refusal.getMessage());
        }
        try (FlotillaDataSource application = new FlotillaDataSource(url + ";SERVE_SESSIONS=TRUE", "", "");
                Connection own = application.getConnection()) {
            execute(connect("NODE"), "INSERT INTO t VALUES (1)");
            assertEquals("1", value(own, "SELECT COUNT(*) FROM t"));
        }
    }

    private void start(int count, UnaryOperator<SessionLimits> limits) {
        addresses = ReservedPorts.addresses(count);
        for (int i = 0; i < count; i++) {
            startNode(i, limits);
        }
    }

    private void startNode(int index, UnaryOperator<SessionLimits> limits) {
        nodes.add(ServerNode.start(
                NodeOptions.of(folder.resolve("n" + index), addresses.get(index))
                        .withPeers(addresses)
                        .withTiming(NodeTiming.FAST)
                        .withSessions(limits.apply(SessionLimits.DEFAULT)),
                failure -> {},
                notice -> {}));
    }

    private Connection connect(String place) throws SQLException {
        return connect("main", place);
    }

    private Connection connect(String database, String place) throws SQLException {
        Connection connection = DriverManager.getConnection(
                "jdbc:flotilla://" + String.join(",", addresses) + "/" + database + ";SQL_AT=" + place);
        connections.add(connection);
        return connection;
    }

    private static void assertFails(String state, String message, Connection connection, String sql) {
        SQLException e = assertThrows(SQLException.class, () -> execute(connection, sql));
        assertEquals(state, e.getSQLState(), e.getMessage());
        assertTrue(e.getMessage().contains(message), e.getMessage());
    }

    static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    static String value(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            return rows.next() ? rows.getString(1) : null;
        }
    }
}
