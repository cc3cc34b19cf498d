package org.flotilladb.region.client;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;

/**
 * How a statement reads committed rows: {@link NewestReadStatement the newest versions}, {@link EarlyView before it has its timestamp}, or
 * {@link TimestampView at a timestamp}. The {@link Transaction} adds its own writes. Used by the thread of its caller.
 */
interface ReadView {
    /** The timestamp for {@link #tryScan} and {@link #scan}, or -1 if it needs a request. */
    long tryTimestamp();

    /** The value, or {@link Read#NOT_SERVED} if this process cannot read it on the caller's thread. */
    Read tryGet(byte[] key);

    /** As {@link #tryGet}, but the value may be of a later moment than the other rows. */
    default Read tryPeek(byte[] key) {
        return tryGet(key);
    }

    /** Announces calls of {@link #tryGet}. */
    default void prefetch(List<byte[]> keys) {}

    /** Reads keys that {@link #tryGet} did not serve, in the order of the keys; null for a key without a value. */
    CompletableFuture<List<byte[]>> getAll(List<byte[]> keys);

    default CompletableFuture<byte[]> get(byte[] key) {
        return getAll(List.of(key)).thenApply(values -> values.get(0));
    }

    /** A page on the caller's thread, or {@link Page#NOT_SERVED}. */
    Page tryScan(byte[] start, byte[] end, boolean reverse, int limit, int maxBytes, long ts);

    /** Reads a page that {@link #tryScan} did not serve. */
    CompletableFuture<Page> scan(byte[] start, byte[] end, boolean reverse, int limit, int maxBytes, long ts);

    /** Says how the Region of a key is read, and by which node. Null when all nodes are in this process. */
    CompletableFuture<String> describe(byte[] key);
}
