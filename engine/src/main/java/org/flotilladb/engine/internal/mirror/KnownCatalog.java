package org.flotilladb.engine.internal.mirror;

import java.util.Arrays;
import java.util.function.Predicate;

/**
 * An interval of timestamps in which the catalog had the rows of one version. It spares each read of a listener the request for that
 * version. Thread-safe.
 */
public final class KnownCatalog {
    private byte[] version;
    private long fromTs = Long.MAX_VALUE;
    private long toTs;

    public synchronized boolean holdsAt(long timestamp, Predicate<byte[]> isVersion) {
        return fromTs <= timestamp && timestamp <= toTs && isVersion.test(version);
    }

    /** Records a read of the version. Versions are never used again, so it has also held between two such reads. */
    public synchronized void found(long timestamp, byte[] stored) {
        boolean isSame = toTs > 0 && Arrays.equals(version, stored);
        version = stored;
        fromTs = isSame ? Math.min(fromTs, timestamp) : timestamp;
        toTs = isSame ? Math.max(toTs, timestamp) : timestamp;
    }

    /** Records that no row of the catalog has changed in {@code (afterTs, upToTs]}. */
    public synchronized void continues(long afterTs, long upToTs) {
        if (fromTs <= afterTs && afterTs <= toTs) {
            toTs = Math.max(toTs, upToTs);
        }
    }
}
