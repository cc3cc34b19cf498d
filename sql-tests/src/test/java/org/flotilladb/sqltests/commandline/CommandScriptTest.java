package org.flotilladb.sqltests.commandline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Stream;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the script {@code ./flotilla} in a copy of the project. A fake Maven records each call and returns the class
 * path of this test.
 */
@Timeout(300)
@Tag("slow")
class CommandScriptTest {
    private static final long TIMEOUT_MS = 120_000;

    @TempDir
    private Path folder;

    private Path root;
    private Path bin;
    private Path calls;
    private String path = System.getenv("PATH");

    @BeforeEach
    void checkOut() throws Exception {
        root = Files.createDirectory(folder.resolve("check out"));
        bin = Files.createDirectory(folder.resolve("bin"));
        calls = folder.resolve("calls");
        Files.copy(
                Path.of(System.getProperty("flotilla.root"), "flotilla"),
                root.resolve("flotilla"),
                StandardCopyOption.COPY_ATTRIBUTES);
        for (String file : List.of(
                "pom.xml",
                "integrations/console/pom.xml",
                "integrations/console/src/main/B.java",
                "integrations/postgres/pom.xml",
                "integrations/postgres/src/main/C.java",
                "server/pom.xml",
                "server/src/main/A.java",
                "server/src/test/T.java")) {
            Path path = root.resolve(file);
            Files.createDirectories(path.getParent());
            Files.writeString(path, "");
        }
        try (OutputStream file = Files.newOutputStream(folder.resolve("cli.jar"));
                JarOutputStream jar = new JarOutputStream(file)) {
            // This invalid class ends the training run of the script at once, which would take seconds in each test.
            jar.putNextEntry(new JarEntry("org/flotilladb/server/cli/StartTraining.class"));
        }
        Files.writeString(folder.resolve("classpath"), JavaProcess.classPath());
        mvn("3.10.0", "");
    }

    @Test
    void scriptBuildsOnlyWhenSourceOrPomIsNewer() throws Exception {
        JavaProcess first = run(0, command("--version"));
        assertEquals(1, builds());
        assertEquals(1, first.output().size(), "the build's output is not the command's" + first);
        assertTrue(first.output().get(0).startsWith("flotilla "), first.toString());
        assertTrue(first.errors().contains("the build talks"), first.toString());

        JavaProcess second = run(0, command("--version"));
        assertEquals(List.of(), second.errors());
        touch("server/src/test/T.java");
        run(0, command("--version"));
        assertEquals(1, builds(), "nothing that is run had changed");

        touch("server/src/main/A.java");
        run(0, command("--version"));
        assertEquals(2, builds());
    }

    @Test
    void newerPomCausesBuild() throws Exception {
        run(0, command("--version"));
        touch("server/pom.xml");
        run(0, command("--version"));
        assertEquals(2, builds());
    }

    @ParameterizedTest
    @ValueSource(strings = {"flock", "perl"})
    void concurrentCallsBuildOnce(String locker) throws Exception {
        Path real = onPath(locker);
        Assumptions.assumeTrue(real != null, "there is no " + locker + " here");
        // The fake build ends after every call has requested the lock: the first call holds it, the others wait.
        Path arrivals = folder.resolve("arrivals");
        run(0, List.of("mkfifo", arrivals.toString()));
        executable(locker, """
                #!/usr/bin/env bash
                (echo arrived >'ARRIVALS' 9>&- &)
                exec 'REAL' "$@"
                """.replace("ARRIVALS", arrivals.toString()).replace("REAL", real.toString()));
        if (!locker.equals("flock")) {
            hideTheRest();
        }
        mvn("3.10.0", "exec 3<>'" + arrivals + "'; read -r <&3; read -r <&3; read -r <&3");
        List<JavaProcess> processes = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            processes.add(JavaProcess.start(folder, command("--version"), line -> {}));
        }
        for (JavaProcess process : processes) {
            assertEquals(0, process.waitFor(TIMEOUT_MS), process.toString());
        }
        assertEquals(1, builds());
    }

    @Test
    void failedBuildIsReportedAndRepeated() throws Exception {
        mvn("3.10.0", "echo 'cannot compile'; exit 1");
        JavaProcess failed = run(1, command("--version"));
        assertEquals(List.of(), failed.output());
        assertTrue(failed.errors().contains("cannot compile"), failed.toString());
        assertTrue(
                failed.errors().contains("flotilla: the build failed; its output above says why"), failed.toString());
        mvn("3.10.0", "");
        run(0, command("--version"));
    }

    @Test
    void missingJavaAndOldMavenAreReported() throws Exception {
        mvn("3.9.11", "");
        JavaProcess oldMaven = run(1, command("--version"));
        assertEquals(
                1,
                oldMaven.errors().stream()
                        .filter(line -> line.contains("Maven 3.9.11 is too old"))
                        .count());
        assertTrue(oldMaven.toString().contains("https://maven.apache.org/"), oldMaven.toString());

        Path tools = Files.createDirectory(folder.resolve("tools"));
        for (String tool : List.of("bash", "env", "dirname", "readlink", "id", "sed", "head", "apt-get")) {
            Path found = onPath(tool);
            if (found != null) {
                Files.createSymbolicLink(tools.resolve(tool), found);
            }
        }
        JavaProcess noJava = run(
                1,
                List.of(
                        "env",
                        "-u",
                        "JAVA_HOME",
                        "PATH=" + tools,
                        root.resolve("flotilla").toString(),
                        "demo"));
        assertEquals(1, noJava.errors().size(), noJava.toString());
        assertTrue(
                noJava.errors().get(0).startsWith("flotilla: there is no Java here; Flotilla needs a JDK 25 or newer"),
                noJava.toString());
    }

    @Test
    void classpathPrintsExistingAbsolutePaths() throws Exception {
        JavaProcess process = run(0, command("classpath"));
        assertEquals(1, process.output().size(), process.toString());
        for (String entry : process.output().get(0).split(File.pathSeparator, -1)) {
            assertTrue(Path.of(entry).isAbsolute() && Files.exists(Path.of(entry)), entry);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"C", "xx_XX.UTF-8"})
    void valuesAreUtf8InEveryLocale(String locale) throws Exception {
        List<String> command = command("shell", "jdbc:flotilla:mem:utf8", "-c", "SELECT 'Łódź 船' AS \"città\"");
        command.add(1, "LC_ALL=" + locale);
        JavaProcess process = run(0, command);
        assertEquals(List.of("città", "Łódź 船"), process.output(), process.toString());
    }

    @Test
    void sigtermToScriptStopsServer() throws Exception {
        String address = ReservedPorts.address();
        List<String> command =
                command("server", "--data", folder.resolve("n1").toString(), "--listen", address, "--peers", address);
        for (int round = 1; round <= 2; round++) {
            try (JavaProcess server = JavaProcess.start(folder, command, line -> {})) {
                server.awaitOutput(line -> line.contains("listens on " + address), TIMEOUT_MS);
                String running = ProcessHandle.of(server.pid())
                        .orElseThrow()
                        .info()
                        .command()
                        .orElse("");
                assertTrue(running.endsWith("/java"), "the process is " + running);
                run(0, command("shell", "jdbc:flotilla://" + address, "-c", "CREATE TABLE IF NOT EXISTS t (id INT)"));
                server.terminate();
                assertEquals(0, server.waitFor(TIMEOUT_MS), server.toString());
                assertEquals(1, server.output().size(), server.toString());
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "8, 0::/pod/app, /pod/app/cpu.max, max 100000, '', false",
        "2, 0::/pod/app, /pod/app/cpu.max, max 100000, '', true",
        "8, 0::/pod/app, /pod/cpu.max, 200000 100000, '', true",
        "8, 0::/, /cpu.max, 250000 100000, '', false",
        "8, '3:cpu,cpuacct:/docker/1', /cpu/cpu.cfs_quota_us, 150000 100000, '', true",
        "8, '3:cpu,cpuacct:/docker/1', /cpu/cpu.cfs_quota_us, -1 100000, '', false",
        "2, 0::/, /cpu.max, max 100000, -XX:+UseG1GC, false",
        "2, 0::/, /cpu.max, max 100000, -XX:+UseContainerSupport -XX:+DisableExplicitGC, true"
    })
    void serialCollectorIsChosenForFewProcessorsUnlessAnotherIsSet(
            int processors, String group, String file, String quota, String options, boolean serial) throws Exception {
        executable("nproc", "#!/bin/sh\necho " + processors);
        executable("cat", """
                #!/bin/sh
                case "$*" in /proc/self/cgroup) echo 'GROUP' ;; */sys/fs/cgroupFILE*) printf '%s\\n' QUOTA ;; esac
                """.replace("GROUP", group).replace("FILE", file).replace("QUOTA", quota));
        executable("java", "#!/bin/sh\necho 'openjdk version \"25\"' \"$@\"");
        List<String> command = command("server");
        command.set(2, "JAVA_HOME=");
        command.add(1, "_JAVA_OPTIONS=" + options);
        JavaProcess process = run(0, command);
        assertEquals(serial, process.output().get(0).contains("-XX:+UseSerialGC"), process.toString());
    }

    @Test
    void pathsAreConvertedForMavenAndJavaInGitBash() throws Exception {
        executable("cygpath", """
                #!/bin/sh
                if [ "$1" = -u ]; then echo "$3" | sed 's/C://g; s/;/:/g'; else echo "$3" | sed 's/:/;C:/g; s/^/C:/'; fi
                """);
        executable("java", "#!/bin/sh\necho 'openjdk version \"25\"' \"$@\"");
        Files.writeString(
                folder.resolve("classpath"),
                "C:" + Files.createFile(folder.resolve("a.jar")) + ";C:" + Files.createFile(folder.resolve("b.jar")));
        List<String> command = command("--version");
        command.set(2, "JAVA_HOME=");
        JavaProcess process = run(0, command);
        assertTrue(
                process.output().get(0).matches(".* -cp C:/.*cli-0.1.jar;C:/.*a.jar;C:/.*b.jar .*"),
                process.toString());
    }

    /** Writes the fake Maven with a version and an additional action. */
    private void mvn(String version, String more) throws Exception {
        executable("mvn", """
                #!/usr/bin/env bash
                set -e
                if [ "$1" = -version ]; then echo 'Apache Maven VERSION (x)'; exit; fi
                echo called >>'FOLDER/calls'
                echo 'the build talks'
                MORE
                mkdir -p cli/target
                cp 'FOLDER/cli.jar' cli/target/flotilla-cli-0.1.jar
                cp 'FOLDER/classpath' cli/target/flotilla.classpath
                """.replace("VERSION", version)
                .replace("FOLDER", folder.toString())
                .replace("MORE", more));
    }

    private void executable(String name, String text) throws Exception {
        Path file = Files.writeString(bin.resolve(name), text);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    /** Returns the path of a command in PATH, or null. */
    private static Path onPath(String name) {
        return Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
                .map(directory -> Path.of(directory, name))
                .filter(Files::isExecutable)
                .findFirst()
                .orElse(null);
    }

    /** Reduces PATH to the commands that the script requires. */
    private void hideTheRest() throws Exception {
        for (String tool : List.of(
                "bash",
                "basename",
                "cat",
                "chmod",
                "cp",
                "dirname",
                "find",
                "head",
                "ln",
                "ls",
                "mkdir",
                "mktemp",
                "mv",
                "readlink",
                "rm",
                "sed",
                "sort",
                "touch")) {
            executable(tool, "#!" + onPath("bash") + "\nexec '" + onPath(tool) + "' \"$@\"\n");
        }
        path = bin.toString();
    }

    private List<String> command(String... arguments) {
        List<String> command = new ArrayList<>(List.of(
                "env",
                "PATH=" + bin + File.pathSeparator + path,
                "JAVA_HOME=" + System.getProperty("java.home"),
                root.resolve("flotilla").toString()));
        command.addAll(List.of(arguments));
        return command;
    }

    private JavaProcess run(int expectedCode, List<String> command) throws Exception {
        JavaProcess process = JavaProcess.start(folder, command, line -> {});
        assertEquals(expectedCode, process.waitFor(TIMEOUT_MS), process.toString());
        return process;
    }

    private int builds() throws Exception {
        return Files.exists(calls) ? Files.readAllLines(calls).size() : 0;
    }

    private void touch(String file) throws Exception {
        Files.setLastModifiedTime(root.resolve(file), FileTime.fromMillis(System.currentTimeMillis() + 5000));
    }
}
