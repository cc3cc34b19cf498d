package org.flotilladb.region.store.common;

/**
 * The limits above which a Region is split automatically.
 *
 * @param maxBytes size of the rows: the keys and values of all versions and locks, uncompressed
 * @param maxKeys number of versions and locks
 * @param maxRequestsPerSecond reads and writes that arrive as requests. Reads from this process are not counted,
 *     because they cost the leader's loop nothing. The limit does not apply to a Region with one peer: both halves
 *     would stay on the same Store
 */
public record SplitSettings(long maxBytes, long maxKeys, long maxRequestsPerSecond) {

    /** For a cluster: a Region of this size moves within seconds, and the load spreads evenly. */
    public static final SplitSettings DEFAULT = new SplitSettings(96L << 20, 1_000_000, 20_000);

    /**
     * For a database whose Stores are all in one process. Splits spread no load there, and turn one-phase commits into
     * two-phase commits. They only keep Regions small enough to be moved later.
     */
    public static final SplitSettings EMBEDDED = new SplitSettings(1L << 30, 10_000_000, Long.MAX_VALUE);

    public SplitSettings {
        if (maxBytes < 2 || maxKeys < 2 || maxRequestsPerSecond < 2) {
            throw new IllegalArgumentException("the limits of a Region must be 2 or more: " + maxBytes + " bytes, "
                    + maxKeys + " keys, " + maxRequestsPerSecond + " requests per second");
        }
    }

    /** The same settings with another size limit. */
    public SplitSettings withMaxBytes(long bytes) {
        return new SplitSettings(bytes, maxKeys, maxRequestsPerSecond);
    }
}
