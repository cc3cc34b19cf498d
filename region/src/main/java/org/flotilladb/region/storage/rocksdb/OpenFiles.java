package org.flotilladb.region.storage.rocksdb;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.rocksdb.MutableDBOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * How RocksDB opens the files of a database. It keeps all of them open, which is fastest. But a load adds 500 files for each GB, so a large
 * database must close some to stay within the limit of its process. Used by the thread that writes.
 */
final class OpenFiles {
    private static final int FILES_PER_THREAD = 4;

    /** The default of RocksDB. */
    private static final int MAX_THREADS = 16;

    /** What RocksDB calls no limit. */
    private static final int ALL = -1;

    /** So many fit each process, and its limit need not be looked up. */
    private static final int FEW_FILES = 128;

    /** Does not count what compactions add and remove. Their files are few. */
    private long files;

    /** @param database the directory, which may not exist yet */
    OpenFiles(Path database) {
        try (Stream<Path> all = Files.list(database)) {
            files = all.filter(file -> file.toString().endsWith(".sst")).count();
        } catch (IOException e) {
            // A new database, or one in memory.
        }
    }

    /** A runtime without that module cannot tell. */
    private static long limitOfProcess() {
        return ModuleLayer.boot().findModule("jdk.management").isPresent()
                        && ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
                ? system.getMaxFileDescriptorCount()
                : Integer.MAX_VALUE;
    }

    /** By default RocksDB starts 16 threads for each column family, which takes longer than opening a few files. */
    int openingThreads() {
        return Math.clamp(files / FILES_PER_THREAD, 1, MAX_THREADS);
    }

    /** Half of the files of the process. It applies early, because RocksDB never closes a file that it has opened without a limit. */
    int limit() {
        int half = files < FEW_FILES ? Integer.MAX_VALUE : Math.clamp(limitOfProcess() / 2, 1, Integer.MAX_VALUE);
        return files < half / 2 ? ALL : half;
    }

    /** Counts the files of an ingestion before it. */
    void add(int count, RocksDB db) throws RocksDBException {
        boolean wasLimited = limit() != ALL;
        files += count;
        if (!wasLimited && limit() != ALL) {
            db.setDBOptions(MutableDBOptions.builder().setMaxOpenFiles(limit()).build());
        }
    }
}
