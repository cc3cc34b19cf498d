package org.flotilladb.server.cli.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.server.cli.CapturedMain;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Schedules, RESTORE_FROM and passphrases on real Stores. */
@Timeout(300)
class ScheduledBackupsTest {
    private static final String PASSPHRASE = "flotilla.backup_passphrase";

    private final List<FlotillaDataSource> instances = new ArrayList<>();

    @TempDir
    private Path folder;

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
        value(connection, "CALL FLOTILLA_SCHEDULE_BACKUP('" + folder.resolve("backups") + "', '1d', 2)");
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
    void directoryReturnsFromAnEncryptedScheduledBackup() throws SQLException {
        String backups = folder.resolve("backups").toString();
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
    }

    private List<Connection> startInstances(String generation, List<String> addresses) throws Exception {
        List<Callable<Connection>> starts = new ArrayList<>();
        for (String address : addresses) {
            FlotillaDataSource instance = new FlotillaDataSource();
            instance.setUrl("jdbc:flotilla:node:" + folder.resolve(generation + instances.size()) + ";LISTEN=" + address
                    + ";PEERS=" + String.join(",", addresses) + ";RESTORE_FROM=" + folder.resolve("backups"));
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
        List<Connection> old = startInstances("old", addresses);
        value(old.get(0), "CREATE TABLE t (id INT PRIMARY KEY) AS SELECT x FROM SYSTEM_RANGE(1, 5000)");
        scheduleAndAwait(old.get(1));
        DriverManager.getConnection("jdbc:flotilla://" + addresses.get(0) + "/shop")
                .close();
        CapturedMain backup = CapturedMain.run(
                "backup", addresses.get(0), folder.resolve("main.backup").toString());
        assertTrue(backup.err().contains("does not contain the database shop"), backup.toString());
        for (Connection connection : old) {
            connection.close();
        }
        close();

        for (Connection connection : startInstances("new", addresses)) {
            try (connection) {
                assertEquals("5000", value(connection, "SELECT COUNT(*) FROM t"));
                assertEquals("main", value(connection, "SELECT DATABASE_NAME FROM FLOTILLA_BACKUP_STATUS()"));
            }
        }
    }
}
