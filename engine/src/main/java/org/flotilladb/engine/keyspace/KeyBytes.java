package org.flotilladb.engine.keyspace;

import java.util.Arrays;

/** Builds keys whose byte order is the order of the encoded values. A change here changes the stored format. Not thread-safe. */
public final class KeyBytes {
    private static final int FIRST_BYTES = 48;

    private byte[] bytes;
    private int size;

    public KeyBytes() {
        bytes = new byte[FIRST_BYTES];
    }

    public KeyBytes(byte[] prefix) {
        bytes = Arrays.copyOf(prefix, prefix.length + FIRST_BYTES);
        size = prefix.length;
    }

    public KeyBytes add(int b) {
        if (size == bytes.length) {
            bytes = Arrays.copyOf(bytes, size * 2);
        }
        bytes[size++] = (byte) b;
        return this;
    }

    /** Adds a non-negative number with a variable length: the number of bytes, then the bytes. */
    public KeyBytes addNumber(long number) {
        int count = (64 - Long.numberOfLeadingZeros(number) + 7) / 8;
        add(count);
        for (int i = count - 1; i >= 0; i--) {
            add((int) (number >>> (8 * i)));
        }
        return this;
    }

    /** The non-negative number that begins at {@code at}. */
    public static long numberAt(byte[] key, int at) {
        long number = 0;
        for (int i = 1; i <= key[at]; i++) {
            number = number << 8 | (key[at + i] & 0xff);
        }
        return number;
    }

    /** Adds a signed number: 0x80 plus or minus the number of bytes, then the bytes. */
    public KeyBytes addSigned(long number) {
        int count = signedBytes(number);
        add(signedHead(number, count));
        for (int i = count - 1; i >= 0; i--) {
            add((int) (number >>> (8 * i)));
        }
        return this;
    }

    /** A prefix and a number as by {@link #addSigned}, without a buffer: each row that a query reads needs such a key. */
    public static byte[] withSigned(byte[] prefix, long number) {
        int count = signedBytes(number);
        byte[] key = Arrays.copyOf(prefix, prefix.length + 1 + count);
        key[prefix.length] = (byte) signedHead(number, count);
        for (int i = 0; i < count; i++) {
            key[key.length - 1 - i] = (byte) (number >>> (8 * i));
        }
        return key;
    }

    private static int signedBytes(long number) {
        return (64 - Long.numberOfLeadingZeros(number < 0 ? ~number : number) + 7) / 8;
    }

    private static int signedHead(long number, int count) {
        return number < 0 ? 0x7f - count : 0x80 + count;
    }

    /** The signed number that begins at {@code at}. */
    public static long signedAt(byte[] key, int at) {
        int head = key[at] & 0xff;
        boolean negative = head < 0x80;
        int count = negative ? 0x7f - head : head - 0x80;
        long number = negative ? -1 : 0;
        for (int i = 1; i <= count; i++) {
            number = number << 8 | (key[at + i] & 0xff);
        }
        return number;
    }

    /** Whether the key ends with a signed number that begins at {@code at}. */
    public static boolean endsWithSigned(byte[] key, int at) {
        if (at >= key.length) {
            return false;
        }
        int head = key[at] & 0xff;
        int count = head < 0x80 ? 0x7f - head : head - 0x80;
        return count <= Long.BYTES && key.length == at + 1 + count;
    }

    public KeyBytes addLong(long value) {
        for (int i = 7; i >= 0; i--) {
            add((int) (value >>> (8 * i)));
        }
        return this;
    }

    public KeyBytes addAll(byte[] more) {
        for (byte b : more) {
            add(b);
        }
        return this;
    }

    public int size() {
        return size;
    }

    /** Inverts all bytes from {@code from}, for descending order. */
    public void invertFrom(int from) {
        for (int i = from; i < size; i++) {
            bytes[i] = (byte) ~bytes[i];
        }
    }

    public byte[] toBytes() {
        return Arrays.copyOf(bytes, size);
    }

    public static boolean startsWith(byte[] key, byte[] prefix) {
        return key.length >= prefix.length && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
    }

    /** The smallest key above all keys with this prefix; null when there is none. */
    public static byte[] after(byte[] prefix) {
        int end = prefix.length;
        while (end > 0 && prefix[end - 1] == (byte) 0xff) {
            end--;
        }
        if (end == 0) {
            return null;
        }
        byte[] next = Arrays.copyOf(prefix, end);
        next[end - 1]++;
        return next;
    }
}
