package org.flotilladb.server.cli.transfer.load;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.engine.factory.OldH2Scripts;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.ErrorFormatter;
import org.flotilladb.server.cli.transfer.format.SourceFile;

/**
 * Converts the file of an older H2 into a temporary database of the present one. The old jar writes a script from a copy of the file: it
 * would change the original, or skip definitions in read-only mode. Used by one thread.
 */
final class OldH2File implements AutoCloseable {
    private static final List<String> FILES =
            List.of("old.mv.db", "old.h2.db", "old.lock.db", "script.sql", "new.mv.db");

    private final ImportOptions options;
    private final Path directory;
    private Map<String, SQLException> rejected = Map.of();
    private Connection h2;

    OldH2File(ImportOptions options) throws IOException {
        if (!Files.isRegularFile(options.h2Jar)) {
            throw new CliException("--h2-jar names " + options.h2Jar + ", which is no file");
        }
        this.options = options;
        this.directory = Files.createTempDirectory("flotilla-import");
        // For Ctrl-C. The JVM deletes in the reverse order.
        directory.toFile().deleteOnExit();
        FILES.forEach(name -> directory.resolve(name).toFile().deleteOnExit());
    }

    /** Returns a connection to the converted database. */
    Connection convert(SourceFile file) throws IOException {
        System.err.println("Converting the database in " + directory + " ...");
        Path copy = directory.resolve(H2File.isPageStore(file) ? "old.h2.db" : "old.mv.db");
        try (FileChannel channel = FileChannel.open(file.path());
                FileLock lock = channel.tryLock(0, Long.MAX_VALUE, true);
                InputStream in = file.open()) {
            if (lock == null) {
                throw new CliException(H2File.IN_USE);
            }
            // Java would hand two files to the system's own transfer, which fails for a locked file under Wine.
            try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(copy))) {
                in.transferTo(out);
            }
        }
        Path script = directory.resolve("script.sql");
        String user;
        boolean isVersion1;
        String url =
                url("old", options.h2Settings) + ";IFEXISTS=TRUE" + (H2File.isPageStore(file) ? ";MV_STORE=FALSE" : "");
        try (URLClassLoader loader = new URLClassLoader(
                        new URL[] {options.h2Jar.toUri().toURL()}, ClassLoader.getPlatformClassLoader());
                Connection old = H2File.logIn(driver(loader), url, options);
                Statement statement = old.createStatement()) {
            user = old.getMetaData().getUserName();
            isVersion1 = old.getMetaData().getDatabaseMajorVersion() == 1;
            statement.execute("SCRIPT NOPASSWORDS TO '" + script.toString().replace("'", "''") + "' CHARSET 'UTF-8'");
        } catch (SQLException e) {
            throw H2File.cannotOpen(
                    e,
                    "check that " + options.h2Jar + " is the version of the application, and add the"
                            + " settings of its URL with --h2-settings");
        }
        Files.delete(copy);
        return load(script, user, isVersion1);
    }

    private String url(String name, String settings) {
        return "jdbc:h2:file:" + directory.resolve(name) + ";TRACE_LEVEL_FILE=0;DB_CLOSE_ON_EXIT=FALSE"
                + (settings == null || settings.isEmpty() ? "" : ";" + settings);
    }

    private Driver driver(ClassLoader loader) {
        try {
            return Class.forName("org.h2.Driver", true, loader)
                    .asSubclass(Driver.class)
                    .getDeclaredConstructor()
                    .newInstance();
        } catch (ReflectiveOperationException e) {
            throw new CliException(options.h2Jar + " is not the jar of H2: " + e, e);
        }
    }

    private Connection load(Path script, String user, boolean isVersion1) throws IOException {
        // The other settings concern the old file, or no longer exist.
        String settings = options.h2Settings == null
                ? null
                : Arrays.stream(options.h2Settings.split(";"))
                        .filter(each -> each.toUpperCase(Locale.ROOT)
                                .matches("(MODE|DATABASE_TO_\\w+|CASE_INSENSITIVE_\\w+|NON_KEYWORDS)=.*"))
                        .collect(Collectors.joining(";"));
        // H2 would keep the replaced pages of 45 s in the file.
        String url = url("new", settings) + ";RETENTION_TIME=0;LAZY_QUERY_EXECUTION=TRUE";
        try {
            h2 = DriverManager.getConnection(url, user, "");
            rejected = OldH2Scripts.run(h2, script, isVersion1);
            Files.delete(script);
            return h2;
        } catch (SQLException e) {
            throw new CliException(
                    "the present H2 rejects a table or a row of the file: " + ErrorFormatter.of(e)
                            + "; change it in the old database",
                    e);
        }
    }

    /** The definitions that the present H2 rejects. */
    Map<String, SQLException> rejected() {
        return rejected;
    }

    @Override
    public void close() throws IOException, SQLException {
        if (h2 != null) {
            h2.close();
        }
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                Files.deleteIfExists(file);
            }
        }
        Files.delete(directory);
    }
}
