package org.flotilladb.server.node;

import static org.flotilladb.server.node.JoiningNodesTest.value;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.driver.health.HealthCheck;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.storage.rocksdb.DataDirectory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Nodes inside an application: the start by a URL, the sharing by DataSources, and the stop. */
@Timeout(300)
@Tag("heavy")
class ApplicationNodeTest {
    @TempDir
    private Path folder;

    private String listen;

    @BeforeEach
    void chooseAddress() throws Exception {
        listen = ReservedPorts.address();
    }

    @Test
    void nodeStopsWithLastDataSource() throws Exception {
        FlotillaDataSource first = source("n1", "a");
        FlotillaDataSource second = source("n1", "b");
        try (Connection connection = first.getConnection()) {
            value(connection, "CREATE TABLE t (id INT PRIMARY KEY)");
        }
        assertTrue(isInUse("n1"));
        try (Connection connection = second.getConnection()) {
            assertEquals("1", value(connection, "SELECT COUNT(*) FROM FLOTILLA.STORES"));
            assertTrue(connection.getWarnings().getMessage().contains("older databases: a"));
            first.close();
            second.close();
            assertEquals("1", value(connection, "SELECT 1"), "an open connection keeps the node");
        }
        assertTrue(!isInUse("n1"));
        assertEquals(
                "08003", assertThrows(SQLException.class, first::getConnection).getSQLState());
        try (FlotillaDataSource again = source("n1", "a");
                Connection connection = again.getConnection()) {
            assertEquals("0", value(connection, "SELECT COUNT(*) FROM t"));
        }
        assertTrue(!isInUse("n1"));
    }

    @Test
    void directoryOfAFileUrlNamesItsDatabaseAndItsSecondNodeTheOnlyCopy() throws Exception {
        DriverManager.getConnection("jdbc:flotilla:file:" + folder.resolve("shop"))
                .close();
        String url = "jdbc:flotilla:node:" + folder.resolve("shop") + ";LISTEN=" + listen;
        try (FlotillaDataSource ofThree = new FlotillaDataSource(
                url + ";PEERS=" + listen + "," + String.join(",", ReservedPorts.addresses(2)), "", "")) {
            assertTrue(assertThrows(SQLException.class, ofThree::getConnection)
                    .getMessage()
                    .contains("belongs to a cluster of 1 node"));
        }
        String joining =
                "jdbc:flotilla:node:" + folder.resolve("n2") + ";LISTEN=" + ReservedPorts.address() + ";JOIN=" + listen;
        try (FlotillaDataSource named = new FlotillaDataSource(url + ";DATABASE=shop", "", "");
                Connection connection = named.getConnection();
                FlotillaDataSource second = new FlotillaDataSource(joining, "", "")) {
            String refusal =
                    assertThrows(SQLException.class, second::getConnection).getMessage();
            assertTrue(refusal.contains("add ;DATABASE=shop"), refusal);
            while (!connection.unwrap(HealthCheck.class).check().onlyCopy().contains(listen)) {
                LockSupport.parkNanos(20_000_000);
            }
            assertEquals(listen, value(connection, "SELECT NODE FROM FLOTILLA_STATUS() WHERE NAME = 'only_copy'"));
        }
    }

    @Test
    void nodeServesOtherProcesses() throws Exception {
        try (FlotillaDataSource source = source("n1", "main");
                Connection here = source.getConnection();
                Connection client = DriverManager.getConnection("jdbc:flotilla://" + listen + "/main")) {
            value(here, "CREATE TABLE t (id INT PRIMARY KEY)");
            assertEquals("1", value(client, "INSERT INTO t VALUES (1)"));
            assertEquals("1", value(here, "SELECT COUNT(*) FROM t"));
        }
    }

    @Test
    void firstConnectionNamesMissingNodesOfNewCluster() throws Exception {
        List<String> others = ReservedPorts.addresses(2);
        try (FlotillaDataSource source = source("n1", "main")) {
            source.setPeers(listen + "," + String.join(",", others));
            source.setStartTimeoutMs(300);
            SQLException e = assertThrows(SQLException.class, source::getConnection);
            assertEquals("08001", e.getSQLState());
            for (String other : others) {
                assertTrue(e.getMessage().contains(other + " (connection refused)"), e.getMessage());
            }
            assertTrue(e.getMessage().contains("starts when all nodes of PEERS run"), e.getMessage());
            assertTrue(isInUse("n1"), "the node waits for the others");
        }
        assertTrue(!isInUse("n1"));
    }

    @Test
    void messagesNameSettingsInsteadOfOptions() throws Exception {
        try (FlotillaDataSource source = source("n1", "main")) {
            source.setPeers(ReservedPorts.address());
            source.setStartTimeoutMs(100);
            SQLException e = assertThrows(SQLException.class, source::getConnection);
            assertTrue(e.getMessage().matches("No node of PEERS .*, which lacks this node's .*"), e.getMessage());
            source.setPeers(null);
            source.setLabel("room=1");
            e = assertThrows(SQLException.class, source::getConnection);
            assertTrue(e.getMessage().contains("such as LABEL=zone=a"), e.getMessage());
        }
    }

    @Test
    void fullDiskRejectsInsertsButNotDeletes() throws Exception {
        assertTrue(assertThrows(SQLException.class, () -> {
                    try (FlotillaDataSource tooSmall = source("n0", "main")) {
                        tooSmall.setMaxDiskBytes(1000);
                        tooSmall.getConnection();
                    }
                })
                .getMessage()
                .contains("MAX_DISK_BYTES must be 1073741824 or more"));
        Path filler = folder.resolve("n1").resolve("filler");
        try (FlotillaDataSource source = source("n1", "main")) {
            source.setMaxDiskBytes(1L << 30);
            source.setMaxMemoryBytes(64 << 20);
            source.setNetworkThreads(1);
            try (Connection connection = source.getConnection()) {
                value(connection, "CREATE TABLE t (id INT PRIMARY KEY, n INT)");
                value(connection, "CREATE INDEX by_n ON t (n)");
                value(connection, "CREATE TABLE large (id INT PRIMARY KEY)");
                value(connection, "INSERT INTO large SELECT x FROM SYSTEM_RANGE(1, 2000)");
                assertEquals("1", value(connection, "INSERT INTO t VALUES (1, 1)"));
                try (RandomAccessFile sparse = new RandomAccessFile(filler.toFile(), "rw")) {
                    sparse.setLength(800L << 20);
                }
                SQLException full = assertThrows(SQLException.class, () -> {
                    for (int i = 2; i < 100_000; i++) {
                        value(connection, "INSERT INTO t VALUES (" + i + ", 1)");
                    }
                });
                assertEquals("53100", full.getSQLState(), full.getMessage());
                value(connection, "DROP INDEX by_n");
                value(connection, "TRUNCATE TABLE large");
                value(connection, "DROP TABLE large");
                value(connection, "DROP TABLE t");
            }
        }
    }

    @Test
    void fullDiskRefusesWritesUntilSpaceIsFreeAndLosesNone() throws Exception {
        Path filler = folder.resolve("n1").resolve("filler");
        AtomicInteger rows = new AtomicInteger();
        try (FlotillaDataSource source = source("n1", "main")) {
            source.setMaxDiskBytes(1L << 30);
            try (Connection connection = source.getConnection()) {
                value(connection, "CREATE TABLE t (id INT PRIMARY KEY)");
                assertTrue(insertsUnlessFull(connection, rows));
                try (RandomAccessFile sparse = new RandomAccessFile(filler.toFile(), "rw")) {
                    sparse.setLength(800L << 20);
                }
                // The node measures its directory only from time to time.
                while (insertsUnlessFull(connection, rows)) {
                    LockSupport.parkNanos(10_000_000);
                }
                assertEquals("" + rows, value(connection, "SELECT COUNT(*) FROM t"));
                Files.delete(filler);
                while (!insertsUnlessFull(connection, rows)) {
                    LockSupport.parkNanos(10_000_000);
                }
            }
        }
        try (FlotillaDataSource source = source("n1", "main");
                Connection connection = source.getConnection()) {
            assertEquals("" + rows, value(connection, "SELECT COUNT(*) FROM t"));
        }
    }

    private static boolean insertsUnlessFull(Connection connection, AtomicInteger rows) {
        assertFalse(Thread.interrupted(), "the node has not noticed the change of the free space");
        try {
            value(connection, "INSERT INTO t VALUES " + rows);
            rows.incrementAndGet();
            return true;
        } catch (SQLException e) {
            assertEquals("53100", e.getSQLState(), e::toString);
            return false;
        }
    }

    @Test
    void nodeOpensDirectoryOfFileUrl() throws Exception {
        try (Connection connection = DriverManager.getConnection("jdbc:flotilla:file:" + folder.resolve("shop"))) {
            value(connection, "CREATE TABLE t (id INT PRIMARY KEY)");
            value(connection, "INSERT INTO t VALUES (1)");
        }
        try (FlotillaDataSource source = source("shop", "shop");
                FlotillaDataSource other = source("shop", "main")) {
            try (Connection connection = source.getConnection()) {
                assertNull(connection.getWarnings());
                assertEquals("1", value(connection, "SELECT COUNT(*) FROM t"));
            }
            try (Connection connection = other.getConnection()) {
                String warning = connection.getWarnings().getMessage();
                assertTrue(warning.contains("The database main is new") && warning.contains("shop"), warning);
            }
        }
    }

    @Test
    void connectionWithOtherNodeSettingsIsRejected() throws Exception {
        String other = ReservedPorts.address();
        try (FlotillaDataSource source = source("n1", "main")) {
            source.setPeers(listen);
            source.setLabel("zone=a,host=h1");
            source.setNetworkThreads(1);
            source.setRowCacheBytes(Runtime.getRuntime().maxMemory());
            String tooLarge =
                    assertThrows(SQLException.class, source::getConnection).getMessage();
            assertTrue(tooLarge.contains("ROW_CACHE_BYTES must be from 1048576 to"), tooLarge);
            source.setRowCacheBytes(2 << 20);
            try (Connection connection = source.getConnection()) {
                assertEquals(
                        "2097152",
                        value(
                                connection,
                                "SELECT status_value FROM FLOTILLA_STATUS() WHERE name = 'row_blocks_max_bytes'"));
                assertRejected("ROW_CACHE_BYTES=0", "ROW_CACHE_BYTES=2097152");
                assertRejected("LISTEN=" + other, "LISTEN=" + listen);
                assertRejected("ADVERTISE=" + other, "ADVERTISE=" + listen);
                assertRejected("PEERS=" + other, "PEERS=" + listen);
                assertRejected("JOIN=" + other, "without JOIN");
                assertRejected("LABEL=zone=b", "LABEL=zone=a,host=h1");
                assertRejected("MAX_MEMORY_BYTES=67108864", "MAX_MEMORY_BYTES=134217728");
                assertRejected("MAX_DISK_BYTES=2147483648", "MAX_DISK_BYTES=0");
                assertRejected("NETWORK_THREADS=2", "NETWORK_THREADS=1");
                assertRejected("DATABASE=second;NETWORK_THREADS=2", "NETWORK_THREADS=1");
                assertEquals("1", value(connection, "SELECT 1"), "the node continues");
            }
        }
    }

    private void assertRejected(String settings, String running) {
        String url = "jdbc:flotilla:node:" + folder.resolve("n1") + ";" + settings;
        SQLException e = assertThrows(SQLException.class, () -> DriverManager.getConnection(url), settings);
        assertEquals("08001", e.getSQLState());
        String given = settings.substring(settings.indexOf(';') + 1);
        assertTrue(e.getMessage().contains(given) && e.getMessage().contains(running), e.getMessage());
    }

    @Test
    void connectionMayOmitNodeSettings() throws Exception {
        try (FlotillaDataSource source = source("n1", "main")) {
            source.setLabel("zone=a,host=h1");
            try (Connection connection = source.getConnection()) {
                value(connection, "CREATE TABLE t (id INT PRIMARY KEY)");
                for (String settings : List.of(
                        "",
                        ";LISTEN=" + listen + ";ADVERTISE=" + listen,
                        ";LABEL=host=h1,zone=a;MAX_MEMORY_BYTES=134217728",
                        ";START_TIMEOUT_MS=1000;OPERATION_TIMEOUT_MS=5000;LOCK_TIMEOUT=1")) {
                    try (Connection same =
                            DriverManager.getConnection("jdbc:flotilla:node:" + folder.resolve("n1") + settings)) {
                        assertEquals("0", value(same, "SELECT COUNT(*) FROM t"), settings);
                    }
                }
            }
        }
    }

    /** Moves the directory away, like the loss of a disk, and writes until the Store stops. */
    private void loseDisk(Connection connection) throws Exception {
        Files.move(folder.resolve("n1"), folder.resolve("lost"));
        Connection writing =
                DriverManager.getConnection(connection.getMetaData().getURL());
        Thread writer = new Thread(() -> assertThrows(SQLException.class, () -> {
            try (writing) {
                for (int i = 1; i < 10_000; i++) {
                    value(writing, "MERGE INTO t VALUES (" + i + ", REPEAT('x', 100000))");
                }
            }
        }));
        writer.start();
        // A validation can fail before the node has stopped.
        while (answers(connection) || connection.isValid(60)) {
            LockSupport.parkNanos(10_000_000);
        }
        // An open connection would keep the database open after the test.
        writing.abort(Runnable::run);
        writer.join();
    }

    private static boolean answers(Connection connection) {
        try (Statement statement = connection.createStatement()) {
            // A request to the failing node would wait for the operation timeout.
            statement.setQueryTimeout(1);
            return statement.execute("SELECT 1 FROM t WHERE id = 0");
        } catch (SQLTimeoutException e) {
            return true;
        } catch (SQLException e) {
            return false;
        }
    }

    @Test
    void newConnectionRestartsFailedNode() throws Exception {
        try (FlotillaDataSource source = source("n1", "main")) {
            try (Connection connection = source.getConnection()) {
                value(connection, "CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR)");
                value(connection, "INSERT INTO t VALUES (0, 'before')");
                loseDisk(connection);
                SQLException closed = assertThrows(SQLException.class, () -> value(connection, "SELECT 1 FROM t"));
                assertEquals("08003", closed.getSQLState(), "a pool replaces the connection");
                assertTrue(closed.getMessage().contains("Cannot write " + folder.resolve("n1")), closed.getMessage());
                assertTrue(closed.getMessage().contains("a new one starts the node again"), closed.getMessage());
                assertFalse(connection.isValid(1));
            }
            long restartedNs = System.nanoTime();
            SQLException lost = assertThrows(SQLException.class, source::getConnection);
            assertEquals("08001", lost.getSQLState());
            assertTrue(lost.getMessage().contains("mount the disk"), lost.getMessage());
            assertThrows(SQLException.class, source::getConnection, "it never begins with an empty directory");
            Files.move(folder.resolve("lost"), folder.resolve("n1"));
            // The address comes from the first connection.
            try (Connection again = DriverManager.getConnection("jdbc:flotilla:node:" + folder.resolve("n1"));
                    Connection client = DriverManager.getConnection("jdbc:flotilla://" + listen + "/main")) {
                assertEquals("before", value(again, "SELECT v FROM t WHERE id = 0"));
                assertEquals("before", value(client, "SELECT v FROM t WHERE id = 0"));
                loseDisk(again);
            }
            Files.move(folder.resolve("lost"), folder.resolve("n1"));
            assumeTrue(System.nanoTime() - restartedNs < 8_000_000_000L, "the pause between restarts has nearly ended");
            SQLException tooSoon = assertThrows(SQLException.class, source::getConnection);
            assertTrue(tooSoon.getMessage().contains("A connection can start it in "), tooSoon.getMessage());
            assertTrue(tooSoon.getMessage().contains("Cannot write "), tooSoon.getMessage());
        }
    }

    @Test
    void lostDiskDoesNotCreateEmptyDatabase() throws Exception {
        String url = "jdbc:flotilla:file:" + folder.resolve("n1");
        try (Connection connection = DriverManager.getConnection(url)) {
            value(connection, "CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR)");
            value(connection, "INSERT INTO t VALUES (0, 'before')");
            loseDisk(connection);
            SQLException lost = assertThrows(SQLException.class, () -> DriverManager.getConnection(url));
            assertTrue(lost.getMessage().contains("mount the disk"), lost.getMessage());
        }
        Files.move(folder.resolve("lost"), folder.resolve("n1"));
        try (Connection again = DriverManager.getConnection(url)) {
            assertEquals("before", value(again, "SELECT v FROM t WHERE id = 0"));
        }
    }

    @Test
    void nodeWithLostDirectoryReportsCauseToEachConnectionOrIsReplaced() throws Exception {
        List<String> peers = Stream.concat(Stream.of(listen), ReservedPorts.addresses(2).stream())
                .toList();
        List<ServerNode> others = new ArrayList<>();
        try (FlotillaDataSource source = source("n1", "main")) {
            for (String address : peers.subList(1, 3)) {
                NodeOptions options = NodeOptions.of(folder.resolve("other" + others.size()), address);
                others.add(ServerNode.start(options.withPeers(peers), errorMessage -> {}, errorMessage -> {}));
            }
            source.setPeers(String.join(",", peers));
            source.getConnection().close();
            source.close();
            try (FlotillaDataSource empty = source("empty", "main")) {
                empty.setPeers(String.join(",", peers));
                for (int i = 0; i < 3; i++) {
                    SQLException refused = assertThrows(SQLException.class, empty::getConnection);
                    assertEquals("08001", refused.getSQLState());
                    assertTrue(refused.getMessage().contains("give it its old directory back"), refused.getMessage());
                    assertTrue(refused.getMessage().contains("with REPLACE_LOST=TRUE"), refused.getMessage());
                }
            }
            try (FlotillaDataSource replaced = source("replaced", "main")) {
                replaced.setReplaceLost(true);
                replaced.setPeers(String.join(",", peers));
                try (Connection connection = replaced.getConnection()) {
                    assertEquals(
                            "1",
                            value(
                                    connection,
                                    "SELECT COUNT(*) FROM FLOTILLA.STORES WHERE STATE = 'UP' AND ADDRESS = '" + listen
                                            + "'"));
                }
            }
        } finally {
            others.forEach(ServerNode::close);
        }
    }

    private FlotillaDataSource source(String directory, String database) {
        FlotillaDataSource source = new FlotillaDataSource("jdbc:flotilla:node:" + folder.resolve(directory), "", "");
        source.setListen(listen);
        source.setDatabase(database);
        return source;
    }

    private boolean isInUse(String directory) {
        try (DataDirectory free = DataDirectory.open(folder.resolve(directory))) {
            return false;
        } catch (StorageException e) {
            assertTrue(e.getMessage().contains("in use in this process"), e.getMessage());
            return true;
        }
    }
}
