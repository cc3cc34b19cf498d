package org.flotilladb.sqltests;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.TimeUnit;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.flotilladb.engine.keyspace.TransactionMode;
import org.flotilladb.server.node.EmbeddedNodes;
import org.flotilladb.server.node.NodeOptions;
import org.flotilladb.server.node.ServerNode;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Large tables are dropped immediately. Older transactions can still read them, and garbage collection finally removes
 * all their keys.
 */
@Tag("slow")
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class DroppedTablesTest {
    private static final int ROWS = 20_000;
    private static final int STAYING = 2000;
    private static final String[] TABLES = {
        "CALL FLOTILLA_SET_PLACEMENT('retention_ms', 3000)",
        "CREATE TABLE stays (id INT PRIMARY KEY, n INT)",
        "CREATE INDEX stays_n ON stays (n)",
        "INSERT INTO stays SELECT x, x FROM SYSTEM_RANGE(1, " + STAYING + ")",
        "CREATE TABLE t (id INT PRIMARY KEY, n INT)",
        "CREATE INDEX t_n ON t (n)",
        "INSERT INTO t SELECT x, x FROM SYSTEM_RANGE(1, " + ROWS + ")",
        "CALL FLOTILLA_SPLIT('T', 5000, 15000)"
    };

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"mem:dropped", "file:", "mem:dropped-of-three;NODES=3"})
    void droppedTablesAndIndexesLeaveNoKeys(String kind) throws SQLException {
        boolean durable = kind.equals("file:");
        try (Connection connection =
                DriverManager.getConnection("jdbc:flotilla:" + kind + (durable ? directory.resolve("db") : ""))) {
            run(connection, TABLES);
            run(connection, "DROP TABLE t", "DROP INDEX stays_n", "CREATE INDEX stays_n ON stays (n)");
            awaitRemoved(connection, 2);
        }
        if (durable) {
            assertEquals(2 * STAYING, keysOfTables());
        }
    }

    @Test
    void openSnapshotReadsDroppedTable() throws Exception {
        int port = ReservedPorts.port();
        NodeOptions options = NodeOptions.of(directory.resolve("node"), "127.0.0.1:" + port);
        try (ServerNode node = ServerNode.start(options, problem -> {}, notice -> {});
                Connection connection = DriverManager.getConnection("jdbc:flotilla://127.0.0.1:" + port + "/d");
                Connection reader = DriverManager.getConnection("jdbc:flotilla://localhost:" + port + "/d")) {
            run(connection, TABLES);
            reader.setAutoCommit(false);
            reader.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            assertEquals("" + ROWS, value(reader, "SELECT COUNT(*) FROM t"));
            run(connection, "DROP TABLE t");
            String holder =
                    "SELECT SETTING_VALUE FROM FLOTILLA.PLACEMENT WHERE SETTING_NAME = 'safe_point_held_back_by'";
            while (!value(connection, holder).contains("transaction")) {
                assertEquals("" + ROWS, value(reader, "SELECT COUNT(*) FROM t WHERE n > 0"));
            }
            assertEquals(0, removed(connection));
            assertEquals("" + ROWS, value(reader, "SELECT COUNT(*) FROM t"));
            reader.rollback();
            awaitRemoved(connection, 1);
        }
    }

    private static String value(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            rows.next();
            return rows.getString(1);
        }
    }

    private static void run(Connection connection, String... statements) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }

    private static long removed(Connection connection) throws SQLException {
        return Long.parseLong(
                value(
                        connection,
                        "SELECT SUM(CAST(STATUS_VALUE AS BIGINT)) FROM FLOTILLA_STATUS() WHERE NAME = 'dropped_ranges_removed'"));
    }

    /** Each query takes a timestamp, which lets the safe point advance. */
    private static void awaitRemoved(Connection connection, int ranges) throws SQLException {
        while (removed(connection) < ranges) {
            assertEquals("" + STAYING, value(connection, "SELECT COUNT(*) FROM stays WHERE n > 0"));
        }
        assertEquals(
                "1 table, 2,000 rows, 2,000 index entries: no differences.",
                value(connection, "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE FINDING = 'SUMMARY'"));
        assertEquals("1", value(connection, "SELECT COUNT(*) FROM FLOTILLA_CHECK()"));
    }

    /**
     * Counts the keys that a new transaction reads in the key space. They include those of dropped tables until garbage
     * collection.
     */
    private long keysOfTables() throws SQLException {
        try (KeySpace keySpace = new EmbeddedNodes().openFile(directory.resolve("db"), 1, 0, true, null, 0)) {
            KeyTransaction reader =
                    keySpace.begin(new TransactionMode(TransactionMode.Isolation.SNAPSHOT, false, 1000));
            KeyCursor cursor = reader.scan(new byte[] {'t'}, new byte[] {'u'}, false, 0);
            long keys = 0;
            while (cursor.next()) {
                keys++;
            }
            reader.rollback();
            return keys;
        }
    }
}
