package org.flotilladb.region.storage.rocksdb;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Tag("process")
@Timeout(300)
@DisabledOnOs(OS.WINDOWS)
class OpenFilesTest {
    private static final int MAX_OPEN_FILES = 300;
    private static final int RUNS = 400;

    /** Runs in a process with a low limit. */
    static final class Load {
        private Load() {}

        public static void main(String[] arguments) {
            Path directory = Path.of(arguments[0]);
            try (KvStore store = new RocksKvStore(directory, DataMemory.of(32 << 20))) {
                for (int run = 0; run < RUNS; run++) {
                    byte[] key = key(run);
                    byte[] file = store.fileOf(Family.WRITE, rows -> rows.accept(key, key));
                    store.stage("run", Map.of(Family.WRITE, ByteBuffer.wrap(file)));
                    store.ingest("run");
                }
                readAll(store);
            }
            try (KvStore store = new RocksKvStore(directory, DataMemory.of(32 << 20))) {
                readAll(store);
            }
        }

        private static byte[] key(int run) {
            return ByteBuffer.allocate(Integer.BYTES).putInt(run).array();
        }

        private static void readAll(KvStore store) {
            for (int run = 0; run < RUNS; run++) {
                assertArrayEquals(key(run), store.get(Family.WRITE, key(run)));
            }
        }
    }

    @Test
    void databaseMayHaveMoreFilesThanItsProcessCanOpen(@TempDir Path directory) throws Exception {
        Process process = new ProcessBuilder(
                        "sh",
                        "-c",
                        "ulimit -n " + MAX_OPEN_FILES + " && exec \"$@\"",
                        "sh",
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Load.class.getName(),
                        directory.resolve("data").toString())
                .redirectErrorStream(true)
                .start();
        String output = process.inputReader().readAllAsString();
        assertEquals(0, process.waitFor(), output);
    }
}
