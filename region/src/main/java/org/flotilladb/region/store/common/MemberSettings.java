package org.flotilladb.region.store.common;

/**
 * Settings for changes of a Region's membership and for slow peers.
 *
 * @param maxOutgoing snapshots that are kept open for other Stores at the same time
 * @param maxIncoming snapshots that are received at the same time
 * @param chunkBytes approximate size of the rows in one response, at most
 * @param bytesPerTick approximate size of the rows that are received in one tick
 * @param idleTicks after which a snapshot without requests is closed
 * @param logMaxEntriesBehind entries kept for a slow peer, up to the size of its Region; a peer that lacks more
 *     receives a snapshot
 * @param peerDownNs time without a message after which a peer counts as down
 * @param maxMerged merged Regions that the record of a Region may list because peers of them may still exist
 * @param directed whether the Store sends Store heartbeats, and its leaders carry out the operators of the Placement
 *     Driver
 */
public record MemberSettings(
        int maxOutgoing,
        int maxIncoming,
        int chunkBytes,
        long bytesPerTick,
        int idleTicks,
        long logMaxEntriesBehind,
        long peerDownNs,
        int maxMerged,
        boolean directed) {

    /** For production. */
    public static final MemberSettings DEFAULT =
            new MemberSettings(8, 4, 1 << 20, 16L << 20, 100, 100_000, 30_000_000_000L, 64, true);
}
