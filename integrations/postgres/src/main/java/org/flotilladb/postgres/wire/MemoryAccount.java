package org.flotilladb.postgres.wire;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The heap that one connection may fill with messages, statements and portals. Beyond a small amount of its own, it draws on a
 * budget that all connections of a port share. Used by the thread of its connection.
 */
public final class MemoryAccount implements AutoCloseable {
    /** So that a greedy connection cannot stop the ordinary statements of the others. */
    private static final long OWN_BYTES = 256 << 10;

    private final AtomicLong sharedFreeBytes;
    private long usedBytes;
    private long borrowedBytes;

    public MemoryAccount(AtomicLong sharedFreeBytes) {
        this.sharedFreeBytes = sharedFreeBytes;
    }

    /** Reserves memory until {@link #release}. */
    public void keep(long sizeBytes) throws PgException {
        long moreBytes = shared(usedBytes + sizeBytes) - shared(usedBytes);
        if (moreBytes > 0 && sharedFreeBytes.addAndGet(-moreBytes) < 0) {
            sharedFreeBytes.addAndGet(moreBytes);
            throw new PgException(
                    "53200",
                    "the port lacks memory: use smaller statements and values, close statements and cursors, or raise -Xmx");
        }
        usedBytes += sizeBytes;
    }

    public void release(long sizeBytes) {
        long lessBytes = shared(usedBytes) - shared(usedBytes - sizeBytes);
        usedBytes -= sizeBytes;
        if (lessBytes > 0) {
            sharedFreeBytes.addAndGet(lessBytes);
        }
    }

    /** Reserves memory until the present message has been handled. */
    public void borrow(long sizeBytes) throws PgException {
        keep(sizeBytes);
        borrowedBytes += sizeBytes;
    }

    public long borrowedBytes() {
        return borrowedBytes;
    }

    /** Releases what was borrowed since {@link #borrowedBytes} had this value. */
    public void repayTo(long earlierBytes) {
        release(borrowedBytes - earlierBytes);
        borrowedBytes = earlierBytes;
    }

    private static long shared(long sizeBytes) {
        return Math.max(0, sizeBytes - OWN_BYTES);
    }

    @Override
    public void close() {
        borrowedBytes = 0;
        release(usedBytes);
    }
}
