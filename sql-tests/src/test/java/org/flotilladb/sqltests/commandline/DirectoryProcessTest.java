package org.flotilladb.sqltests.commandline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.flotilladb.region.storage.rocksdb.DataDirectory;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The lock and the path of a data directory, as other processes see them. */
@Tag("process")
@Timeout(300)
@EnabledOnOs(OS.LINUX)
class DirectoryProcessTest {
    private static final String MAIN = "org.flotilladb.server.cli.Main";

    @TempDir
    private Path folder;

    private String run(int expectedCode, List<String> command) throws IOException {
        try (JavaProcess process = JavaProcess.start(folder, command, line -> {})) {
            assertEquals(expectedCode, process.waitFor(120_000), process::toString);
            return process.output() + " " + process.errors();
        }
    }

    private static List<String> shell(String sql, String... url) {
        return JavaProcess.command(
                JavaProcess.USUAL_OPTIONS,
                MAIN,
                Stream.concat(Stream.of("shell", "-c", sql), Stream.of(url)).toList());
    }

    @Test
    void directoryStaysLockedAfterItsHolderHasCopiedIt() throws Exception {
        Path copy = Files.createDirectory(folder.resolve("copy"));
        try (DataDirectory open = DataDirectory.open(folder.resolve("db"));
                Stream<Path> files = Files.list(open.path())) {
            for (Path file : files.toList()) {
                Files.copy(file, copy.resolve(file.getFileName()));
            }
            run(0, shell("SELECT 1", "jdbc:flotilla:file:./copy"));

            // A process in another container cannot see the holder.
            Files.delete(open.path().resolve("LOCK.pid"));
            String inode = ":" + Files.getAttribute(open.path().resolve("LOCK"), "unix:ino") + " ";
            while (!Files.readString(Path.of("/proc/locks")).contains(inode)) {
                Thread.yield();
            }
            String refusal = run(1, shell("SELECT 1", "jdbc:flotilla:file:./db"));
            assertTrue(refusal.contains("is in use by another process"), refusal);
        }
    }

    @Test
    void holderThatHasNotRenewedItsLockYetKeepsTheDirectory() throws Exception {
        Path directory = Files.createDirectory(folder.resolve("db"));
        Files.writeString(directory.resolve("LOCK.pid"), ProcessHandle.current().pid() + "\n");
        try (var unlocked = Files.newOutputStream(directory.resolve("LOCK"))) {
            String refusal = run(1, shell("SELECT 1", "jdbc:flotilla:file:./db"));
            assertTrue(refusal.contains("is in use by another process"), refusal);
        }
    }

    @Test
    void pathMayHaveAnyCharacter() throws Exception {
        // The shell makes the name, a ship among others, because the locale of this JVM may lack its characters.
        List<String> inOddDirectory = List.of("env", "LC_ALL=C.UTF-8", "bash", "-c", """
                name=$'\\xf0\\x9f\\x9a\\xa2 \\xc3\\xa9;?%#\\\\'; mkdir "$name"; cd "$name"
                "$@" jdbc:flotilla:file:./db && mv db .. && rmdir "$PWD"
                """, "bash");
        run(
                0,
                Stream.concat(inOddDirectory.stream(), shell("CREATE TABLE t AS SELECT 4711 n").stream())
                        .toList());
        String rows = run(0, shell("SELECT n FROM t", "jdbc:flotilla:file:./db"));
        assertTrue(rows.contains("4711"), rows);
    }
}
