package org.flotilladb.sqltests;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("process")
class ReadmeExampleTest {

    private static final Path README = Path.of(System.getProperty("flotilla.root", ".."), "README.md");

    @Test
    void readmeExamplePrintsDocumentedOutput(@TempDir Path folder) throws Exception {
        String readme = Files.readString(README);
        String example = block(readme, "java");
        Files.writeString(folder.resolve("Ahoy.java"), example);
        List<String> expected = List.of("Ahoy, world");
        assertTrue(readme.contains("prints `" + expected.get(0) + "`"), "the README does not say what it prints");
        String line = readme.lines()
                .filter(each -> each.startsWith("java "))
                .findFirst()
                .orElseThrow();
        List<String> command = Stream.of(
                        line.replace("\"$(./flotilla classpath)\"", "JARS").split(" "))
                .map(word -> switch (word) {
                    case "java" ->
                        Path.of(System.getProperty("java.home"), "bin", word).toString();
                    case "JARS" -> JavaProcess.classPath();
                    default -> word;
                })
                .toList();
        for (int run = 1; run <= 2; run++) {
            try (JavaProcess process = JavaProcess.start(folder, command, _ -> {})) {
                assertEquals(0, process.waitFor(120_000), process.toString());
                assertEquals(expected, process.output());
                assertTrue(process.errors().stream().noneMatch(error -> error.contains("native")), process::toString);
            }
        }
    }

    @Test
    void threeUrlsOfTheReadmeOutlastOneInstance(@TempDir Path folder) throws Exception {
        String readme = Files.readString(README)
                .replace("./data", folder.resolve("data").toString());
        for (int port = 7411; port <= 7413; port++) {
            readme = readme.replace("127.0.0.1:" + port, ReservedPorts.address());
        }
        List<String> urls = readme.lines()
                .filter(line -> line.startsWith("jdbc:flotilla:node:"))
                .toList();
        assertEquals(3, urls.size());
        ExecutorService starters = Executors.newCachedThreadPool();
        try (FlotillaDataSource second = new FlotillaDataSource(urls.get(1), "", "");
                FlotillaDataSource third = new FlotillaDataSource(urls.get(2), "", "")) {
            List<Future<Connection>> started = List.of(
                    starters.submit(() -> second.getConnection()), starters.submit(() -> third.getConnection()));
            try (FlotillaDataSource first = new FlotillaDataSource(urls.get(0), "", "");
                    Connection connection = first.getConnection()) {
                connection.createStatement().execute("CREATE TABLE greetings AS SELECT 'Ahoy' words");
                for (Future<Connection> each : started) {
                    each.get().close();
                }
            }
            try (Connection connection = second.getConnection();
                    ResultSet rows = connection.createStatement().executeQuery("TABLE greetings")) {
                assertTrue(rows.next());
            }
        } finally {
            starters.shutdownNow();
        }
    }

    @Test
    void dependencyOfTheReadmeIsThatOfTheExample() throws Exception {
        String example = Files.readString(README.resolveSibling("examples/ships-log/README.md"));
        assertEquals(block(example, "xml"), block(Files.readString(README), "xml"));
    }

    private static String block(String markdown, String language) {
        Matcher matcher = Pattern.compile("```" + language + "\\n(.*?)```", Pattern.DOTALL)
                .matcher(markdown);
        assertTrue(matcher.find(), "README.md has no block of " + language);
        return matcher.group(1);
    }
}
