package org.flotilladb.engine.internal.plan;

import java.util.Arrays;
import java.util.List;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.ShortcutProbe;
import org.h2.result.Row;
import org.jspecify.annotations.Nullable;

/** Rows by the hash code of their keys, in the order in which they were added. Without memory for the rows it keeps only their numbers. */
final class RowHashTable {
    static final int NONE = -1;

    private static final int FIRST_ROWS = 64;
    private static final int MAX_ROWS = 1 << 28;
    /** The hash code, the number, the reference, the link and the bucket. */
    static final int SLOT_BYTES = 28;

    private final KeptMemory memory;
    private final boolean mayDropRows;
    private int[] hashes = new int[0];
    private long[] numbers = new long[0];
    private Row @Nullable [] rows = new Row[0];
    private int[] buckets = new int[0];
    private int[] links = new int[0];
    private int size;
    private long rowBytes;

    /** @param mayDropRows whether the caller can read a row again by its number */
    RowHashTable(KeptMemory memory, boolean mayDropRows) {
        this.memory = memory;
        this.mayDropRows = mayDropRows;
    }

    /** Returns false if the memory is used up. */
    boolean add(int hash, Row row) {
        if (size == hashes.length && !grow() && !(dropRows() && grow())) {
            return false;
        }
        if (rows != null) {
            int bytes = row.getMemory();
            if (!(mayDropRows && size / 5 >= ShortcutProbe.rows(Integer.MAX_VALUE)) && memory.take(bytes)) {
                rowBytes += bytes;
                rows[size] = row;
            } else if (!dropRows()) {
                return false;
            }
        }
        hashes[size] = hash;
        numbers[size++] = row.getKey();
        return true;
    }

    private boolean grow() {
        int capacity = Math.max(FIRST_ROWS, size + size / 2);
        if (capacity > MAX_ROWS || !memory.take((long) (capacity - size) * SLOT_BYTES)) {
            return false;
        }
        hashes = Arrays.copyOf(hashes, capacity);
        numbers = Arrays.copyOf(numbers, capacity);
        rows = rows == null ? null : Arrays.copyOf(rows, capacity);
        return true;
    }

    private boolean dropRows() {
        if (!mayDropRows || rows == null) {
            return false;
        }
        Shortcut.HASHED_ROW_NUMBERS.count();
        rows = null;
        memory.giveBack(rowBytes);
        rowBytes = 0;
        return true;
    }

    /** Called after the last row. */
    void link() {
        buckets = new int[2 * Integer.highestOneBit(Math.max(1, size))];
        links = new int[size];
        Arrays.fill(buckets, NONE);
        for (int slot = size - 1; slot >= 0; slot--) {
            int bucket = bucketOf(hashes[slot]);
            links[slot] = buckets[bucket];
            buckets[bucket] = slot;
        }
    }

    private int bucketOf(int hash) {
        return (hash * 0x9E3779B9) >>> Integer.numberOfLeadingZeros(buckets.length - 1);
    }

    /** Returns the first slot with this hash code, or {@link #NONE}. */
    int first(int hash) {
        return skipOthers(buckets[bucketOf(hash)], hash);
    }

    int after(int slot) {
        return skipOthers(links[slot], hashes[slot]);
    }

    private int skipOthers(int from, int hash) {
        int slot = from;
        while (slot != NONE && hashes[slot] != hash) {
            slot = links[slot];
        }
        return slot;
    }

    /** Null if only the number is kept. */
    @Nullable
    Row row(int slot) {
        return rows == null ? null : rows[slot];
    }

    /** Adds the kept rows from a slot on, until the list has so many. */
    void addRows(int from, List<Row> list, int count) {
        for (int slot = from; rows != null && slot != NONE && list.size() < count; slot = after(slot)) {
            list.add(rows[slot]);
        }
    }

    long number(int slot) {
        return numbers[slot];
    }

    int size() {
        return size;
    }

    void release() {
        memory.giveBack(rowBytes + (long) hashes.length * SLOT_BYTES);
    }
}
