package org.flotilladb.server.cli;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.engine.Progress;
import org.flotilladb.engine.factory.StoredBackups;
import org.flotilladb.server.node.NodeOptions;
import org.flotilladb.server.node.ServerNode;
import org.flotilladb.server.node.access.NodeSecurity;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The commands {@code backup} and {@code restore}, and the statement {@code BACKUP TO}, on real Stores. */
@Timeout(300)
class BackupCommandTest {
    private static final String SOURCE = "jdbc:flotilla:mem:shop";

    @TempDir
    private Path folder;

    private String backups;
    private Connection source;
    private Statement statement;

    @BeforeEach
    void open() throws SQLException {
        backups = folder.resolve("backups").toString();
        source = DriverManager.getConnection(SOURCE);
        statement = source.createStatement();
        statement.execute("CREATE TABLE t (id INT PRIMARY KEY) AS VALUES 1, 2, 3");
    }

    @AfterEach
    void close() throws SQLException {
        source.close();
    }

    private static String run(String... arguments) {
        CapturedMain run = CapturedMain.run(arguments);
        assertEquals(0, run.code(), run.err());
        return run.out();
    }

    private static void assertFails(int code, String part, String... arguments) {
        CapturedMain run = CapturedMain.run(arguments);
        assertTrue(run.err().contains(part), run.err());
        assertEquals(code, run.code());
    }

    private static long sum(Connection connection) throws SQLException {
        try (Statement query = connection.createStatement();
                ResultSet row = query.executeQuery("SELECT SUM(id) FROM t")) {
            row.next();
            return row.getLong(1);
        }
    }

    @Test
    void restoreCreatesADirectoryFromTheNewestBackup() throws SQLException {
        assertTrue(run("backup", SOURCE, backups).contains(": full backup of shop at "));
        statement.execute("DELETE FROM t WHERE id = 2");
        assertTrue(run("backup", SOURCE, backups).contains(": incremental backup of shop at "));
        assertEquals(2, run("restore", backups, "--list").lines().count());
        assertTrue(
                run("restore", backups, "--verify", "--at", "2999-01-01 00:00").startsWith("Verified "));
        for (String time :
                List.of("0ms", "2999-01-01", "2999-01-01T00:00Z[UTC]", "2999-01-01T00:00:00.5+01:00[Europe/Berlin]")) {
            assertTrue(run("restore", backups, "--verify", "--at", time).startsWith("Verified "), time);
        }

        String url = "jdbc:flotilla:file:" + folder.resolve("copy");
        assertTrue(run("restore", backups, url).startsWith("Restored the database copy from "));
        try (Connection copy = DriverManager.getConnection(url)) {
            assertEquals(4, sum(copy));
            assertFails(1, "has the backups of the database shop", "backup", url, backups);
        }
        assertTrue(run("backup", SOURCE, backups, "--full").contains(": full backup"));
    }

    @Test
    void embeddedNodeContinuesWithTheRestoredDatabase() throws Exception {
        run("backup", SOURCE, backups);
        String address = ReservedPorts.address();
        try (FlotillaDataSource application = new FlotillaDataSource()) {
            application.setUrl("jdbc:flotilla:node:" + folder.resolve("node") + ";DATABASE=shop;LISTEN=" + address);
            try (Connection early = application.getConnection()) {
                run("restore", backups, address);
                assertEquals(
                        "08003",
                        assertThrows(SQLException.class, () -> sum(early)).getSQLState());
                try (Connection later = application.getConnection()) {
                    assertEquals(6, sum(later));
                }
            }
            assertFails(1, "is not empty", "restore", backups, address);
        }
    }

    @Test
    @Tag("heavy")
    void administratorOfAProtectedClusterReplacesAnEmptyDatabase() throws Exception {
        statement.execute("CREATE USER sa PASSWORD 'secret' ADMIN");
        run("backup", SOURCE, backups);
        Path certificates = folder.resolve("certs");
        run("certs", certificates.toString(), "localhost");
        String address = "127.0.0.1:" + ReservedPorts.port();
        NodeOptions options = NodeOptions.of(folder.resolve("node"), address)
                .withSecurity(NodeSecurity.of(certificates.resolve("localhost"), false, null));
        String url = "jdbc:flotilla://" + address + "/shop;CERTS=" + certificates.resolve("client-SA");
        try (ServerNode node = ServerNode.start(options, problem -> {}, notice -> {})) {
            DriverManager.getConnection(url).close();
            run("restore", backups, url);
            try (Connection copy = DriverManager.getConnection(url)) {
                assertEquals(6, sum(copy));
            }
            assertTrue(run("backup", url, backups).contains(": incremental backup"));
            // The login of the command belongs to the database that it replaces.
            String main = url.replace("/shop;", "/main;");
            run("backup", main, backups + "-main");
            CapturedMain replaced = CapturedMain.run("restore", backups + "-main", main, "--replace");
            assertEquals(0, replaced.code(), replaced::err);
            assertTrue(replaced.err().contains("The replaced database is in"), replaced::err);
        }
    }

    @Test
    void damagedBackupCreatesNoDirectory() throws Exception {
        Path file = folder.resolve("shop.backup");
        run("backup", SOURCE, file.toString());
        byte[] bytes = Files.readAllBytes(file);
        Files.write(file, Arrays.copyOf(bytes, bytes.length - 1));
        assertFails(1, "is cut off", "restore", file.toString(), "jdbc:flotilla:file:" + folder.resolve("copy"));
        assertFalse(Files.exists(folder.resolve("copy")));
    }

    @Test
    void backupStatementIsAnUpdateAndTakesExpressions() throws SQLException {
        assertEquals(0, statement.executeUpdate("/* nightly */ backup to '" + backups + "' -- comment"));
        statement.execute("SELECT '; BACKUP TO 1'; BACKUP TO '" + backups + "' || '/'; DELETE FROM t");
        try (PreparedStatement prepared = source.prepareStatement("BACKUP TO ?")) {
            prepared.setString(1, backups);
            assertFalse(prepared.execute());
        }
        assertEquals(3, StoredBackups.list(backups).size());
    }

    @Test
    void cancelledStatementEndsItsJob() throws SQLException {
        statement.execute("INSERT INTO t SELECT x FROM SYSTEM_RANGE(4, 3000)");
        Progress.listen(text -> assertDoesNotThrow(statement::cancel));
        try {
            SQLException e = assertThrows(SQLException.class, () -> statement.execute("BACKUP TO '" + backups + "'"));
            assertEquals("57014", e.getSQLState());
        } finally {
            Progress.listen(null);
        }
        assertEquals(
                "STATE\nFAILED\n", run("shell", SOURCE, "-c", "SELECT STATE FROM FLOTILLA.JOBS WHERE KIND = 'BACKUP'"));
        assertFails(1, "no complete backup", "restore", backups, "--list");
    }

    @Test
    void wrongArgumentsAreExplained() {
        assertFails(2, "the URL of the new database is missing", "restore", backups);
        assertFails(2, "the backup comes first", "restore", SOURCE, backups);
        assertFails(2, "--at wants a time", "restore", backups, "--verify", "--at", "yesterday");
        assertFails(2, "--threads must be from 1 to 16", "backup", SOURCE, backups, "--threads", "0");
        assertFails(1, "does not exist", "restore", backups, "--verify");
        assertFails(1, "90146", "backup", "jdbc:flotilla:file:" + folder.resolve("typo"), backups);
    }
}
