package org.flotilladb.region.store.blocks;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * A {@link BlockRow} at an offset of an array. It consists of: flags, the commit timestamp, the lengths of the key and the version, the
 * key without the prefix of its block, and the version. The write batch and the lock version follow if the row has them.
 */
final class PackedRow {
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

    private static final int LOCKED = 1;
    /** Each length is an int instead of a byte. */
    private static final int WIDE = 2;

    private static final int HAS_BATCH = 4;
    /** Its timestamp, a byte with its length, and the version. */
    private static final int HAS_LOCK_VERSION = 8;

    private static final int COMMIT_TS_AT = 1;
    private static final int LENGTHS_AT = COMMIT_TS_AT + Long.BYTES;

    private PackedRow() {}

    // ---- writes ----------------------------------------------------------------------------------------------------

    static int sizeBytes(BlockRow row, int prefixLength) {
        return LENGTHS_AT
                + (isWide(row, prefixLength) ? 2 * Integer.BYTES : 2)
                + (row.key().length - prefixLength)
                + row.version().length
                + (row.batch() == 0 ? 0 : Long.BYTES)
                + (row.lockVersion().length == 0 ? 0 : Long.BYTES + 1 + row.lockVersion().length);
    }

    private static boolean isWide(BlockRow row, int prefixLength) {
        return Math.max(row.key().length - prefixLength, row.version().length) > 0xff;
    }

    /** Returns the end of the row. */
    static int write(BlockRow row, int prefixLength, byte[] bytes, int at) {
        bytes[at] = (byte) ((row.isLocked() ? LOCKED : 0)
                | (isWide(row, prefixLength) ? WIDE : 0)
                | (row.batch() == 0 ? 0 : HAS_BATCH)
                | (row.lockVersion().length == 0 ? 0 : HAS_LOCK_VERSION));
        LONGS.set(bytes, at + COMMIT_TS_AT, row.commitTs());
        setLength(bytes, at, 0, row.key().length - prefixLength);
        setLength(bytes, at, 1, row.version().length);
        int end = append(row.version(), 0, bytes, append(row.key(), prefixLength, bytes, keyAt(bytes, at)));
        if (has(HAS_BATCH, bytes, at)) {
            LONGS.set(bytes, end, row.batch());
            end += Long.BYTES;
        }
        if (has(HAS_LOCK_VERSION, bytes, at)) {
            LONGS.set(bytes, end, row.lockTs());
            bytes[end + Long.BYTES] = (byte) row.lockVersion().length;
            end = append(row.lockVersion(), 0, bytes, end + Long.BYTES + 1);
        }
        return end;
    }

    private static int append(byte[] part, int from, byte[] bytes, int at) {
        System.arraycopy(part, from, bytes, at, part.length - from);
        return at + part.length - from;
    }

    /** Copies a row to a block whose prefix is longer by some bytes. Returns the end of the copy. */
    static int copy(byte[] source, int from, int droppedBytes, byte[] bytes, int at) {
        int headerBytes = keyAt(source, from) - from;
        int restBytes = sizeBytes(source, from) - headerBytes - droppedBytes;
        System.arraycopy(source, from, bytes, at, headerBytes);
        System.arraycopy(source, from + headerBytes + droppedBytes, bytes, at + headerBytes, restBytes);
        setLength(bytes, at, 0, length(source, from, 0) - droppedBytes);
        return at + headerBytes + restBytes;
    }

    private static void setLength(byte[] bytes, int at, int which, int length) {
        if (has(WIDE, bytes, at)) {
            INTS.set(bytes, at + LENGTHS_AT + which * Integer.BYTES, length);
        } else {
            bytes[at + LENGTHS_AT + which] = (byte) length;
        }
    }

    // ---- reads -----------------------------------------------------------------------------------------------------

    static BlockRow read(byte[] key, byte[] bytes, int at) {
        int lockAt = lockVersionAt(bytes, at);
        boolean hasLockVersion = has(HAS_LOCK_VERSION, bytes, at);
        return new BlockRow(
                key,
                commitTs(bytes, at),
                version(bytes, at),
                hasLockVersion ? (long) LONGS.get(bytes, lockAt) : 0,
                hasLockVersion
                        ? Arrays.copyOfRange(bytes, lockAt + Long.BYTES + 1, at + sizeBytes(bytes, at))
                        : BlockRow.NONE,
                isLocked(bytes, at),
                batch(bytes, at));
    }

    static int sizeBytes(byte[] bytes, int at) {
        int lockAt = lockVersionAt(bytes, at);
        return lockAt
                - at
                + (has(HAS_LOCK_VERSION, bytes, at) ? Long.BYTES + 1 + (bytes[lockAt + Long.BYTES] & 0xff) : 0);
    }

    static boolean isLocked(byte[] bytes, int at) {
        return has(LOCKED, bytes, at);
    }

    static long commitTs(byte[] bytes, int at) {
        return (long) LONGS.get(bytes, at + COMMIT_TS_AT);
    }

    static long batch(byte[] bytes, int at) {
        return has(HAS_BATCH, bytes, at) ? (long) LONGS.get(bytes, versionEnd(bytes, at)) : 0;
    }

    static byte[] version(byte[] bytes, int at) {
        return Arrays.copyOfRange(bytes, keyEnd(bytes, at), versionEnd(bytes, at));
    }

    static int keyAt(byte[] bytes, int at) {
        return at + LENGTHS_AT + (has(WIDE, bytes, at) ? 2 * Integer.BYTES : 2);
    }

    /** Here the version begins. */
    static int keyEnd(byte[] bytes, int at) {
        return keyAt(bytes, at) + length(bytes, at, 0);
    }

    static int versionEnd(byte[] bytes, int at) {
        return keyEnd(bytes, at) + length(bytes, at, 1);
    }

    private static int lockVersionAt(byte[] bytes, int at) {
        return versionEnd(bytes, at) + (has(HAS_BATCH, bytes, at) ? Long.BYTES : 0);
    }

    private static int length(byte[] bytes, int at, int which) {
        return has(WIDE, bytes, at)
                ? (int) INTS.get(bytes, at + LENGTHS_AT + which * Integer.BYTES)
                : bytes[at + LENGTHS_AT + which] & 0xff;
    }

    private static boolean has(int flag, byte[] bytes, int at) {
        return (bytes[at] & flag) != 0;
    }
}
