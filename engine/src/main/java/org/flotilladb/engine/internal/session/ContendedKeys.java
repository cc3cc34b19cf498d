package org.flotilladb.engine.internal.session;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.h2.engine.SessionLocal;

/**
 * The keys that the failed attempts of a statement in autocommit mode have needed. The next attempt locks them before it takes its
 * timestamp, and then runs like the others. See docs/internals/sql-transactions.md. Used by the thread of the session.
 */
final class ContendedKeys {
    /** A statement of one row mostly needs another row next time, like a worker of a queue, or waits for its hot row anyway. */
    private static final int CONFLICTS_OF_ONE_ROW = 4;

    private static final int GROUP_KEYS = 1024;
    private static final int MAX_READ_KEYS = 100_000;

    /** Other writers lock a row before its index entries. Another order would cause deadlocks. */
    private static final Comparator<byte[]> ROWS_FIRST =
            Comparator.comparing((byte[] key) -> !CatalogKeys.isRow(key)).thenComparing(Arrays::compareUnsigned);

    private final byte[] tables;
    private final TreeSet<byte[]> keys = new TreeSet<>(ROWS_FIRST);
    private List<Map.Entry<byte[], byte[]>> read = List.of();
    private int conflicts;

    /** The most keys that one attempt has added. */
    private int maxAdded;

    ContendedKeys(long database) {
        this.tables = CatalogKeys.tables(database);
    }

    int conflicts() {
        return conflicts;
    }

    void add(StatementTransaction.Footprint failed) {
        conflicts++;
        List<byte[]> added = failed.written().stream()
                .filter(key -> isOfTable(key) && !keys.contains(key))
                .toList();
        maxAdded = Math.max(maxAdded, added.size());
        if (keys.size() > 2 * maxAdded + GROUP_KEYS) {
            // The rows that a statement inserts may have new keys in each attempt.
            keys.clear();
        }
        keys.addAll(added);
        read = failed.read().isEmpty() ? read : failed.read();
    }

    private boolean isOfTable(byte[] key) {
        return key.length > tables.length && Arrays.equals(key, 0, tables.length, tables, 0, tables.length);
    }

    boolean areWorthLocking() {
        return conflicts >= ShortcutProbe.conflicts(CONFLICTS_OF_ONE_ROW)
                || keys.stream().limit(2).filter(CatalogKeys::isRow).count() > 1;
    }

    /** @param transaction under READ COMMITTED */
    void lock(StatementTransaction transaction, SessionLocal session) {
        Shortcut.LOCKS_FIRST.count();
        List<byte[]> all = withReadKeys(transaction);
        try {
            for (int i = 0; i < all.size(); i += GROUP_KEYS) {
                session.checkCanceled();
                lock(transaction, all.subList(i, Math.min(all.size(), i + GROUP_KEYS)));
            }
        } catch (KeySpaceException e) {
            // The statement may no longer need the key. Otherwise its commit waits, and reports the lock.
            if (e.kind() != FailureKind.LOCK_TIMEOUT) {
                throw e;
            }
        }
    }

    private List<byte[]> withReadKeys(StatementTransaction transaction) {
        TreeSet<byte[]> all = new TreeSet<>(keys);
        for (Map.Entry<byte[], byte[]> range : read) {
            if (isOfTable(range.getKey()) && isOfTable(range.getValue())) {
                KeyCursor found = transaction.scan(range.getKey(), range.getValue(), false, 0);
                while (all.size() < keys.size() + MAX_READ_KEYS && found.next()) {
                    all.add(found.key());
                }
            }
        }
        return List.copyOf(all);
    }

    /** A group waits for no lock, so it is halved until a contended key is alone. */
    private static void lock(StatementTransaction transaction, List<byte[]> group) {
        if (group.size() == 1) {
            transaction.lock(group.get(0));
            return;
        }
        try {
            transaction.beginStatement();
            transaction.lockUnchanged(group);
        } catch (KeySpaceException e) {
            if (e.kind() != FailureKind.UNCONFIRMED) {
                throw e;
            }
            lock(transaction, group.subList(0, group.size() / 2));
            lock(transaction, group.subList(group.size() / 2, group.size()));
        }
    }
}
