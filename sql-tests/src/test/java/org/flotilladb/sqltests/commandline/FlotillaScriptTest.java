package org.flotilladb.sqltests.commandline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The script {@code ./flotilla} if Java or Maven is missing or too old. */
@Tag("process")
class FlotillaScriptTest {

    private static final Path ROOT =
            Path.of(System.getProperty("flotilla.root", "..")).toAbsolutePath().normalize();

    private final Map<String, String> environment = new HashMap<>();

    @TempDir
    private Path folder;

    @Test
    void missingJavaReportsInstallCommand() throws Exception {
        tools();
        assertFails("there is no Java here", "apt-get install -y openjdk-25-jdk");
    }

    @Test
    void oldJavaReportsRequiredVersion() throws Exception {
        fake("java", "echo Picked up JAVA_TOOL_OPTIONS >&2; echo 'openjdk version \"21.0.2\" 2024-01-16' >&2");
        tools();
        assertFails("Java 21.0.2 is too old", "JDK 25 or newer");
    }

    @Test
    void missingMavenReportsWhereToGetIt() throws Exception {
        fake("java", "echo 'openjdk version \"25\" 2025-09-16' >&2");
        tools();
        assertFails("there is no Maven here", "https://maven.apache.org/");
    }

    @Test
    void oldMavenReportsRequiredVersion() throws Exception {
        fake("java", "echo 'openjdk version \"25\" 2025-09-16' >&2");
        fake("mvn", "echo 'Apache Maven 3.9.11'");
        tools();
        assertFails("Maven 3.9.11 is too old", "Maven 3.10 or newer");
    }

    @Test
    void brokenJavaIsReported() throws Exception {
        fake("java", "echo 'Unable to locate a Java Runtime.' >&2; exit 1");
        tools();
        assertFails("'java -version' does not work", "apt-get install -y openjdk-25-jdk");
    }

    @Test
    void brokenMavenIsReported() throws Exception {
        fake("java", "echo 'openjdk version \"25\" 2025-09-16' >&2");
        fake("mvn", "echo 'JAVA_HOME is not defined correctly' >&2; exit 1");
        tools();
        assertFails("'mvn -version' does not work");
    }

    @Test
    void missingCompilerReportsInstallCommand() throws Exception {
        fake("java", "echo 'openjdk version \"25\" 2025-09-16' >&2");
        fake("mvn", "echo 'Apache Maven 3.10.0'");
        tools();
        assertFails("no compiler", "apt-get install -y openjdk-25-jdk");
    }

    @Test
    void oldJavaHomeIsReported() throws Exception {
        fake("java", "echo 'openjdk version \"21.0.2\" 2024-01-16' >&2");
        tools();
        environment.put("JAVA_HOME", folder.toString());
        assertFails("Java 21.0.2 is too old", "set JAVA_HOME to it; now it is " + folder);
    }

    private void assertFails(String... words) throws Exception {
        // A copy in an empty directory, which is not built.
        Path script = Files.copy(ROOT.resolve("flotilla"), folder.resolve("flotilla"));
        Files.writeString(folder.resolve("pom.xml"), "");
        ProcessBuilder builder = new ProcessBuilder(find("bash"), script.toString(), "--version");
        builder.environment().clear();
        builder.environment().put("PATH", folder.resolve("bin").toString());
        builder.environment().putAll(environment);
        Process process = builder.directory(folder.toFile()).start();
        process.getOutputStream().close();
        String out = new String(process.getInputStream().readAllBytes());
        String err = new String(process.getErrorStream().readAllBytes());
        assertEquals(1, process.waitFor(), err);
        assertEquals("", out);
        List<String> said =
                err.lines().filter(line -> !line.contains("building")).toList();
        assertEquals(1, said.size(), err);
        for (String word : words) {
            assertTrue(said.get(0).contains(word), err);
        }
    }

    private void fake(String name, String body) throws IOException {
        Path file = Files.createDirectories(folder.resolve("bin")).resolve(name);
        Files.writeString(file, "#!" + find("bash") + "\n" + body + "\n");
        assertTrue(file.toFile().setExecutable(true));
    }

    /** The commands that the script uses and a package manager, without Java and Maven. */
    private void tools() throws IOException {
        for (String tool : List.of(
                "bash", "sed", "dirname", "readlink", "find", "mkdir", "touch", "flock", "head", "sort", "cat")) {
            fake(tool, "exec " + find(tool) + " \"$@\"");
        }
        fake("id", "echo 0");
        fake("apt-get", "exit 1");
    }

    private static String find(String tool) throws IOException {
        for (String directory : System.getenv("PATH").split(":")) {
            Path file = Path.of(directory, tool);
            if (Files.isExecutable(file)) {
                return file.toString();
            }
        }
        throw new IOException("there is no " + tool + " here");
    }
}
