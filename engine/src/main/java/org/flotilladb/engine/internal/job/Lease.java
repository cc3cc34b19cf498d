package org.flotilladb.engine.internal.job;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.LongSupplier;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * Assigns work to one process of the cluster. The owner renews the lease while it works. Another process acquires the
 * lease after it has seen the same value for the duration of the lease, measured by its own clock, so clocks need not be
 * synchronized. Two owners are possible for a short time, which the work must tolerate. Used by one thread at a time.
 */
public final class Lease {

    private static final int HEAD_BYTES = 2 * Long.BYTES;

    private final byte[] key;
    private final long owner;
    private final long durationNs;
    private final LongSupplier nanoTime;
    private long renewals;
    private byte[] seen;
    private long seenNs;

    /**
     * @param key the key of the lease in the key space
     * @param owner a unique number
     */
    public Lease(byte[] key, long owner, long durationNs, LongSupplier nanoTime) {
        this.key = key;
        this.owner = owner;
        this.durationNs = durationNs;
        this.nanoTime = nanoTime;
    }

    long owner() {
        return owner;
    }

    /** Acquires or renews the lease in a transaction. Returns false if another process owns it. */
    public boolean acquire(KeyTransaction transaction) {
        boolean isAvailable = isAvailable(transaction);
        if (isAvailable) {
            renew(transaction, new byte[0]);
        }
        return isAvailable;
    }

    /** Returns whether the lease is free, has ended, or belongs to this owner. */
    boolean isAvailable(KeyTransaction transaction) {
        byte[] stored = transaction.get(key);
        if (stored == null || isMine(stored)) {
            return true;
        }
        if (!Arrays.equals(stored, seen)) {
            seen = stored;
            seenNs = nanoTime.getAsLong();
            return false;
        }
        return nanoTime.getAsLong() - seenNs >= durationNs;
    }

    /** Writes the lease with a note for other processes. The caller has checked that this owner may have it. */
    void renew(KeyTransaction transaction, byte[] note) {
        transaction.put(
                key,
                ByteBuffer.allocate(HEAD_BYTES + note.length)
                        .putLong(owner)
                        .putLong(++renewals)
                        .put(note)
                        .array());
    }

    static byte[] note(byte[] stored) {
        return Arrays.copyOfRange(stored, HEAD_BYTES, stored.length);
    }

    /** Releases the lease in a transaction, if this process owns it. */
    public void release(KeyTransaction transaction) {
        byte[] stored = transaction.get(key);
        if (stored != null && isMine(stored)) {
            transaction.delete(key);
        }
    }

    private boolean isMine(byte[] stored) {
        return ByteBuffer.wrap(stored).getLong() == owner;
    }
}
