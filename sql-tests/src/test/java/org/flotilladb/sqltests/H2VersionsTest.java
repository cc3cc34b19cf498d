package org.flotilladb.sqltests;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.server.cli.Main;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** With the separate jars, the build of an application may put another version of H2 on the class path. */
@Tag("process")
class H2VersionsTest {
    private static final long TIMEOUT_MS = 120_000;

    @TempDir
    Path folder;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        1.4.200 | shell jdbc:flotilla:file:./data -c COMMIT
        2.1.214 | shell jdbc:flotilla://127.0.0.1:1/main -c COMMIT
        2.1.214 | server --data data --listen 127.0.0.1:27599
        """)
    void untestedVersionIsRefusedBeforeAnythingIsWritten(String version, String arguments) throws IOException {
        try (JavaProcess process = startWith(version, Main.class, arguments.split(" "))) {
            assertNotEquals(0, process.waitFor(TIMEOUT_MS));
            String errors = String.join("\n", process.errors());
            for (String part : List.of("H2 " + version, "Maven", "Gradle", "h2.version")) {
                assertTrue(errors.contains(part), errors);
            }
        }
        assertFalse(Files.exists(folder.resolve("data")));
    }

    @Test
    void previousVersionWarnsOnceAndItsViewsOutlastTheUpgrade() throws Exception {
        String url = "jdbc:flotilla:file:" + folder.resolve("data");
        String script = """
                CREATE TABLE orders (id INT PRIMARY KEY, customer INT) AS VALUES (1, 10), (2, 20);
                CREATE TABLE items (of_order INT, price INT) AS VALUES (1, 5), (2, 7), (2, 9);
                CREATE SEQUENCE s;
                CREATE VIEW twins AS SELECT customer, price FROM orders x JOIN items x ON of_order = id;
                CREATE VIEW numbered (n, total) AS SELECT NEXT VALUE FOR s, SUM(price) FROM items GROUP BY of_order""";
        try (JavaProcess process = startWith("2.5.252", Application.class, url, script)) {
            assertEquals(0, process.waitFor(TIMEOUT_MS), process::toString);
            assertEquals(
                    1,
                    Stream.concat(process.output().stream(), process.errors().stream())
                            .filter(line -> line.contains("H2 2.5.252"))
                            .count(),
                    process::toString);
        }
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(
                        "SELECT (SELECT SUM(customer + price) FROM twins), COUNT(DISTINCT n), SUM(total) FROM numbered")) {
            assertTrue(rows.next());
            assertEquals(List.of(71, 2, 21), List.of(rows.getInt(1), rows.getInt(2), rows.getInt(3)));
        }
    }

    /** Runs each statement of a script on a connection of its own. */
    public static final class Application {
        private Application() {}

        public static void main(String[] arguments) throws SQLException {
            for (String sql : arguments[1].split(";", -1)) {
                try (Connection connection = DriverManager.getConnection(arguments[0]);
                        Statement statement = connection.createStatement()) {
                    statement.execute(sql);
                }
            }
        }
    }

    private JavaProcess startWith(String version, Class<?> main, String... arguments) throws IOException {
        String jar = Path.of("target", "old-h2", "h2-" + version + ".jar")
                .toAbsolutePath()
                .toString();
        String classPath = Stream.of(JavaProcess.classPath().split(File.pathSeparator))
                .map(entry -> Path.of(entry).getFileName().toString().startsWith("h2-") ? jar : entry)
                .collect(Collectors.joining(File.pathSeparator));
        List<String> command =
                new ArrayList<>(JavaProcess.command(JavaProcess.USUAL_OPTIONS, main.getName(), List.of(arguments)));
        command.set(command.indexOf("-cp") + 1, classPath);
        return JavaProcess.start(folder, command, line -> {});
    }
}
