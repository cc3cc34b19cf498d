package org.flotilladb.region.client;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.region.client.read.LateStatement;
import org.flotilladb.region.runtime.LateTimestamps;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;

/**
 * Reads for a statement that has deferred its timestamp. What its {@link LateStatement} cannot read takes the timestamp, and so do the
 * further pages of a scan after it has arrived.
 */
record EarlyView(Transaction transaction, TimestampView later) implements ReadView {
    @Override
    public long tryTimestamp() {
        return LateTimestamps.PENDING;
    }

    @Override
    public Read tryGet(byte[] key) {
        return later.tryGet(key);
    }

    @Override
    public CompletableFuture<List<byte[]>> getAll(List<byte[]> keys) {
        LateStatement statement = transaction.timestamps().late();
        return statement == null
                ? later.getAll(keys)
                : statement
                        .getAll(keys, transaction.buffer()::holds)
                        .thenCompose(values ->
                                values == null ? later.getAll(keys) : CompletableFuture.completedFuture(values));
    }

    @Override
    public Page tryScan(byte[] start, byte[] end, boolean reverse, int limit, int maxBytes, long pending) {
        long ts = transaction.timestamps().current();
        return ts == 0 ? Page.NOT_SERVED : later.tryScan(start, end, reverse, limit, maxBytes, ts);
    }

    @Override
    public CompletableFuture<Page> scan(
            byte[] start, byte[] end, boolean reverse, int limit, int maxBytes, long pending) {
        CompletableFuture<Page> first = reverse
                ? CompletableFuture.completedFuture(null)
                : transaction
                        .scanEarly(start, end, limit, null)
                        .thenCompose(early -> early != null
                                ? CompletableFuture.completedFuture(early.page())
                                : later.scanLate(start, end, limit, maxBytes));
        return first.thenCompose(page -> page != null
                ? CompletableFuture.completedFuture(page)
                : transaction.readTs().thenCompose(ts -> transaction.scan(start, end, reverse, limit, maxBytes, ts)));
    }

    @Override
    public CompletableFuture<String> describe(byte[] key) {
        return later.describe(key);
    }
}
