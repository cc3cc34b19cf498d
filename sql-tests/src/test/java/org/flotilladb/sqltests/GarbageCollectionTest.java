package org.flotilladb.sqltests;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** MVCC garbage collection removes overwritten versions, but keeps those that an open transaction can read. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("heavy")
class GarbageCollectionTest {
    private static final int ROWS = 10;
    private static final int UPDATES = 1000;

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"mem", "file"})
    @Tag("slow")
    void garbageCollectionRemovesVersionsOfUpdatedRows(String kind) throws SQLException {
        String url = "jdbc:flotilla:" + kind + ":" + (kind.equals("mem") ? "old-versions" : directory.resolve("db"));
        try (Connection connection = DriverManager.getConnection(url)) {
            table(connection);
            try (Statement statement = connection.createStatement()) {
                statement.execute("CALL FLOTILLA_SET_PLACEMENT('retention_ms', 3000)");
            }
            for (int round = 1; round <= 2; round++) {
                update(connection, UPDATES);
                long written = (long) round * UPDATES;
                while (written - removed(connection) > UPDATES / 10) {
                    assertEquals(Long.toString(written), value(connection, "SELECT SUM(n) FROM t"));
                }
            }
            String safePoint = "SELECT SETTING_VALUE FROM FLOTILLA.PLACEMENT WHERE SETTING_NAME = 'safe_point'";
            // A database in memory removes the versions before its first safe point.
            while (!value(connection, safePoint).startsWith("20")) {
                update(connection, 10);
            }
        }
    }

    @Test
    void openTransactionKeepsItsVersions() throws SQLException {
        String url = "jdbc:flotilla:mem:open-transaction";
        try (Connection connection = DriverManager.getConnection(url);
                Connection reader = DriverManager.getConnection(url)) {
            table(connection);
            reader.setAutoCommit(false);
            reader.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            assertEquals("0", value(reader, "SELECT SUM(n) FROM t"));
            String holder =
                    "SELECT SETTING_VALUE FROM FLOTILLA.PLACEMENT WHERE SETTING_NAME = 'safe_point_held_back_by'";
            while (!value(connection, holder).contains("transaction")) {
                update(connection, 10);
                assertEquals("0", value(reader, "SELECT SUM(n) FROM t"));
            }
            assertEquals("0", value(reader, "SELECT SUM(n) FROM t"));
            reader.commit();
            while (value(connection, holder).contains("transaction")) {
                update(connection, 10);
            }
        }
    }

    private static String value(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            rows.next();
            return rows.getString(1);
        }
    }

    private static void update(Connection connection, int times) throws SQLException {
        try (PreparedStatement update = connection.prepareStatement("UPDATE t SET n = n + 1 WHERE id = ?")) {
            for (int i = 0; i < times; i++) {
                update.setInt(1, i % ROWS);
                assertEquals(1, update.executeUpdate());
            }
        }
    }

    private static long removed(Connection connection) throws SQLException {
        return Long.parseLong(value(
                connection,
                "SELECT SUM(CAST(STATUS_VALUE AS BIGINT)) FROM FLOTILLA_STATUS() WHERE NAME = 'old_versions_removed'"));
    }

    private static void table(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE t (id INT PRIMARY KEY, n BIGINT NOT NULL)");
            statement.execute("INSERT INTO t SELECT x, 0 FROM SYSTEM_RANGE(0, " + (ROWS - 1) + ")");
        }
    }
}
