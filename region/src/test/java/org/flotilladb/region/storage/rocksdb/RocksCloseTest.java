package org.flotilladb.region.storage.rocksdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.KvStore.KvSnapshot;
import org.flotilladb.region.runtime.StorageException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Native memory is not accessed after the close: running calls end first, and later ones fail with an exception. */
@Timeout(300)
class RocksCloseTest {
    private static final byte[] KEY = "key".getBytes(StandardCharsets.US_ASCII);

    @Test
    void closedStoreRejectsAllCalls(@TempDir Path folder) {
        RocksKvStore store = new RocksKvStore(folder, DataMemory.ofCache(1 << 20));
        KvBatch batch = store.batch();
        batch.put(Family.DEFAULT, KEY, KEY);
        store.write(batch);
        store.close();
        store.close();
        assertThrows(StorageException.class, () -> store.get(Family.DEFAULT, KEY));
        assertThrows(StorageException.class, () -> store.first(Family.DEFAULT, KEY, null));
        assertThrows(StorageException.class, () -> store.cursor(Family.DEFAULT, null, null));
        assertThrows(StorageException.class, store::snapshot);
        assertThrows(StorageException.class, () -> store.write(batch));
        assertThrows(StorageException.class, store::sync);
        assertThrows(StorageException.class, () -> store.approximateSizeBytes(null, null));
    }

    @Test
    void snapshotOutlastsAnotherOneOfTheSameMomentThatIsClosedTwice(@TempDir Path folder) {
        try (RocksKvStore store = new RocksKvStore(folder, DataMemory.ofCache(1 << 20));
                KvSnapshot kept = store.snapshot()) {
            KvSnapshot other = store.snapshot();
            other.close();
            other.close();
            KvBatch batch = store.batch();
            batch.put(Family.DEFAULT, KEY, KEY);
            store.write(batch);
            assertNull(kept.get(Family.DEFAULT, KEY));
            try (KvSnapshot later = store.snapshot()) {
                assertEquals(KEY.length, later.get(Family.DEFAULT, KEY).length);
            }
        }
    }

    @Test
    void closeWaitsForASnapshotAndItsCursor(@TempDir Path folder) throws Exception {
        RocksKvStore store = new RocksKvStore(folder, DataMemory.ofCache(1 << 20));
        KvBatch batch = store.batch();
        batch.put(Family.DEFAULT, KEY, KEY);
        store.write(batch);
        KvSnapshot snapshot = store.snapshot();
        KvCursor cursor = snapshot.cursor(Family.DEFAULT, null, null);
        List<String> order = Collections.synchronizedList(new ArrayList<>());
        CompletableFuture<Void> closing = CompletableFuture.runAsync(() -> {
            store.close();
            order.add("closed");
        });
        awaitClosing(store);
        assertTrue(cursor.seek(KEY));
        assertEquals(new String(KEY, StandardCharsets.US_ASCII), new String(cursor.value(), StandardCharsets.US_ASCII));
        cursor.close();
        order.add("cursor closed");
        order.add("snapshot closed");
        snapshot.close();
        closing.get(60, TimeUnit.SECONDS);
        assertEquals(List.of("cursor closed", "snapshot closed", "closed"), order);
    }

    /** Returns when the store rejects new calls. The closing thread then only waits. */
    private static void awaitClosing(RocksKvStore store) {
        while (true) {
            try {
                store.get(Family.DEFAULT, KEY);
            } catch (StorageException e) {
                return;
            }
        }
    }

    @Test
    void closeEndsConcurrentReadersWithException(@TempDir Path folder) throws Exception {
        RocksKvStore store = new RocksKvStore(folder, DataMemory.ofCache(1 << 20));
        CountDownLatch busy = new CountDownLatch(8);
        List<CompletableFuture<StorageException>> readers = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            CompletableFuture<StorageException> end = new CompletableFuture<>();
            readers.add(end);
            Thread reader = new Thread(() -> {
                try {
                    for (int n = 0; ; n++) {
                        store.get(Family.DEFAULT, KEY);
                        store.first(Family.DEFAULT, KEY, null);
                        if (n == 100) {
                            busy.countDown();
                        }
                    }
                } catch (StorageException e) {
                    end.complete(e);
                }
            });
            reader.setDaemon(true);
            reader.start();
        }
        assertTrue(busy.await(60, TimeUnit.SECONDS));
        store.close();
        for (CompletableFuture<StorageException> reader : readers) {
            assertTrue(reader.get(60, TimeUnit.SECONDS).getMessage().endsWith("is closed."));
        }
    }
}
