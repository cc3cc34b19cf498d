package org.flotilladb.engine.internal.codec;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;

/** Encodes one row. Not thread-safe. */
public final class RowWriter {
    private static final int FIRST_BYTES = 128;
    private static final int UNIT_BYTES = 2;

    private byte[] bytes = new byte[FIRST_BYTES];
    private int size;

    private void reserve(int more) {
        if (bytes.length - size < more) {
            bytes = Arrays.copyOf(bytes, Math.max(bytes.length * 2, size + more));
        }
    }

    public void write(int b) {
        reserve(1);
        bytes[size++] = (byte) b;
    }

    /** Writes a non-negative number with seven bits in each byte. */
    public void number(long value) {
        reserve(10);
        long rest = value;
        while ((rest & ~0x7fL) != 0) {
            bytes[size++] = (byte) (rest & 0x7f | 0x80);
            rest >>>= 7;
        }
        bytes[size++] = (byte) rest;
    }

    public void signed(long value) {
        number(value << 1 ^ value >> 63);
    }

    public void block(byte[] block) {
        number(block.length);
        append(block, 0, block.length);
    }

    /** Appends bytes that are encoded already. */
    public void append(byte[] source, int start, int length) {
        Objects.checkFromIndexSize(start, length, source.length);
        reserve(length);
        System.arraycopy(source, start, bytes, size, length);
        size += length;
    }

    void fixed(long value) {
        reserve(Long.BYTES);
        for (int shift = 56; shift >= 0; shift -= 8) {
            bytes[size++] = (byte) (value >>> shift);
        }
    }

    public void text(String text) {
        block(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Writes a text that UTF-8 cannot represent, as UTF-16 code units. */
    void units(String text) {
        int length = text.length();
        number((long) length * UNIT_BYTES);
        reserve(length * UNIT_BYTES);
        for (int i = 0; i < length; i++) {
            bytes[size++] = (byte) (text.charAt(i) >>> 8);
            bytes[size++] = (byte) text.charAt(i);
        }
    }

    /** Whether the text contains an unpaired surrogate. */
    static boolean isTorn(String text) {
        int length = text.length();
        for (int i = 0; i < length; i++) {
            char c = text.charAt(i);
            if (Character.isSurrogate(c)) {
                if (!Character.isHighSurrogate(c) || i + 1 == length || !Character.isLowSurrogate(text.charAt(i + 1))) {
                    return true;
                }
                i++;
            }
        }
        return false;
    }

    public int size() {
        return size;
    }

    /** The bytes so far, until the next change. */
    public ByteBuffer view() {
        return ByteBuffer.wrap(bytes, 0, size);
    }

    public void clear() {
        size = 0;
    }

    public byte[] toBytes() {
        return Arrays.copyOf(bytes, size);
    }
}
