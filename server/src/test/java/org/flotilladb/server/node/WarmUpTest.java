package org.flotilladb.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.driver.metrics.MetricSources;
import org.flotilladb.engine.SqlCounters;
import org.flotilladb.engine.SqlCounters.SqlEvent;
import org.flotilladb.engine.SqlCounters.StatementKind;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The warm-up of a node in a new JVM. One that has run many statements does without. */
@Tag("process")
@Timeout(300)
class WarmUpTest {
    private static final String LOGGED = "The warm-up took";

    @TempDir
    private Path folder;

    @Test
    void readyInstanceHasWarmedUpAndShowsNoTraceOfIt() throws Exception {
        assertEquals(List.of(LOGGED, "ready", "statements 0, commits 0, sources 2"), run("ready", ";PEERS=%s"));
    }

    @Test
    @Tag("slow")
    void firstConnectionWaitsIfTheUrlSaysSo() throws Exception {
        assertEquals(
                List.of(LOGGED, "connected"), run("connected", ";WARM_UP=WAIT").subList(0, 2));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ";PEERS=%s;WARM_UP=OFF"})
    @Tag("slow")
    void singleNodeAndOneWithoutWarmUpAreReadyAtOnce(String settings) throws Exception {
        assertEquals(List.of("ready", "statements 0, commits 0, sources 2"), run("ready", settings));
    }

    @Test
    @Tag("slow")
    void closeEndsTheWarmUp() throws Exception {
        assertEquals(List.of(LOGGED, "closed"), run("closed", ";PEERS=%s").subList(0, 2));
    }

    /** Returns what the application has printed, with the log of the warm-up. */
    private List<String> run(String until, String settings) throws Exception {
        String listen = ReservedPorts.address();
        Path log = Files.writeString(folder.resolve("logback.xml"), """
                <configuration>
                  <appender name="out" class="ch.qos.logback.core.ConsoleAppender"><encoder><pattern>%msg%n</pattern></encoder></appender>
                  <logger name="org.flotilladb.server.node.WarmUp" level="INFO"/>
                  <root level="ERROR"><appender-ref ref="out"/></root>
                </configuration>
                """);
        ProcessBuilder builder = new ProcessBuilder(
                        ProcessHandle.current().info().command().orElseThrow(),
                        "--enable-native-access=ALL-UNNAMED",
                        "-XX:TieredStopAtLevel=1",
                        "-Dlogback.configurationFile=" + log,
                        "-cp",
                        System.getProperty("java.class.path"),
                        Application.class.getName(),
                        "jdbc:flotilla:node:" + folder.resolve("node") + ";LISTEN=" + listen
                                + settings.replace("%s", listen),
                        until)
                .redirectError(ProcessBuilder.Redirect.INHERIT);
        builder.environment().remove("FLOTILLA_WARM_UP");
        Process application = builder.start();
        try {
            return application
                    .inputReader()
                    .lines()
                    .map(line -> line.startsWith(LOGGED) ? LOGGED : line)
                    .toList();
        } finally {
            application.destroyForcibly().waitFor();
        }
    }

    static final class Application {
        private Application() {}

        public static void main(String[] arguments) throws Exception {
            AtomicInteger sources = new AtomicInteger();
            var unused = MetricSources.export(source -> {
                sources.incrementAndGet();
                return () -> {};
            });
            try (FlotillaDataSource source = new FlotillaDataSource(arguments[0], "", "")) {
                source.getConnection().close();
                while (arguments[1].equals("ready") && !source.isReady()) {
                    LockSupport.parkNanos(20_000_000);
                }
                if (!arguments[1].equals("closed")) {
                    System.out.println(arguments[1]);
                }
            }
            if (arguments[1].equals("closed")) {
                System.out.println(arguments[1]);
            }
            long statements = Stream.of(StatementKind.values())
                    .mapToLong(kind -> SqlCounters.durations(kind).count())
                    .sum();
            System.out.println(
                    "statements " + statements + ", commits " + SqlEvent.COMMIT.total() + ", sources " + sources);
        }
    }
}
