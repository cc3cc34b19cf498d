package org.flotilladb.region.storage.rocksdb;

import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.base.LocalFiles;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.runtime.system.ThreadScheduler;

/**
 * The data directory of a Store. It contains {@code FLOTILLA} (format, cluster, Store), the files of the {@link
 * DirectoryLock}, {@code log/} and {@code data/}. Only one process can open it. While it is open, a thread renews the lock
 * and trims the {@link MallocArenas}.
 */
public final class DataDirectory implements AutoCloseable {
    /** The version of the directory format that this release reads and writes. */
    public static final int FORMAT = 1;

    /**
     * The free space that a Store needs for writes that it has already accepted: each database writes its memory to
     * files, creates new logs, and compacts its newest files. With less free space, the Store rejects new writes,
     * because a file without space stops it.
     */
    private static final long RESERVE_BYTES = 512L << 20;

    /** Tells other processes where they reach the one that has the directory open with AUTO_SERVER. */
    public static final String HOST = "LOCK.server";

    private static final String IDENTITY = "FLOTILLA";
    private static final String LOG = "log";
    /** In a database with several Stores, each Store has a subdirectory, and this file has their number. */
    private static final String NODES = "NODES";
    /** Files that an interrupted first start leaves, and that new file systems contain. */
    private static final Set<String> MAY_BE_THERE = Set.of(
            DirectoryLock.FILE,
            DirectoryLock.HOLDER,
            HOST,
            HOST + ".new",
            "JOIN",
            "JOIN.new",
            IDENTITY + ".new",
            NODES + ".new",
            "lost+found");

    /** All that belongs to a Store, with the identity last. */
    private static final List<String> STORE_FILES =
            List.of("JOIN", "data.copied", "data.copying", "data.incoming", "data", "log.mark", LOG, IDENTITY);

    private static final int MAX_FILES_NAMED = 3;
    private static final long UPKEEP_INTERVAL_NS = 500_000_000;

    private final Path path;
    /** The name of the directory for RocksDB. */
    private final Path nativePath;

    private final DirectoryLock lock;
    private final ThreadScheduler upkeep = new ThreadScheduler("flotilla-directory", 1);
    /** Network threads read both. */
    private volatile long clusterId;

    private volatile long storeId;

    /** The databases that have been started as copies in this directory.  */
    private Set<String> copies = Set.of();

    private DataDirectory(Path path, Path nativePath) {
        this.path = path;
        this.nativePath = nativePath;
        // Last, because nothing would release it after an Error.
        this.lock = DirectoryLock.take(path);
    }

    /** The error if a directory cannot be created, with the reason if the operating system provides one. */
    public static StorageException cannotCreate(Path path, IOException e) {
        boolean hasReason = !(e instanceof FileSystemException failure) || failure.getReason() != null;
        return refused(
                "Cannot create the data directory " + path + (hasReason ? " (" + e.getMessage() + ")" : "")
                        + ": name one that this user may write to.",
                e);
    }

    /** Opens the directory, creating it if it does not exist, and locks it. */
    public static DataDirectory open(Path path) {
        requireRocksDb();
        // The flag would close channels.
        boolean interrupted = Thread.interrupted();
        try {
            return openAbsolute(path.toAbsolutePath().normalize());
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * Loads RocksDB. A caller that writes files before it opens a directory calls this first.
     *
     * @throws StorageException if RocksDB cannot be loaded, or is not the tested version
     */
    public static void requireRocksDb() {
        NativeLibrary.load();
    }

    private static DataDirectory openAbsolute(Path absolute) {
        try {
            Files.createDirectories(absolute);
        } catch (FileAlreadyExistsException e) {
            throw refused(absolute + " is a file, not a directory: name a directory for the data.", e);
        } catch (IOException e) {
            throw cannotCreate(absolute, e);
        }
        checkNoOtherFiles(absolute);
        keepToOwner(absolute);
        DataDirectory directory = new DataDirectory(absolute, NativePaths.of(absolute));
        try {
            directory.readIdentity();
            directory.scheduleUpkeep();
            return directory;
        } catch (RuntimeException | Error e) {
            directory.close();
            throw e;
        }
    }

    private void scheduleUpkeep() {
        upkeep.repeat(UPKEEP_INTERVAL_NS, () -> {
            lock.renew();
            MallocArenas.trimIfGrown();
            return true;
        });
    }

    /**
     * Rejects a directory that contains other files and no database, because the path is probably wrong. Hidden files
     * and {@code lost+found} belong to the file system and its tools. In a directory with a database, other files are
     * allowed.
     *
     * @throws StorageException with the names of some of the files
     */
    public static void checkNoOtherFiles(Path directory) {
        if (hasDatabase(directory) || !Files.isDirectory(directory)) {
            return;
        }
        List<String> others;
        try (Stream<Path> files = Files.list(directory)) {
            others = files.map(file -> file.getFileName().toString())
                    .filter(name -> !name.startsWith(".") && !MAY_BE_THERE.contains(name))
                    .sorted()
                    .toList();
        } catch (IOException | UncheckedIOException e) {
            // Locking an unreadable directory fails, too, with a message that gives the reason.
            return;
        }
        // Another process may have begun to create the database since the first look.
        if (!others.isEmpty() && !hasDatabase(directory)) {
            int more = others.size() - MAX_FILES_NAMED;
            throw refused(
                    "The directory " + directory + " holds other files and no database ("
                            + String.join(", ", others.subList(0, Math.min(MAX_FILES_NAMED, others.size())))
                            + (more > 0 ? " and " + more + " more" : "")
                            + "): name an empty directory for the data, or one that does not exist yet.",
                    null);
        }
    }

    private static boolean hasDatabase(Path directory) {
        return Files.exists(directory.resolve(IDENTITY))
                || Files.exists(directory.resolve(NODES))
                // The first start was interrupted before it wrote an identity.
                || (Files.exists(directory.resolve(DirectoryLock.FILE)) && Files.isDirectory(directory.resolve(LOG)));
    }

    /**
     * Restricts a new directory to its owner. The permissions of a directory with a Store are kept, since an
     * administrator may have changed them.
     */
    private static void keepToOwner(Path directory) {
        if (Files.exists(directory.resolve(IDENTITY))) {
            return;
        }
        try {
            LocalFiles.setMode(directory, "rwx------");
        } catch (IOException e) {
            // Another user owns the directory, or its file system is mounted with fixed permissions.
        }
    }

    private void readIdentity() {
        Path file = path.resolve(IDENTITY);
        String text;
        try {
            text = Files.readString(file, StandardCharsets.UTF_8);
        } catch (NoSuchFileException e) {
            return;
        } catch (IOException e) {
            throw refused("Cannot read " + file + ": " + e.getMessage() + ".", e);
        }
        Properties properties = new Properties();
        try {
            properties.load(new StringReader(text));
            int format = Integer.parseInt(properties.getProperty("format", ""));
            if (format > FORMAT) {
                throw refused(
                        "The data directory " + path + " has format " + format + "; this version reads up to format "
                                + FORMAT + ": use a newer version of Flotilla.",
                        null);
            }
            clusterId = Long.parseUnsignedLong(properties.getProperty("cluster", ""), 16);
            storeId = Long.parseUnsignedLong(properties.getProperty("store", ""), 16);
            copies = Stream.of(properties.getProperty("copies", "").split(","))
                    .filter(name -> !name.isEmpty())
                    .map(name -> URLDecoder.decode(name, StandardCharsets.UTF_8))
                    .collect(Collectors.toUnmodifiableSet());
        } catch (IOException | IllegalArgumentException e) {
            throw new StorageException(
                    StorageException.Kind.CORRUPT,
                    file + " is damaged: restore it from a backup, or empty the directory and let the cluster replace"
                            + " this node.",
                    e);
        }
    }

    private static StorageException refused(String message, Throwable cause) {
        return new StorageException(StorageException.Kind.REFUSED, message, cause);
    }

    public Path path() {
        return path;
    }

    public Path logPath() {
        return nativePath.resolve(LOG);
    }

    public Path dataPath() {
        return nativePath.resolve("data");
    }

    /** The ID of the cluster, or 0 if it is not known yet. */
    public long clusterId() {
        return clusterId;
    }

    /** The ID of the Store, or 0 if it is not known yet. */
    public long storeId() {
        return storeId;
    }

    /** The free space of the file system in bytes, or {@link Long#MAX_VALUE} if it is unknown. */
    public long usableBytes() {
        try {
            return Files.getFileStore(path).getUsableSpace();
        } catch (IOException e) {
            return Long.MAX_VALUE;
        }
    }

    /** The size of the file system in bytes, or 0 if it is unknown. */
    public long capacityBytes() {
        try {
            return Files.getFileStore(path).getTotalSpace();
        } catch (IOException e) {
            return 0;
        }
    }

    /**
     * With less free space, the Store rejects writes. On a small disk, the limit is a third of its size, because the
     * Store would otherwise reject all writes.
     */
    public long reserveBytes() {
        try {
            return Math.min(RESERVE_BYTES, Files.getFileStore(path).getTotalSpace() / 3);
        } catch (IOException e) {
            return RESERVE_BYTES;
        }
    }

    /**
     * Deletes the Store, which has left its cluster. Its databases must be closed. The identity goes last, so that the next start
     * notices an interrupted deletion.
     */
    public void clear() {
        try {
            for (String name : STORE_FILES) {
                Path part = path.resolve(name);
                if (Files.exists(part)) {
                    LocalFiles.deleteTree(part);
                }
            }
            // The files that were allowed next to a database must not make the directory look like a wrong one.
            Files.createDirectories(logPath());
        } catch (IOException | UncheckedIOException e) {
            throw new StorageException(
                    StorageException.Kind.IO,
                    "Cannot empty the data directory " + path + ": " + e.getMessage() + ".",
                    e);
        }
        clusterId = 0;
        storeId = 0;
    }

    /** Replaces the id of the cluster after its recovery. Durable on return. */
    public void changeCluster(long newClusterId) {
        writeIdentity(newClusterId, storeId);
    }

    /** The databases that have been started as copies in this directory.  */
    public synchronized Set<String> copies() {
        return copies;
    }

    /** Records the copies together with the id of their cluster. Durable on return, or with the identity if there is none yet. */
    public synchronized void setCopies(Set<String> names, long newClusterId) {
        if (!names.equals(copies)) {
            copies = Set.copyOf(names);
            if (storeId != 0) {
                writeIdentity(newClusterId, storeId);
            }
        }
    }

    /** Writes the identity. Only a recovery or a copy of the cluster changes it later. Durable on return. */
    public void setIdentity(long newClusterId, long newStoreId) {
        if (storeId != 0) {
            if (storeId != newStoreId || clusterId != newClusterId) {
                throw refused(
                        "The data directory " + path + " belongs to Store " + Long.toHexString(storeId) + " of cluster "
                                + Long.toHexString(clusterId) + ", not to Store " + Long.toHexString(newStoreId)
                                + " of cluster " + Long.toHexString(newClusterId)
                                + ": start this node with its own directory.",
                        null);
            }
            return;
        }
        writeIdentity(newClusterId, newStoreId);
    }

    private synchronized void writeIdentity(long newClusterId, long newStoreId) {
        String text = "format=" + FORMAT + "\ncluster=" + Long.toHexString(newClusterId) + "\nstore="
                + Long.toHexString(newStoreId) + "\n"
                + copies.stream()
                        .map(name -> URLEncoder.encode(name, StandardCharsets.UTF_8))
                        .sorted()
                        .collect(Collectors.joining(",", "copies=", "\n"));
        try {
            LocalFiles.replace(path.resolve(IDENTITY), text);
        } catch (IOException e) {
            throw new StorageException(
                    StorageException.Kind.IO, "Cannot write the identity in " + path + ": " + e.getMessage() + ".", e);
        }
        clusterId = newClusterId;
        storeId = newStoreId;
    }

    @Override
    public void close() {
        upkeep.close();
        lock.close();
    }
}
