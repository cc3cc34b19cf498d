package org.flotilladb.sqltests;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.lang.reflect.Field;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The use of databases during the shutdown of a process, and the threads and hooks that remain while the process
 * continues.
 */
@Tag("process")
class ProcessShutdownTest {
    private static final long TIMEOUT_MS = 120_000;

    @Test
    void databaseWithoutCloseOnExitServesShutdownHooks(@TempDir Path folder) throws Exception {
        String url = "jdbc:flotilla:file:" + folder.resolve("d");
        try (JavaProcess process = JavaProcess.start(folder, WritesAtItsEnd.class.getName(), List.of(url))) {
            assertEquals(0, process.waitFor(TIMEOUT_MS), process.toString());
            try (Connection connection = DriverManager.getConnection(url);
                    Statement statement = connection.createStatement();
                    ResultSet rows = statement.executeQuery("SELECT COUNT(*) FROM t")) {
                rows.next();
                assertEquals(2, rows.getInt(1), process.toString());
            }
        }
    }

    @Test
    void closedDatabasesLeaveNoShutdownHook(@TempDir Path folder) throws Exception {
        List<String> options = List.of("-Xmx512m", "--add-opens=java.base/java.lang=ALL-UNNAMED");
        String main = ClosesItsDatabase.class.getName();
        try (JavaProcess process = JavaProcess.start(folder, options, main, List.of(), line -> {})) {
            assertEquals(0, process.waitFor(TIMEOUT_MS), process.toString());
            assertEquals(List.of("true 1", "closed 0"), process.output(), process.toString());
        }
    }

    /** Writes a row in the last shutdown hook, after which no databases can be opened. */
    static final class WritesAtItsEnd {
        private WritesAtItsEnd() {}

        public static void main(String[] args) throws SQLException {
            Connection connection = DriverManager.getConnection(args[0] + ";DB_CLOSE_ON_EXIT=FALSE");
            Statement statement = connection.createStatement();
            statement.execute("CREATE TABLE t (id INT PRIMARY KEY)");
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                while (opens("jdbc:flotilla:mem:other")) {
                    Thread.onSpinWait();
                }
                try (connection;
                        Connection second = DriverManager.getConnection(args[0])) {
                    statement.execute("INSERT INTO t VALUES (1)");
                    second.createStatement().execute("INSERT INTO t VALUES (2)");
                } catch (SQLException e) {
                    e.printStackTrace();
                }
            }));
        }

        private static boolean opens(String url) {
            try (Connection connection = DriverManager.getConnection(url)) {
                return connection.isValid(60);
            } catch (SQLException e) {
                return false;
            }
        }
    }

    /** Prints the registered shutdown hooks after its database was closed. */
    static final class ClosesItsDatabase {
        private ClosesItsDatabase() {}

        public static void main(String[] args) throws Exception {
            Field field = Class.forName("java.lang.ApplicationShutdownHooks").getDeclaredField("hooks");
            field.setAccessible(true);
            Map<?, ?> hooks = (Map<?, ?>) field.get(null);
            try (Connection connection = DriverManager.getConnection("jdbc:flotilla:mem:x")) {
                System.out.println(connection.isValid(60) + " " + ofDatabases(hooks));
            }
            System.out.println("closed " + ofDatabases(hooks));
        }

        private static long ofDatabases(Map<?, ?> hooks) {
            // Java's logging also registers a hook.
            return hooks.keySet().stream()
                    .filter(hook -> !hook.toString().contains("Logging-Cleaner"))
                    .count();
        }
    }
}
