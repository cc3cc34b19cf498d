package org.flotilladb.sqltests.commandline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.sql.Driver;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import javax.tools.ToolProvider;
import org.flotilladb.server.cli.Main;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.util.Environment;

/** How processes load the native library of RocksDB. */
@Tag("process")
class NativeLibraryTest {
    private static final long TIMEOUT_MS = 120_000;

    @TempDir
    private Path folder;

    private Path temporary;

    @BeforeEach
    void createTemporaryDirectory() throws IOException {
        temporary = Files.createDirectory(folder.resolve("tmp"));
    }

    /** Opens a directory in each of some class loaders, as a server that deploys again does, and ends as if killed. */
    static final class Application {
        public static void main(String[] arguments) throws Exception {
            List<URL> jars = new ArrayList<>();
            for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
                jars.add(new File(entry).toURI().toURL());
            }
            for (String directory : arguments) {
                ClassLoader loader = new URLClassLoader(jars.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
                Thread.currentThread().setContextClassLoader(loader);
                Driver driver = (Driver) loader.loadClass("org.flotilladb.Driver")
                        .getConstructor()
                        .newInstance();
                try {
                    driver.connect("jdbc:flotilla:file:./" + directory, new Properties());
                } catch (SQLException e) {
                    System.out.println(e.getMessage());
                    Runtime.getRuntime().halt(1);
                }
            }
            Runtime.getRuntime().halt(0);
        }
    }

    private List<String> command(String... directories) {
        return JavaProcess.command(
                JavaProcess.usualOptionsAnd("-Djava.io.tmpdir=" + temporary),
                Application.class.getName(),
                List.of(directories));
    }

    private String run(int expectedCode, List<String> command) throws IOException {
        try (JavaProcess process = JavaProcess.start(folder, command, line -> {})) {
            assertEquals(expectedCode, process.waitFor(TIMEOUT_MS), process::toString);
            return String.join("\n", process.output());
        }
    }

    @Test
    void killedProcessWithTwoClassLoadersLeavesNoCopyAndDeletesAbandonedOnes() throws IOException {
        for (String name : List.of("flotilla-rocksdb-abandoned", "flotilla-rocksdb-loading")) {
            Files.createFile(Files.createDirectory(temporary.resolve(name))
                    .resolve(Environment.getJniLibraryFileName("rocksdbjni")));
        }
        Files.setLastModifiedTime(temporary.resolve("flotilla-rocksdb-abandoned"), FileTime.fromMillis(0));
        Files.setLastModifiedTime(
                temporary.resolve("flotilla-rocksdb-loading"),
                FileTime.fromMillis(System.currentTimeMillis() + TIMEOUT_MS));
        run(0, command("first", "second"));
        assertEquals(
                List.of("flotilla-rocksdb-loading"), List.of(temporary.toFile().list()));
    }

    @Test
    void fileOfAnotherProcessInSharedDirectoryIsNotTouched() throws IOException {
        Path shared = Files.createDirectory(folder.resolve("shared"));
        Path mapped = Files.writeString(shared.resolve(Environment.getJniLibraryFileName("rocksdb")), "mapped");
        Files.setLastModifiedTime(shared, FileTime.fromMillis(0));
        List<String> command = command("db");
        command.addAll(0, List.of("env", "ROCKSDB_SHAREDLIB_DIR=" + shared));
        run(0, command);
        assertNotEquals(0, Files.getLastModifiedTime(shared).toMillis(), "the directory was used");
        assertEquals(1, shared.toFile().list().length);
        assertEquals("mapped".length(), Files.size(mapped));
    }

    @Test
    void installedLibraryNeedsNoTemporaryDirectory() throws IOException {
        String name = Environment.getJniLibraryFileName("rocksdb");
        try (InputStream library = Environment.class.getResourceAsStream("/" + name)) {
            Files.copy(library, folder.resolve(name));
        }
        Files.delete(temporary);
        List<String> command = command("db");
        command.add(1, "-Djava.library.path=" + folder);
        run(0, command);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        10.10.1 | shell jdbc:flotilla:file:./data;NODES=3 -c COMMIT
        10.10.1 | shell jdbc:flotilla:node:./data;LISTEN=127.0.0.1:27598 -c COMMIT
        99.0.0  | server --data data --listen 127.0.0.1:27598
        """)
    void untestedRocksDbIsRefusedBeforeAnythingIsWritten(String version, String arguments) throws IOException {
        Path source = Files.writeString(folder.resolve("RocksDB.java"), """
                package org.rocksdb;
                public class RocksDB {
                    public static Version rocksdbVersion() { return new Version(); }
                    public static class Version {
                        public String toString() { return "%s"; }
                    }
                }""".formatted(version));
        Path classes = folder.resolve("classes");
        assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null, "-d", "" + classes, "" + source));
        List<String> command = JavaProcess.commandOn(
                classes + File.pathSeparator + JavaProcess.classPath(),
                Main.class.getName(),
                List.of(arguments.split(" ")));
        try (JavaProcess process = JavaProcess.start(folder, command, _ -> {})) {
            assertNotEquals(0, process.waitFor(TIMEOUT_MS));
            String errors = String.join("\n", process.errors());
            for (String part : List.of("has version " + version, "Maven", "Gradle", "Spring Boot")) {
                assertTrue(errors.contains(part), errors);
            }
        }
        assertFalse(Files.exists(folder.resolve("data")));
    }

    @Test
    void jarWithoutLibraryOfPlatformIsReported() throws IOException {
        List<String> command = command("db");
        command.add(1, "-Dos.arch=ppc");
        String message = run(1, command);
        assertTrue(message.contains("no native library for this platform (librocksdbjni-linux-ppc"), message);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void missingLibraryOfTheSystemIsReported() throws IOException {
        assumeFalse(Environment.isMuslLibc(), "the test needs a machine with glibc");
        List<String> command = command("db");
        command.addAll(0, List.of("env", "ROCKSDB_MUSL_LIBC=true"));
        String message = run(1, command);
        assertTrue(message.contains("If it lacks another library, install that one"), message);
    }
}
