package org.flotilladb.sqltests.commandline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.flotilladb.Changes;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Several processes with one {@code file:} URL. The other process is a shell. */
@Tag("process")
@Timeout(300)
class AutoServerTest {
    private static final String TABLE =
            "CREATE TABLE IF NOT EXISTS boat (id INT GENERATED ALWAYS AS IDENTITY PRIMARY KEY, name VARCHAR)";

    @TempDir
    private Path folder;

    private String url() {
        return "jdbc:flotilla:file:" + folder.resolve("harbor") + ";AUTO_SERVER=TRUE";
    }

    private Connection connect() throws SQLException {
        return DriverManager.getConnection(url(), "ann", "secret");
    }

    private String urlWithBackups(String place) throws IOException {
        return url() + ";BACKUPS=" + Files.createDirectories(folder.resolve(place));
    }

    private JavaProcess start(String... arguments) throws IOException {
        List<String> all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("--user", "ann", "--password=secret"));
        return JavaProcess.start(folder, "org.flotilladb.server.cli.Main", all);
    }

    private static void run(JavaProcess shell, String sql) throws Exception {
        String mark = UUID.randomUUID().toString();
        shell.send(sql + "; SELECT '" + mark + "' AS mark;\n");
        shell.awaitOutput(mark::equals, 120_000);
    }

    private static String value(Connection db, String query) throws SQLException {
        try (ResultSet row = db.createStatement().executeQuery(query)) {
            assertTrue(row.next());
            return row.getString(1);
        }
    }

    private static String boats(Connection db) throws SQLException {
        return value(db, "SELECT LISTAGG(id || name, ' ') WITHIN GROUP (ORDER BY id) FROM boat");
    }

    @Test
    void shellWorksBesideTheApplicationAndKeepsItsDatabaseOpen() throws Exception {
        Connection application = connect();
        try (JavaProcess shell = start("shell", url())) {
            try (application) {
                application.createStatement().execute(TABLE + "; INSERT INTO boat (name) VALUES 'a'");
                run(
                        shell,
                        "INSERT INTO boat (name) VALUES 'b'; ALTER TABLE boat ADD feet INT; CREATE INDEX ON boat (name)");
                application.createStatement().execute("INSERT INTO boat (name, feet) VALUES ('c', 30)");
                assertEquals("1a 2b 3c", boats(application));
                assertEquals("2", value(application, "SELECT COUNT(*) FROM FLOTILLA.SESSIONS"));
            }
            run(shell, "INSERT INTO boat (name) VALUES 'd'");
            try (Connection again = connect()) {
                assertEquals("1a 2b 3c 4d", boats(again));
            }
        }
        // This process closes the directory when it has noticed the end of its guest. Until then, Windows keeps the
        // files.
        while (Files.exists(folder.resolve("harbor/LOCK.pid"))) {
            Thread.yield();
        }
    }

    @Test
    void nextConnectionOpensTheDirectoryOfAKilledProcess() throws Exception {
        try (JavaProcess first = start("shell", urlWithBackups("place"))) {
            run(first, TABLE);
            assertEquals(
                    "28000",
                    assertThrows(SQLException.class, () -> DriverManager.getConnection(url(), "ann", "wrong"))
                            .getSQLState());
            try (Connection second = DriverManager.getConnection(urlWithBackups("other"), "ann", "secret")) {
                assertTrue(second.getWarnings().getMessage().contains("still go to " + folder.resolve("place")));
                second.createStatement().execute("INSERT INTO boat (name) VALUES 'a'");
                second.createStatement().execute("BACKUP TO '" + folder.resolve("one.backup") + "'");
                second.setAutoCommit(false);
                second.createStatement().execute("INSERT INTO boat (name) VALUES 'b'");
                first.kill();
                assertTrue(Files.exists(folder.resolve("harbor/LOCK.server")));
                SQLException e = assertThrows(SQLException.class, () -> boats(second));
                assertEquals("08003", e.getSQLState(), e::toString);
                assertTrue(e.getMessage().contains("a new one opens the directory"), e::toString);
                try (Connection next = connect()) {
                    assertEquals("1a", boats(next));
                    assertFalse(second.isValid(10));
                }
            }
        }
    }

    @Test
    void lockOfAGuestStopsItsWorkAfterItHasOpenedTheDirectoryItself() throws Exception {
        try (JavaProcess first = start("shell", url())) {
            run(first, TABLE + "; INSERT INTO boat (name) VALUES 'a'");
            try (Connection locking = connect();
                    Connection working = connect()) {
                locking.setAutoCommit(false);
                assertEquals("a", value(locking, "SELECT name FROM boat FOR UPDATE"));
                first.kill();
                assertThrows(SQLException.class, () -> boats(working));
                try (Connection next = connect()) {
                    Statement sql = next.createStatement();
                    String work = "UPDATE boat SET name = name || 'b'";
                    assertEquals(
                            "40001",
                            assertThrows(SQLException.class, () -> sql.execute(work))
                                    .getSQLState());
                    assertThrows(SQLException.class, locking::commit);
                    sql.execute(work);
                    try (Connection again = connect()) {
                        again.setAutoCommit(false);
                        assertEquals("1", value(again, "SELECT * FROM boat FOR UPDATE"));
                        sql.execute("INSERT INTO boat (name) VALUES 'c'");
                        again.commit();
                    }
                    assertEquals("ab,c", value(next, "SELECT LISTAGG(name) WITHIN GROUP (ORDER BY name) FROM boat"));
                }
            }
        }
    }

    @Test
    @Tag("slow")
    void processesThatStartAtOnceShareOneNewDatabase() throws Exception {
        try (JavaProcess one = start("shell", url());
                JavaProcess other = start("shell", url())) {
            for (JavaProcess shell : List.of(one, other)) {
                run(shell, TABLE + "; INSERT INTO boat (name) VALUES 'a'");
            }
            try (JavaProcess backup = start("backup", url(), "one.backup");
                    Connection third = connect()) {
                assertEquals(0, backup.waitFor(120_000), backup::toString);
                assertEquals("1a 2a", boats(third));
            }
        }
    }

    @Test
    @Tag("slow")
    @EnabledOnOs(OS.LINUX)
    void guestListensAcrossASplitAndAPauseOfTheFirstProcess() throws Exception {
        try (JavaProcess first = start("shell", url())) {
            run(first, TABLE + "; INSERT INTO boat (name) VALUES 'a'");
            FlotillaDataSource source = new FlotillaDataSource();
            source.setUrl(url());
            source.setUser("ann");
            source.setPassword("secret");
            BlockingQueue<String> names = new LinkedBlockingQueue<>();
            try (source;
                    Connection guest = source.getConnection();
                    Changes.Registration listener = Changes.of(source)
                            .tables("boat")
                            .listen(batch -> batch.forEach(change -> names.add(change.getString("name"))))) {
                guest.createStatement().execute("CALL FLOTILLA_SPLIT('boat', 2)");
                run(first, "INSERT INTO boat (name) VALUES 'b'");
                assertEquals("b", names.take());

                first.signal("STOP");
                try (Statement waiting = guest.createStatement()) {
                    waiting.setQueryTimeout(1);
                    assertThrows(SQLTimeoutException.class, () -> waiting.executeQuery("SELECT * FROM boat"));
                } finally {
                    first.signal("CONT");
                }
                guest.createStatement().execute("INSERT INTO boat (name) VALUES 'c'");
                assertEquals("c", names.take());
                assertEquals("1a 2b 3c", boats(guest));
            }
        }
    }

    @Test
    @Tag("slow")
    void restoreBesideTheApplicationIsRefusedAndChangesNothing() throws Exception {
        try (Connection application = connect()) {
            Statement sql = application.createStatement();
            sql.execute(TABLE);
            sql.execute("BACKUP TO '" + folder.resolve("one.backup") + "'");
            sql.execute("INSERT INTO boat (name) VALUES 'a'");
            try (JavaProcess restore = start("restore", "one.backup", url(), "--replace")) {
                assertEquals(1, restore.waitFor(120_000), restore::toString);
                assertTrue(restore.errors().toString().contains("everything but a restore"), restore::toString);
            }
            assertEquals("1a", boats(application));
        }
    }

    @Test
    void urlWithTheSettingFailsIfThisProcessHasOpenedTheDirectoryWithoutIt() throws Exception {
        try (Connection alone = DriverManager.getConnection(url().replace("TRUE", "FALSE"), "ann", "secret")) {
            assertTrue(
                    assertThrows(SQLException.class, this::connect).getMessage().contains("without AUTO_SERVER"));
        }
    }

    @Test
    @Tag("slow")
    @EnabledOnOs(OS.LINUX)
    @EnabledIfSystemProperty(
            named = "user.name",
            matches = "root",
            disabledReason = "only root can start a process as another user")
    void otherUserIsRefusedAlsoIfTheDirectoryIsOpenToAll() throws Exception {
        try (Connection application = connect()) {
            // The other user may be unable to read the jars in their places.
            String script = """
                    mkdir jars; n=0; IFS=:
                    for entry in $1; do n=$((n + 1)); cp -r "$entry" jars/$n; path=$path:jars/$n; done
                    chmod -R a+rX jars; chmod a+rwx . harbor harbor/LOCK
                    setpriv --reuid 65534 --regid 65534 --clear-groups "$0" -cp "$path" org.flotilladb.server.cli.Main shell "$2" -c 'SELECT 1'
                    """;
            String java =
                    Path.of(System.getProperty("java.home"), "bin", "java").toString();
            try (JavaProcess other = JavaProcess.start(
                    folder, List.of("bash", "-c", script, java, JavaProcess.classPath(), url()), line -> {})) {
                assertEquals(1, other.waitFor(120_000), other::toString);
                assertTrue(other.errors().toString().contains("belongs to another user"), other::toString);
            }
        }
    }
}
