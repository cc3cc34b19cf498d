package org.flotilladb.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.TransactionMode;
import org.flotilladb.raft.Entry;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.storage.memory.MemoryLogStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An embedded database continues while a majority of its Stores runs, and reports the failed Stores. */
@Timeout(300)
class StoppedStoresTest {
    private final Map<String, BreakableLogs> disks = new TreeMap<>();

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void databaseContinuesAfterLeaderFailure(boolean disk) throws SQLException {
        RuntimeException fault = disk
                ? new StorageException(StorageException.Kind.IO, "The disk has not synced.")
                : new IllegalStateException("An unexpected exception.");
        try (KeySpace keySpace = open(3)) {
            SqlDatabase database = SqlDatabases.open(keySpace, "main", Map.of());
            SqlSession session = database.connect("SA", new char[0], Map.of());
            execute(session, "CREATE TABLE T(ID INT PRIMARY KEY)");
            execute(session, "INSERT INTO T VALUES (1)");
            assertNull(keySpace.warning());

            String first = leader(keySpace);
            disks.get(first).fault = fault;
            assertEquals(1, execute(session, "INSERT INTO T VALUES (2)"));
            assertEquals("2", value(session, "SELECT COUNT(*) FROM T"));
            String warning = keySpace.warning();
            assertTrue(
                    warning.startsWith("The database continues with 2 of its 3 Stores. The Store " + first
                            + " has stopped. Its data were in memory, and end with the database: "
                            + fault.getMessage()),
                    warning);
            assertEquals(
                    fault.getMessage(),
                    value(session, "SELECT STATUS_VALUE FROM FLOTILLA_STATUS() WHERE NAME = 'stopped'"));

            disks.get(leader(keySpace)).fault = fault;
            String failed = assertThrows(SQLException.class, () -> execute(session, "DELETE FROM T"))
                    .getMessage();
            assertTrue(failed.contains("which is no majority"), failed);
            KeySpaceException refused = assertThrows(
                    KeySpaceException.class,
                    () -> keySpace.begin(new TransactionMode(TransactionMode.Isolation.SNAPSHOT, false, 0)));
            assertTrue(
                    refused.getMessage().contains("Stores 1 is running, which is no majority. "), refused.getMessage());
            assertTrue(refused.getMessage().contains(fault.getMessage()), refused.getMessage());
        }
    }

    @Test
    void storeFailureIsReportedWithoutMemoryForLog() throws SQLException {
        try (KeySpace keySpace = open(1)) {
            SqlDatabase database = SqlDatabases.open(keySpace, "main", Map.of());
            SqlSession session = database.connect("SA", new char[0], Map.of());
            execute(session, "CREATE TABLE T(ID INT PRIMARY KEY)");
            disks.get("memory:1").fault = new IllegalStateException("There is no memory.") {
                private static final long serialVersionUID = 1L;

                @Override
                public StackTraceElement[] getStackTrace() {
                    throw new OutOfMemoryError("for a log's line");
                }
            };
            // The fence of this statement needs the log, which a commit in memory does not.
            assertThrows(SQLException.class, () -> execute(session, "ALTER TABLE T ADD N INT"));
            TransactionMode mode = new TransactionMode(TransactionMode.Isolation.SNAPSHOT, false, 0);
            assertThrows(KeySpaceException.class, () -> keySpace.begin(mode));
        }
    }

    @Test
    void openTransactionLearnsThatItsOnlyStoreHasStopped() throws SQLException {
        try (KeySpace keySpace = open(1)) {
            SqlSession session = SqlDatabases.open(keySpace, "main", Map.of()).connect("SA", new char[0], Map.of());
            execute(session, "CREATE TABLE T(ID INT PRIMARY KEY)");
            var open = keySpace.begin(new TransactionMode(TransactionMode.Isolation.SNAPSHOT, false, 0));
            disks.get("memory:1").fault = new IllegalStateException("An unexpected exception.");
            assertThrows(SQLException.class, () -> execute(session, "ALTER TABLE T ADD N INT"));

            KeySpaceException failed = assertThrows(KeySpaceException.class, () -> open.get(new byte[] {'t'}));

            // After any other kind, jobs and statements would try again.
            assertEquals(FailureKind.CLOSED, failed.kind());
        }
    }

    private static SQLWarning run(String url, String... statements) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
            return connection.getWarnings();
        }
    }

    private static void damageLog(Path store) throws IOException {
        Files.writeString(store.resolve("log/CURRENT"), "MANIFEST-damaged\n", StandardCharsets.UTF_8);
    }

    @Test
    void databaseOpensWithoutDamagedStore(@TempDir Path folder) throws Exception {
        String url = "jdbc:flotilla:file:" + folder.resolve("three");
        assertNull(run(url + ";NODES=3", "CREATE TABLE T(ID INT PRIMARY KEY)", "INSERT INTO T VALUES (1)"));
        damageLog(folder.resolve("three/node-2"));
        SQLWarning warning = run(url, "INSERT INTO T SELECT ID + 1 FROM T");
        assertNotNull(warning);
        assertEquals("01000", warning.getSQLState());
        assertTrue(warning.getMessage().contains("node-2 could not be opened: "), warning.getMessage());

        damageLog(folder.resolve("three/node-1"));
        SQLException refused = assertThrows(SQLException.class, () -> run(url));
        assertEquals("08001", refused.getSQLState());
        assertTrue(refused.getMessage().contains("Stores 1 is running, which is no majority. "), refused.getMessage());
    }

    @Test
    void emptiedStoreIsRejected(@TempDir Path folder) throws Exception {
        String url = "jdbc:flotilla:file:" + folder.resolve("three");
        run(url + ";NODES=3", "CREATE TABLE T(ID INT PRIMARY KEY)", "INSERT INTO T VALUES (1)");
        empty(folder.resolve("three/node-3"));
        try (Connection first = DriverManager.getConnection(url);
                Statement statement = first.createStatement()) {
            assertEquals(1, statement.executeUpdate("INSERT INTO T SELECT ID + 1 FROM T"));
            SQLWarning warning = null;
            while (warning == null) {
                warning = run(url, "UPDATE T SET ID = -ID");
            }
            assertTrue(
                    warning.getMessage().contains("node-3 is rejected by the others: the data directory of node 3"),
                    warning.getMessage());
        }
    }

    @Test
    void emptiedMajorityCreatesNoDatabase(@TempDir Path folder) throws Exception {
        String url = "jdbc:flotilla:file:" + folder.resolve("three");
        run(url + ";NODES=3", "CREATE TABLE T(ID INT PRIMARY KEY)");
        Path kept = folder.resolve("kept");
        for (String each : List.of("node-2", "node-3")) {
            Files.createDirectories(kept);
            Files.move(folder.resolve("three").resolve(each), kept.resolve(each));
        }
        for (int i = 0; i < 2; i++) {
            String refused = assertThrows(SQLException.class, () -> run(url)).getMessage();
            assertTrue(refused.contains("Stores 1 is running, which is no majority. "), refused);
            assertTrue(refused.contains("node-3 has an empty directory: mount the disk"), refused);
        }
        for (String each : List.of("node-2", "node-3")) {
            empty(folder.resolve("three").resolve(each));
            Files.move(kept.resolve(each), folder.resolve("three").resolve(each));
        }
        assertNull(run(url, "INSERT INTO T VALUES (1)"));
    }

    @Test
    void interruptedFirstStartCanBeRepeated(@TempDir Path folder) throws Exception {
        String url = "jdbc:flotilla:file:" + folder.resolve("three");
        run(url + ";NODES=3", "CREATE TABLE T(ID INT PRIMARY KEY)");
        Files.delete(folder.resolve("three/node-2/FLOTILLA"));
        empty(folder.resolve("three/node-2/data"));
        Files.delete(folder.resolve("three/node-3/FLOTILLA"));
        assertNull(run(url, "INSERT INTO T VALUES (1)"));
    }

    @Test
    void copiedStoreDoesNotVote(@TempDir Path folder) throws Exception {
        String url = "jdbc:flotilla:file:" + folder.resolve("three");
        run(url + ";NODES=3", "CREATE TABLE T(ID INT PRIMARY KEY)");
        run("jdbc:flotilla:file:" + folder.resolve("other"), "CREATE TABLE T(ID INT PRIMARY KEY)");
        Path overwritten = folder.resolve("three/node-2/FLOTILLA");
        byte[] own = Files.readAllBytes(overwritten);
        Files.copy(folder.resolve("three/node-1/FLOTILLA"), overwritten, StandardCopyOption.REPLACE_EXISTING);
        String copy = assertThrows(SQLException.class, () -> run(url)).getMessage();
        assertTrue(copy.contains("node-1 are copies of the same Store: "), copy);

        Files.copy(folder.resolve("other/FLOTILLA"), overwritten, StandardCopyOption.REPLACE_EXISTING);
        String stranger = assertThrows(SQLException.class, () -> run(url)).getMessage();
        assertTrue(stranger.contains("node-2 belongs to another database than "), stranger);

        Files.write(overwritten, own);
        assertNull(run(url, "INSERT INTO T VALUES (1)"));
    }

    @Test
    @Tag("slow")
    void newConnectionReopensFailedDirectory(@TempDir Path folder) throws Exception {
        Path logs = folder.resolve("one/log");
        Path away = folder.resolve("away");
        String url = "jdbc:flotilla:file:" + folder.resolve("one");
        try (Connection pooled = DriverManager.getConnection(url + ";DB_CLOSE_DELAY=-1");
                Statement statement = pooled.createStatement()) {
            statement.execute("CREATE TABLE T(ID INT PRIMARY KEY, V VARCHAR)");
            Files.move(logs, away);
            CompletableFuture<SQLException> notices = CompletableFuture.supplyAsync(() -> {
                // Writes until the log needs another file.
                for (int i = 0; ; i++) {
                    try {
                        statement.execute("INSERT INTO T VALUES (" + i + ", REPEAT('x', 1000000))");
                    } catch (SQLException e) {
                        return e;
                    }
                }
            });
            try (Connection other = DriverManager.getConnection(url);
                    Statement reads = other.createStatement()) {
                assertThrows(SQLException.class, () -> {
                    while (true) {
                        reads.execute("SELECT COUNT(ID) FROM T WHERE ID = 0");
                    }
                });
            }
            Files.move(away, logs);
            run(url, "INSERT INTO T VALUES (-1, 'again')");
            notices.get(120, TimeUnit.SECONDS);
            assertFalse(pooled.isValid(60));
        }
        run(url + ";DB_CLOSE_DELAY=0", "DELETE FROM T WHERE ID = -1");
    }

    private static void empty(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    /** A log in memory whose writes fail after the simulated disk failure. */
    private static final class BreakableLogs implements LogStore {
        private final LogStore whole = new MemoryLogStore();
        private volatile RuntimeException fault;

        @Override
        public void write(LogBatch batch, boolean sync) {
            if (fault != null) {
                throw fault;
            }
            whole.write(batch, sync);
        }

        @Override
        public List<Long> groups() {
            return whole.groups();
        }

        @Override
        public GroupState load(long groupId) {
            return whole.load(groupId);
        }

        @Override
        public List<Entry> entries(long groupId, long low, long highExclusive, long maxSizeBytes) {
            return whole.entries(groupId, low, highExclusive, maxSizeBytes);
        }

        @Override
        public long sizeBytes(long groupId, long low, long highExclusive) {
            return whole.sizeBytes(groupId, low, highExclusive);
        }

        @Override
        public LogBatch batch() {
            return whole.batch();
        }

        @Override
        public boolean giveRoomBack() {
            return whole.giveRoomBack();
        }

        @Override
        public long syncCount() {
            return whole.syncCount();
        }

        @Override
        public void close() {
            whole.close();
        }
    }

    private KeySpace open(int nodes) {
        return new EmbeddedNodes(node -> {
                    BreakableLogs logs = new BreakableLogs();
                    disks.put("memory:" + node, logs);
                    return logs;
                })
                .openMemory("stopped", nodes, 0);
    }

    private static int execute(SqlSession session, String sql) throws SQLException {
        return session.execute(sql, h2 -> {
            try (Statement statement = h2.createStatement()) {
                return statement.execute(sql) ? 0 : statement.getUpdateCount();
            }
        });
    }

    private static String value(SqlSession session, String sql) throws SQLException {
        return session.execute(sql, h2 -> {
            try (Statement statement = h2.createStatement();
                    ResultSet rows = statement.executeQuery(sql)) {
                return rows.next() ? rows.getString(1) : null;
            }
        });
    }

    /** Returns the leader Store of the table's Region. */
    private static String leader(KeySpace keySpace) {
        return keySpace.ranges(new byte[] {'t'}, new byte[] {'u'}).get(0).leader();
    }
}
