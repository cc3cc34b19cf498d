package org.flotilladb.region.client.buffer;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.TemporarySpace;
import org.flotilladb.region.client.common.ClientException;

/**
 * Limits the memory that the open transactions of one client use for their writes and locks, for each transaction and in total. A
 * transaction avoids the limit: its writes move to temporary files, and it takes fewer locks. Thread-safe.
 */
public final class TransactionMemory {
    private static final long DEFAULT_MAX_BYTES = 256L << 20;

    /** A larger heap is of more use to the application. */
    private static final long MAX_RECENT_BYTES = 256L << 20;

    private static final long MAX_RUN_BYTES = 2L << 20;

    private final AtomicLong reservedBytes = new AtomicLong();
    private volatile long maxTransactionBytes = DEFAULT_MAX_BYTES;
    private volatile long maxBytes = 2 * DEFAULT_MAX_BYTES;

    /** Null if writes stay on the heap. */
    private volatile TemporarySpace temporarySpace;

    public TransactionMemory() {}

    /** Lets future writes move to temporary files; null keeps them on the heap. */
    public void spillTo(TemporarySpace space) {
        temporarySpace = space;
    }

    /** Null if writes stay on the heap. */
    public TemporarySpace temporarySpace() {
        return temporarySpace;
    }

    /** With the default limit, the writes of a transaction have a 16th of the heap. */
    boolean allowsWrites(long writtenBytes) {
        return allows(writtenBytes, Math.min(MAX_RECENT_BYTES, maxTransactionBytes / 16 * 3));
    }

    /** With the default limit, the locks of a transaction have a sixth of the heap. */
    boolean allowsLocks(long lockBytes) {
        return allows(lockBytes, maxTransactionBytes / 2);
    }

    /** A commit has several runs on their way, each as objects and as an array. With the default limit, one has a 192nd of the heap. */
    long runBytes() {
        return Math.min(MAX_RUN_BYTES, maxTransactionBytes / 64);
    }

    /** Many large transactions each get less than their share. */
    private boolean allows(long bytes, long shareBytes) {
        return bytes < shareBytes && (bytes < shareBytes / 8 || reservedBytes.get() < maxBytes / 4 * 3);
    }

    /**
     * Sets the limits for future writes.
     *
     * @param transactionBytes for the keys, values and index of one transaction
     * @param allBytes for all open transactions together
     */
    public void limit(long transactionBytes, long allBytes) {
        maxTransactionBytes = transactionBytes;
        maxBytes = allBytes;
    }

    /**
     * Checks the size of one transaction before a write.
     *
     * @param noFiles why the transaction has no temporary file, or null
     * @throws ClientException of kind TOO_LARGE above the limit
     */
    void check(long transactionBytes, IOException noFiles) {
        if (transactionBytes > maxTransactionBytes) {
            throw new ClientException(
                    FailureKind.TOO_LARGE,
                    "The transaction is too large: with this row it would hold " + megabytes(transactionBytes)
                            + ", and the limit is " + megabytes(maxTransactionBytes)
                            + ". Roll it back, and commit more often or raise MAX_TRANSACTION_BYTES."
                            + (noFiles == null ? "" : " " + temporarySpace.describe(noFiles)));
        }
    }

    /**
     * Reserves memory for a transaction.
     *
     * @throws ClientException of kind TOO_LARGE if all transactions together exceed the limit
     */
    void take(long bytes) {
        long now = reservedBytes.addAndGet(bytes);
        if (now > maxBytes) {
            reservedBytes.addAndGet(-bytes);
            throw new ClientException(
                    FailureKind.TOO_LARGE,
                    "The open transactions of this process hold " + megabytes(now - bytes)
                            + " together, and the limit is " + megabytes(maxBytes)
                            + ". Roll it back, and run fewer large transactions concurrently or commit more often.");
        }
    }

    void giveBack(long bytes) {
        reservedBytes.addAndGet(-bytes);
    }

    /** The reserved memory in bytes. */
    long takenBytes() {
        return reservedBytes.get();
    }

    private static String megabytes(long bytes) {
        long tenths = bytes * 10 >> 20;
        return tenths / 10 + "." + tenths % 10 + " MB";
    }
}
