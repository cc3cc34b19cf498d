package org.flotilladb.engine.internal.alter;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.LongStream;

/**
 * Collects the index entries of many rows, and writes them in key order. A transaction then reaches one Region or few, and its keys
 * are neighbors in the Store. Used by one thread.
 */
final class SortedEntries {
    private static final long MAX_BYTES =
            Math.min(32 << 20, Runtime.getRuntime().maxMemory() / 16);

    /** Two offsets, and the place in the order. */
    private static final int ENTRY_OVERHEAD_BYTES = 16;

    private static final int HEAD_BYTES = 4;
    private static final int LENGTH_BITS = 3;
    private static final int NUMBER_BITS = 28;

    /** A part of the order whose keys are equal in their first bytes. */
    private record Tie(int from, int to, int equalBytes) {}

    /** Each key, followed by its value. Objects for the entries would take twice the memory. */
    private byte[] bytes = new byte[1 << 10];

    /** Where each key and each value starts, and where the last one ends. */
    private int[] offsets = new int[1 << 6];

    private int size;

    /** The numbers of the entries, each below the head of its key. */
    private long[] order = new long[0];

    void add(byte[] key, byte[] value) {
        append(2 * size, key);
        append(2 * size + 1, value);
        size++;
    }

    private void append(int part, byte[] added) {
        int end = offsets[part] + added.length;
        if (end > bytes.length) {
            bytes = Arrays.copyOf(bytes, end + end / 2);
        }
        if (part + 1 == offsets.length) {
            offsets = Arrays.copyOf(offsets, part + part / 2);
        }
        System.arraycopy(added, 0, bytes, offsets[part], added.length);
        offsets[part + 1] = end;
    }

    boolean isFull() {
        return offsets[2 * size] + (long) size * ENTRY_OVERHEAD_BYTES >= MAX_BYTES;
    }

    int size() {
        return size;
    }

    /** Sorts numbers that contain a few bytes of each key, and then each tie by its next bytes. */
    void sort() {
        order = LongStream.range(0, size).toArray();
        ArrayDeque<Tie> ties = new ArrayDeque<>(List.of(new Tie(0, size, 0)));
        while (!ties.isEmpty()) {
            Tie tie = ties.pop();
            for (int i = tie.from; i < tie.to; i++) {
                order[i] = head(numberAt(i), tie.equalBytes) << NUMBER_BITS | numberAt(i);
            }
            Arrays.sort(order, tie.from, tie.to);
            for (int from = tie.from, to = from; from < tie.to; from = to) {
                long head = order[from] >>> NUMBER_BITS;
                while (to < tie.to && order[to] >>> NUMBER_BITS == head) {
                    to++;
                }
                if (to - from > 1 && head % (1 << LENGTH_BITS) == HEAD_BYTES) {
                    ties.push(new Tie(from, to, tie.equalBytes + HEAD_BYTES));
                }
            }
        }
    }

    private int numberAt(int position) {
        return (int) (order[position] % (1 << NUMBER_BITS));
    }

    /** The next bytes of a key, and how many it has. So a key is below a longer one that continues with zeros. */
    private long head(int number, int skippedBytes) {
        int start = offsets[2 * number] + skippedBytes;
        int length = Math.min(HEAD_BYTES, offsets[2 * number + 1] - start);
        long head = 0;
        for (int i = 0; i < HEAD_BYTES; i++) {
            head = head << Byte.SIZE | (i < length ? bytes[start + i] & 0xff : 0);
        }
        return head << LENGTH_BITS | length;
    }

    private byte[] part(int part) {
        return Arrays.copyOfRange(bytes, offsets[part], offsets[part + 1]);
    }

    /** Passes on the entries of one transaction, and returns the position of the next one. */
    int write(BiConsumer<byte[], byte[]> target, int from, int maxKeys) {
        int next = from;
        for (long totalBytes = 0; next < size && next - from < maxKeys && totalBytes < KeyBatch.MAX_BYTES; next++) {
            byte[] key = part(2 * numberAt(next));
            byte[] value = part(2 * numberAt(next) + 1);
            target.accept(key, value);
            totalBytes += key.length + value.length;
        }
        return next;
    }
}
