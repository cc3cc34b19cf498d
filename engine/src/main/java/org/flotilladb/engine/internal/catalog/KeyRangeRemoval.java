package org.flotilladb.engine.internal.catalog;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.SessionLocal;

/**
 * Deletes all keys with a prefix: a few keys one by one, many keys with one write that drops their range. A dropped
 * prefix must never be used again, so new tables and indexes receive new numbers.
 */
public final class KeyRangeRemoval {
    /** Until it is compacted, a dropped range costs the storage more than this number of deletions. */
    public static final int FEW_KEYS = 1000;

    private KeyRangeRemoval() {}

    /** Whether there are so many keys that they are dropped as a range. */
    public static boolean areMany(SessionLocal session, KeyTransaction transaction, byte[] prefix) {
        return few(session, transaction, prefix) == null;
    }

    /** The keys, or null when there are many. */
    private static List<byte[]> few(SessionLocal session, KeyTransaction transaction, byte[] prefix) {
        KeyCursor cursor = transaction.scan(prefix, KeyBytes.after(prefix), false, FEW_KEYS + 1);
        List<byte[]> keys = new ArrayList<>();
        while (cursor.next()) {
            if (keys.size() == FEW_KEYS) {
                return null;
            }
            keys.add(cursor.key());
        }
        session.checkCanceled();
        return keys;
    }

    /** Deletes all keys with the prefix. Returns whether they were dropped as a range. */
    public static boolean drop(SessionLocal session, KeyTransaction transaction, byte[] prefix) {
        transaction.makesRoom();
        if (isDropped(transaction, prefix)) {
            return true;
        }
        List<byte[]> keys = few(session, transaction, prefix);
        if (keys == null) {
            dropRange(transaction, prefix);
            return true;
        }
        keys.forEach(transaction::delete);
        return false;
    }

    public static void dropRange(KeyTransaction transaction, byte[] prefix) {
        transaction.makesRoom();
        transaction.dropRange(prefix, KeyBytes.after(prefix));
    }

    /** Whether this transaction has dropped the range. */
    public static boolean isDropped(KeyTransaction transaction, byte[] prefix) {
        return transaction.buffers(prefix) && transaction.get(prefix) != null;
    }

    /** Whether a key and its value mark a dropped range. The value is then the end of the range. */
    public static boolean isRange(byte[] key, byte[] value) {
        return Arrays.equals(KeyBytes.after(key), value);
    }
}
