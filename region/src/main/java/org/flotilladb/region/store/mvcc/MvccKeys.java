package org.flotilladb.region.store.mvcc;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Encodes the keys of the column families. A user key is escaped (0x00 becomes 0x00 0xff) and ends with 0x00 0x00. So
 * no key is a prefix of another one, and the byte order is the order of the user keys. The suffix depends on the
 * family:
 * <ul>
 * <li>LOCK: none for an exclusive lock, the start timestamp for a shared one, 0 for the copy of a row lock
 * <li>WRITE: the inverted commit timestamp, so that newer versions come first
 * <li>ROLLBACK: the start timestamp
 * <li>DEFAULT: the inverted start timestamp
 * </ul>
 */
public final class MvccKeys {
    private static final int END_BYTES = 2;
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    /** The length of a timestamp suffix. */
    public static final int SUFFIX_BYTES = 8;

    private MvccKeys() {}

    /** The escaped key with its end marker and space for {@code extra} more bytes. */
    private static byte[] escape(byte[] key, int extra) {
        int zeros = 0;
        for (byte b : key) {
            zeros += b == 0 ? 1 : 0;
        }
        byte[] result = new byte[key.length + zeros + END_BYTES + extra];
        if (zeros == 0) {
            System.arraycopy(key, 0, result, 0, key.length);
            return result;
        }
        int at = 0;
        for (byte b : key) {
            result[at++] = b;
            if (b == 0) {
                result[at++] = (byte) 0xff;
            }
        }
        return result;
    }

    /**
     * The prefix of the key in every family. It is also the key of the exclusive lock, and the lower bound of all
     * entries of the key.
     */
    public static byte[] prefix(byte[] key) {
        return escape(key, 0);
    }

    /** The upper bound of all entries of a key with this prefix. */
    public static byte[] prefixEnd(byte[] prefix) {
        byte[] end = prefix.clone();
        end[end.length - 1] = 1;
        return end;
    }

    /** The lower bound of a range of user keys; null if {@code start} is null. */
    public static byte[] lowerBound(byte[] start) {
        return start == null ? null : prefix(start);
    }

    /** The upper bound of a range of user keys; null if {@code end} is null or empty, which means no bound. */
    public static byte[] upperBound(byte[] end) {
        return end == null || end.length == 0 ? null : prefix(end);
    }

    public static byte[] sharedLock(byte[] key, long startTs) {
        return withSuffix(key, startTs);
    }

    /** The key of the copy of a row lock. To readers it looks like that of a shared lock, which they pass. */
    public static byte[] lockCopy(byte[] key) {
        return withSuffix(key, 0);
    }

    /** Whether a key of the family LOCK is that of the copy of a row lock. */
    public static boolean isLockCopy(byte[] stored) {
        return !isExclusiveLock(stored) && suffixTs(stored) == 0;
    }

    /** The key of a version. */
    public static byte[] write(byte[] key, long commitTs) {
        return withSuffix(key, ~commitTs);
    }

    public static byte[] rollback(byte[] key, long startTs) {
        return withSuffix(key, startTs);
    }

    public static byte[] large(byte[] key, long startTs) {
        return withSuffix(key, ~startTs);
    }

    private static byte[] withSuffix(byte[] key, long suffix) {
        byte[] result = escape(key, SUFFIX_BYTES);
        putLong(result, result.length - SUFFIX_BYTES, suffix);
        return result;
    }

    /** The commit timestamp in a key of the family WRITE. */
    public static long commitTs(byte[] writeKey) {
        return ~getLong(writeKey, writeKey.length - SUFFIX_BYTES);
    }

    /** The start timestamp in a key of the family ROLLBACK or of a shared lock. */
    public static long suffixTs(byte[] key) {
        return getLong(key, key.length - SUFFIX_BYTES);
    }

    /** The user key in a key of any family. */
    public static byte[] userKey(byte[] stored) {
        return userKey(stored, prefixLength(stored));
    }

    /** Like {@link #userKey(byte[])}, for a caller that knows the {@link #prefixLength}. */
    public static byte[] userKey(byte[] stored, int prefixLength) {
        int end = prefixLength - END_BYTES;
        int escaped = 0;
        for (int i = 0; i < end; i++) {
            escaped += stored[i] == 0 ? 1 : 0;
        }
        if (escaped == 0) {
            return Arrays.copyOf(stored, end);
        }
        byte[] key = new byte[end - escaped];
        int at = 0;
        for (int i = 0; i < end; i++) {
            key[at++] = stored[i];
            if (stored[i] == 0) {
                i++;
            }
        }
        return key;
    }

    /** The length of the escaped user key, with its end marker, at the start of a stored key. */
    public static int prefixLength(byte[] stored) {
        int length = prefixLengthIfAny(stored);
        if (length < 0) {
            throw new IllegalArgumentException("a stored key of " + stored.length + " bytes has no end marker");
        }
        return length;
    }

    private static int prefixLengthIfAny(byte[] stored) {
        for (int i = 0; i + 1 < stored.length; i++) {
            if (stored[i] == 0) {
                if (stored[i + 1] == 0) {
                    return i + END_BYTES;
                }
                i++;
            }
        }
        return -1;
    }

    /** Whether a key of the family LOCK is that of an exclusive lock. */
    public static boolean isExclusiveLock(byte[] stored) {
        return prefixLength(stored) == stored.length;
    }

    /** A span with the user keys of all stored keys from the first to the last one. A key without an end marker is no bound. */
    public static KeySpan userKeys(byte[] first, byte[] last) {
        return new KeySpan(
                prefixLengthIfAny(first) < 0 ? KeySpan.ALL.start() : userKey(first),
                prefixLengthIfAny(last) < 0 ? null : KeySpan.of(userKey(last)).end());
    }

    /**
     * Whether another stored key has the same user key. {@code prefixLength} is the prefix length of {@code stored}.
     */
    public static boolean sameKey(byte[] stored, int prefixLength, byte[] other) {
        return other.length >= prefixLength && Arrays.equals(stored, 0, prefixLength, other, 0, prefixLength);
    }

    /** Like {@link #sameKey}, for two keys of the family WRITE. Adjacent keys usually differ in their last byte. */
    public static boolean isVersionOf(byte[] version, int prefixLength, byte[] other) {
        int last = Math.max(0, prefixLength - END_BYTES - 1);
        return other.length == version.length && other[last] == version[last] && sameKey(version, prefixLength, other);
    }

    static void putLong(byte[] bytes, int at, long value) {
        LONGS.set(bytes, at, value);
    }

    static long getLong(byte[] bytes, int at) {
        return (long) LONGS.get(bytes, at);
    }
}
