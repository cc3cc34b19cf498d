package org.flotilladb.region.runtime;

import java.util.concurrent.CompletableFuture;
import java.util.function.LongUnaryOperator;

/**
 * A node in this process. Clients use it to read and to take timestamps on the caller's thread, without a request.
 * Thread-safe.
 */
public interface LocalNode extends LocalReads {
    /**
     * Whether an address is a network address. The Stores of {@code file:} and {@code mem:} databases have names
     * instead.
     */
    static boolean isReached(String address) {
        return !address.startsWith("file:") && !address.startsWith("memory:");
    }

    /** Whether an address is the name of a Store of a {@code file:} database. */
    static boolean isInDirectory(String address) {
        return address.startsWith("file:");
    }

    /**
     * Runs a task, now or soon, so that its requests to this node share one round and one sync. The task must neither
     * block nor throw.
     */
    default void inOneRound(Runnable requests) {
        requests.run();
    }

    /** A unique timestamp, or -1 if this node is not the Placement Driver's leader with a valid lease. */
    long tryTimestamp();

    /** The address of this node, or its name; see {@link #isReached}. */
    String address();

    /** The catalog epoch as last applied on this node. */
    long catalogEpoch();

    /** The version of the cluster as this node knows it, see {@link org.flotilladb.proto.ClusterVersion}. */
    int clusterVersion();

    /** Counts a query of this process that read at a timestamp. The SQL layer has one counter for each of its few reasons. */
    void countRemoteQuery(String counter);

    /**
     * The newest rows of the Region that holds a key, or null if this node cannot serve them on this thread. This is
     * the case without a replica, without leadership or a replica lease, and before the replica has applied its log. A
     * replica without a lease requests one, so that later calls succeed.
     *
     * @param steady whether to take a storage snapshot immediately, for callers that read more than a few keys
     */
    default NewestRows newest(byte[] key, boolean steady) {
        return null;
    }

    /**
     * Rows of the Region that holds a key, as of one moment that may be in the past. Null if this node has no rows that
     * are recent enough.
     *
     * @param maxAgeNs everything that was committed at least this long ago is visible
     * @param floorNs returns for a Region id a moment on the monotonic clock: everything committed before it is
     *     visible, too
     */
    default NewestRows stale(byte[] key, long maxAgeNs, LongUnaryOperator floorNs) {
        return null;
    }

    /** Reads from the replicas of this node at timestamps that leaders on other nodes have closed. */
    default LocalReads closed(ClosedIndexes closed) {
        return null;
    }

    /**
     * As {@link #newest} with {@code steady}, but waits until the replica has applied the log entries that existed at
     * the call. Completes with null within a fraction of a second if the replica cannot serve the read.
     */
    default CompletableFuture<NewestRows> awaitNewest(byte[] key) {
        return CompletableFuture.completedFuture(null);
    }
}
