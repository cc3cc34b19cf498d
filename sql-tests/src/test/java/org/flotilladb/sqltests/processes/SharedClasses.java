package org.flotilladb.sqltests.processes;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.server.cli.Main;

/**
 * An AOT cache for the child JVMs of the tests, which spend much of their short lives on loading classes. The first test JVM creates it in
 * the folder that {@code flotilla.sharedClasses} names. That folder must be new for each build, because nothing checks its age. Safe for
 * many threads and processes.
 */
final class SharedClasses {
    private static final String FOLDER = System.getProperty("flotilla.sharedClasses", "");
    private static final long TRAINING_TIMEOUT_MS = 600_000;

    private SharedClasses() {}

    /** Returns the options of Java that give a child the class path of this JVM, with the cache if there is one. */
    static synchronized List<String> options() {
        if (FOLDER.isEmpty()) {
            return List.of("-cp", JavaProcess.classPath());
        }
        Path folder = Path.of(FOLDER).toAbsolutePath();
        Path classPath = folder.resolve("class-path");
        try (FileChannel lock =
                FileChannel.open(folder.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            lock.lock();
            if (!Files.exists(classPath)) {
                String jars = packDirectories(folder);
                train(folder, jars);
                Files.writeString(classPath, jars);
            }
            // Java ignores the cache with some options of a test, and would say so in the output that the test reads.
            return List.of(
                    "-XX:AOTCache=" + folder.resolve("classes.aot"),
                    "-Xlog:aot*=off,cds*=off",
                    "-cp",
                    Files.readString(classPath));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Java caches only classes from jars. Returns the class path with a jar in the place of each directory. */
    private static String packDirectories(Path folder) throws IOException {
        List<String> jars = new ArrayList<>();
        for (String entry : JavaProcess.classPath().split(File.pathSeparator, -1)) {
            jars.add(Files.isDirectory(Path.of(entry)) ? pack(entry, folder.resolve(jars.size() + ".jar")) : entry);
        }
        return String.join(File.pathSeparator, jars);
    }

    private static String pack(String directory, Path jar) throws IOException {
        ToolProvider tool = ToolProvider.findFirst("jar").orElseThrow();
        if (tool.run(System.out, System.err, "-c0Mf", jar.toString(), "-C", directory, ".") != 0) {
            throw new IOException("cannot pack " + directory + " into " + jar);
        }
        return jar.toString();
    }

    private static void train(Path folder, String jars) throws IOException {
        List<String> command = JavaProcess.java(JavaProcess.USUAL_OPTIONS);
        command.addAll(List.of("-XX:AOTCacheOutput=classes.aot", "-cp", jars));
        command.addAll(List.of(Training.class.getName(), ReservedPorts.address()));
        try (JavaProcess training = JavaProcess.start(folder, command, line -> {})) {
            if (training.waitFor(TRAINING_TIMEOUT_MS) != 0 || !Files.exists(folder.resolve("classes.aot"))) {
                throw new IOException("cannot create the AOT cache" + training);
            }
        }
    }

    /** Loads the classes of a node, of a client and of the command line. */
    static final class Training {
        private Training() {}

        public static void main(String[] arguments) throws SQLException {
            try (Connection node = DriverManager.getConnection("jdbc:flotilla:node:node;LISTEN=" + arguments[0])) {
                node.createStatement().execute("CREATE TABLE t (id IDENTITY PRIMARY KEY, n INT UNIQUE)");
                Main.main(new String[] {
                    "shell",
                    "jdbc:flotilla://" + arguments[0] + "/main",
                    "-c",
                    "INSERT INTO t (n) VALUES 1; CALL FLOTILLA_SPLIT('T', 2); UPDATE t SET n = 2; SELECT * FROM t;"
                            + " SELECT * FROM FLOTILLA_CHECK(); BACKUP TO 'backups'"
                });
            }
        }
    }
}
