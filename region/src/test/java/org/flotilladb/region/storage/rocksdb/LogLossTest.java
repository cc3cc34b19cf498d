package org.flotilladb.region.storage.rocksdb;

import static org.flotilladb.region.storage.rocksdb.StoresOnDisk.copy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.recovery.LogLossRecovery;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Logs with missing acknowledged entries. */
class LogLossTest {
    @TempDir
    Path directory;

    private Path log() {
        return StoresOnDisk.data(directory, 1).resolveSibling("log");
    }

    /** Replaces the log of the first node with an older copy. */
    private void lose(int nodes) throws IOException {
        new StoresOnDisk(directory, nodes).close();
        Path old = directory.resolve("old");
        copy(log(), old);
        StoresOnDisk life = new StoresOnDisk(directory, nodes);
        life.write();
        life.close();
        for (Path file : StoresOnDisk.files(log(), "")) {
            Files.delete(file);
        }
        copy(old, log());
    }

    private void accept() {
        try (RocksLogStore logs = RocksLogStore.openLost(log());
                KvStore data = new RocksKvStore(StoresOnDisk.data(directory, 1), DataMemory.ofCache(1 << 20))) {
            LogLossRecovery.accept(logs, data);
        }
    }

    private static void assertRefused(String message, Runnable action) {
        StorageException refused = assertThrows(StorageException.class, action::run);
        assertEquals(StorageException.Kind.REFUSED, refused.kind(), refused.getMessage());
        assertTrue(refused.getMessage().contains(message), refused.getMessage());
    }

    @Test
    void onlyStoreContinuesWithItsDataAfterLossIsAccepted() throws IOException {
        lose(1);
        assertRefused("--accept-lost-log", () -> new RocksLogStore(log()));
        accept();
        StoresOnDisk life = new StoresOnDisk(directory, 1);
        assertNull(life.stores.get(0).failure());
        assertEquals(0, life.refused());
        life.write();
        life.close();
        assertRefused("is complete", this::accept);
    }

    @Test
    void lossCannotBeAcceptedWithOtherMembers() throws IOException {
        lose(3);
        assertRefused("is not the only Store", this::accept);
        assertRefused("gone STORE", () -> new RocksLogStore(log()));
    }
}
