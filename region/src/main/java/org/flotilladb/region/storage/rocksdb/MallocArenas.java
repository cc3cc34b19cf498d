package org.flotilladb.region.storage.rocksdb;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.management.JMException;
import javax.management.ObjectName;
import org.rocksdb.WriteBatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Returns the memory that RocksDB has freed to the operating system. The allocator of glibc has up to eight arenas for
 * each processor, and each keeps what it has once held. Any thread of the application may fill write buffers and the
 * cache, so the process would hold their size many times. A library cannot set {@code MALLOC_ARENA_MAX}, but it can ask
 * the JVM to call {@code malloc_trim}. Thread-safe.
 */
final class MallocArenas {
    private static final Logger LOG = LoggerFactory.getLogger(MallocArenas.class);
    private static final Path STATUS = Path.of("/proc/self/status");
    private static final long MAX_GROWTH_BYTES = 16L << 20;
    private static final long LARGE_BATCH_BYTES = 2 << 20;
    /** Above the largest block whose release changes the thresholds of glibc. */
    private static final int MAPPED_BYTES = 33 << 20;

    private static boolean canTrim = Files.exists(STATUS);
    /** The smallest size of the process since the last trim. */
    private static long lowestBytes = Long.MAX_VALUE;

    private MallocArenas() {}

    /**
     * Creates a batch for about this many bytes. After glibc has freed a large block, each arena keeps twice that size
     * at its end, which no trim returns. So a large batch reserves a size that is mapped outside the arenas. Only the
     * pages that it fills take memory.
     */
    static WriteBatch newBatch(long sizeBytes) {
        return new WriteBatch(sizeBytes < LARGE_BATCH_BYTES ? 0 : MAPPED_BYTES);
    }

    /** A process that does not grow reuses its free memory, and a trim would only cost page faults. */
    static synchronized void trimIfGrown() {
        if (!canTrim) {
            return;
        }
        try {
            long residentBytes = residentBytes();
            lowestBytes = Math.min(lowestBytes, residentBytes);
            if (residentBytes - lowestBytes > MAX_GROWTH_BYTES) {
                ManagementFactory.getPlatformMBeanServer()
                        .invoke(
                                new ObjectName("com.sun.management:type=DiagnosticCommand"),
                                "systemTrimNativeHeap",
                                null,
                                null);
                lowestBytes = residentBytes();
            }
        } catch (IOException e) {
            // The process has too many open files at the moment.
        } catch (JMException | RuntimeException | LinkageError e) {
            canTrim = false;
            LOG.info(
                    "This JVM cannot return freed memory ({}): set MALLOC_ARENA_MAX=2 in its environment",
                    e.toString());
        }
    }

    private static long residentBytes() throws IOException {
        return Files.readAllLines(STATUS, StandardCharsets.ISO_8859_1).stream()
                .filter(line -> line.startsWith("VmRSS:"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10)
                .sum();
    }
}
