package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.util.ArrayList;
import java.util.List;
import javax.management.ObjectName;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The compiler directive of a node in an application and of a client, in a JVM whose options are not those of the tests. */
@Tag("process")
@Timeout(300)
class InliningLimitTest {
    @Test
    void nodeLimitsOnlyItsOwnClasses(@TempDir Path folder) throws Exception {
        assertDirectives("org/h2/*.*, org/flotilladb/*.* true", "-Dother=1", 2, folder);
    }

    @Test
    @Tag("slow")
    void clientLimitsItsOwnClassesToo(@TempDir Path folder) throws Exception {
        String listen = ReservedPorts.address();
        try (FlotillaDataSource node =
                new FlotillaDataSource("jdbc:flotilla:node:" + folder.resolve("node") + ";LISTEN=" + listen, "", "")) {
            node.getConnection().close();
            assertDirectives(
                    "org/h2/*.*, org/flotilladb/*.* true", "-Durl=jdbc:flotilla://" + listen + "/main", 2, folder);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"-Dflotilla.limitInlining=false", "-XX:FreqInlineSize=200"})
    @Tag("slow")
    void nodeLimitsNothingIfTheUserHasDecided(String option, @TempDir Path folder) throws Exception {
        assertDirectives("", option, 2, folder);
    }

    @Test
    @Tag("slow")
    void nodeLimitsNothingWithEightProcessors(@TempDir Path folder) throws Exception {
        assertDirectives("", "-Dother=1", 8, folder);
    }

    private static void assertDirectives(String expected, String option, int processors, Path folder) throws Exception {
        Path temporary = Files.createDirectory(folder.resolve("a b=c"));
        List<String> command =
                new ArrayList<>(List.of(ProcessHandle.current().info().command().orElseThrow(), option));
        command.addAll(List.of("-XX:ActiveProcessorCount=" + processors, "-Djava.io.tmpdir=" + temporary));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), Application.class.getName()));
        command.add("jdbc:flotilla:node:" + folder.resolve("node") + ";LISTEN=" + ReservedPorts.address());
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().remove("JAVA_TOOL_OPTIONS");
        Process application = builder.start();
        try {
            List<String> lines = application.inputReader().lines().toList();
            List<String> found =
                    lines.stream().filter(line -> line.startsWith("found:")).toList();
            assertEquals(List.of("found:" + expected), found, lines.toString());
        } finally {
            application.destroyForcibly().waitFor();
        }
    }

    /** Prints the methods that the added directives match, and whether they name a large method. */
    static final class Application {
        private Application() {}

        public static void main(String[] arguments) throws Exception {
            DriverManager.getConnection(System.getProperty("url", arguments[0]));
            for (Thread thread : Thread.getAllStackTraces().keySet()) {
                if (thread.getName().equals("flotilla-inlining")) {
                    thread.join();
                }
            }
            String directives = (String) ManagementFactory.getPlatformMBeanServer()
                    .invoke(
                            new ObjectName("com.sun.management:type=DiagnosticCommand"),
                            "compilerDirectivesPrint",
                            null,
                            null);
            System.out.print("found:");
            directives
                    .lines()
                    .map(String::strip)
                    .filter(line -> line.startsWith("matching:") && !line.equals("matching: *.*"))
                    .forEach(line -> System.out.print(line.substring("matching: ".length()) + " "
                            + directives.contains("-org/flotilladb/region/store/RoundProcessor.run")));
            System.out.println();
            Runtime.getRuntime().halt(0);
        }
    }
}
