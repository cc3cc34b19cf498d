package org.flotilladb.server.node;

import static org.flotilladb.server.node.JoiningNodesTest.value;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.flotilladb.base.ReservedPorts;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The space of removed rows returns to the operating system, although nothing else is written. */
@Tag("slow")
@Timeout(300)
class DiskSpaceTest {
    private static final long TABLE_BYTES = 24_000_000;

    @TempDir
    private Path folder;

    private final String address = ReservedPorts.address();
    private ServerNode node;
    private Connection connection;

    private void start(long diskBytes, long retentionMs) throws SQLException {
        NodeLimits usual = NodeLimits.ofServer(OptionalLong.empty(), 0);
        node = ServerNode.start(
                NodeOptions.of(folder, address).withTiming(NodeTiming.FAST),
                new NodeLimits(usual.data(), usual.blocks(), usual.logBytes(), diskBytes, usual.networkThreads()),
                fatal -> {},
                notice -> {});
        connection = DriverManager.getConnection("jdbc:flotilla://" + address + "/main");
        value(connection, "CALL FLOTILLA_SET_PLACEMENT('retention_ms', " + retentionMs + ")");
        value(connection, "CREATE TABLE t (id INT PRIMARY KEY, content VARBINARY)");
        value(connection, "INSERT INTO t SELECT x, SECURE_RAND(8000) FROM SYSTEM_RANGE(1, 3000)");
        assertTrue(sizeBytes() > TABLE_BYTES);
    }

    @AfterEach
    void close() throws SQLException {
        connection.close();
        node.close();
    }

    private long sizeBytes() {
        return Stream.of(folder.resolve("data").toFile().listFiles())
                .mapToLong(File::length)
                .sum();
    }

    private void awaitSpace() throws Exception {
        await(() -> sizeBytes() < TABLE_BYTES / 4);
    }

    private void await(Callable<Boolean> condition) throws Exception {
        while (!condition.call()) {
            LockSupport.parkNanos(100_000_000);
            assertFalse(Thread.interrupted(), sizeBytes() + " bytes are in use");
        }
    }

    @Test
    void droppedLargeObjectsReturnTheirSpace() throws Exception {
        start(0, 3000);
        value(connection, "CREATE TABLE files (id INT PRIMARY KEY, content BLOB)");
        value(connection, "INSERT INTO files SELECT x, SECURE_RAND(100000) FROM SYSTEM_RANGE(1, 1200)");
        value(connection, "DROP TABLE files, t");
        awaitSpace();
    }

    @Test
    void deletedRowsReturnTheirSpace() throws Exception {
        start(0, 3000);
        value(connection, "DELETE FROM t");
        awaitSpace();
    }

    @ParameterizedTest
    @ValueSource(strings = {"DROP TABLE t", "TRUNCATE TABLE t", "DELETE FROM t"})
    void fullDiskAcceptsWritesAgain(String removal) throws Exception {
        start(400_000_000, 3000);
        value(connection, "CREATE TABLE other (id INT PRIMARY KEY)");
        SQLException full = assertThrows(SQLException.class, () -> {
            for (int i = 10_000; ; i += 100) {
                value(connection, "INSERT INTO t SELECT x + " + i + ", SECURE_RAND(8000) FROM SYSTEM_RANGE(1, 100)");
            }
        });
        assertEquals("53100", full.getSQLState());
        value(connection, removal);
        awaitSpace();
        await(() -> value(connection, "SELECT SUM(SIZE_BYTES) < " + TABLE_BYTES + " FROM FLOTILLA.REGIONS")
                .equalsIgnoreCase("TRUE"));
        assertEquals("1", value(connection, "INSERT INTO other VALUES (1)"));
    }

    @Test
    void diskThatFillsGivesUpTheHistoryAndRefusesNoWrite() throws Exception {
        start(400_000_000, 3_600_000);
        value(connection, "CREATE TABLE idle (id INT)");
        String past =
                "SELECT * FROM FLOTILLA_CHANGES('" + value(connection, "CALL FLOTILLA_POSITION()") + "', NULL, 'idle')";
        SQLException ended = assertThrows(SQLException.class, () -> {
            while (value(connection, past) != null) {
                value(connection, "UPDATE t SET content = SECURE_RAND(8000) WHERE id <= 50");
                // The small disk must last for the seconds in which the cluster reacts.
                LockSupport.parkNanos(200_000_000);
            }
        });
        assertEquals("55000", ended.getSQLState(), ended::toString);
    }

    @Test
    void compactIgnoresRetentionTimeButNotOpenTransactions() throws SQLException {
        start(0, 600_000);
        try (Connection reader = DriverManager.getConnection("jdbc:flotilla://" + address + "/main")) {
            reader.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
            reader.setAutoCommit(false);
            assertEquals("3000", value(reader, "SELECT COUNT(*) FROM t"));
            value(connection, "DELETE FROM t");
            value(connection, "CALL FLOTILLA_COMPACT()");
            String message = value(connection, "CALL FLOTILLA_COMPACT()");
            assertTrue(message.contains("or a subscription keeps the rows"), message);
            assertEquals("8000", value(reader, "SELECT OCTET_LENGTH(content) FROM t WHERE id = 7"));
            reader.commit();
        }
        assertEquals("Compacted 1 Store.", value(connection, "CALL FLOTILLA_COMPACT()"));
        assertTrue(sizeBytes() < TABLE_BYTES / 4, sizeBytes() + " bytes");
    }
}
