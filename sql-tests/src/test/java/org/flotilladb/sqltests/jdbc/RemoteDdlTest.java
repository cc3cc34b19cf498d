package org.flotilladb.sqltests.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.CallableStatement;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.concurrent.BrokenBarrierException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.server.node.NodeOptions;
import org.flotilladb.server.node.ServerNode;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Another client changes the catalog while a connection is open. The connection must still fulfill the contract of
 * JDBC. Both clients are in this process but use different addresses, so they share no state.
 */
@Timeout(300)
@Tag("heavy")
class RemoteDdlTest {
    private static final AtomicInteger DATABASES = new AtomicInteger();

    private static ServerNode node;
    private static int port;

    private Connection connection;
    private Statement statement;
    private Connection other;
    private Statement elsewhere;

    @BeforeAll
    static void startNode(@TempDir Path folder) {
        port = ReservedPorts.port();
        node = ServerNode.start(NodeOptions.of(folder.resolve("n1"), "127.0.0.1:" + port), problem -> {}, notice -> {});
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @BeforeEach
    void open() throws SQLException {
        String database = "/d" + DATABASES.incrementAndGet();
        connection = DriverManager.getConnection("jdbc:flotilla://127.0.0.1:" + port + database);
        statement = connection.createStatement();
        statement.execute("CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR(20))");
        statement.execute("INSERT INTO t VALUES (1, 'one'), (2, 'two')");
        other = DriverManager.getConnection("jdbc:flotilla://localhost:" + port + database);
        elsewhere = other.createStatement();
    }

    @AfterEach
    void close() throws SQLException {
        other.close();
        connection.close();
    }

    private static String value(Statement on, String sql) throws SQLException {
        try (ResultSet rows = on.executeQuery(sql)) {
            assertTrue(rows.next());
            return rows.getString(1);
        }
    }

    @Test
    void resultStaysOpenWhileItsConnectionFollowsManyChanges() throws SQLException {
        try (Statement outer = connection.createStatement();
                ResultSet rows = outer.executeQuery("SELECT v FROM t ORDER BY id")) {
            for (int i = 0; i < 20; i++) {
                elsewhere.execute("CREATE TABLE n" + i + " (id INT)");
                assertEquals("0", value(statement, "SELECT COUNT(*) FROM n" + i));
            }
            assertTrue(rows.next());
            assertEquals("one", rows.getString(1));
        }
    }

    @Test
    @Tag("slow")
    void lockHolderCommitsAfterManyOtherTablesHaveChanged() throws SQLException {
        connection.setAutoCommit(false);
        assertEquals("one", value(statement, "SELECT v FROM t WHERE id = 1 FOR UPDATE"));
        for (int i = 0; i < 70; i++) {
            elsewhere.execute("CREATE TABLE n" + i + " (id INT); CREATE INDEX ON n" + i + " (id)");
        }
        statement.execute("UPDATE t SET v = 'new'");
        connection.commit();
        assertEquals("new", value(elsewhere, "SELECT MAX(v) FROM t"));
    }

    /** Several instances of an application that run Liquibase rely on this error when they create its lock table. */
    @Test
    void concurrentCreateTableReportsExistingTable() throws Exception {
        for (int i = 0; i < 20; i++) {
            String create = "CREATE TABLE m" + i + " (id INT PRIMARY KEY)";
            CyclicBarrier together = new CyclicBarrier(2);
            CompletableFuture<SQLException> there =
                    CompletableFuture.supplyAsync(() -> error(elsewhere, create, together));
            SQLException here = error(statement, create, together);
            SQLException refused = here == null ? there.get() : here;
            assertTrue(here == null || there.get() == null, "one of them creates the table");
            assertEquals("42S01", refused.getSQLState(), refused::toString);
            assertTrue(refused.getMessage().contains("already exists"), refused::toString);
            assertEquals(1, statement.executeUpdate("INSERT INTO m" + i + " VALUES (1)"));
        }
    }

    /** Returns the error of a statement, or null. */
    private static SQLException error(Statement on, String sql, CyclicBarrier together) {
        try {
            together.await();
            return error(on, sql);
        } catch (InterruptedException | BrokenBarrierException e) {
            throw new IllegalStateException(e);
        }
    }

    private static SQLException error(Statement on, String sql) {
        try {
            on.execute(sql);
            return null;
        } catch (SQLException e) {
            return e;
        }
    }

    @Test
    void savepointBeforeFirstStatementRemainsValid() throws SQLException {
        connection.setAutoCommit(false);
        Savepoint beginning = connection.setSavepoint();
        elsewhere.execute("CREATE TABLE u (id INT PRIMARY KEY)");
        statement.execute("INSERT INTO t VALUES (3, 'three')");
        connection.rollback(beginning);
        connection.commit();
        assertEquals("2", value(statement, "SELECT COUNT(*) FROM t"));
    }

    @Test
    void openResultRemainsReadable() throws SQLException {
        try (ResultSet rows = statement.executeQuery("SELECT id FROM t ORDER BY id");
                Statement update = connection.createStatement()) {
            assertTrue(rows.next());
            elsewhere.execute("CREATE TABLE u (id INT PRIMARY KEY)");
            update.executeUpdate("UPDATE t SET v = 'seen' WHERE id = 1");
            assertTrue(rows.next());
            assertEquals(2, rows.getInt(1));
            assertFalse(rows.next());
        }
    }

    /** The transaction continues with another catalog. Changes through the old result set would not be committed. */
    @Test
    void updatableResultOfOldCatalogRejectsChanges() throws SQLException {
        try (Statement updatable = connection.createStatement(ResultSet.TYPE_FORWARD_ONLY, ResultSet.CONCUR_UPDATABLE);
                ResultSet rows = updatable.executeQuery("SELECT id, v FROM t ORDER BY id")) {
            connection.setAutoCommit(false);
            assertTrue(rows.next());
            rows.updateString(2, "lost");
            connection.commit();
            elsewhere.execute("CREATE TABLE u (id INT PRIMARY KEY)");
            assertEquals("0", value(statement, "SELECT COUNT(*) FROM u"));
            SQLException e = assertThrows(SQLException.class, rows::updateRow);
            assertEquals("40001", e.getSQLState(), e.toString());
            assertInstanceOf(SQLTransactionRollbackException.class, e);
            connection.commit();
        }
        assertEquals("one", value(statement, "SELECT v FROM t WHERE id = 1"));
    }

    @Test
    void preparedStatementKeepsValues() throws SQLException {
        try (PreparedStatement update = connection.prepareStatement("UPDATE t SET v = ? WHERE id = ?")) {
            update.setString(1, "x");
            update.setInt(2, 1);
            elsewhere.execute("ALTER TABLE t ADD COLUMN w INT DEFAULT 5");
            assertEquals(1, update.executeUpdate());
            assertEquals("x", value(statement, "SELECT v FROM t WHERE id = 1"));
            assertEquals("5", value(statement, "SELECT w FROM t WHERE id = 1"));
        }
    }

    @Test
    void changesOfCallAreCommitted() throws SQLException {
        connection.setAutoCommit(false);
        try (CallableStatement call = connection.prepareCall("INSERT INTO t VALUES (?, ?)")) {
            call.setInt(1, 3);
            call.setString(2, "three");
            elsewhere.execute("CREATE TABLE u (id INT PRIMARY KEY)");
            assertEquals(1, call.executeUpdate());
            connection.commit();
            assertEquals("three", value(elsewhere, "SELECT v FROM t WHERE id = 3"));
        }
    }

    @Test
    void preparedStatementsSurviveCatalogChanges() throws SQLException {
        try (PreparedStatement held = connection.prepareStatement("SELECT v FROM t WHERE id = ?");
                Statement limited = connection.createStatement()) {
            limited.setFetchSize(100);
            limited.setMaxRows(1);
            held.setInt(1, 1);
            held.executeQuery().close();
            for (int i = 0; i < 8; i++) {
                elsewhere.execute("CREATE TABLE u" + i + " (id INT PRIMARY KEY)");
                assertEquals("0", value(statement, "SELECT COUNT(*) FROM u" + i));
            }
            assertFalse(held.isClosed());
            held.setInt(1, 2);
            try (ResultSet rows = held.executeQuery()) {
                assertTrue(rows.next());
                assertEquals("two", rows.getString(1));
            }
            assertEquals("1", value(limited, "SELECT id FROM t ORDER BY id"));
        }
    }

    @Test
    void connectionKeepsSettings() throws SQLException {
        statement.execute("CREATE SCHEMA other");
        connection.setSchema("OTHER");
        connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
        connection.setAutoCommit(false);
        elsewhere.execute("CREATE TABLE u (id INT PRIMARY KEY)");
        assertEquals("0", value(statement, "SELECT COUNT(*) FROM PUBLIC.u"));
        assertEquals("OTHER", connection.getSchema());
        assertEquals(Connection.TRANSACTION_REPEATABLE_READ, connection.getTransactionIsolation());
        assertFalse(connection.getAutoCommit());
    }

    @Test
    void metadataShowNewestCatalog() throws SQLException {
        DatabaseMetaData metadata = connection.getMetaData();
        elsewhere.execute("CREATE TABLE u (id INT PRIMARY KEY)");
        try (ResultSet tables = metadata.getTables(null, "PUBLIC", "U", null)) {
            assertTrue(tables.next());
        }
        elsewhere.execute("CREATE SCHEMA s");
        connection.setSchema("S");
        assertEquals("S", connection.getSchema());
    }

    @Test
    void tableDroppedByOtherClientIsMissing() throws SQLException {
        elsewhere.execute("DROP TABLE t");
        SQLException e = assertThrows(SQLException.class, () -> statement.executeQuery("SELECT * FROM t"));
        // H2 handles a database without tables differently.
        assertEquals("42S04", e.getSQLState(), e.toString());
    }

    /** Flyway does this in each instance: it locks its history and migrates with another connection. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "CREATE INDEX by_v ON t (v)",
                "CREATE TABLE c (id INT PRIMARY KEY, t INT REFERENCES t)",
                "CREATE TABLE IF NOT EXISTS c (id INT PRIMARY KEY, t INT, FOREIGN KEY (t) REFERENCES t (id))",
                "ALTER TABLE k ADD COLUMN t INT REFERENCES t",
                "ALTER TABLE k ADD FOREIGN KEY (id) REFERENCES t"
            })
    void ddlWaitsForTransactionWithRowLocks(String definition) throws Exception {
        statement.execute("CREATE TABLE k (id INT PRIMARY KEY, v INT)");
        statement.execute("INSERT INTO k VALUES (1, 1)");
        other.setAutoCommit(false);
        value(elsewhere, "SELECT v FROM t WHERE id = 1 FOR UPDATE");
        CompletableFuture<SQLException> change = CompletableFuture.supplyAsync(() -> error(statement, definition));
        try (Connection migrating =
                        DriverManager.getConnection(other.getMetaData().getURL());
                Statement migration = migrating.createStatement()) {
            for (int i = 0; i < 20; i++) {
                migration.execute("CREATE TABLE u" + i + " (id INT PRIMARY KEY)");
                assertFalse(change.isDone(), "the table was changed in spite of the lock");
            }
        }
        elsewhere.execute("INSERT INTO t VALUES (3, 'three')");
        other.commit();
        assertNull(change.get());
        assertEquals("3", value(statement, "SELECT id FROM t WHERE v = 'three'"));
    }

    static Stream<Arguments> changesOfLockedTable() {
        return Stream.of(
                        "CREATE INDEX by_v ON t (v)",
                        "ALTER TABLE t ADD COLUMN w INT",
                        "DROP TABLE t",
                        "CREATE TABLE c (id INT PRIMARY KEY, t INT REFERENCES t)",
                        "CREATE TABLE a (id INT PRIMARY KEY); CREATE TABLE b (t INT REFERENCES t)",
                        "EXECUTE IMMEDIATE 'CREATE INDEX by_v ON t (v)'")
                .flatMap(sql -> Stream.of(Arguments.of(sql, false), Arguments.of(sql, true)));
    }

    /** A migration tool would otherwise fail to record a migration that it has run. */
    @ParameterizedTest
    @MethodSource("changesOfLockedTable")
    void ddlFailsAndLeavesLockOfForUpdate(String definition, boolean isSameProcess) throws SQLException {
        String url = (isSameProcess ? connection : other).getMetaData().getURL();
        try (Connection holder = DriverManager.getConnection(url);
                Statement holding = holder.createStatement()) {
            holder.setAutoCommit(false);
            value(holding, "SELECT v FROM t WHERE id = 1 FOR UPDATE");
            statement.execute("SET LOCK_TIMEOUT 50");

            SQLException e = assertThrows(SQLException.class, () -> statement.execute(definition));

            assertEquals("HYT00", e.getSQLState(), e.toString());
            value(holding, "SELECT v FROM t WHERE id = 1 FOR UPDATE");
            holding.execute("INSERT INTO t VALUES (3, 'three')");
            holder.commit();
        }
        assertEquals("3", value(statement, "SELECT COUNT(*) FROM t"));
    }

    @Test
    void ddlDoesNotWaitForLockOfItsOwnSession() throws SQLException {
        connection.setAutoCommit(false);
        value(statement, "SELECT v FROM t WHERE id = 1 FOR UPDATE");

        assertNull(error(statement, "CREATE INDEX by_v ON t (v)"));
    }

    @Test
    void changeOfLargeTableWaitsForLockOfForUpdate() throws Exception {
        statement.execute("INSERT INTO t SELECT x, 'v' FROM SYSTEM_RANGE(10, 10100)");
        other.setAutoCommit(false);
        value(elsewhere, "SELECT v FROM t WHERE id = 1 FOR UPDATE");

        CompletableFuture<SQLException> change =
                CompletableFuture.supplyAsync(() -> error(statement, "ALTER TABLE t ADD COLUMN w INT"));
        assertThrows(TimeoutException.class, () -> change.get(1, TimeUnit.SECONDS));
        elsewhere.execute("UPDATE t SET v = 'kept' WHERE id = 1");
        other.commit();

        assertNull(change.get());
        assertEquals("kept", value(statement, "SELECT v FROM t WHERE id = 1 AND w IS NULL"));
    }

    /** The first statement is committed when the second one has to wait, so the text cannot run again. */
    @Test
    void ddlAfterCommittedStatementDoesNotWaitForRowLocks() throws SQLException {
        other.setAutoCommit(false);
        elsewhere.execute("UPDATE t SET v = 'lost' WHERE id = 1");
        statement.execute("CREATE TABLE a (id INT PRIMARY KEY); CREATE TABLE b (t INT REFERENCES t)");
        assertEquals("0", value(statement, "SELECT COUNT(*) FROM a, b"));
        SQLException e = assertThrows(SQLException.class, other::commit);
        assertEquals("40001", e.getSQLState(), e.toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"CREATE INDEX by_v ON t (v)", "ALTER TABLE t ADD n INT"})
    void idleTransactionDoesNotBlockDdl(String definition) throws Exception {
        other.setAutoCommit(false);
        elsewhere.execute("UPDATE t SET v = 'lost' WHERE id = 1");
        statement.execute("SET LOCK_TIMEOUT 100");
        statement.execute(definition);
        SQLException e = assertThrows(SQLException.class, other::commit);
        assertEquals("40001", e.getSQLState(), e.toString());
        // Rows in a dropped range stay readable until it is removed.
        statement.execute("CALL FLOTILLA_COMPACT()");
        assertEquals("1", value(statement, "SELECT id FROM t WHERE v = 'one'"));
    }
}
