package org.flotilladb.engine.internal.table;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.txn.SessionTransaction;
import org.flotilladb.engine.internal.txn.StoredTable;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.h2.command.Command;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.table.Column;

/**
 * Postpones the checks of inserted rows: whether their unique keys exist, and whether their parents exist. Later it
 * makes many checks with one request for each Region. It makes them in the order of the rows, so that H2 reports the
 * same error as with immediate checks. Until then the write buffer contains the rows as keys that must not exist at the
 * commit. The table and its indexes call it. Used by the thread of the session.
 */
public final class InsertChecks {
    /** The maximum number of postponed checks. They are made when the number is reached. */
    private static final int MAX_PENDING = 4096;

    /** Or when their rows take this much of the heap. */
    private static final long MAX_PENDING_BYTES = Runtime.getRuntime().maxMemory() / 16;

    /** An index that can reject a row. */
    interface Unique {
        /** Creates the error for a row whose key exists. */
        DbException duplicate(Row row);
    }

    /** The foreign keys of a table. */
    interface Parents {
        /** Returns whether the table has foreign keys. */
        boolean any();

        /** Returns whether each row must be checked immediately, because a foreign key refers to the same table or to a temporary table. */
        boolean needImmediateCheck();

        /**
         * Calls {@code use} for each parent to which a row refers. The arguments are the key of the referenced values, and
         * the key of the parent row. The second one is null unless the foreign key refers to the row number.
         *
         * @return false if a column has a value that no parent can have
         */
        boolean forEachParent(SessionLocal session, Row row, BiConsumer<byte[], byte[]> use);
    }

    /** A table into which rows are inserted. */
    interface Target extends StoredTable {
        boolean hasInsertTrigger();

        Column[] getColumns();

        Parents references();

        /** Lets H2 check the foreign keys of an inserted row. */
        void checkReferences(SessionLocal session, Row row);
    }

    /** How long checks can be postponed. */
    public enum Scope {
        /** Not at all. */
        NONE,
        /** Until the end of the statement. */
        STATEMENT,
        /** Until the end of a batch. If a check fails, the batch runs again row by row. */
        BATCH
    }

    /** One check. A check of parents has no index and no key. */
    private record Check(Target table, Unique index, Row row, byte[] key, List<TakenSequenceValues.Range> taken) {}

    private final SessionTransaction state;
    private final KeyLocks locks;
    private final TakenSequenceValues given;
    private final List<Check> pending = new ArrayList<>();
    private long pendingBytes;
    private Scope scope = Scope.NONE;
    private boolean commitFindsDuplicates;
    /** The table into which the current statement inserts. Null if nothing is postponed. */
    private Target table;

    private Command command;
    /** The row that is being inserted. A MERGE also updates rows, whose keys are checked immediately. */
    private Row inserted;
    /** Identifies the current scope. Each scope has a new object. */
    private Object step = new Object();

    private boolean postponesReferences;
    /** Whether the statement has taken values from sequences. If it runs again, it takes other values. */
    private boolean tookValues;

    /** Such values cannot always go back to their sequence, so a row must fail before the next one takes any. */
    private boolean tookScarceValues;
    /** The committed values that were read for the current checks. Null otherwise. */
    private TreeMap<byte[], byte[]> known;

    InsertChecks(SessionTransaction state, KeyLocks locks, TakenSequenceValues given) {
        this.locks = locks;
        this.given = given;
        this.state = state;
    }

    /**
     * Lets the next statements postpone checks.
     *
     * @param commits whether the transaction commits at the end of the scope, and runs again with a narrower scope if
     *     the commit finds an existing key. The unique keys then need no check before the commit
     */
    public void allow(Scope allowed, boolean commits) {
        pending.clear();
        pendingBytes = 0;
        reset();
        scope = allowed;
        step = new Object();
        commitFindsDuplicates = commits;
        tookValues = false;
        tookScarceValues = false;
    }

    /**
     * Called before a statement takes values from sequences.
     *
     * @param scarce whether one of the sequences has so few values that a row must not take two
     */
    public void takesValues(boolean scarce) {
        if (scarce && scope == Scope.BATCH) {
            // Thrown before a value is taken. The caller then runs the rows one by one.
            throw DbException.getUnsupportedException("a batch run as one, with values of a short sequence");
        }
        tookValues = true;
        tookScarceValues |= scarce;
    }

    /** Ends the scope and drops all postponed checks. Their rows were undone. */
    public void forget() {
        allow(Scope.NONE, false);
    }

    /** Lets the second run of a MERGE postpone its checks like the first. */
    void statementRepeats(Command repeated) {
        if (table != null && command == repeated) {
            allow(Scope.STATEMENT, false);
        }
    }

    private void reset() {
        table = null;
        command = null;
        inserted = null;
    }

    /** Called at the beginning of each statement that inserts rows. */
    void begins(SessionLocal session, Target target) {
        if (scope == Scope.NONE || table != null || target.physicalId() == 0 || target.hasInsertTrigger()) {
            return;
        }
        table = target;
        command = session.getCurrentCommand();
        postponesReferences = target.references().any() && !target.references().needImmediateCheck();
    }

    /** Called before the indexes receive a new row. */
    void inserts(Row row) {
        inserted = table == null ? null : row;
    }

    /** Called after the last row of a statement. */
    void ends(SessionLocal session, Target target) {
        if (target != table) {
            return;
        }
        if (scope == Scope.STATEMENT) {
            scope = Scope.NONE;
            runPostponed(session, !commitFindsDuplicates || tookScarceValues || (tookValues && severalIndexes()));
        }
        reset();
    }

    /**
     * Returns whether rows can violate more than one unique index. One index may contain only new values of a sequence.
     */
    private boolean severalIndexes() {
        Unique first = null;
        for (Check check : pending) {
            if (check.index != null) {
                first = first == null ? check.index : first;
                if (check.index != first) {
                    return true;
                }
            }
        }
        return false;
    }

    /**
     * Returns the object that the writes of the current statement or batch share, because they are only undone
     * together. Null if other writes may come between them.
     */
    Object step(SessionLocal session) {
        return table != null && command != null && session.getCurrentCommand() == command ? step : null;
    }

    /**
     * Returns whether the current statement can postpone checks for a table. A function in the statement can run other
     * statements, which cannot.
     */
    private boolean postpones(SessionLocal session, Target target) {
        return table == target && command != null && session.getCurrentCommand() == command;
    }

    /** Postpones the check whether a key exists. Returns false if the caller must check immediately. */
    boolean postpones(
            SessionLocal session, Target target, Unique index, Row row, StatementTransaction transaction, byte[] key) {
        if (row != inserted
                || tookScarceValues
                || !postpones(session, target)
                || locks.hasFoundNewerRow()
                || transaction.buffers(key)) {
            return false;
        }
        Shortcut.POSTPONED_CHECKS.count();
        pending.add(new Check(target, index, row, key, given.soFar()));
        return true;
    }

    /** Postpones the check of a row's parents. Returns false if the caller must check immediately. */
    boolean postponesReferences(SessionLocal session, Target target, Row row) {
        if (tookScarceValues || !postpones(session, target)) {
            return false;
        }
        if (postponesReferences) {
            pending.add(new Check(target, null, row, null, given.soFar()));
        }
        pendingBytes += pending.isEmpty() ? 0 : row.getMemory();
        if (pending.size() >= ShortcutProbe.rows(MAX_PENDING) || pendingBytes >= MAX_PENDING_BYTES) {
            runPostponed(session);
        }
        return postponesReferences;
    }

    /** Called before a row is locked. Only the checks of consecutive inserts wait, so the errors of a MERGE keep their order. */
    void rowMatches(SessionLocal session, Target target) {
        if (postpones(session, target)) {
            runPostponed(session);
        }
    }

    /** Called before a statement fails. Throws the error of an earlier row if a postponed check finds one. */
    void statementFails(SessionLocal session) {
        if (scope == Scope.STATEMENT && table != null) {
            runPostponed(session);
        }
    }

    /**
     * Makes all postponed checks. Called before inserted rows are changed or removed, because the check of their key
     * would then be lost.
     */
    void runPostponed(SessionLocal session) {
        runPostponed(session, true);
    }

    /** Makes the checks of a batch before its commit, except those that the commit makes. */
    public void runPostponedOfBatch(SessionLocal session) {
        runPostponed(session, !commitFindsDuplicates);
    }

    private void runPostponed(SessionLocal session, boolean duplicates) {
        if (pending.isEmpty()) {
            return;
        }
        List<Check> all = new ArrayList<>(pending);
        pending.clear();
        pendingBytes = 0;
        if (duplicates) {
            make(session, all);
            return;
        }
        List<Check> references = new ArrayList<>();
        // The commit checks the unique keys. A statement that changes or removes the rows before checks them earlier.
        all.forEach(check -> (check.key == null ? references : pending).add(check));
        try {
            make(session, references);
        } catch (DbException e) {
            // An earlier row may have a duplicate key.
            pending.clear();
            pendingBytes = 0;
            make(session, all);
            throw e;
        }
    }

    private void make(SessionLocal session, List<Check> checks) {
        if (checks.isEmpty()) {
            return;
        }
        try {
            known = read(session, checks);
            TreeSet<byte[]> parents = new TreeSet<>(Arrays::compareUnsigned);
            for (Check check : checks) {
                if (check.key == null) {
                    checkParents(session, check, parents);
                } else if (known.get(check.key) != null) {
                    MergeRaces.check(
                            session,
                            (KeySpaceTable) check.table,
                            check.index instanceof EntryIndex,
                            check.key,
                            known.get(check.key));
                    given.failsAt(check.taken);
                    throw check.index.duplicate(check.row);
                }
            }
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        } finally {
            known = null;
        }
    }

    private TreeMap<byte[], byte[]> read(SessionLocal session, List<Check> checks) {
        StatementTransaction transaction = state.transaction(session);
        TreeSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
        TreeSet<byte[]> newKeys = new TreeSet<>(Arrays::compareUnsigned);
        // A batch that owns its transaction needs no locks: after a conflict it runs again row by row.
        boolean locksKeys = state.locksNewKeys() && !commitFindsDuplicates;
        boolean areGenerated = true;
        for (Check check : checks) {
            if (check.key != null) {
                // The row that has failed its statement is already undone, so nothing would release its lock.
                (locksKeys && transaction.buffers(check.key) ? newKeys : keys).add(check.key);
                areGenerated &= check.index instanceof RowIndex rows
                        && rows.mainColumn() >= 0
                        && given.hasTaken(check.table.getColumns()[rows.mainColumn()], check.row.getKey());
            } else {
                check.table.references().forEachParent(session, check.row, (parent, rowKey) -> {
                    if (rowKey != null && !transaction.buffers(rowKey)) {
                        keys.add(rowKey);
                    }
                });
            }
        }
        List<byte[]> list = new ArrayList<>(keys);
        List<byte[]> values = transaction.getAllCommitted(list);
        TreeMap<byte[], byte[]> result = new TreeMap<>(Arrays::compareUnsigned);
        for (int i = 0; i < list.size(); i++) {
            result.put(list.get(i), values.get(i));
        }
        List<byte[]> unlocked = List.copyOf(newKeys);
        if (!unlocked.isEmpty() && !Shortcut.LATER_LOCKS.countIf(areGenerated && transaction.lockNewLater(unlocked))) {
            result.putAll(transaction.lockNew(unlocked, locks.rowWaitMs()).existing());
        }
        return result;
    }

    /**
     * Lets H2 check the parents of a row, and throw its usual error. Skips the check if the same parents were found
     * before.
     */
    private void checkParents(SessionLocal session, Check check, TreeSet<byte[]> found) {
        List<byte[]> parents = new ArrayList<>();
        boolean possible =
                check.table.references().forEachParent(session, check.row, (parent, rowKey) -> parents.add(parent));
        if (!possible || !found.containsAll(parents)) {
            try {
                check.table.checkReferences(session, check.row);
            } catch (DbException e) {
                given.failsAt(check.taken);
                throw e;
            }
            found.addAll(parents);
        }
    }

    /** Returns the value of a key. Makes no request if the current checks have read it. */
    byte[] get(StatementTransaction transaction, byte[] key) {
        return known != null && known.containsKey(key) && !transaction.buffers(key)
                ? known.get(key)
                : transaction.get(key);
    }
}
