package org.flotilladb.region.store.txn;

import java.util.function.LongSupplier;

/** The heap for the copies of stored locks and the lists of recent versions in all Regions of a Store. Used by the loop alone. */
public final class LockMemory {
    /** A large transaction in one Region must not displace the few locks of another. */
    static final long OWN_BYTES = 64 << 10;

    private final LongSupplier maxSharedBytes;
    private long sharedBytes;

    public LockMemory(LongSupplier maxSharedBytes) {
        this.maxSharedBytes = maxSharedBytes;
    }

    /** Records the new size of a copy. Returns false if it has grown beyond the limit. */
    boolean resize(long fromBytes, long toBytes) {
        long addedBytes = Math.max(toBytes, OWN_BYTES) - Math.max(fromBytes, OWN_BYTES);
        sharedBytes += addedBytes;
        return addedBytes <= 0 || sharedBytes <= maxSharedBytes.getAsLong();
    }

    /** The same for a list of recent versions. These lists would fill any memory, so they leave half of it to the locks. */
    boolean resizeList(long fromBytes, long toBytes) {
        resize(fromBytes, toBytes);
        return toBytes <= OWN_BYTES || sharedBytes <= maxSharedBytes.getAsLong() / 2;
    }
}
