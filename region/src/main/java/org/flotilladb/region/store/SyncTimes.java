package org.flotilladb.region.store;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures how long an fsync of the Raft log takes. Every commit of a Region led by this Store waits for one, so a slow
 * disk is logged, once until it is fast again. Written by one thread at a time, read by any thread.
 */
final class SyncTimes {
    private static final Logger LOG = LoggerFactory.getLogger(SyncTimes.class);
    /**
     * The mean above which a disk is slow. Only worn disks and overloaded volumes take so long; others take less than
     * 20 ms.
     */
    private static final long SLOW_NS = 200_000_000L;

    private static final long FAST_NS = SLOW_NS / 4;
    /** Each fsync contributes one eighth to the mean, so that a single slow one causes no warning. */
    private static final int PARTS = 8;

    private final String address;
    private volatile long meanNs;
    private boolean slow;

    /** @param address of this Store, for the log message */
    SyncTimes(String address) {
        this.address = address;
    }

    void add(long durationNs) {
        meanNs += (durationNs - meanNs) / PARTS;
        if (!slow && meanNs >= SLOW_NS) {
            slow = true;
            LOG.warn(
                    "The disk of the node at {} is slow: an fsync of the log takes {} ms, and delays the commits of the Regions that it leads."
                            + " A cluster transfers these Regions to nodes with faster disks",
                    address,
                    meanNs / 1_000_000L);
        } else if (slow && meanNs < FAST_NS) {
            slow = false;
            LOG.warn("The disk of the node at {} is fast again", address);
        }
    }

    /** The moving average of the duration. */
    long meanNs() {
        return meanNs;
    }

    boolean isSlow() {
        return slow;
    }
}
