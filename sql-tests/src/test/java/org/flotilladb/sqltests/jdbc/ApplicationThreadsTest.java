package org.flotilladb.sqltests.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What happens to one thread of an application concerns no other connection. */
public class ApplicationThreadsTest {
    private static final String TABLE = "CREATE TABLE t (id INT PRIMARY KEY, n INT) AS VALUES (0, 0), (1, 0)";

    @TempDir
    private Path folder;

    /** Writes a row at each depth of the stack. */
    @SuppressWarnings("InfiniteRecursion")
    public static int descend(Connection connection) throws SQLException {
        run(connection, "UPDATE t SET n = n + 1 WHERE id = 0");
        return descend(connection) + 1;
    }

    /** The same through SQL, where no method of the driver is called. */
    public static int descendInSql(Connection connection) throws SQLException {
        run(connection, "UPDATE t SET n = n + 1 WHERE id = 0");
        return run(connection, "CALL descend()");
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({"mem:%s, false", "file:%s, false", "mem:%s, true"})
    void stackOverflowFailsOnlyItsCall(String form, boolean isInSql) throws Exception {
        String url = "jdbc:flotilla:" + form.formatted(form.startsWith("mem") ? "deep" : folder.resolve("d"));
        try (Connection other = DriverManager.getConnection(url)) {
            run(other, TABLE + "; CREATE ALIAS descend FOR '" + getClass().getName() + ".descendInSql'");
            for (int round = 1; round <= 12; round++) {
                FutureTask<Integer> request = new FutureTask<>(() -> {
                    try (Connection connection = DriverManager.getConnection(url)) {
                        connection.setAutoCommit(!isInSql);
                        return isInSql ? descendInSql(connection) : descend(connection);
                    }
                });
                new Thread(null, request, "request", (180 + 4 * round) << 10).start();
                assertThrows(ExecutionException.class, request::get);
                run(other, "UPDATE t SET n = -" + round);
                assertEquals(-2 * round, run(other, "SELECT SUM(n) FROM t"));
            }
        }
    }

    @Tag("slow")
    @Test
    void fullHeapFailsOnlyTheCallsOfItsTime() throws Exception {
        try (JavaProcess process =
                JavaProcess.start(folder, List.of("-Xmx96m"), FillsItsHeap.class.getName(), List.of(), line -> {})) {
            assertEquals(0, process.waitFor(300_000), process.toString());
        }
    }

    /** Writes rows while it keeps more and more objects, until an error frees them. */
    static final class FillsItsHeap {
        private FillsItsHeap() {}

        public static void main(String[] args) throws SQLException {
            String url = "jdbc:flotilla:mem:full";
            try (Connection other = DriverManager.getConnection(url)) {
                run(other, TABLE);
                for (int round = 1; round <= 3; round++) {
                    try (Connection connection = DriverManager.getConnection(url)) {
                        fill(connection, round * 50_000);
                    } catch (SQLException | OutOfMemoryError expected) {
                        run(other, "UPDATE t SET n = 0");
                    }
                }
            }
        }

        private static void fill(Connection connection, int stepBytes) throws SQLException {
            List<byte[]> kept = new ArrayList<>();
            while (kept.add(new byte[stepBytes])) {
                run(connection, "UPDATE t SET n = n + 1");
            }
        }
    }

    @Test
    void interruptedThreadConnectsAndCommitsAndStaysInterrupted() throws SQLException {
        String url = "jdbc:flotilla:file:" + folder.resolve("d");
        Thread.currentThread().interrupt();
        try (Connection connection = DriverManager.getConnection(url)) {
            run(connection, TABLE);
            connection.setAutoCommit(false);
            run(connection, "UPDATE t SET n = 3");
            connection.commit();
            assertEquals(6, run(connection, "SELECT SUM(n) FROM t"));
        } finally {
            assertTrue(Thread.interrupted());
        }
    }

    @Tag("heavy")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void waitingStatementDelaysNoValidationAndEndsByInterrupt(boolean autoCommit) throws Exception {
        String url = "jdbc:flotilla:mem:waiting;LOCK_TIMEOUT=600000";
        try (Connection holder = DriverManager.getConnection(url);
                Connection waiter = DriverManager.getConnection(url)) {
            run(holder, TABLE);
            holder.setAutoCommit(false);
            waiter.setAutoCommit(autoCommit);
            run(holder, "UPDATE t SET n = 1");
            FutureTask<Integer> update = new FutureTask<>(() -> run(waiter, "UPDATE t SET n = 2"));
            Thread thread = new Thread(update);
            thread.start();
            while (thread.getState() != Thread.State.TIMED_WAITING) {
                Thread.onSpinWait();
            }
            assertFalse(waiter.isValid(1));
            thread.interrupt();
            assertEquals(
                    "57014",
                    ((SQLException) assertThrows(ExecutionException.class, update::get)
                                    .getCause())
                            .getSQLState());
            assertTrue(waiter.isValid(60));
            holder.commit();
            assertEquals(2, run(holder, "SELECT SUM(n) FROM t"));
        }
    }

    private static int run(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            ResultSet rows = statement.execute(sql) ? statement.getResultSet() : null;
            return rows != null && rows.next() ? rows.getInt(1) : 0;
        }
    }
}
