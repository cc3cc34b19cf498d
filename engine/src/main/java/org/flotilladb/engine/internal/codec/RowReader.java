package org.flotilladb.engine.internal.codec;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Decodes a row that {@link RowWriter} has encoded. Not thread-safe. */
public final class RowReader {
    private static final int MAX_HASHED_BYTES = 4096;
    private static final long HASH_FACTOR = 0x9E3779B97F4A7C15L;

    private final byte[] bytes;
    private int at;

    public RowReader(byte[] bytes) {
        this.bytes = bytes;
    }

    public int position() {
        return at;
    }

    public void moveTo(int position) {
        at = position;
    }

    int size() {
        return bytes.length;
    }

    /**
     * A hash of the bytes from {@code start} to the present position. For long values it covers the first bytes and the
     * length.
     */
    public long hashFrom(int start) {
        long hash = at - start;
        int end = Math.min(at, start + MAX_HASHED_BYTES);
        for (int i = start; i < end; i++) {
            hash = (hash ^ bytes[i]) * HASH_FACTOR;
            hash ^= hash >>> 32;
        }
        return hash;
    }

    boolean hasSameBytes(RowReader other) {
        return Arrays.equals(bytes, other.bytes);
    }

    int first() {
        return bytes[0] & 0xff;
    }

    /** The next byte, without moving. */
    public int peek() {
        return bytes[at] & 0xff;
    }

    public int next() {
        return bytes[at++] & 0xff;
    }

    void skip(int count) {
        at += count;
    }

    public long number() {
        byte first = bytes[at++];
        if (first >= 0) {
            return first;
        }
        long value = first & 0x7f;
        int shift = 7;
        while (true) {
            byte b = bytes[at++];
            value |= (long) (b & 0x7f) << shift;
            if (b >= 0) {
                return value;
            }
            shift += 7;
        }
    }

    public long signed() {
        long value = number();
        return value >>> 1 ^ -(value & 1);
    }

    /** Reads the number of elements that follow. Each has at least one byte, so a larger number is invalid. */
    public int count() {
        long count = number();
        if (count < 0 || count > bytes.length - at) {
            throw new IndexOutOfBoundsException("the row ends within a value of length " + count);
        }
        return (int) count;
    }

    public byte[] block() {
        int length = count();
        at += length;
        return Arrays.copyOfRange(bytes, at - length, at);
    }

    /** Reads a block of one to eight bytes as a signed number. */
    public long shortBlock() {
        int end = count() + at;
        long value = bytes[at++];
        while (at < end) {
            value = value << 8 | next();
        }
        return value;
    }

    void skipBlock() {
        int length = count();
        at += length;
    }

    public String text() {
        int length = count();
        at += length;
        return new String(bytes, at - length, length, StandardCharsets.UTF_8);
    }

    String units() {
        char[] units = new char[count() / 2];
        for (int i = 0; i < units.length; i++) {
            units[i] = (char) (next() << 8 | next());
        }
        return new String(units);
    }

    long fixed() {
        long value = 0;
        for (int i = 0; i < Long.BYTES; i++) {
            value = value << 8 | next();
        }
        return value;
    }
}
