package org.flotilladb.region.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.flotilladb.base.FailureKind;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.store.common.CommitSettings;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The only Store of a database in memory writes rows without log entries, and removes overwritten versions early. */
class CommitWithoutLogTest {
    private static final byte[] LEFT = {'a'};
    private static final byte[] RIGHT = {'z'};
    private static final int UPDATES = 1000;

    private volatile EmbeddedStore embedded;

    @BeforeEach
    void open() {
        CommitSettings commits = CommitSettings.inMemory(() -> embedded == null ? 0 : embedded.client.oldestReadTs());
        embedded = EmbeddedStore.open("memory", null, EmbeddedStore.SETTINGS.withCommits(commits));
        move(0);
    }

    @AfterEach
    void close() {
        embedded.close();
    }

    @Test
    void updatesLeaveFewLogEntriesAndFewVersions() {
        long before = lastIndexes();
        update();
        assertTrue(lastIndexes() - before < UPDATES / 10, "only other entries use the log");
        assertTrue(versions() < UPDATES / 10, "overwritten versions are removed");
        assertEquals(UPDATES, read(embedded.client.begin(true), RIGHT));
    }

    @Test
    void openSnapshotKeepsItsVersions() {
        Transaction reader = embedded.client.begin(false);
        assertEquals(0, read(reader, LEFT));
        update();
        assertEquals(0, read(reader, RIGHT));
    }

    @Test
    void readAtAPastTimestampFailsAfterItsVersionsAreRemoved() {
        Transaction past =
                embedded.client.readAt(embedded.client.placement().timestamp().join());
        update();
        CompletionException failure = assertThrows(CompletionException.class, () -> read(past, LEFT));
        assertEquals(
                FailureKind.TOO_OLD,
                assertInstanceOf(ClientException.class, failure.getCause()).kind());
    }

    @Test
    void concurrentSnapshotsSeeWholeTransactionsOverASplit() {
        ExecutorService threads = Executors.newFixedThreadPool(4);
        try {
            List<CompletableFuture<Void>> running = new ArrayList<>();
            for (int i = 0; i < 2; i++) {
                running.add(CompletableFuture.runAsync(this::update, threads));
                running.add(CompletableFuture.runAsync(this::checkSums, threads));
            }
            embedded.client.split(new byte[] {'m'}).join();
            running.forEach(CompletableFuture::join);
        } finally {
            threads.shutdownNow();
        }
        assertEquals(2 * UPDATES, read(embedded.client.begin(true), RIGHT));
    }

    private void checkSums() {
        for (int i = 0; i < 5 * UPDATES; i++) {
            Transaction reader = embedded.client.begin(false);
            assertEquals(0, read(reader, LEFT) + read(reader, RIGHT));
            reader.rollback();
        }
    }

    private void update() {
        for (int i = 0; i < UPDATES; i++) {
            move(1);
        }
    }

    private void move(long amount) {
        Transaction transaction = embedded.client.begin(true);
        add(transaction, LEFT, -amount);
        add(transaction, RIGHT, amount);
        transaction.commit().join();
    }

    private static void add(Transaction transaction, byte[] key, long amount) {
        long value = number(transaction.lock(key, 60_000).join());
        transaction.put(
                key, ByteBuffer.allocate(Long.BYTES).putLong(value + amount).array());
    }

    private static long read(Transaction transaction, byte[] key) {
        return ByteBuffer.wrap(transaction.get(key).join()).getLong();
    }

    private static long number(byte[] value) {
        return value == null ? 0 : ByteBuffer.wrap(value).getLong();
    }

    private long lastIndexes() {
        return embedded.logs.groups().stream()
                .mapToLong(group -> embedded.logs.load(group).lastIndex())
                .sum();
    }

    private int versions() {
        int count = 0;
        try (KvCursor cursor = embedded.data.cursor(Family.WRITE, null, null)) {
            for (boolean more = cursor.seek(new byte[0]); more; more = cursor.next()) {
                count++;
            }
        }
        return count;
    }
}
