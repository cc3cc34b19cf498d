package org.flotilladb.region.store.mvcc;

import com.google.protobuf.ByteString;
import java.util.Arrays;

/** A committed version in the family WRITE: kind and flag, start timestamp, inline value. */
public final class WriteRecord {
    /** Longer values are stored in the family DEFAULT. */
    public static final int MAX_INLINE_BYTES = 1024;

    private static final int PUT = 0;
    private static final int DELETE = 1;
    private static final int LOCK = 2;
    private static final int LARGE_PUT = 3;
    private static final int DROP = 4;
    private static final int HEADER_BYTES = 9;

    private WriteRecord() {}

    /** A version with an inline value. */
    public static byte[] put(long startTs, byte[] value) {
        byte[] bytes = putWithRoom(startTs, value.length);
        System.arraycopy(value, 0, bytes, HEADER_BYTES, value.length);
        return bytes;
    }

    /** Like {@link #put}. The caller copies the value to the end. */
    static byte[] putWithRoom(long startTs, int valueBytes) {
        return header(PUT, startTs, valueBytes);
    }

    /** A version with its value in the family DEFAULT. */
    public static byte[] largePut(long startTs) {
        return header(LARGE_PUT, startTs, 0);
    }

    public static byte[] delete(long startTs) {
        return header(DELETE, startTs, 0);
    }

    /** A version that drops all keys from this one up to {@code end}, exclusive. The end is stored as the value. */
    public static byte[] drop(long startTs, byte[] end) {
        byte[] bytes = put(startTs, end);
        bytes[0] = DROP;
        return bytes;
    }

    /**
     * A version that only locked the key.
     *
     * @param changedTs the commit timestamp of the newest version before it that changed the key, or 0. A row that is
     *     locked often has thousands of such versions, and readers skip all of them at once.
     */
    public static byte[] lock(long startTs, long changedTs) {
        byte[] bytes = header(LOCK, startTs, Long.BYTES);
        MvccKeys.putLong(bytes, HEADER_BYTES, changedTs);
        return bytes;
    }

    /**
     * Like {@link #lock(long, long)}, for callers without this information. Readers then continue with the next older
     * version.
     */
    public static byte[] lock(long startTs) {
        return header(LOCK, startTs, 0);
    }

    /** Whether a version that only locked the key contains the timestamp of the last change. */
    static boolean hasChangedTs(byte[] lock) {
        return lock.length > HEADER_BYTES;
    }

    /**
     * Where a reader continues after a version that only locked the key.
     *
     * @param commitTs the commit timestamp of this version
     * @return a timestamp; no version between it and this one has changed the key. 0 if no version has ever changed it
     */
    public static long changedTs(byte[] lock, long commitTs) {
        return hasChangedTs(lock) ? MvccKeys.getLong(lock, HEADER_BYTES) : Math.max(0, commitTs - 1);
    }

    private static byte[] header(int kind, long startTs, int extra) {
        byte[] bytes = new byte[HEADER_BYTES + extra];
        bytes[0] = (byte) kind;
        MvccKeys.putLong(bytes, 1, startTs);
        return bytes;
    }

    public static long startTs(byte[] record) {
        return MvccKeys.getLong(record, 1);
    }

    public static boolean isLock(byte[] record) {
        return record[0] == LOCK;
    }

    public static boolean isDelete(byte[] record) {
        return record[0] == DELETE;
    }

    /** Like {@link #isDelete(byte[])}, for a record inside an array. */
    public static boolean isDelete(byte[] bytes, int from) {
        return bytes[from] == DELETE;
    }

    /** Like {@link #isDelete(byte[])}, without a copy. */
    public static boolean isDelete(ByteString record) {
        return !record.isEmpty() && record.byteAt(0) == DELETE;
    }

    /** Whether the version drops a range that starts at its key. The value is the end of the range. */
    public static boolean isDrop(byte[] record) {
        return record[0] == DROP;
    }

    /** Like {@link #isDrop(byte[])}, without a copy. */
    public static boolean isDrop(ByteString record) {
        return !record.isEmpty() && record.byteAt(0) == DROP;
    }

    /** Whether the value is in the family DEFAULT. */
    public static boolean isLarge(byte[] record) {
        return record[0] == LARGE_PUT;
    }

    /** The value of a record inside an array, or null if it is in the family DEFAULT. */
    public static byte[] inlineValue(byte[] bytes, int from, int to) {
        return bytes[from] == LARGE_PUT ? null : Arrays.copyOfRange(bytes, from + HEADER_BYTES, to);
    }

    /** The inline value. */
    public static byte[] value(byte[] record) {
        return Arrays.copyOfRange(record, HEADER_BYTES, record.length);
    }
}
