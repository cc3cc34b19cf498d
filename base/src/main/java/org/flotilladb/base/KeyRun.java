package org.flotilladb.base;

import java.util.Arrays;

/**
 * Ascending keys with their values in one array, as a load sends them and the log stores them. Each key has three parts: how many bytes it
 * shares with the key before it, its other bytes after their number, and its value after its length. The numbers are varints. See "Sorted
 * runs" in docs/internals/transactions.md. Used by one thread at a time.
 */
public final class KeyRun {
    /** The limit of {@link #sizeBytes}. Shared bytes take no room in the array, but each replica has to write them. */
    public static final int MAX_BYTES = 16 << 20;

    /** In two phases, the lock of each key has the primary key of its transaction. Up to this size, that adds little. */
    public static final int MAX_PRIMARY_BYTES = 256;

    /** What a Store adds to a key and its value, mostly two timestamps. */
    private static final int OVERHEAD_BYTES = 20;

    private static final int MAX_VARINT_BYTES = 5;

    private byte[] packed;
    private int packedBytes;
    private byte[] firstKey = {};
    private byte[] lastKey = {};
    private int count;
    private long sizeBytes;

    /** @param expectedBytes the first size of the array */
    public KeyRun(int expectedBytes) {
        this.packed = new byte[expectedBytes];
    }

    /** What a key and its value add to {@link #sizeBytes}. */
    public static long sizeOf(byte[] key, byte[] value) {
        return (long) OVERHEAD_BYTES + key.length + value.length;
    }

    /** Whether this key may be the next one. */
    public boolean endsBefore(byte[] key) {
        return count == 0 || Arrays.compareUnsigned(lastKey, key) < 0;
    }

    /** @param key above all earlier ones. The caller must not change it afterwards */
    public void add(byte[] key, byte[] value) {
        if (!endsBefore(key)) {
            throw new IllegalArgumentException("the keys of a run must ascend");
        }
        int shared = count == 0 ? 0 : Arrays.mismatch(lastKey, key);
        int maxEnd = packedBytes + 3 * MAX_VARINT_BYTES + key.length - shared + value.length;
        if (maxEnd > packed.length) {
            packed = Arrays.copyOf(packed, Math.max(maxEnd, 2 * packed.length));
        }
        writeNumber(shared);
        writeBytes(key, shared);
        writeBytes(value, 0);
        firstKey = count++ == 0 ? key : firstKey;
        lastKey = key;
        sizeBytes += sizeOf(key, value);
    }

    private void writeBytes(byte[] bytes, int from) {
        writeNumber(bytes.length - from);
        System.arraycopy(bytes, from, packed, packedBytes, bytes.length - from);
        packedBytes += bytes.length - from;
    }

    private void writeNumber(int number) {
        int rest = number;
        for (; rest >= 0x80; rest >>>= 7) {
            packed[packedBytes++] = (byte) (rest | 0x80);
        }
        packed[packedBytes++] = (byte) rest;
    }

    public int count() {
        return count;
    }

    /** About the size of the stored keys and values. */
    public long sizeBytes() {
        return sizeBytes;
    }

    public byte[] firstKey() {
        return firstKey;
    }

    public byte[] lastKey() {
        return lastKey;
    }

    public byte[] toBytes() {
        return Arrays.copyOf(packed, packedBytes);
    }

    public Reader reader() {
        return new Reader(packed, packedBytes);
    }

    /**
     * Checks an array from another process, and returns its last key.
     *
     * @throws IllegalArgumentException unless it is a run within {@link #MAX_BYTES} that begins with this key
     */
    public static byte[] checkedLastKey(byte[] packed, byte[] firstKey) {
        Reader run = new Reader(packed);
        require(run.next() && Arrays.equals(run.key(), firstKey), "it does not begin with its key");
        long sizeBytes = 0;
        do {
            sizeBytes += OVERHEAD_BYTES + run.keyLength + run.valueLength;
            require(sizeBytes <= MAX_BYTES, "it is too large");
        } while (run.next());
        return run.key();
    }

    private static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new IllegalArgumentException(otherwise);
        }
    }

    /** Passes the keys of a run without an object for each. */
    public static final class Reader {
        private final byte[] packed;
        private final int end;
        private int position;
        private byte[] key = new byte[64];
        private int keyLength;
        private int valueLength;

        public Reader(byte[] packed) {
            this(packed, packed.length);
        }

        private Reader(byte[] packed, int end) {
            this.packed = packed;
            this.end = end;
        }

        /** @throws IllegalArgumentException if the array is no run */
        public boolean next() {
            if (position == end) {
                return false;
            }
            boolean isFirst = position == 0;
            int shared = readNumber();
            int others = readLength();
            require(shared <= keyLength, "a key shares more bytes than the one before has");
            require(
                    isFirst || Arrays.compareUnsigned(key, shared, keyLength, packed, position, position + others) < 0,
                    "its keys do not ascend");
            keyLength = shared + others;
            key = keyLength <= key.length ? key : Arrays.copyOf(key, 2 * keyLength);
            System.arraycopy(packed, position, key, shared, others);
            position += others;
            valueLength = readLength();
            position += valueLength;
            return true;
        }

        private int readLength() {
            int length = readNumber();
            require(length <= end - position, "it ends within a key or a value");
            return length;
        }

        private int readNumber() {
            int number = 0;
            for (int shift = 0; ; shift += 7) {
                require(position < end && shift < 28, "it has an invalid length");
                byte part = packed[position++];
                number |= (part & 0x7f) << shift;
                if (part >= 0) {
                    return number;
                }
            }
        }

        public byte[] key() {
            return Arrays.copyOf(key, keyLength);
        }

        public int valueLength() {
            return valueLength;
        }

        public byte[] value() {
            return Arrays.copyOfRange(packed, position - valueLength, position);
        }

        /** Copies the value to the end of an array. */
        public byte[] valueAtEndOf(byte[] target) {
            System.arraycopy(packed, position - valueLength, target, target.length - valueLength, valueLength);
            return target;
        }
    }
}
