package org.flotilladb.server.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.driver.health.HealthCheck;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Schedules, RESTORE_FROM and passphrases on real Stores. */
@Timeout(300)
class ScheduledBackupsTest {
    private static final String PASSPHRASE = "flotilla.backup_passphrase";

    private final List<FlotillaDataSource> instances = new ArrayList<>();

    @TempDir
    private Path folder;

    private String logInterval = "";

    @AfterEach
    void close() throws SQLException {
        System.clearProperty(PASSPHRASE);
        for (FlotillaDataSource instance : instances) {
            instance.close();
        }
        instances.clear();
    }

    private static String value(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            ResultSet row = statement.execute(sql) ? statement.getResultSet() : null;
            return row != null && row.next() ? row.getString(1) : null;
        }
    }

    private void scheduleAndAwait(Connection connection) throws SQLException {
        value(
                connection,
                "CALL FLOTILLA_SCHEDULE_BACKUP('" + folder.resolve("backups") + "', '1d', 2" + logInterval + ")");
        String state;
        while ((state = value(connection, "SELECT STATE FROM FLOTILLA_BACKUP_STATUS()")).equals("NONE")) {
            LockSupport.parkNanos(20_000_000L);
        }
        assertEquals("DONE", state, value(connection, "SELECT MESSAGE FROM FLOTILLA_BACKUP_STATUS()"));
    }

    private static void assertFails(String part, String... arguments) {
        CapturedMain run = CapturedMain.run(arguments);
        assertTrue(run.err().contains(part), run.err());
        assertEquals(1, run.code());
    }

    @Test
    @Tag("heavy")
    void directoryReturnsFromAnEncryptedScheduledBackup() throws Exception {
        String backups = Files.createDirectory(folder.resolve("backups")).toString();
        String url = "jdbc:flotilla:file:" + folder.resolve("old/shop") + ";RESTORE_FROM=" + backups;
        System.setProperty(PASSPHRASE, "open sesame");
        try (Connection connection = DriverManager.getConnection(url)) {
            assertTrue(connection.getWarnings().getMessage().contains("there is no backup in"));
            value(connection, "CREATE TABLE t AS SELECT 7 id");
            scheduleAndAwait(connection);
            String status = CapturedMain.run("status", url).out();
            assertTrue(status.matches("(?s).*database shop\tbackup_result\tDONE [^\n]*encrypted\n.*"), status);
            assertTrue(status.matches("(?s).*database shop\tbackup_age_seconds\t\\d+\n.*"), status);

            System.clearProperty(PASSPHRASE);
            assertFails("is encrypted: set FLOTILLA_BACKUP_PASSPHRASE", "restore", backups, "--verify");
            assertFails("is encrypted", "backup", url, backups, "--full");
            assertEquals(0, CapturedMain.run("restore", backups, "--list").code());
        }
        System.setProperty(PASSPHRASE, "open sesame\n");
        try (Connection connection = DriverManager.getConnection(url.replace("old", "new"))) {
            assertNull(connection.getWarnings());
            assertEquals("7", value(connection, "SELECT id FROM t"));
        }

        // A node that starts with its application restores before the first request, which then waits for it.
        FlotillaDataSource instance = new FlotillaDataSource(
                url.replace("file:", "node:").replace("old", "node") + ";DATABASE=shop;LISTEN="
                        + ReservedPorts.address(),
                "",
                "");
        instances.add(instance);
        while (!instance.isReady()) {
            LockSupport.parkNanos(20_000_000L);
        }
        try (Connection connection = instance.getConnection()) {
            assertEquals("7", value(connection, "SELECT id FROM t"));
        }
    }

    @Test
    @Tag("heavy")
    void movedDirectoryKeepsItsPlaceAndACopyDoesNot() throws Exception {
        try (Connection connection = DriverManager.getConnection("jdbc:flotilla:file:" + folder.resolve("first"))) {
            scheduleAndAwait(connection);
        }
        Path moved = Files.move(folder.resolve("first"), folder.resolve("moved"));
        String backups = folder.resolve("backups").toString();
        assertEquals(
                0,
                CapturedMain.run("backup", "jdbc:flotilla:file:" + moved, backups)
                        .code());
        try (Stream<Path> files = Files.walk(moved)) {
            for (Path file : files.toList()) {
                Files.copy(file, folder.resolve("copy").resolve(moved.relativize(file)));
            }
        }
        try (Connection copy = DriverManager.getConnection("jdbc:flotilla:file:" + folder.resolve("copy"))) {
            awaitFailingHealth(copy, "may not write backups");
        }
    }

    @Test
    @Tag("heavy")
    void encryptedScheduleWritesNoPlainFileToANewPlace() throws Exception {
        String url = "jdbc:flotilla:file:" + folder.resolve("shop") + ";BACKUPS=";
        System.setProperty(PASSPHRASE, "open sesame");
        try (Connection connection =
                DriverManager.getConnection(url + Files.createDirectory(folder.resolve("backups")))) {
            value(connection, "CREATE TABLE t AS SELECT 7 id");
        }
        System.clearProperty(PASSPHRASE);
        try (Connection connection = DriverManager.getConnection(url + folder.resolve("next"))) {
            awaitFailingHealth(connection, "has no passphrase");
            assertThrows(SQLException.class, () -> value(connection, "BACKUP TO '" + folder.resolve("next") + "'"));
        }
        assertFalse(Files.exists(folder.resolve("next")));
    }

    @Test
    @Tag("heavy")
    void renamedDirectoryIsRestoredUnderItsNewName() throws Exception {
        String url = "jdbc:flotilla:file:%s;BACKUPS=" + Files.createDirectory(folder.resolve("backups"));
        try (Connection connection = DriverManager.getConnection(url.formatted(folder.resolve("shop")))) {
            value(connection, "CREATE TABLE t AS SELECT 1 id");
        }
        Path renamed = Files.move(folder.resolve("shop"), folder.resolve("store"));
        try (Connection connection = DriverManager.getConnection(url.formatted(renamed))) {
            value(connection, "INSERT INTO t VALUES 2");
        }
        try (Connection connection = DriverManager.getConnection(url.formatted(folder.resolve("new/store")))) {
            assertEquals("3", value(connection, "SELECT SUM(id) FROM t"));
        }
    }

    private static void awaitFailingHealth(Connection connection, String part) throws SQLException {
        while (connection.unwrap(HealthCheck.class).check().failingBackups() == 0) {
            LockSupport.parkNanos(50_000_000L);
        }
        String message = value(connection, "SELECT MESSAGE FROM FLOTILLA_BACKUP_STATUS()");
        assertTrue(message.contains(part), message);
    }

    @Test
    @Tag("heavy")
    void clientCreatesNoDatabaseAfterAFailedRestore() throws Exception {
        List<String> address = List.of(ReservedPorts.address());
        assertThrows(ExecutionException.class, () -> startInstances("node", address, ";RESTORE_REQUIRED=TRUE"));
        String client = "jdbc:flotilla://" + address.get(0) + "/main";
        String refusal = assertThrows(SQLException.class, () -> DriverManager.getConnection(client))
                .getMessage();
        assertTrue(refusal.contains("waits for its restore"), refusal);
        assertFalse(instances.get(0).isReady());
        CapturedMain status = CapturedMain.run("status", address.get(0), "--ready");
        assertEquals(1, status.code(), status.out());
        assertTrue(status.err().contains("waits for its restore"), status.err());
        try (Connection original = DriverManager.getConnection("jdbc:flotilla:mem:main")) {
            value(original, "CREATE TABLE t AS SELECT 7 id");
            scheduleAndAwait(original);
        }
        instances.get(0).getConnection().close();
        try (Connection connection = DriverManager.getConnection(client)) {
            assertEquals("7", value(connection, "SELECT id FROM t"));
            Files.move(folder.resolve("backups"), folder.resolve("away"));
            awaitFailingHealth(connection, "backups");
        }
    }

    /** The client of another service writes until the end, in two Regions. Reading for update makes some of its commits take two phases. */
    private static int writeUntilRefused(Connection client) {
        int acknowledged = 0;
        try (client) {
            client.setAutoCommit(false);
            for (; ; acknowledged++) {
                value(client, "SELECT id FROM t WHERE id = 0" + (acknowledged % 2 == 0 ? " FOR UPDATE" : ""));
                value(client, "INSERT INTO t VALUES %d, -%<d".formatted(acknowledged + 1));
                client.commit();
            }
        } catch (SQLException e) {
            return acknowledged;
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @Tag("heavy")
    void lastBackupHasEachAcknowledgedCommit(int endingAtOnce) throws Exception {
        // One case ends with a backup, and one with the end mark of a log.
        logInterval = endingAtOnce == 1 ? "" : ", '30s'";
        List<String> addresses =
                Stream.generate(ReservedPorts::address).limit(3).toList();
        for (Connection connection : startInstances("old", addresses, ";EPHEMERAL=TRUE")) {
            try (connection) {
                value(connection, "CREATE TABLE IF NOT EXISTS t (id INT PRIMARY KEY) AS VALUES 0");
                value(connection, "CALL FLOTILLA_SPLIT('T', 0)");
                scheduleAndAwait(connection);
                value(connection, "CREATE TABLE IF NOT EXISTS later AS SELECT 7 id");
            }
        }
        Connection client = DriverManager.getConnection(
                "jdbc:flotilla://" + String.join(",", addresses) + "/main;OPERATION_TIMEOUT_MS=3000");
        ExecutorService threads = Executors.newFixedThreadPool(1 + endingAtOnce);
        Future<Integer> acknowledged = threads.submit(() -> writeUntilRefused(client));
        List<Callable<Object>> ends = new ArrayList<>();
        instances.forEach(instance -> ends.add(() -> {
            instance.close();
            return instance;
        }));
        for (Future<Object> end : threads.invokeAll(ends)) {
            end.get();
        }
        threads.shutdown();
        try (Connection restored = DriverManager.getConnection(
                "jdbc:flotilla:file:" + folder.resolve("main") + ";RESTORE_FROM=" + folder.resolve("backups"))) {
            assertEquals("7", value(restored, "SELECT id FROM later"));
            assertEquals("0", value(restored, "SELECT SUM(id) FROM t"));
            assertEquals(
                    "" + acknowledged.get(),
                    value(restored, "SELECT COUNT(*) FROM t WHERE id BETWEEN 1 AND " + acknowledged.get()));
        }
    }

    private List<Connection> startInstances(String generation, List<String> addresses, String settings)
            throws Exception {
        List<Callable<Connection>> starts = new ArrayList<>();
        for (String address : addresses) {
            FlotillaDataSource instance = new FlotillaDataSource();
            instance.setUrl("jdbc:flotilla:node:" + folder.resolve(generation + instances.size()) + ";LISTEN=" + address
                    + ";PEERS=" + String.join(",", addresses) + ";RESTORE_FROM="
                    + Files.createDirectories(folder.resolve("backups"))
                    + settings);
            instances.add(instance);
            starts.add(instance::getConnection);
        }
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<Connection> connections = new ArrayList<>();
            for (Future<Connection> started : threads.invokeAll(starts)) {
                connections.add(started.get());
            }
            return connections;
        } finally {
            threads.shutdown();
        }
    }

    @Test
    @Tag("heavy")
    void instancesWithoutTheirDirectoriesServeTheLastScheduledBackup() throws Exception {
        List<String> addresses =
                Stream.generate(ReservedPorts::address).limit(3).toList();
        List<Connection> old = startInstances("old", addresses, "");
        value(old.get(0), "CREATE TABLE t (id INT PRIMARY KEY) AS SELECT x FROM SYSTEM_RANGE(1, 5000)");
        scheduleAndAwait(old.get(1));
        DriverManager.getConnection("jdbc:flotilla://" + addresses.get(0) + "/shop")
                .close();
        CapturedMain backup = CapturedMain.run(
                "backup", addresses.get(0), folder.resolve("main.backup").toString());
        assertTrue(backup.err().contains("does not contain the database shop"), backup.toString());
        assertEquals(1, backup.code());
        CapturedMain check = CapturedMain.run("check", addresses.get(0));
        assertTrue(check.err().contains("the database shop was not checked"), check.toString());
        for (Connection connection : old) {
            connection.close();
        }
        close();

        for (Connection connection : startInstances("new", addresses, "")) {
            try (connection) {
                assertEquals("5000", value(connection, "SELECT COUNT(*) FROM t"));
                assertEquals("main", value(connection, "SELECT DATABASE_NAME FROM FLOTILLA_BACKUP_STATUS()"));
            }
        }
    }
}
