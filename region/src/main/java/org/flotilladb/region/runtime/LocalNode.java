package org.flotilladb.region.runtime;

import java.util.function.Consumer;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;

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

    /** A unique timestamp, or -1 if this node is not the Placement Driver's leader with a valid lease. */
    long tryTimestamp();

    /** Executes a request. The response arrives once, on any thread, possibly within this call. */
    void execute(RegionRequest request, Consumer<RegionResponse> answer);

    /** The address of this node, or its name; see {@link #isReached}. */
    String address();

    /** The catalog epoch as last applied on this node. */
    long catalogEpoch();

    /**
     * Raises the catalog epoch without a log entry. Only for the single Store of an embedded database: all that have seen the
     * epoch are in its process, so none of them outlives a crash that loses it.
     */
    void raiseCatalogEpochInMemory();

    /** The version of the cluster as this node knows it, see {@link org.flotilladb.proto.ClusterVersion}. */
    int clusterVersion();

    /** Counts a query of this process that read at a timestamp. The SQL layer has one counter for each of its few reasons. */
    void countRemoteQuery(String counter);

    /** Counts a transaction that this process has committed. Leaders move to the node that commits most. */
    default void countOwnCommit() {}

    /**
     * Opens the newest rows for one statement. They have an {@link NewestRows#obstacle} at once if the Region of the key
     * cannot be read. A replica without a lease requests one, so that later calls succeed.
     *
     * @param steady whether the statement may read many rows. It then first waits for all entries in the log of its
     *     first Region, because it cannot wait later
     * @param session null if the session never allows old rows
     */
    NewestRows newest(byte[] key, boolean steady, StaleReads session);

    /** As {@link #newest(byte[], boolean, StaleReads)}, without old rows. */
    default NewestRows newest(byte[] key, boolean steady) {
        return newest(key, steady, null);
    }

    /** Reads from the replicas of this node at timestamps that leaders on other nodes have closed. */
    default LocalReads closed(ClosedIndexes closed) {
        return null;
    }
}
