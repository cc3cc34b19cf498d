package org.flotilladb.base;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;

/** Keys with their values in one array, which it can sort. An entry is no object, because a job adds millions. Used by one thread at a time. */
final class EntryBuffer {
    /** The lengths of the key and of the value, which follow. */
    static final int HEAD_BYTES = 2 * Integer.BYTES;

    /** A sorted word has this many bytes of a key, three bits for its further length, and the position of the entry. */
    private static final int WORD_KEY_BYTES = 4;

    private static final int POSITION_BITS = 28;

    private final int maxBytes;
    private ByteBuffer buffer = ByteBuffer.allocate(0);
    private int count;

    /** @param maxBytes a single entry may be larger */
    EntryBuffer(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Returns false if there is no room. */
    boolean add(byte[] key, byte[] value) {
        int sizeBytes = HEAD_BYTES + key.length + value.length;
        if (count > 0 && buffer.position() + sizeBytes > maxBytes) {
            return false;
        }
        if (buffer.remaining() < sizeBytes) {
            int capacity = Math.max(buffer.position() + sizeBytes, Math.min(maxBytes, 2 * buffer.capacity()));
            buffer = ByteBuffer.allocate(capacity).put(buffer.flip());
        }
        buffer.putInt(key.length).putInt(value.length).put(key).put(value);
        count++;
        return true;
    }

    int count() {
        return count;
    }

    /** Writes the entries with their heads, and is empty afterwards. */
    void moveSortedTo(OutputStream out) throws IOException {
        for (long word : sortedWords()) {
            out.write(buffer.array(), positionOf(word), sizeAt(positionOf(word)));
        }
        buffer.clear();
        count = 0;
    }

    Iterator<Map.Entry<byte[], byte[]>> sorted() {
        return Arrays.stream(sortedWords())
                .mapToObj(word -> entryAt(positionOf(word)))
                .iterator();
    }

    private Map.Entry<byte[], byte[]> entryAt(int position) {
        int value = position + HEAD_BYTES + buffer.getInt(position);
        return Map.entry(
                Arrays.copyOfRange(buffer.array(), position + HEAD_BYTES, value),
                Arrays.copyOfRange(buffer.array(), value, position + sizeAt(position)));
    }

    private int sizeAt(int position) {
        return HEAD_BYTES + buffer.getInt(position) + buffer.getInt(position + Integer.BYTES);
    }

    /** The words {@code [from, to)}, whose keys have the same first bytes. */
    private record Group(int from, int to, int sharedBytes) {}

    /** Sorts by the first bytes that differ, and then each group of ties by its next bytes. Java sorts only numbers without objects. */
    private long[] sortedWords() {
        long[] words = new long[count];
        for (int i = 0, position = 0; i < count; i++, position += sizeAt(position)) {
            words[i] = position;
        }
        ArrayDeque<Group> groups = new ArrayDeque<>(count > 1 ? List.of(new Group(0, count, 0)) : List.of());
        while (!groups.isEmpty()) {
            Group group = groups.pop();
            int shared = sharedBytes(words, group);
            for (int i = group.from; i < group.to; i++) {
                words[i] = word(positionOf(words[i]), shared);
            }
            Arrays.sort(words, group.from, group.to);
            for (int from = group.from, to = from + 1; from < group.to; from = to++) {
                long tie = words[from] >>> POSITION_BITS;
                while (to < group.to && words[to] >>> POSITION_BITS == tie) {
                    to++;
                }
                if (to - from > 1 && (tie & 7) > WORD_KEY_BYTES) {
                    groups.push(new Group(from, to, shared + WORD_KEY_BYTES));
                }
            }
        }
        return words;
    }

    private int sharedBytes(long[] words, Group group) {
        byte[] bytes = buffer.array();
        int first = positionOf(words[group.from]) + HEAD_BYTES;
        int shared = buffer.getInt(first - HEAD_BYTES);
        for (int i = group.from + 1; i < group.to && shared > group.sharedBytes; i++) {
            int other = positionOf(words[i]) + HEAD_BYTES;
            shared = Math.min(shared, buffer.getInt(other - HEAD_BYTES));
            int differs = Arrays.mismatch(
                    bytes, first + group.sharedBytes, first + shared, bytes, other + group.sharedBytes, other + shared);
            shared = differs < 0 ? shared : group.sharedBytes + differs;
        }
        return shared;
    }

    private long word(int position, int sharedBytes) {
        int leftBytes = buffer.getInt(position) - sharedBytes;
        long word = 0;
        for (int i = 0; i < WORD_KEY_BYTES; i++) {
            word = word << 8 | (i < leftBytes ? buffer.get(position + HEAD_BYTES + sharedBytes + i) & 0xff : 0);
        }
        return (word << 3 | Math.min(leftBytes, WORD_KEY_BYTES + 1)) << POSITION_BITS | position;
    }

    private static int positionOf(long word) {
        return (int) (word & ((1 << POSITION_BITS) - 1));
    }
}
