package org.flotilladb.engine.internal.txn;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.flotilladb.engine.internal.catalog.DdlStatement;
import org.flotilladb.engine.internal.catalog.SchemaChange;
import org.flotilladb.engine.internal.catalog.SmallTable;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.jspecify.annotations.Nullable;

/**
 * The fences and table locks that the {@link DdlStatement#isUnfenced unfenced attempt} of a DDL statement has left out. They would fail or stop the
 * writers of the tables, so they are taken only when the statement is about to commit a change.
 *
 * <p>The statement has read all these tables at one timestamp. If they have the same rows behind the fences, it has done what it would
 * have done there. Otherwise it runs again. Used by the thread of the session.
 */
final class DeferredFences {
    private final long databaseId;
    private final Set<Long> tables = new TreeSet<>();

    /** Each takes the lock of a table in this process, or ends the unfenced attempt if it would have to wait. */
    private final Map<Long, Runnable> locks = new TreeMap<>();

    DeferredFences(long databaseId) {
        this.databaseId = databaseId;
    }

    boolean isEmpty() {
        return tables.isEmpty();
    }

    boolean contains(long table) {
        return tables.contains(table);
    }

    void add(long table) {
        tables.add(table);
    }

    void addLock(long table, Runnable lock) {
        locks.putIfAbsent(table, lock);
    }

    /** Raises the fences, or throws so that the statement runs again with them. */
    void raise(DdlStatement statement, SchemaChange change, StatementTransaction keys, int waitMs) {
        List<SmallTable> read = readRows(keys);
        if (read == null) {
            throw statement.runFenced();
        }
        locks.values().forEach(Runnable::run);
        byte[] lockedKey = change.fenceUnlessLocked(tables, waitMs);
        if (lockedKey != null) {
            throw statement.waitFor(lockedKey);
        }
        keys.beginStatement();
        if (!read.equals(readRows(keys))) {
            throw statement.runFenced();
        }
    }

    /** Returns null if a table is too large for the comparison. */
    private @Nullable List<SmallTable> readRows(StatementTransaction keys) {
        List<SmallTable> found = new ArrayList<>();
        for (long table : tables) {
            SmallTable rows = SmallTable.read(keys, databaseId, table);
            if (rows == null) {
                return null;
            }
            found.add(rows);
        }
        return found;
    }
}
