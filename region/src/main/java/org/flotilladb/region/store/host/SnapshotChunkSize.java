package org.flotilladb.region.store.host;

/**
 * The size of the chunks that a Store requests from one sender of Raft snapshots. Commits use the same connections and
 * network threads, and wait behind the chunks. So the size follows the time that a chunk needs beyond the fastest round
 * trip, like the window of LEDBAT (RFC 6817). Used by the loop only.
 */
final class SnapshotChunkSize {
    private static final long MAX_DELAY_NS = 40_000_000;
    private static final int MIN_SHARE = 32;

    private final int minBytes;
    private final int maxBytes;
    private int bytes;
    private long fastestNs = Long.MAX_VALUE;

    SnapshotChunkSize(int maxBytes) {
        this.minBytes = Math.max(1, maxBytes / MIN_SHARE);
        this.maxBytes = maxBytes;
        this.bytes = minBytes;
    }

    int bytes() {
        return bytes;
    }

    /** @param isFull false for the last chunk of a family, which may have been fast because it was small */
    void received(long roundTripNs, boolean isFull) {
        fastestNs = Math.min(fastestNs, roundTripNs);
        long delayNs = roundTripNs - fastestNs;
        if (delayNs > MAX_DELAY_NS) {
            bytes = Math.max(minBytes, bytes / 2);
        } else if (isFull && delayNs < MAX_DELAY_NS / 2) {
            bytes = Math.min(maxBytes, bytes + bytes / 4 + 1);
        }
    }
}
