package org.flotilladb.region.store.common;

/**
 * The limits above which a Store proposes to split a Region.
 *
 * @param maxBytes size of the rows: the keys and values of all versions and locks, uncompressed. With 0 the Placement
 *     Driver chooses it
 * @param maxRequestsPerSecond reads and writes that arrive as requests. Reads from this process are not counted,
 *     because they cost the leader's loop nothing. The limit does not apply to a Region with one peer: both halves
 *     would stay on the same Store
 */
public record SplitSettings(long maxBytes, long maxRequestsPerSecond) {
    public static final SplitSettings DEFAULT = new SplitSettings(0, 20_000);

    private static final long HANDY_BYTES = 96L << 20;

    public SplitSettings {
        if (maxBytes < 0 || maxRequestsPerSecond < 2) {
            throw new IllegalArgumentException("invalid limits of a Region: " + maxBytes + " bytes, "
                    + maxRequestsPerSecond + " requests per second");
        }
    }

    /** The same settings with another size limit. */
    public SplitSettings withMaxBytes(long bytes) {
        return new SplitSettings(bytes, maxRequestsPerSecond);
    }

    /** The size of a Region that is handled as a whole without a long wait. Larger ones are scanned in parts, or slowly. */
    public long handyBytes() {
        return maxBytes == 0 ? HANDY_BYTES : Math.min(maxBytes, HANDY_BYTES);
    }
}
