package org.flotilladb.region.client.buffer;

import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.base.FailureKind;
import org.flotilladb.region.client.common.ClientException;

/**
 * Limits the memory that the open transactions of one client use for buffered writes, for each transaction and in
 * total. Thread-safe.
 */
public final class TransactionMemory {
    private static final long DEFAULT_MAX_BYTES = 256L << 20;

    private final AtomicLong reservedBytes = new AtomicLong();
    private volatile long maxTransactionBytes = DEFAULT_MAX_BYTES;
    private volatile long maxBytes = 2 * DEFAULT_MAX_BYTES;

    public TransactionMemory() {}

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
     * @throws ClientException of kind TOO_LARGE above the limit
     */
    void check(long transactionBytes) {
        if (transactionBytes > maxTransactionBytes) {
            throw new ClientException(
                    FailureKind.TOO_LARGE,
                    "The transaction is too large: with this row it would hold " + megabytes(transactionBytes)
                            + ", and the limit is " + megabytes(maxTransactionBytes)
                            + ". Roll it back, and commit more often or raise MAX_TRANSACTION_BYTES.");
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
