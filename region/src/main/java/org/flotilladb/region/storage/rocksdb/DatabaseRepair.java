package org.flotilladb.region.storage.rocksdb;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.flotilladb.base.LocalFiles;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.StorageException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the data database of a Store, and repairs it if necessary. RocksDB rejects all writes after it has detected a
 * damaged file. The repair copies all replicas into a new database, so it waits until the unreadable ones have been removed.
 *
 * <p>Next to the database {@code data} there can be {@code data.copying}, an incomplete copy without use, or {@code
 * data.copied}, a complete and durable copy that replaces {@code data}. The repair takes effect when the first is
 * renamed to the second, so a crash leaves either the old state or the new one. The marker that requests the repair is
 * a file in the directory of the damaged database, and is deleted with it.
 */
public final class DatabaseRepair {
    private static final Logger LOG = LoggerFactory.getLogger(DatabaseRepair.class);
    private static final String NOTE = "DAMAGED";

    private DatabaseRepair() {}

    /** Whether the database has rejected writes because of damage and has not been repaired since. */
    public static boolean isNoted(Path database) {
        return Files.exists(database.resolve(NOTE));
    }

    /** Marks the database for a repair at the next start. Durable on return. */
    static void noteDamage(Path database, String why) {
        if (isNoted(database)) {
            return;
        }
        Path file = database.resolve(NOTE);
        try {
            Files.writeString(file, why + "\n", StandardCharsets.UTF_8);
            LocalFiles.syncFile(file);
            LocalFiles.syncParent(file);
        } catch (IOException e) {
            LOG.error("Cannot write {}: the next start will not repair the database", file, e);
        }
    }

    /**
     * Opens or creates the database. If a damaged database cannot be repaired, it is opened without compactions: the
     * readable rows are available, but the number of files grows. Each start attempts the repair again, since there may
     * be more free space, or other nodes may have replaced the unreadable replicas by then.
     *
     * @param usableBytes the free space of the file system
     * @param copy copies the first database to the second. It throws a {@link StorageException} if a row that is in use
     *     cannot be read
     */
    public static KvStore open(
            Path database, DataMemory memory, LongSupplier usableBytes, BiConsumer<KvReader, KvStore> copy) {
        try {
            finish(database);
            if (!isNoted(database)) {
                return new RocksKvStore(database, memory);
            }
            KvStore damaged = RocksKvStore.withoutCompactions(database, memory);
            try {
                if (!canBeCopied(database, usableBytes.getAsLong()) || !copy(database, damaged, memory, copy)) {
                    return damaged;
                }
            } catch (IOException | RuntimeException e) {
                damaged.close();
                throw e;
            }
            damaged.close();
            LocalFiles.rename(beside(database, ".copying"), beside(database, ".copied"));
            finish(database);
            LOG.warn("Repaired the damaged data in {}: all replicas were copied", database);
            return new RocksKvStore(database, memory);
        } catch (IOException e) {
            throw new StorageException(
                    StorageException.Kind.IO, "Cannot replace the damaged data in " + database + ": " + e + ".", e);
        }
    }

    private static Path beside(Path database, String ending) {
        return database.resolveSibling(database.getFileName() + ending);
    }

    /** Replaces the database with a complete copy, if there is one, and deletes incomplete copies. */
    private static void finish(Path database) throws IOException {
        Path copied = beside(database, ".copied");
        if (Files.exists(copied)) {
            LocalFiles.deleteTree(database);
            LocalFiles.rename(copied, database);
        }
        LocalFiles.deleteTree(beside(database, ".copying"));
        LocalFiles.deleteTree(beside(database, ".copying.incoming"));
    }

    private static boolean canBeCopied(Path database, long usableBytes) throws IOException {
        long neededBytes = sizeBytes(database);
        if (usableBytes < neededBytes) {
            LOG.error(
                    "The data in {} are damaged. The repair copies them and needs {} MB, but only {} MB are free on the"
                            + " disk: free some space and start again. Until then the readable rows are available, but files are not compacted",
                    database,
                    (neededBytes >> 20) + 1,
                    usableBytes >> 20);
            return false;
        }
        LOG.warn("Repairing the damaged data in {}: copying all replicas, {} MB", database, (neededBytes >> 20) + 1);
        return true;
    }

    /** Returns false if the copy fails, and deletes it in this case. */
    private static boolean copy(Path database, KvStore damaged, DataMemory memory, BiConsumer<KvReader, KvStore> copy)
            throws IOException {
        Path copying = beside(database, ".copying");
        try (KvStore to = new RocksKvStore(copying, memory)) {
            copy.accept(damaged, to);
            to.sync();
            return true;
        } catch (StorageException e) {
            LOG.error(
                    "Keeping the damaged data in {} until other nodes have replaced the unreadable replicas. The readable"
                            + " rows are available, but files are not compacted: {}",
                    database,
                    e.getMessage());
        }
        LocalFiles.deleteTree(copying);
        LocalFiles.deleteTree(beside(database, ".copying.incoming"));
        return false;
    }

    private static long sizeBytes(Path directory) throws IOException {
        long total = 0;
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                total += Files.size(file);
            }
        }
        return total;
    }
}
