package org.flotilladb.region.client.buffer;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongConsumer;
import org.flotilladb.proto.MutationKind;

/**
 * The writes of a transaction in the order of the calls, packed into large blocks: a record uses little more memory
 * than its key and value. The position of a record is a number that increases from record to record. Each record refers
 * to the previous record of its key. Not thread-safe.
 */
final class WriteLog {
    /** The position that means no record. */
    static final long NO_RECORD = -1;

    private static final int POSITION_BITS = 18;
    /** G1 allocates arrays of half a region or more as humongous objects, which wastes memory. */
    private static final int BLOCK_BYTES = 1 << POSITION_BITS;

    private static final int FIRST_BLOCK_BYTES = 512;

    private static final int KIND = 0x0f;
    private static final int HAS_VALUE = 0x10;
    private static final int HAS_TIMESTAMP = 0x20;
    private static final int HAS_PREVIOUS = 0x40;
    /** The flags, the length of the key and the length of the value. */
    private static final int HEADER_BYTES = 1 + 2 * Integer.BYTES;

    /**
     * Blocks, each filled up to its buffer position. Only a block with a single large record may be longer than
     * {@link #BLOCK_BYTES}.
     */
    private final List<ByteBuffer> blocks = new ArrayList<>();

    /** The position after the last record; 0 for an empty log. */
    long end() {
        if (blocks.isEmpty()) {
            return 0;
        }
        long last = blocks.size() - 1L;
        return (last << POSITION_BITS)
                + Math.min(BLOCK_BYTES, blocks.get((int) last).position());
    }

    /** Appends a record and returns its position. The value may be null. */
    long append(MutationKind kind, byte[] key, byte[] value, long forUpdateTs, long previous) {
        int flags = kind.getNumber()
                | (value != null ? HAS_VALUE : 0)
                | (forUpdateTs != 0 ? HAS_TIMESTAMP : 0)
                | (previous != NO_RECORD ? HAS_PREVIOUS : 0);
        int valueBytes = value == null ? 0 : value.length;
        ByteBuffer block = blockFor(Math.addExact(fieldsBytes(flags) + key.length, valueBytes));
        final long position = (blocks.size() - 1L << POSITION_BITS) + block.position();
        block.put((byte) flags).putInt(key.length).putInt(valueBytes);
        if (forUpdateTs != 0) {
            block.putLong(forUpdateTs);
        }
        if (previous != NO_RECORD) {
            block.putLong(previous);
        }
        block.put(key);
        if (value != null) {
            block.put(value);
        }
        return position;
    }

    private ByteBuffer blockFor(int bytes) {
        int last = blocks.size() - 1;
        if (last >= 0
                && blocks.get(last).remaining() >= bytes
                && blocks.get(last).position() < BLOCK_BYTES) {
            return blocks.get(last);
        }
        int usual = Math.min(BLOCK_BYTES, FIRST_BLOCK_BYTES << Math.min(blocks.size(), POSITION_BITS));
        ByteBuffer block = ByteBuffer.allocate(Math.max(usual, bytes));
        blocks.add(block);
        return block;
    }

    private static int fieldsBytes(int flags) {
        return HEADER_BYTES
                + ((flags & HAS_TIMESTAMP) != 0 ? Long.BYTES : 0)
                + ((flags & HAS_PREVIOUS) != 0 ? Long.BYTES : 0);
    }

    private ByteBuffer block(long position) {
        return blocks.get((int) (position >>> POSITION_BITS));
    }

    private static int at(long position) {
        return (int) (position & BLOCK_BYTES - 1);
    }

    MutationKind kind(long position) {
        return MutationKind.forNumber(block(position).get(at(position)) & KIND);
    }

    long forUpdateTs(long position) {
        ByteBuffer block = block(position);
        int at = at(position);
        return (block.get(at) & HAS_TIMESTAMP) != 0 ? block.getLong(at + HEADER_BYTES) : 0;
    }

    /** The previous record of the same key, or {@link #NO_RECORD}. */
    long previous(long position) {
        ByteBuffer block = block(position);
        int at = at(position);
        int flags = block.get(at);
        return (flags & HAS_PREVIOUS) != 0 ? block.getLong(at + fieldsBytes(flags) - Long.BYTES) : NO_RECORD;
    }

    byte[] key(long position) {
        ByteBuffer block = block(position);
        int from = at(position) + fieldsBytes(block.get(at(position)));
        return Arrays.copyOfRange(block.array(), from, from + block.getInt(at(position) + 1));
    }

    /** The length of the key plus the length of the value. */
    int sizeBytes(long position) {
        ByteBuffer block = block(position);
        return block.getInt(at(position) + 1) + block.getInt(at(position) + 1 + Integer.BYTES);
    }

    /** A copy of the value, or null. */
    byte[] value(long position) {
        ByteBuffer block = block(position);
        int at = at(position);
        int flags = block.get(at);
        if ((flags & HAS_VALUE) == 0) {
            return null;
        }
        int from = at + fieldsBytes(flags) + block.getInt(at + 1);
        return Arrays.copyOfRange(block.array(), from, from + block.getInt(at + 1 + Integer.BYTES));
    }

    /** Compares a record's key with another. */
    int compareKey(long position, byte[] key) {
        ByteBuffer block = block(position);
        int from = at(position) + fieldsBytes(block.get(at(position)));
        return Arrays.compareUnsigned(block.array(), from, from + block.getInt(at(position) + 1), key, 0, key.length);
    }

    /**
     * Removes all records from a position on, newest first. Passes each position to {@code removed} before the removal.
     */
    void removeFrom(long end, LongConsumer removed) {
        while (end() > end) {
            int last = blocks.size() - 1;
            ByteBuffer block = blocks.get(last);
            int from = last > end >>> POSITION_BITS ? 0 : at(end);
            long[] positions = positionsFrom(last, from);
            for (int i = positions.length - 1; i >= 0; i--) {
                removed.accept(positions[i]);
            }
            block.position(from);
            if (from == 0) {
                blocks.remove(last);
            }
        }
    }

    /** Replaces a timestamp other than 0 in the records from a position on. */
    void replaceTimestamp(long from, long oldTs, long newTs) {
        int first = (int) (from >>> POSITION_BITS);
        for (int number = first; number < blocks.size(); number++) {
            for (long position : positionsFrom(number, number == first ? at(from) : 0)) {
                if (forUpdateTs(position) == oldTs) {
                    block(position).putLong(at(position) + HEADER_BYTES, newTs);
                }
            }
        }
    }

    private long[] positionsFrom(int number, int from) {
        ByteBuffer block = blocks.get(number);
        long[] positions = new long[16];
        int count = 0;
        int at = from;
        while (at < block.position()) {
            if (count == positions.length) {
                positions = Arrays.copyOf(positions, count * 2);
            }
            positions[count++] = ((long) number << POSITION_BITS) + at;
            at += fieldsBytes(block.get(at)) + sizeBytes(positions[count - 1]);
        }
        return Arrays.copyOf(positions, count);
    }

    void clear() {
        blocks.clear();
    }
}
