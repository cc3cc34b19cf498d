package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.driver.DatabaseRestores;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.backup.VerifiedBackup;
import org.flotilladb.engine.factory.StoredBackups;
import org.flotilladb.server.node.NodeOptions;
import org.flotilladb.server.node.ServerNode;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What an application sees when the process with a lock of FOR UPDATE pauses or ends, or loses the node of its session or its database. */
@Tag("process")
@EnabledOnOs(OS.LINUX)
@Timeout(180)
class LostLocksTest {
    private static final long TIMEOUT_MS = 120_000;
    private static final String LOCK = "SELECT id FROM mutex WHERE id = 1 FOR UPDATE";
    private static final String WORK = "UPDATE work SET n = n + 1";

    @TempDir
    private Path folder;

    private final String address = ReservedPorts.address();
    private final List<Connection> connections = new ArrayList<>();
    private ServerNode node;
    private JavaProcess holder;
    private int questions;

    @AfterEach
    void close() throws SQLException {
        if (holder != null) {
            holder.close();
        }
        for (Connection connection : connections) {
            connection.close();
        }
        node.close();
    }

    @Test
    void pausedProcessKeepsItsLockForItsLeaseAndThenCommitsNothing() throws Exception {
        Connection rival = start();
        holder = JavaProcess.start(folder, LockingApplication.class.getName(), List.of(url("CLIENT")));
        assertEquals("ok", ask(0, LOCK));
        holder.signal("STOP");
        assertEquals("HYT00", outcome(rival, LOCK + " WAIT 3"));
        holder.signal("CONT");
        assertEquals("ok", ask(1, WORK));
        assertEquals("ok", ask(2, "BEGIN; INSERT INTO work VALUES (7)"));

        assertEquals("ok", outcome(rival, "CALL FLOTILLA_SET_PLACEMENT('lock_lease_ms', '2000')"));
        holder.signal("STOP");
        assertEquals("ok", outcome(rival, LOCK + " WAIT 60"));
        holder.signal("CONT");
        assertEquals("40001", ask(1, WORK));
        assertEquals("40001", ask(1, "CREATE TABLE late (id INT)"));
        assertEquals("ok", ask(1, "SELECT * FROM work"));
        assertEquals("ok", ask(0, "ROLLBACK"));
        assertEquals("40001", ask(2, "COMMIT"));
        assertEquals("ok", ask(1, "CREATE TABLE late (id INT)"));
        assertEquals("1", value(rival, "SELECT LISTAGG(n) FROM work"));

        assertEquals("ok", outcome(rival, "CALL FLOTILLA_SET_PLACEMENT('lock_lease_ms', '600000')"));
        assertEquals("ok", ask(0, LOCK));
        assertEquals("ok", ask(1, WORK));
        holder.kill();
        assertEquals("ok", outcome(rival, LOCK + " WAIT 60"));
    }

    @Test
    void sessionThatItsNodeEndsTakesWorkOfOtherSessionsWithIt() throws Exception {
        Connection rival = start();
        Connection locking = connect("NODE");
        Connection working = connect("NODE");
        Connection begun = connect("NODE");
        locking.setAutoCommit(false);
        assertEquals("ok", outcome(locking, LOCK));
        assertEquals("ok", outcome(working, WORK));
        assertEquals("ok", outcome(begun, "BEGIN; INSERT INTO work VALUES (7)"));

        String session = value(rival, "SELECT HOLDER FROM FLOTILLA.LOCKS WHERE TABLE_NAME LIKE '%MUTEX'");
        assertEquals("ok", outcome(rival, "CALL FLOTILLA_TERMINATE(" + session + ")"));
        assertEquals("ok", outcome(rival, LOCK + " WAIT 60"));
        assertEquals("40001", outcome(working, WORK));
        assertEquals("40001", outcome(working, "CREATE TABLE late (id INT)"));
        assertEquals("ok", outcome(working, "SELECT * FROM work"));
        assertEquals("08006", outcome(locking, "SELECT 1"));
        assertEquals("40001", outcome(begun, "COMMIT"));
        assertEquals("ok", outcome(working, WORK));
        assertEquals("2", value(rival, "SELECT LISTAGG(n) FROM work"));
    }

    @ParameterizedTest
    @CsvSource({"CLIENT, rollback", "CLIENT, close", "NODE, commit", "NODE, close"})
    void lockInReplacedDatabaseStopsWorkInRestoredOne(String place, String end) throws Exception {
        Connection administrator = start();
        Path backup = folder.resolve("backups");
        assertEquals("ok", outcome(administrator, "BACKUP TO '" + backup + "'"));
        Connection locking = connect(place);
        locking.setAutoCommit(false);
        assertEquals("ok", outcome(locking, LOCK));

        for (int restores = 0; restores < 2; restores++) {
            replaceWith(backup);
            assertEquals("40001", outcome(connect(place), WORK));
        }
        Connection working = connect(place);
        Connection begun = connect(place);
        assertEquals("0", value(working, "SELECT LISTAGG(n) FROM work"));
        assertEquals("ok", outcome(begun, "BEGIN; INSERT INTO work VALUES (7)"));
        if (end.equals("close")) {
            locking.close();
        } else {
            outcome(locking, end);
        }
        assertEquals("40001", outcome(begun, "COMMIT"));
        assertEquals("ok", outcome(begun, "BEGIN; " + LOCK));
        assertEquals("ok", outcome(working, WORK));
        assertEquals("1", value(working, "SELECT LISTAGG(n) FROM work"));
    }

    private Connection start() throws SQLException {
        node = ServerNode.start(NodeOptions.of(folder.resolve("node"), address), problem -> {}, notice -> {});
        Connection rival = connect("CLIENT");
        assertEquals(
                "ok",
                outcome(
                        rival,
                        "CREATE TABLE mutex (id INT PRIMARY KEY) AS VALUES 1; CREATE TABLE work (n INT) AS VALUES 0"));
        return rival;
    }

    private void replaceWith(Path backup) throws SQLException {
        BackupListener silent = (phase, doneKeys, totalKeys, doneBytes) -> {};
        try (VerifiedBackup verified = StoredBackups.verify(backup.toString(), null, silent)) {
            DatabaseRestores.replace(verified, url("CLIENT"), null, 1, silent);
        }
    }

    private String url(String place) {
        return "jdbc:flotilla://" + address + "/main;SQL_AT=" + place;
    }

    private Connection connect(String place) throws SQLException {
        connections.add(DriverManager.getConnection(url(place)));
        return connections.get(connections.size() - 1);
    }

    private String ask(int connection, String sql) throws Exception {
        String number = ++questions + " ";
        holder.send(number + connection + " " + sql + "\n");
        return holder.awaitOutput(line -> line.startsWith(number), TIMEOUT_MS).substring(number.length());
    }

    /** "ok", or the SQLState. */
    private static String outcome(Connection connection, String sql) {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
            return "ok";
        } catch (SQLException e) {
            return e.getSQLState();
        }
    }

    private static String value(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            assertTrue(rows.next(), sql);
            return rows.getString(1);
        }
    }

    /** Each line of its input has a number, one of three connections and a statement. The first connection has no autocommit. */
    static final class LockingApplication {
        private LockingApplication() {}

        public static void main(String[] url) throws Exception {
            List<Connection> own = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                own.add(DriverManager.getConnection(url[0]));
            }
            own.get(0).setAutoCommit(false);
            BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                String[] words = line.split(" ", 3);
                System.out.println(words[0] + " " + outcome(own.get(Integer.parseInt(words[1])), words[2]));
            }
        }
    }
}
