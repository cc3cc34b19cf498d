package org.flotilladb.engine.internal.table;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.catalog.TableLock;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.TransactionModes;
import org.flotilladb.engine.internal.txn.SessionTransaction;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.h2.engine.SessionLocal;
import org.h2.result.Row;
import org.h2.table.Table;

/**
 * Locks the keys that the statements of a session write. Remembers whether a lock has shown a row that is newer than
 * the reads of the statement. Used by the thread of the session.
 */
public final class KeyLocks {
    /** After a conflict, so many statements in autocommit mode lock their rows, unless they meet other writers again. */
    private static final int CONTENDED_STATEMENTS = 8;

    private static final int GROUP_KEYS = 1024;

    /** Which rows are locked together after they were read. */
    public enum Grouping {
        NONE,
        /** Those of a statement, except the first one. Most statements have no other, and should wait for its lock. */
        STATEMENT,
        /** All rows of a batch, which calls {@link #lockGroup} at its end. */
        BATCH
    }

    private final SessionTransaction state;
    private final Consumer<SessionLocal> wrote;
    private final List<TableLock> tables = new ArrayList<>();
    private int rowWaitMs = -1;
    /**
     * Whether the statement has locked a row that is newer than its reads. The index entries of this row may be newer,
     * too.
     */
    private boolean newerRowFound;

    private int contendedStatements;
    /** Whether the statement locks its row also in autocommit mode. */
    private boolean queues;

    private long writtenRows;
    /** Whether the next look-up by row number may be that of the row which the statement writes. */
    private boolean writesByKey;

    private boolean isOfUnknownParts;
    private boolean mayHaveLockingClause;
    private boolean isReading;
    /** The row that was locked with its read, or null. */
    private Row lockedRow;

    private Grouping grouping = Grouping.NONE;

    /** The keys of the rows that still need their locks. */
    private final List<byte[]> group = new ArrayList<>();

    private StatementTransaction groupTransaction;

    /** @param wrote called after a lock, which belongs to the writes that a savepoint undoes */
    KeyLocks(SessionTransaction state, Consumer<SessionLocal> wrote) {
        this.wrote = wrote;
        this.state = state;
    }

    /** Returns whether statements lock rows before they write them: in transactions of several statements. */
    static boolean locksRows(SessionLocal session) {
        return !session.getAutoCommit();
    }

    /**
     * H2 locks rows for a query only if the query is FOR UPDATE. NOWAIT and SKIP LOCKED need the locks also under
     * autocommit, and so does a locking subquery.
     */
    boolean isForUpdate(SessionLocal session) {
        RunningCommand running = RunningCommand.of(session);
        return running != null
                && (running.statement().isQuery()
                        || (isOfUnknownParts && state.schemaChange() == null && running.locksRows()));
    }

    /** Whether the statement has FOR UPDATE. All its locks may then protect the work of other connections. */
    boolean hasLockingClause(SessionLocal session) {
        RunningCommand running = RunningCommand.of(session);
        return running != null && (mayHaveLockingClause || running.isNested()) && running.locksRows();
    }

    /**
     * @param byKey whether the only condition of the statement compares a column with a value
     * @param readsOnlyItsRows whether its writes depend only on the rows that it writes. Otherwise a statement in autocommit mode must run
     *     again after a conflict, because its other reads would be older than the locked row
     * @param hasUnknownParts whether the text may run several statements, or one that is no query or write
     */
    public void statementBegins(boolean byKey, boolean readsOnlyItsRows, boolean hasUnknownParts, boolean isForUpdate) {
        mayHaveLockingClause = isForUpdate || hasUnknownParts;
        isOfUnknownParts = hasUnknownParts;
        writesByKey = byKey && grouping != Grouping.BATCH;
        isReading = false;
        lockedRow = null;
        writtenRows = 0;
        queues = readsOnlyItsRows && contendedStatements > 0;
        contendedStatements = Math.max(0, contendedStatements - 1);
    }

    /**
     * Called when another transaction has changed a row of the statement. Optimistic statements on a hot row would mostly
     * fail, so the next ones wait in the queue of its lock.
     */
    public void contended() {
        contendedStatements = writtenRows <= 1 ? CONTENDED_STATEMENTS : 0;
    }

    private boolean locksNextRow(SessionLocal session) {
        return locksRows(session)
                || Shortcut.HOT_ROW.countIf(queues && writtenRows == 0 && TransactionModes.readsCommitted(session));
    }

    /** Returns the row with its lock if the statement will write it. Otherwise returns null, and the caller reads it. */
    <T extends Table & TableRows> Row lockWithRead(SessionLocal session, T table, long number) {
        RunningCommand running = writesByKey ? RunningCommand.of(session) : null;
        boolean locks = running != null && locksNextRow(session) && running.isChanging(table);
        writesByKey = false;
        if (!locks || table.transaction(session).skipsLock()) {
            return null;
        }
        Shortcut.LOCK_WITH_READ.count();
        state.reliesOnRows(session, table);
        StatementTransaction.LockedValue found =
                table.transaction(session).lockIfPresent(table.rowKey(number), rowWaitMs);
        if (found == null) {
            return null;
        }
        wrote.accept(session);
        if (found.isNewer()) {
            foundNewerRow();
        }
        lockedRow = table.decode(session, number, found.value());
        return lockedRow;
    }

    /** Returns whether a row that H2 is about to write still needs a lock. */
    boolean needsLock(SessionLocal session, Row row, StatementTransaction tx) {
        boolean needs = row != lockedRow && locksNextRow(session);
        writesByKey = false;
        if (++writtenRows > 1 && newerRowFound && !locksRows(session) && queues) {
            // The first row is newer than the reads of the others. The statement runs again without locks.
            throw new KeySpaceException(FailureKind.CONFLICT, "another transaction has changed a row of the statement");
        }
        return needs && (hasLockingClause(session) || !Shortcut.SKIPPED_LOCK.countIf(tx.skipsLock()));
    }

    /** Sets the grouping for the next statement, which must be able to run again. */
    public void group(Grouping next) {
        grouping = next;
        group.clear();
        groupTransaction = null;
    }

    /** Returns false if the caller must lock the row now. */
    boolean locksLater(StatementTransaction tx, byte[] key) {
        if (grouping == Grouping.NONE || newerRowFound || (grouping == Grouping.STATEMENT && writtenRows <= 1)) {
            return false;
        }
        groupTransaction = tx;
        group.add(key);
        if (group.size() >= ShortcutProbe.rows(GROUP_KEYS)) {
            lockGroup();
        }
        return true;
    }

    /** Returns whether the statement has used rows that it has not locked yet. */
    public boolean hasUnlockedRows() {
        return !group.isEmpty();
    }

    /** Throws UNCONFIRMED if another transaction has locked or changed one of these rows. */
    public void lockGroup() {
        if (hasUnlockedRows()) {
            Shortcut.GROUPED_LOCKS.count();
            groupTransaction.lockUnchanged(List.copyOf(group));
            group.clear();
        }
    }

    void changeEnds() {
        if (grouping == Grouping.STATEMENT) {
            lockGroup();
        }
    }

    /** @param waitMs how long the current statement waits for the lock of a row */
    public void waitsForRows(int waitMs) {
        rowWaitMs = waitMs;
    }

    int rowWaitMs() {
        return rowWaitMs;
    }

    /** Called when the statement takes a new timestamp. Its reads are then as new as its locks. */
    void readingBegins() {
        lockGroup();
        // The second call comes from the statement of a trigger.
        writesByKey &= !isReading;
        isReading = true;
        newerRowFound = false;
    }

    /** Returns whether the statement has locked a row that is newer than its reads. */
    boolean hasFoundNewerRow() {
        return newerRowFound;
    }

    /** Called when a locked row is newer than the reads of the statement. */
    void foundNewerRow() {
        contended();
        newerRowFound = true;
    }

    /**
     * Called before an error about a duplicate key. H2 may repeat the operation within the same statement. The next
     * read must then see the row that caused the error.
     */
    void foundDuplicate() {
        if (newerRowFound) {
            state.renewTimestamp();
        }
    }

    /**
     * Returns the value of a key before an insert, or null. In a transaction of several statements, it also locks the
     * key, and waits for transactions that insert the same key.
     */
    byte[] newEntry(StatementTransaction tx, byte[] key) {
        if (!state.locksNewKeys() || tx.buffers(key)) {
            return newerRowFound && !tx.skipsLock() ? tx.lock(key) : tx.get(key);
        }
        // Other writers of these rows lock them before their index entries, too.
        lockGroup();
        StatementTransaction.NewKeys found = tx.lockNew(List.of(key), rowWaitMs);
        newerRowFound |= found.foundNewer();
        return found.existing().get(key);
    }

    /** Returns the value of an index entry that belongs to a locked row, before a write. */
    byte[] entry(StatementTransaction tx, byte[] key) {
        return newerRowFound ? tx.lock(key) : tx.get(key);
    }

    /** Called before a write to an index entry that belongs to a locked row, if its value is not needed. */
    void overwrite(StatementTransaction tx, byte[] key) {
        if (newerRowFound && !tx.skipsLock()) {
            tx.lock(key);
        }
    }

    /** Returns the locks of tables that are released at the end of the transaction. */
    List<TableLock> tables() {
        return tables;
    }

    /** Takes the locks of tables from the session whose transaction continues in this one. */
    void takeTables(KeyLocks former, SessionLocal from, SessionLocal to) {
        former.tables.forEach(table -> table.handOver(from, to));
        tables.addAll(former.tables);
        former.tables.clear();
    }

    void releaseTables(SessionLocal session) {
        if (tables.isEmpty()) {
            return;
        }
        List<TableLock> released = new ArrayList<>(tables);
        tables.clear();
        released.forEach(table -> table.release(session));
    }
}
