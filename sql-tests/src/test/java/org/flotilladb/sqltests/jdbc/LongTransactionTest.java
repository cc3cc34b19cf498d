package org.flotilladb.sqltests.jdbc;

import static org.flotilladb.sqltests.jdbc.RemoteDatabase.rows;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A transaction keeps history only while it can read it, in each kind of database. They all wait for the retention together. */
@Timeout(120)
@Tag("heavy")
class LongTransactionTest {
    private static final long POLL_MS = 200;

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();

    /** The sessions of one database. All but the first have an open transaction. */
    private record Sessions(Connection admin, Connection master, Connection snapshot, ResultSet stream) {}

    @AfterEach
    void close() throws Exception {
        while (!opened.isEmpty()) {
            opened.pop().close();
        }
    }

    private Connection connect(String url) throws SQLException {
        Connection connection = DriverManager.getConnection(url);
        opened.push(connection);
        return connection;
    }

    private Sessions begin(Connection admin, Connection master, Connection snapshot, Connection lazy)
            throws SQLException {
        rows(admin, "CREATE TABLE master (id INT PRIMARY KEY, beat INT); INSERT INTO master VALUES (1, 0)");
        rows(admin, "CREATE TABLE notes (id INT PRIMARY KEY) AS SELECT X FROM SYSTEM_RANGE(1, 5000)");
        rows(admin, "CALL FLOTILLA_SET_PLACEMENT('retention_ms', 10000)");
        master.setAutoCommit(false);
        rows(master, "SELECT * FROM master FOR UPDATE; UPDATE master SET beat = 1; INSERT INTO notes VALUES 0");
        snapshot.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
        snapshot.setAutoCommit(false);
        rows(snapshot, "DELETE FROM notes WHERE id = 1");
        ResultSet stream = null;
        if (lazy != null) {
            lazy.setAutoCommit(false);
            stream = lazy.createStatement().executeQuery("SELECT id FROM notes");
            assertTrue(stream.next());
        }
        rows(admin, "DELETE FROM notes WHERE id > 1");
        return new Sessions(admin, master, snapshot, stream);
    }

    private Sessions begin(String url, boolean hasLazyResult) throws SQLException {
        return begin(
                connect(url),
                connect(url),
                connect(url),
                hasLazyResult ? connect(url + ";LAZY_QUERY_EXECUTION=TRUE") : null);
    }

    private static String placement(Sessions each, String name) throws SQLException {
        return rows(each.admin, "SELECT SETTING_VALUE FROM FLOTILLA.PLACEMENT WHERE SETTING_NAME = '" + name + "'")
                .get(0);
    }

    @Test
    void lockHolderGoesOnAndIdleSnapshotEnds(@TempDir Path folder) throws Exception {
        RemoteDatabase remote = new RemoteDatabase(folder.resolve("server"));
        opened.push(remote);
        Sessions streaming = begin("jdbc:flotilla:file:" + folder.resolve("file"), true);
        List<Sessions> all = List.of(
                streaming,
                begin("jdbc:flotilla:mem:long-transaction", false),
                begin(remote.url(), false),
                begin(remote.url() + "2;SQL_AT=NODE", false));
        Instant began = Instant.now();

        String reader = rows(
                        streaming.admin,
                        "SELECT SESSION_ID FROM FLOTILLA.SESSIONS WHERE STATEMENT = 'SELECT id FROM notes'")
                .get(0);
        while (Long.parseLong(placement(streaming, "safe_point_held_back_ms")) < 3000) {
            Thread.sleep(POLL_MS);
        }
        String holder = placement(streaming, "safe_point_held_back_by");
        assertTrue(holder.contains("(session " + reader + ")"), holder);
        int streamed = 1;
        while (streaming.stream.next()) {
            streamed++;
        }
        assertEquals(5000, streamed);
        streaming.stream.close();

        for (Sessions each : all) {
            while (placement(each, "safe_point").isEmpty()
                    || !Instant.parse(placement(each, "safe_point")).isAfter(began)) {
                Thread.sleep(POLL_MS);
                // The safe point stays below the last timestamp.
                rows(each.admin, "INSERT INTO notes VALUES -1; DELETE FROM notes WHERE id = -1");
            }
            assertEquals(List.of(), rows(each.admin, "SELECT * FROM master FOR UPDATE SKIP LOCKED"));
            rows(each.master, "UPDATE master SET beat = beat + 1");
            each.master.commit();
            assertEquals(List.of("2"), rows(each.admin, "SELECT beat FROM master FOR UPDATE NOWAIT"));

            assertEquals(List.of("0", "1"), rows(each.admin, "SELECT id FROM notes ORDER BY id FOR UPDATE NOWAIT"));
            SQLException ended =
                    assertThrows(SQLException.class, () -> rows(each.snapshot, "SELECT COUNT(*) FROM notes"));
            assertEquals("40001", ended.getSQLState());
            assertTrue(ended.getMessage().contains("retention_ms"), ended::getMessage);
            assertEquals(
                    "40001",
                    assertThrows(SQLException.class, each.snapshot::commit).getSQLState());
            assertEquals(List.of("2"), rows(each.snapshot, "SELECT COUNT(*) FROM notes"));
        }
    }
}
