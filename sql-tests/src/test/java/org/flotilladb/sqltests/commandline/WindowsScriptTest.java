package org.flotilladb.sqltests.commandline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code flotilla.cmd} in the unpacked release archive that {@code .ci/windows} names. */
@EnabledIfSystemProperty(
        named = "flotilla.release",
        matches = ".+",
        disabledReason = ".ci/campaign windows runs it, with a release for Windows")
class WindowsScriptTest {
    private static final String JAVA_HOME = System.getProperty("java.home");

    @TempDir
    private Path folder;

    private Path script = Path.of(System.getProperty("flotilla.release"), "bin", "flotilla.cmd");

    @Test
    void argumentsAndOptionsReachJavaOfJavaHome() throws Exception {
        JavaProcess shell = run(
                0,
                "shell \"jdbc:flotilla:file:~\\my shop;MODE=MySQL\" -c \"SELECT 6 * 7 AS a, '<!&>' AS b\"",
                "JAVA_HOME=\"" + JAVA_HOME + "\"",
                "FLOTILLA_JAVA_OPTS=-Xmx200m \"-Duser.home=" + folder.resolve("my home") + "\"");
        assertEquals("42\t<!&>", shell.output().get(1), shell::toString);
        assertTrue(Files.exists(folder.resolve("my home/my shop/FLOTILLA")));
    }

    @Test
    void exitCodeOfJavaOnThePathIsPassedOn() throws Exception {
        run(2, "sail", "PATH=" + JAVA_HOME + "\\bin");
    }

    @Test
    void missingJavaIsReported() throws Exception {
        assertReports("Flotilla needs Java 25 or newer");
    }

    @Test
    void copyOfTheScriptSaysWhatToDo() throws Exception {
        script = Files.copy(script, folder.resolve("flotilla.cmd"));
        assertReports("put the folder bin of the release on the PATH");
        Files.createFile(folder.resolve("pom.xml"));
        assertReports("dependency:copy-dependencies");
    }

    private void assertReports(String text) throws Exception {
        JavaProcess failed = run(1, "--version");
        assertTrue(failed.errors().toString().contains(text), failed::toString);
    }

    /** The arguments are in a file, so that only cmd reads their quotes. */
    private JavaProcess run(int expectedCode, String arguments, String... variables) throws Exception {
        StringBuilder text = new StringBuilder("@echo off\r\nset JAVA_HOME=\r\nset PATH=%SystemRoot%\\system32\r\n");
        for (String variable : variables) {
            text.append("set ").append(variable).append("\r\n");
        }
        // Without "call", which in Wine changes each exit code but 0 to 1.
        Files.writeString(folder.resolve("user.cmd"), text + "\"" + script + "\" " + arguments + "\r\n");
        JavaProcess process = JavaProcess.start(folder, List.of("cmd.exe", "/c", "user.cmd"), line -> {});
        assertEquals(expectedCode, process.waitFor(120_000), process::toString);
        return process;
    }
}
