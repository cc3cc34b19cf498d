package org.flotilladb.region.runtime;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;

/**
 * The newest versions for one statement, read without a timestamp from the replicas in this process. All results, of
 * any number of Regions, are of one moment after the call that opened this object. Everything that was committed and
 * acknowledged before that call is therefore visible. No result is a lock.
 *
 * <p>After a read that is not served, no read is served until {@link #awaitRetry} has completed with true.
 *
 * <p>One thread at a time reads. Any thread may close the object, and all later reads are not served. The caller must
 * close it soon, because it may hold a storage snapshot.
 */
public interface NewestRows extends AutoCloseable {
    /** The value of a key, or {@link Read#NOT_SERVED}. */
    Read get(byte[] key);

    /** As {@link #get}, but the value may be of a later moment than the other results. */
    Read peek(byte[] key);

    /** Announces the keys of the next calls of {@link #get}, in their order. Changes no result. */
    void prefetch(List<byte[]> keys);

    /** A page of rows as in {@link LocalReads#scan}, or {@link Page#NOT_SERVED}. */
    Page scan(byte[] start, byte[] end, boolean reverse, int limit, int maxBytes);

    /** Why reads are not served; null while they are. */
    RemoteReadReason obstacle();

    /**
     * Waits for the end of the obstacle, for a fraction of a second at most. Completes on any thread, with true if the
     * caller may repeat its read. The number of such results is limited.
     */
    CompletableFuture<Boolean> awaitRetry();

    /** Describes the kind of read and the node that serves a key; null if the node has no network address. */
    String describe(byte[] key);

    @Override
    void close();
}
