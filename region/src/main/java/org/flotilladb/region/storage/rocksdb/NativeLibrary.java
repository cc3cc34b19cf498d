package org.flotilladb.region.storage.rocksdb;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.flotilladb.region.runtime.StorageException;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;

/**
 * Loads the native library of RocksDB, from a copy in a new directory that is deleted at once. RocksDB's own loader
 * leaves its copy behind unless the JVM exits normally, and overwrites the copy that another process has mapped. One
 * lasting copy for all would not do either: the JVM refuses to load a file in a second class loader. Thread-safe.
 */
final class NativeLibrary {
    /** The version of rocksdbjni in the pom. No other is accepted: an older one takes the files of this one for damaged. */
    static final String VERSION = "11.14.0";

    private static final String VARIABLE = "ROCKSDB_SHAREDLIB_DIR";
    private static final String PREFIX = "flotilla-rocksdb-";
    /** A younger copy may belong to a process that is about to load it. */
    private static final Duration ABANDONED_AFTER = Duration.ofMinutes(1);

    private static boolean loaded;

    private NativeLibrary() {}

    /** @throws StorageException of the kind REFUSED if the library cannot be loaded or has another version */
    static synchronized void load() {
        if (loaded) {
            return;
        }
        // RocksDB clears the flag while it detects the platform.
        boolean interrupted = Thread.interrupted();
        try {
            // Another user of RocksDB in the application may have loaded it.
            if (RocksDB.rocksdbVersion() == null) {
                loadFile();
            }
            String found = RocksDB.rocksdbVersion().toString();
            if (!found.equals(VERSION)) {
                throw wrongVersion("the application has version " + found, null);
            }
        } catch (LinkageError e) {
            throw wrongVersion("the application has none that works (" + e + ")", e);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
        loaded = true;
    }

    private static StorageException wrongVersion(String problem, Throwable cause) {
        String artifact = "org.rocksdb:rocksdbjni:" + VERSION;
        return refused(
                "Flotilla needs RocksDB " + VERSION + ", but " + problem + ". In Maven, declare " + artifact
                        + " as a direct dependency. In Gradle, add implementation(\"" + artifact + "!!\")."
                        + " With Spring Boot, do the same: it has no property for this version.",
                cause);
    }

    private static void loadFile() {
        String shared = System.getenv(VARIABLE);
        String parent = shared == null || shared.isEmpty() ? System.getProperty("java.io.tmpdir") : shared;
        try {
            if (isInstalled()) {
                RocksDB.loadLibrary();
                return;
            }
            String name = Environment.getJniLibraryFileName("rocksdb");
            try (InputStream library = RocksDB.class.getResourceAsStream("/" + name)) {
                if (library == null) {
                    throw refused(
                            "The jar of RocksDB has no native library for this platform (" + name + "): depend on"
                                    + " org.rocksdb:rocksdbjni:" + VERSION
                                    + " without a classifier, which has those for"
                                    + " Linux, macOS and Windows.",
                            null);
                }
                loadCopy(library, Path.of(parent).toAbsolutePath());
            }
        } catch (StorageException e) {
            throw e;
        } catch (IllegalCallerException e) {
            throw refused(
                    "Cannot load RocksDB's native library (" + e.getMessage()
                            + "): start Java with --enable-native-access=ALL-UNNAMED, or on"
                            + " the module path with --enable-native-access=rocksdbjni.",
                    e);
        } catch (IOException | RuntimeException | UnsatisfiedLinkError e) {
            throw refused(
                    "Cannot load RocksDB's native library (" + e.getMessage() + "): it is extracted into " + parent
                            + ", where this process must be able to write files and to run them; start it with another"
                            + " directory in -Djava.io.tmpdir, or in the environment variable " + VARIABLE
                            + ". If it lacks another library, install"
                            + (Environment.isWindows()
                                    ? " the Visual C++ Redistributable."
                                    : " that one, such as libstdc++."),
                    e);
        }
    }

    /** Whether RocksDB's loader finds the library in {@code java.library.path}, and so extracts nothing. */
    private static boolean isInstalled() {
        for (String directory : System.getProperty("java.library.path", "").split(File.pathSeparator, -1)) {
            for (String name :
                    List.of(Environment.getSharedLibraryName("rocksdb"), Environment.getJniLibraryName("rocksdb"))) {
                if (new File(directory, System.mapLibraryName(name)).isFile()) {
                    return true;
                }
            }
        }
        return false;
    }

    private static void loadCopy(InputStream library, Path parent) throws IOException {
        deleteAbandoned(parent);
        Path directory = Files.createTempDirectory(parent, PREFIX);
        try {
            Files.copy(library, copyIn(directory));
            RocksDB.loadLibrary(List.of(directory.toString()));
        } finally {
            delete(directory);
        }
    }

    /** {@link RocksDB#loadLibrary(List)} expects this name, which differs from the name in the jar. */
    private static Path copyIn(Path directory) {
        return directory.resolve(Environment.getJniLibraryFileName("rocksdbjni"));
    }

    /** Deletes the copies of processes that were killed while they loaded, and on Windows those of all that have ended. */
    private static void deleteAbandoned(Path parent) {
        Instant limit = Instant.now().minus(ABANDONED_AFTER);
        try (DirectoryStream<Path> directories = Files.newDirectoryStream(parent, PREFIX + "*")) {
            for (Path directory : directories) {
                if (Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)
                        && Files.getLastModifiedTime(directory).toInstant().isBefore(limit)) {
                    delete(directory);
                }
            }
        } catch (IOException | DirectoryIteratorException e) {
            // Another process deletes them at the same time, or the parent cannot be listed.
        }
    }

    private static void delete(Path directory) {
        try {
            Files.deleteIfExists(copyIn(directory));
            Files.delete(directory);
        } catch (IOException e) {
            // Windows keeps a library while it is loaded. A later start deletes it.
        }
    }

    private static StorageException refused(String message, Throwable cause) {
        return new StorageException(StorageException.Kind.REFUSED, message, cause);
    }
}
