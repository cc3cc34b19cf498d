package org.flotilladb.engine.internal.alter;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import org.flotilladb.base.TemporaryFile;
import org.flotilladb.base.TemporarySpace;
import org.h2.api.ErrorCode;
import org.h2.message.DbException;

/**
 * Sorts the index entries of a table by their keys. What exceeds the memory goes to a temporary file in sorted parts, which are merged at
 * the end. An entry in memory is no object, because a job adds millions. Used by one thread.
 */
final class SortedEntries implements AutoCloseable {
    /** The lengths of the key and of the value. */
    private static final int HEAD_BYTES = 2 * Integer.BYTES;

    private static final int FIRST_BYTES = 1 << 16;
    private static final int MAX_READ_BYTES = 1 << 18;
    private static final int MIN_READ_BYTES = 1 << 12;

    /** A sorted word has this many bytes of a key, three bits for its further length, and the position of the entry. */
    private static final int WORD_KEY_BYTES = 4;

    private static final int POSITION_BITS = 28;

    private final int maxBytes;
    private ByteBuffer buffer = ByteBuffer.allocate(FIRST_BYTES);
    private int count;

    /** Null while all entries are in memory. */
    private TemporaryFile file;

    private final List<Part> parts = new ArrayList<>();

    SortedEntries() {
        this((int) Math.min(32 << 20, Runtime.getRuntime().maxMemory() / 16));
    }

    SortedEntries(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    void add(byte[] key, byte[] value) {
        int sizeBytes = HEAD_BYTES + key.length + value.length;
        if (count > 0 && buffer.position() + sizeBytes > maxBytes) {
            spill();
        }
        if (buffer.remaining() < sizeBytes) {
            int capacity = Math.max(buffer.position() + sizeBytes, Math.min(maxBytes, 2 * buffer.capacity()));
            buffer = ByteBuffer.allocate(capacity).put(buffer.flip());
        }
        buffer.putInt(key.length).putInt(value.length).put(key).put(value);
        count++;
    }

    private int sizeAt(int position) {
        return HEAD_BYTES + buffer.getInt(position) + buffer.getInt(position + Integer.BYTES);
    }

    private void spill() {
        try {
            file = file != null ? file : new TemporaryFile(".index", TemporarySpace.unlimited());
            parts.add(new Part(file.sizeBytes(), count));
            try (OutputStream out = new BufferedOutputStream(file.output("An index"), MAX_READ_BYTES)) {
                for (long word : sortedWords()) {
                    out.write(buffer.array(), positionOf(word), sizeAt(positionOf(word)));
                }
            }
        } catch (IOException e) {
            throw failed(e);
        }
        buffer.clear();
        count = 0;
    }

    private static DbException failed(IOException e) {
        return DbException.get(
                ErrorCode.IO_EXCEPTION_1,
                e,
                "A large index is sorted in a temporary file: make room in " + System.getProperty("java.io.tmpdir")
                        + ", or set java.io.tmpdir to another directory. " + e.getMessage());
    }

    // ---- the order in memory
    // ------------------------------------------------------------------------------------------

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

    // ---- the result
    // ---------------------------------------------------------------------------------------------------

    /** Returns all entries in the order of their keys. Nothing may be added afterwards. */
    Iterator<Map.Entry<byte[], byte[]>> sorted() {
        if (file == null) {
            return Arrays.stream(sortedWords())
                    .mapToObj(word -> entryAt(positionOf(word)))
                    .iterator();
        }
        spill();
        buffer = null;
        PriorityQueue<Part> open = new PriorityQueue<>((a, b) -> Arrays.compareUnsigned(a.key, b.key));
        for (Part part : parts) {
            part.open(Math.max(MIN_READ_BYTES, Math.min(MAX_READ_BYTES, maxBytes / parts.size())));
            open.add(part);
        }
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return !open.isEmpty();
            }

            @Override
            public Map.Entry<byte[], byte[]> next() {
                Part first = open.remove();
                Map.Entry<byte[], byte[]> entry = Map.entry(first.key, first.value);
                if (first.advance()) {
                    open.add(first);
                }
                return entry;
            }
        };
    }

    private Map.Entry<byte[], byte[]> entryAt(int position) {
        int value = position + HEAD_BYTES + buffer.getInt(position);
        return Map.entry(
                Arrays.copyOfRange(buffer.array(), position + HEAD_BYTES, value),
                Arrays.copyOfRange(buffer.array(), value, position + sizeAt(position)));
    }

    /** Sorted entries in the file; at least one. */
    private final class Part {
        private final long start;
        private final ByteBuffer head = ByteBuffer.allocate(HEAD_BYTES);
        private int left;
        private DataInputStream in;
        private byte[] key;
        private byte[] value;

        Part(long start, int count) {
            this.start = start;
            this.left = count;
        }

        void open(int bufferBytes) {
            in = new DataInputStream(new BufferedInputStream(file.input(start), bufferBytes));
            advance();
        }

        boolean advance() {
            if (left-- == 0) {
                return false;
            }
            try {
                in.readFully(head.array());
                key = new byte[head.getInt(0)];
                value = new byte[head.getInt(Integer.BYTES)];
                in.readFully(key);
                in.readFully(value);
                return true;
            } catch (IOException e) {
                throw failed(e);
            }
        }
    }

    @Override
    public void close() {
        if (file != null) {
            file.close();
        }
    }
}
