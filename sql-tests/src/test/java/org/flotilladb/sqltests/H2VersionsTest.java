package org.flotilladb.sqltests;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.server.cli.Main;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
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
        2.5.252 | shell jdbc:flotilla:node:./data;LISTEN=127.0.0.1:27599 -c COMMIT
        2.5.252 | server --data data --listen 127.0.0.1:27599
        """)
    void untestedVersionIsRefusedBeforeAnythingIsWritten(String version, String arguments) throws IOException {
        try (JavaProcess process = startWith(version, arguments.split(" "))) {
            assertNotEquals(0, process.waitFor(TIMEOUT_MS));
            String errors = String.join("\n", process.errors());
            for (String part : List.of("H2 " + version, "Maven", "Gradle", "h2.version")) {
                assertTrue(errors.contains(part), errors);
            }
        }
        assertFalse(Files.exists(folder.resolve("data")));
    }

    private JavaProcess startWith(String version, String... arguments) throws IOException {
        String jar = Path.of("target", "old-h2", "h2-" + version + ".jar")
                .toAbsolutePath()
                .toString();
        String classPath = Stream.of(JavaProcess.classPath().split(File.pathSeparator))
                .map(entry -> Path.of(entry).getFileName().toString().startsWith("h2-") ? jar : entry)
                .collect(Collectors.joining(File.pathSeparator));
        List<String> command = JavaProcess.commandOn(classPath, Main.class.getName(), List.of(arguments));
        return JavaProcess.start(folder, command, line -> {});
    }
}
