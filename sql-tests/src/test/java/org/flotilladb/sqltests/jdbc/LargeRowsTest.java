package org.flotilladb.sqltests.jdbc;

import static org.flotilladb.sqltests.jdbc.RemoteDatabase.rows;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Random;
import org.flotilladb.sqltests.InBothPlaces;
import org.flotilladb.sqltests.SqlPlace;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Rows at the limits of a log entry and of a message. */
@InBothPlaces
@Tag("heavy")
class LargeRowsTest {
    private static final int MIB = 1 << 20;
    private static final String ROW = "A row of the table PUBLIC.T has [0-9,]+ bytes, above the limit of 16 MiB";
    private static final String ENTRY = "index I of the table PUBLIC.T has [0-9,]+ bytes, above the limit of 8 MiB";

    private final Connection db;

    LargeRowsTest(SqlPlace place) throws SQLException {
        db = DriverManager.getConnection(place.url("rows"));
    }

    @AfterEach
    void close() throws SQLException {
        db.close();
    }

    private void run(String... statements) throws SQLException {
        for (String sql : statements) {
            rows(db, sql);
        }
    }

    private void assertRefused(String message, String sql) {
        SQLException e = assertThrows(SQLException.class, () -> run(sql), sql);
        assertEquals("54000", e.getSQLState(), e::toString);
        assertTrue(e.getMessage().matches("(?s).*" + message + ".*CLOB or BLOB.*"), e::toString);
    }

    private static String text(int length) {
        return "REPEAT(REPEAT('a', 64), " + length / 64 + ")";
    }

    @Test
    void statementRefusesRowAndEntryAboveDocumentedLimits() throws SQLException, IOException {
        String reference = Files.readString(Path.of("../docs/reference.md"));
        assertTrue(reference.contains("| size of a row | 16 MiB"));
        assertTrue(reference.contains("| size of an index entry | 8 MiB"));
        run("CREATE TABLE t (id INT PRIMARY KEY, a VARCHAR, k VARCHAR)", "CREATE INDEX i ON t (k)");
        db.setAutoCommit(false);
        run("INSERT INTO t (id) VALUES 1");
        String large = text(16 * MIB);
        assertRefused(ROW, "INSERT INTO t (id, a) VALUES (2, " + large + ")");
        assertRefused(ROW, "UPDATE t SET a = " + large);
        assertRefused(ROW, "MERGE INTO t (id, a) VALUES (1, " + large + ")");
        assertRefused(ENTRY, "UPDATE t SET k = " + text(8 * MIB));
        db.commit();
        assertRefused(ROW, "ALTER TABLE t ADD b VARCHAR USING REPEAT('a', id * " + 16 * MIB + ")");
        assertEquals(List.of("1|null|null"), rows(db, "TABLE t"));
    }

    @Test
    @Tag("slow")
    void rowAndEntryJustBelowLimitsShareTransaction() throws SQLException {
        run("CREATE TABLE k (k VARCHAR UNIQUE)", "CREATE TABLE t (id INT PRIMARY KEY, a VARCHAR)");
        db.setAutoCommit(false);
        run("INSERT INTO k VALUES " + text(8 * MIB - 64), "INSERT INTO t VALUES (1, " + text(16 * MIB - 64) + ")");
        db.commit();
        assertEquals(16 * MIB - 64, rows(db, "SELECT a FROM t").get(0).length());
    }

    /** The first index entry is the primary of the transaction, and the lock of each other key contains it. */
    @Test
    void longIndexEntrySharesTransactionWithManyRows() throws SQLException {
        run(
                "CREATE TABLE t (id INT PRIMARY KEY, k VARCHAR UNIQUE)",
                "CALL FLOTILLA_SPLIT('T', 1)",
                "INSERT INTO t SELECT X, CASE X WHEN 0 THEN " + text(300_000)
                        + " ELSE 'b' || X END FROM SYSTEM_RANGE(0, 100)");
    }

    @Test
    @Tag("slow")
    void rowOfSeveralLobsAndLongTextIsReadAsWritten() throws SQLException {
        run("CREATE TABLE t (a BLOB, b CLOB, c BLOB, v VARCHAR)");
        byte[] bytes = new byte[11 * MIB];
        new Random(1).nextBytes(bytes);
        String text = "\u20ac".repeat(11 * MIB / 3);
        try (PreparedStatement insert =
                db.prepareStatement("INSERT INTO t VALUES (?, ?, ?, ?)", new String[] {"A", "B", "C", "V"})) {
            insert.setBytes(1, bytes);
            insert.setString(2, text);
            insert.setBytes(3, bytes);
            insert.setString(4, text);
            insert.addBatch();
            insert.executeBatch();
            assertRow(insert.getGeneratedKeys(), bytes, text);
        }
        try (PreparedStatement select = db.prepareStatement("TABLE t")) {
            assertRow(select.executeQuery(), bytes, text);
        }
    }

    private static void assertRow(ResultSet row, byte[] bytes, String text) throws SQLException {
        assertTrue(row.next());
        assertArrayEquals(bytes, row.getBytes("A"));
        assertTrue(text.equals(row.getString("B")));
        assertArrayEquals(bytes, row.getBytes("C"));
        assertTrue(text.equals(row.getObject("V")));
    }

    @Test
    void rowOfManySmallLobsIsReadAsWritten() throws SQLException {
        int count = 70;
        StringBuilder columns = new StringBuilder("c0 BLOB");
        for (int i = 1; i < count; i++) {
            columns.append(", c").append(i).append(" BLOB");
        }
        run("CREATE TABLE t (" + columns + ")");
        try (PreparedStatement insert = db.prepareStatement("INSERT INTO t VALUES (?" + ", ?".repeat(count - 1) + ")");
                PreparedStatement select = db.prepareStatement("TABLE t")) {
            for (int i = 1; i <= count; i++) {
                insert.setBlob(i, new ByteArrayInputStream(new byte[MIB / 2 + i]));
            }
            insert.execute();
            ResultSet row = select.executeQuery();
            assertTrue(row.next());
            for (int i = 1; i <= count; i++) {
                assertEquals(MIB / 2 + i, row.getBytes(i).length);
            }
        }
    }

    @Test
    @Tag("slow")
    void jobAndParameterMeetTheSameLimits() throws SQLException {
        run("CREATE TABLE t (id INT PRIMARY KEY, a VARCHAR)", "INSERT INTO t (id) SELECT X FROM SYSTEM_RANGE(1, 3000)");
        try (PreparedStatement update = db.prepareStatement("UPDATE t SET a = ? WHERE id = 1")) {
            update.setString(1, "a".repeat(33 * MIB));
            SQLException e = assertThrows(SQLException.class, update::execute);
            assertTrue(e.getMessage().matches("(?s).*" + ROW + ".*"), e::toString);
        }
        run("UPDATE t SET a = " + text(9 * MIB) + " WHERE id = 2000");
        assertRefused(ROW, "ALTER TABLE t ADD b VARCHAR USING a");
        assertRefused(ENTRY, "CREATE INDEX i ON t (a)");
        run("DROP TABLE t");
    }
}
