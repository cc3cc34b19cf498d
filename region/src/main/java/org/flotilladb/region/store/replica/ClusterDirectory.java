package org.flotilladb.region.store.replica;

import java.util.function.LongConsumer;

/** What the peers of a Store know about its cluster. Called by the loop alone. */
public interface ClusterDirectory {
    long storeId();

    String addressOf(long storeId);

    /** Whether the peers of a Store have no rows. The result may be outdated for other Stores than this one. */
    boolean isWitness(long storeId);

    /** Requests a timestamp from the Placement Driver. The callback runs in the loop, or never. */
    void freshTimestamp(LongConsumer callback);
}
