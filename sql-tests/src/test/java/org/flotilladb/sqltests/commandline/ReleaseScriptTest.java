package org.flotilladb.sqltests.commandline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests {@code bin/flotilla} in the layout of a release archive, without Maven. The only jar refers to the class path of
 * this test.
 */
@Timeout(300)
@Tag("slow")
class ReleaseScriptTest {
    private static final long TIMEOUT_MS = 100_000;
    private static final List<String> TOOLS =
            List.of("bash", "env", "dirname", "readlink", "id", "sed", "head", "locale", "apt-get", "cksum", "mv");

    @TempDir
    private Path folder;

    private Path script;
    private Path tools;

    @BeforeEach
    void unpack() throws Exception {
        Path release = folder.resolve("my [old] release");
        script = Files.createDirectories(release.resolve("bin")).resolve("flotilla");
        Files.copy(
                Path.of(System.getProperty("flotilla.root"), "flotilla"), script, StandardCopyOption.COPY_ATTRIBUTES);
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
        manifest.getMainAttributes()
                .put(
                        Attributes.Name.CLASS_PATH,
                        Arrays.stream(JavaProcess.classPath().split(File.pathSeparator, -1))
                                .map(entry -> Path.of(entry).toUri().toString())
                                .collect(Collectors.joining(" ")));
        Path jar = Files.createDirectory(release.resolve("lib")).resolve("flotilla-server-1.jar");
        try (OutputStream file = Files.newOutputStream(jar);
                JarOutputStream out = new JarOutputStream(file, manifest)) {
            out.finish();
        }
        tools = Files.createDirectory(folder.resolve("tools"));
        for (String tool : TOOLS) {
            Path found = onPath(tool);
            if (found != null) {
                Files.createSymbolicLink(tools.resolve(tool), found);
            }
        }
    }

    @Test
    void releaseRunsWithoutMavenFromAnyDirectory() throws Exception {
        Path link = Files.createSymbolicLink(folder.resolve("link"), script);
        for (Path command : List.of(script, link)) {
            JavaProcess process = run(0, "JAVA_HOME=" + System.getProperty("java.home"), command, "--version");
            assertTrue(process.output().get(0).startsWith("flotilla "), process.toString());
            assertEquals(List.of(), process.errors());
        }
        assertEquals(
                List.of("bin", "lib"),
                Stream.of(script.getParent().getParent().toFile().list())
                        .sorted()
                        .toList(),
                "the release may be read-only");
    }

    @Test
    void releaseUsesJavaOnPath() throws Exception {
        Files.createSymbolicLink(tools.resolve("java"), Path.of(System.getProperty("java.home"), "bin", "java"));
        JavaProcess process = run(0, "JAVA_HOME=", script, "classpath");
        assertEquals(
                List.of(script.getParent()
                        .getParent()
                        .resolve("lib/flotilla-server-1.jar")
                        .toString()),
                process.output(),
                process.toString());
    }

    @Test
    void overwrittenJarGetsItsOwnCache() throws Exception {
        fakeJava("25");
        String cache = cacheOption();
        assertEquals(cache, cacheOption());
        Files.writeString(script.resolveSibling("../lib/flotilla-server-1.jar"), "another build");
        assertNotEquals(cache, cacheOption());
    }

    /** With the profiles of a run without the optimizing compiler, a server would keep that run's methods slow for ever. */
    @Test
    void cacheHoldsNoProfiles() throws Exception {
        fakeJava("25");
        String training = Files.readString(Path.of(cacheOption().substring("-XX:AOTCache=".length())));
        assertTrue(training.contains("-XX:-AOTRecordTraining"), training);
    }

    @Test
    void classArchiveOfTheUserReplacesTheCache() throws Exception {
        fakeJava("25");
        assertFalse(javaArguments("FLOTILLA_JAVA_OPTS=-XX:SharedArchiveFile=own.jsa")
                .contains("AOTCache"));
    }

    @ParameterizedTest
    @CsvSource({"25.0.3, false", "26, true"})
    void finalFieldsAreEnabledWhereJavaKnowsTheOption(String version, boolean isKnown) throws Exception {
        fakeJava(version);
        assertEquals(isKnown, javaArguments("JAVA_HOME=").contains("--enable-final-field-mutation=ALL-UNNAMED"));
    }

    /** Prints its version and its arguments, and writes the arguments as a cache where it is asked to. */
    private void fakeJava(String version) throws Exception {
        Path java = Files.writeString(tools.resolve("java"), """
                #!/bin/sh
                echo 'openjdk version "%s"' "$@"
                for each; do case $each in -XX:AOTCacheOutput=*) echo "$@" >"${each#*=}" ;; esac; done
                """.formatted(version));
        assertTrue(java.toFile().setExecutable(true));
    }

    private String javaArguments(String variable) throws Exception {
        return run(0, variable, script, "--version").output().getFirst();
    }

    private String cacheOption() throws Exception {
        Matcher option = Pattern.compile("-XX:AOTCache=.*[.]aot").matcher(javaArguments("JAVA_HOME="));
        assertTrue(option.find());
        return option.group();
    }

    @Test
    void releaseWithoutJavaReportsJavaOnly() throws Exception {
        JavaProcess process = run(1, "JAVA_HOME=", script, "--version");
        assertEquals(1, process.errors().size(), process.toString());
        assertTrue(
                process.errors()
                        .get(0)
                        .startsWith("flotilla: there is no Java here; Flotilla needs Java 25 or newer: "),
                process.toString());
    }

    @Test
    void copyWithoutJarsIsReported() throws Exception {
        Path copy = Files.copy(script, folder.resolve("flotilla"), StandardCopyOption.COPY_ATTRIBUTES);
        JavaProcess process = run(1, "JAVA_HOME=", copy, "--version");
        assertEquals(1, process.errors().size(), process.toString());
        assertTrue(process.errors().get(0).contains("use a symbolic link to bin/flotilla"), process.toString());
    }

    private JavaProcess run(int expectedCode, String variable, Path command, String argument) throws Exception {
        List<String> line =
                new ArrayList<>(List.of("env", "PATH=" + tools, "JAVA_HOME=", variable, command.toString(), argument));
        JavaProcess process = JavaProcess.start(Path.of("/"), line, text -> {});
        assertEquals(expectedCode, process.waitFor(TIMEOUT_MS), process.toString());
        return process;
    }

    private static Path onPath(String name) {
        return Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
                .map(directory -> Path.of(directory, name))
                .filter(Files::isExecutable)
                .findFirst()
                .orElse(null);
    }
}
