package org.flotilladb.engine.internal.catalog;

import java.util.OptionalLong;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * Allocates the row numbers of one table. Takes them from a counter in the key space, in blocks. Rows may have numbers that the counter has
 * not allocated: values of a former primary key, or explicit ones. So each block is a range in which no row is stored. Safe for many threads.
 */
public final class RowNumbers {
    private static final long FIRST_BLOCK = 256;
    private static final long MAX_BLOCK = 65_536;
    private static final long MAX_SEARCH = 1L << 62;

    /** The counter does not follow rows from this number on, because few numbers would be left. */
    private static final long TOO_HIGH = Long.MAX_VALUE - (1L << 40);

    private static final long UNCHECKED = -1;

    private final AutonomousTransactions transactions;
    private final byte[] counterKey;
    private final byte[] rowsPrefix;
    private long next = 1;
    private long end = 1;
    private long block = FIRST_BLOCK;

    /** The lowest start of the next block. */
    private long floor = Long.MIN_VALUE;

    /** The version of the catalog at which the rest of the block had no rows. */
    private long checkedAt = UNCHECKED;

    /** @param rowsPrefix null if only this counter gives numbers to the objects */
    public RowNumbers(AutonomousTransactions transactions, byte[] counterKey, byte[] rowsPrefix) {
        this.transactions = transactions;
        this.counterKey = counterKey;
        this.rowsPrefix = rowsPrefix;
    }

    /** Like {@link #next()}, for a table that may have had a primary key since the block was taken. */
    public synchronized long next(long catalogVersion) {
        if (catalogVersion > checkedAt) {
            if (next != end
                    && transactions.read(reader -> lastRow(reader, next, end).isPresent())) {
                next = end;
            }
            checkedAt = catalogVersion;
        }
        return next();
    }

    public synchronized long next() {
        if (next == end) {
            long size = block;
            next = transactions.run(transaction -> {
                byte[] stored = transaction.get(counterKey);
                long start =
                        firstUnused(transaction, Math.max(floor, stored == null ? 1 : StoredNumber.of(stored)), size);
                transaction.put(counterKey, StoredNumber.toBytes(start + size));
                return start;
            });
            end = next + size;
            floor = Long.MIN_VALUE;
            block = Math.min(MAX_BLOCK, block * 4);
        }
        return next++;
    }

    /** Returns the start of {@code size} numbers without rows. The searched range doubles, so few reads pass many consecutive rows. */
    private long firstUnused(KeyTransaction reader, long from, long size) {
        long start = from;
        for (long length = size; ; length = length < MAX_SEARCH ? length * 2 : size) {
            if (start > Long.MAX_VALUE - size) {
                // Other processes may hold blocks of lower positive numbers.
                start = Long.MIN_VALUE;
            }
            long limit = start > Long.MAX_VALUE - length ? Long.MAX_VALUE : start + length;
            start = lastRow(reader, start, limit).orElse(start - 1) + 1;
            if (limit - start >= size) {
                return start;
            }
        }
    }

    /** Returns the highest number of a row in {@code [from, to)}. */
    private OptionalLong lastRow(KeyTransaction reader, long from, long to) {
        if (rowsPrefix == null) {
            return OptionalLong.empty();
        }
        KeyCursor rows =
                reader.scan(KeyBytes.withSigned(rowsPrefix, from), KeyBytes.withSigned(rowsPrefix, to), true, 1);
        return rows.next() ? OptionalLong.of(KeyBytes.signedAt(rows.key(), rowsPrefix.length)) : OptionalLong.empty();
    }

    /** Called for a row with an explicit number. This process continues after it, as H2 does. */
    public synchronized void skip(long number) {
        if (number >= next && number < TOO_HIGH) {
            next = Math.min(end, number + 1);
            floor = Math.max(floor, number + 1);
        }
    }

    /** Called when rows were not committed. Another process may have stored their numbers, and further ones of the block. */
    synchronized void checkAgain() {
        checkedAt = UNCHECKED;
    }

    /** Moves the counter past the rows that a transaction reads, so that new rows follow them. Commits by itself. */
    public void continueAfterRows(KeyTransaction reader) {
        lastRow(reader, 1, TOO_HIGH).ifPresent(last -> {
            transactions.raise(counterKey, last + 1);
            skip(last);
        });
    }
}
