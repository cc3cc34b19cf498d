package org.flotilladb.engine.internal.txn;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.internal.catalog.DdlGate;
import org.flotilladb.engine.internal.catalog.DdlStatement;
import org.flotilladb.engine.internal.catalog.MirrorVersion;
import org.flotilladb.engine.internal.catalog.NewestReadState;
import org.flotilladb.engine.internal.catalog.SchemaChange;
import org.flotilladb.engine.internal.catalog.StatementPass;
import org.flotilladb.engine.internal.catalog.TableNumbers;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.h2.H2CallContext;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.SavepointPositions;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.h2.TransactionModes;
import org.flotilladb.engine.internal.statistics.LiveStatistics;
import org.flotilladb.engine.internal.statistics.RowCounts;
import org.flotilladb.engine.keyspace.CommitGate;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.Staleness;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.flotilladb.engine.keyspace.TransactionMode;
import org.flotilladb.engine.keyspace.TransactionObserver;
import org.h2.command.Command;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.mvstore.tx.Transaction;
import org.jspecify.annotations.Nullable;

/**
 * Owns the transaction on the key space of one session of H2. Used by the thread of the session, except {@link #abandon}.
 *
 * <ul>
 * <li>It begins when H2's transaction first uses a table, and ends with it. {@link Phase} has the two exceptions.
 * <li>If H2 rolls back to a savepoint, {@link SavepointPositions} tells how many writes are left. The next access undoes the others.
 * <li>Each access to a table passes {@link SchemaCheck}, unless the transaction has locked the catalog ({@link DdlTransaction}).
 * </ul>
 */
public abstract class SessionTransaction {
    private enum Phase {
        NONE,
        /** A transaction has a timestamp, and no table has used it. The next statement may continue with it. */
        PREPARED,
        /** The same, and it has locked the catalog for a DDL statement. */
        PREPARED_FOR_DDL,
        OPEN,
        /** The writes of one row are in progress, so the savepoints do not know them yet. */
        WRITING,
        /** H2 has committed within a DDL statement. The transaction continues with H2's next one, or ends with the statement. */
        HELD;

        boolean mayBecome(Phase next) {
            return switch (next) {
                case NONE -> true;
                case PREPARED, PREPARED_FOR_DDL -> this == NONE;
                case OPEN -> this != NONE;
                case WRITING -> this == OPEN || this == WRITING;
                case HELD -> this == OPEN;
            };
        }
    }

    /** When the statements of a transaction take a timestamp. */
    private enum Reads {
        /** Only the first one. */
        SNAPSHOT,
        EACH_STATEMENT
    }

    /** When a statement takes its timestamp. */
    public enum Timestamp {
        AT_BEGIN,
        /** With its first read, lock or commit. */
        AT_ACCESS,
        /** With its first lock or its commit. */
        LATE
    }

    private final MirrorVersion catalogVersion;
    private final SavepointPositions marks;
    private final TableNumbers tableNumbers;
    private final SchemaCheck schema;
    private final NewestReadState newest;
    private final StatementPass pass;
    private RowCounts rowCounts = new RowCounts();
    private Staleness staleness = new Staleness();

    private @Nullable CommitGate gate;

    /** Null for the sessions that H2 opens for itself. */
    private @Nullable TransactionObserver observer;

    private Phase phase = Phase.NONE;
    /** Null in the phase NONE. */
    private @Nullable StatementTransaction keys;
    /** The transaction of H2 to which {@link #keys} belongs. */
    private @Nullable Transaction h2Transaction;

    /** A transaction of H2 that has outlived its transaction on the key space, and still reports its end. */
    private @Nullable Transaction stillWatched;

    /** Null unless the transaction has locked the catalog. */
    private @Nullable DdlTransaction catalog;

    private Reads reads = Reads.EACH_STATEMENT;
    /** Whether the transaction ends with its statement, because of autocommit. */
    private boolean single;
    /** Whether the next access begins a statement. */
    private boolean statementIsDue = true;
    /** The items of a batch have the same command, and share a timestamp. */
    private @Nullable Command lastCommand;

    /** Whether a result still reads. Null during a statement. */
    private @Nullable BooleanSupplier lazyResults;

    private long commits;

    private Timestamp nextTimestamp = Timestamp.AT_BEGIN;

    /** The transaction in which the statement has deferred its timestamp, also after its end. */
    private @Nullable StatementTransaction deferred;

    /** The result of {@link StatementTransaction#rollbackUnnoticed}, until it runs. Guarded by this. */
    private @Nullable Runnable notice;

    protected SessionTransaction(MirrorVersion catalogVersion, SavepointPositions marks, TableNumbers tableNumbers) {
        this.catalogVersion = catalogVersion;
        this.marks = marks;
        this.tableNumbers = tableNumbers;
        this.schema = new SchemaCheck(catalogVersion);
        this.newest = new NewestReadState(catalogVersion);
        this.pass = new StatementPass(catalogVersion);
    }

    /** Makes H2 call {@link #transactionEnds} at the end of its present transaction. */
    protected abstract void watchEnd(SessionLocal session);

    /** Called when a statement begins to read, also one of a function or trigger. */
    protected abstract void readingBegins();

    /** How long the running statement waits for a locked row. The lock of a migration tool waits as long for a DDL statement. */
    protected abstract int rowWaitMs();

    /** Releases the locks of tables in this process. */
    protected abstract void releaseTables(SessionLocal session);

    /** Called before the commit of a change of the catalog. Throws if the new catalog would not load.
     * Returns the names of the users that it drops. */
    protected abstract List<String> catalogCommits(StatementTransaction transaction, SchemaChange change);

    /** Offers the mirror to the other sessions of this process, after the commit of a DDL statement. */
    protected abstract void publishMirror();

    /** Returns the version for which the session has connected. The mirror may have been renewed since. */
    public MirrorVersion catalogVersion() {
        return catalogVersion;
    }

    public SavepointPositions marks() {
        return marks;
    }

    private void enter(Phase next) {
        assert phase.mayBecome(next) : phase + " cannot become " + next;
        phase = next;
        if (next == Phase.NONE) {
            keys = null;
        }
    }

    public boolean inTransaction() {
        return phase == Phase.OPEN || phase == Phase.WRITING || phase == Phase.HELD;
    }

    private boolean isPrepared() {
        return phase == Phase.PREPARED || phase == Phase.PREPARED_FOR_DDL;
    }

    private StatementTransaction keys() {
        return Objects.requireNonNull(keys, "no transaction");
    }

    /** Returns whether the transaction has writes or locks. */
    public boolean hasWrites() {
        StatementTransaction open = keys;
        return open != null && inTransaction() && open.hasWrites();
    }

    /** See {@link StatementTransaction#rest}. */
    public void rest(BooleanSupplier isReading) {
        lazyResults = isReading;
        StatementTransaction open = keys;
        if (open != null && inTransaction()) {
            open.rest(isReading);
        }
    }

    public void wake() {
        lazyResults = null;
        StatementTransaction open = keys;
        if (open != null) {
            open.wake();
        }
    }

    /** Returns whether new keys are locked before the insert. A DDL statement needs no locks, because it has fenced the table. */
    public boolean locksNewKeys() {
        return !single && catalog == null;
    }

    /** Returns how the current statement reads the newest versions. */
    public NewestReadState newest() {
        return newest;
    }

    /** Ends a statement that could read the newest versions. Returns whether it has read them. */
    public boolean endNewest() {
        return newest.end(inTransaction() ? keys : null);
    }

    /** Returns how the current statement has passed the gate of the mirror. */
    public StatementPass pass() {
        return pass;
    }

    /** Returns the DDL statement of the current transaction, or null. */
    public @Nullable SchemaChange schemaChange() {
        return catalog == null ? null : catalog.change();
    }

    /** Returns the pass of a DDL statement that has changed nothing so far, and can let open transactions continue. */
    public DdlGate.@Nullable Pass mayStepAside() {
        return pass.runsExclusively() && (catalog == null || !catalog.hasChanges()) ? pass.ofGate() : null;
    }

    /** Returns how old the rows may be that queries of the session read. */
    public Staleness staleness() {
        return staleness;
    }

    /** Called when a session moves to this mirror. */
    public void takeStaleness(Staleness ofSession) {
        staleness = ofSession;
    }

    public void observeWith(TransactionObserver ofSession) {
        observer = ofSession;
    }

    /** The id in FLOTILLA.SESSIONS, or 0. */
    public long sessionId() {
        return observer == null ? 0 : observer.sessionId();
    }

    /** Lets the locks of FOR UPDATE in the application of this session protect a transaction. */
    public void joinApplication(StatementTransaction transaction) {
        if (gate == null) {
            transaction.joinApplication();
        } else {
            gate.joinApplication(transaction);
        }
    }

    /** See {@link StatementTransaction#secureLocks}. */
    public void secureLocks() {
        if (inTransaction()) {
            keys().secureLocks();
        }
    }

    private void use(StatementTransaction begun) {
        keys = begun;
        joinApplication(begun);
        if (observer != null) {
            observer.begins(begun);
        }
    }

    private void reportEnd(StatementTransaction ended) {
        if (observer != null) {
            observer.ended(ended);
        }
    }

    public void useGate(@Nullable CommitGate ofSession) {
        gate = ofSession;
    }

    /** Returns the numbers of the tables that the transaction creates and drops. */
    public TableNumbers tableNumbers() {
        return tableNumbers;
    }

    /** Returns how many transactions with writes the session has committed. Includes those with an unknown outcome. */
    public long commits() {
        return commits;
    }

    // ---- the beginning of a statement -------------------------------------------------------------------------------

    /** Makes the next access see everything that is committed now. */
    public void renewTimestamp() {
        statementIsDue = true;
    }

    /** Takes a timestamp for the next statement, if no transaction is open. */
    public void prepare(SessionLocal session) {
        if (phase == Phase.NONE) {
            beginKeys(session);
        }
        if (isPrepared()) {
            schema.timestampFollows();
            keys().beginStatement();
            start(keys());
        }
    }

    /** Returns the transaction in which the next statement runs, or null if it has none yet. */
    public @Nullable StatementTransaction upcoming() {
        return keys;
    }

    /** Prepares another transaction for a statement in autocommit mode. It takes its timestamp after it has locked keys. */
    public void prepareWithLocks(SessionLocal session, Consumer<StatementTransaction> locker) {
        startOver(session);
        dropPrepared();
        TransactionMode mode = TransactionModes.of(session, staleness);
        beginKeys(new TransactionMode(
                TransactionMode.Isolation.READ_COMMITTED, mode.explicit(), mode.lockTimeoutMs(), mode.staleness()));
        locker.accept(keys());
        prepare(session);
        keys().keepSnapshot(mode.isolation());
    }

    private void beginKeys(SessionLocal session) {
        beginKeys(TransactionModes.of(session, staleness));
    }

    private void beginKeys(TransactionMode mode) {
        StatementTransaction begun = catalogVersion.keySpace().begin(mode);
        use(begun);
        enter(Phase.PREPARED);
        if (gate != null) {
            gate.begins(begun);
        }
    }

    /** Sets when the next statement takes its timestamp. {@link #confirm} and {@link #attemptEnds} must follow. */
    public void takeTimestamp(Timestamp when) {
        nextTimestamp = when;
    }

    private void start(StatementTransaction tx) {
        Timestamp when = nextTimestamp;
        nextTimestamp = Timestamp.AT_BEGIN;
        if (when != Timestamp.AT_BEGIN) {
            // Also if the call is cancelled.
            deferred = tx;
            tx.deferTimestamp(Shortcut.LATE_TIMESTAMP.countIf(when == Timestamp.LATE));
        }
        tx.start();
    }

    /** Takes the timestamp of the statement if it is still missing. Throws UNCONFIRMED if the statement must run again. */
    public void confirm() {
        if (deferred != null) {
            deferred.confirm();
        }
    }

    /** Like {@link #confirm}, after the last read and write of the statement. That may need no request. */
    protected void confirmAtEnd() {
        if (deferred != null
                && !Shortcut.SELECTED_ROW.countIf(deferred.confirmBySelectedRow(catalogVersion::isNewestNow))) {
            deferred.confirm();
        }
    }

    /** Whether the transaction ends with its statement. */
    protected boolean isSingle() {
        return single;
    }

    /** Called after each attempt to run a statement. Returns false if it has never received its timestamp. */
    public boolean attemptEnds() {
        boolean isConfirmed = deferred == null || !deferred.dropUnconfirmed();
        if (!isConfirmed) {
            schema.writesUndone();
        }
        deferred = null;
        nextTimestamp = Timestamp.AT_BEGIN;
        return isConfirmed;
    }

    /** Ends a transaction whose only statement was undone, so that it can run on a newer mirror. H2 keeps its savepoints. */
    public void startOver(SessionLocal session) {
        if (inTransaction()) {
            stillWatched = h2Transaction;
            end(session, false);
        }
    }

    /** Sets the transaction of the next DDL statement, which has locked the catalog. */
    public void prepareDdl(StatementTransaction locked) {
        if (inTransaction()) {
            throw new IllegalStateException("a DDL statement begins within a transaction");
        }
        dropPrepared();
        use(locked);
        enter(Phase.PREPARED_FOR_DDL);
    }

    /** Returns whether the mirror is as new as the timestamp of the prepared transaction. */
    public boolean current() {
        return schema.isMirrorCurrent(keys());
    }

    /** Returns whether the prepared transaction may use these tables, although the mirror is not {@link #current}. */
    public boolean areUnaffected(List<Long> tables) {
        return schema.areUnaffected(tables, keys());
    }

    /** See {@link SchemaCheck#checkRights}. */
    public void checkRights(SessionLocal session) {
        if (catalog == null) {
            schema.checkRights(session.getUser(), reads == Reads.SNAPSHOT);
        }
    }

    /** Rolls back the prepared transaction if no table has used it. */
    public void dropPrepared() {
        if (isPrepared()) {
            abandon();
        }
    }

    // ---- access -----------------------------------------------------------------------------------------------------

    /** Returns the transaction for reads and writes that belong to no table. Begins it if necessary. */
    public StatementTransaction transaction(SessionLocal session) {
        StatementTransaction tx = begun(session);
        if (newest.awaitsTable()) {
            throw new KeySpaceException(RemoteReadReason.LOCKING);
        }
        return tx;
    }

    /** Returns the transaction for reads and writes of a table. Throws if the definition of the table has changed. */
    public StatementTransaction transaction(SessionLocal session, StoredTable table) {
        StatementTransaction tx = begun(session);
        if (newest.awaitsTable()) {
            schema.newestRead();
            newest.read(tx, table.physicalId(), table.prefix());
        }
        schema.checkRead(session.getUser(), table, reads == Reads.SNAPSHOT && catalog == null);
        if (TransactionModes.isolation(session) == TransactionMode.Isolation.SERIALIZABLE) {
            schema.dependOn(table, tx);
        }
        return tx;
    }

    private StatementTransaction begun(SessionLocal session) {
        Phase before = phase;
        boolean isFirst = !inTransaction();
        if (isFirst) {
            begin(session);
        } else if (phase != Phase.WRITING) {
            if (phase == Phase.HELD) {
                follow(session);
            }
            trim();
        }
        RunningCommand running = RunningCommand.of(session);
        boolean isOther =
                running != null && running.beginsToRead() && (running.isNested() || running.command() != lastCommand);
        if (statementIsDue || isOther) {
            // Functions and triggers share the timestamp of a single statement, and the snapshot of the newest
            // versions.
            boolean readsAnew =
                    catalog != null ? catalog.deferred().isEmpty() : statementIsDue || (!single && !newest.isAllowed());
            statementIsDue = false;
            if (running != null && !running.isNested()) {
                lastCommand = running.command();
            }
            rowCounts.separate();
            readingBegins();
            if (readsAnew) {
                statementReads(isFirst, isFirst && before != Phase.NONE);
            }
        }
        return keys();
    }

    /** Takes a timestamp for the statement, unless it has one, and checks whether the mirror fits it. */
    private void statementReads(boolean isFirst, boolean hasTimestamp) {
        StatementTransaction tx = keys();
        if (newest.isAllowed() && catalog == null) {
            tx.beginStatement();
            newest.awaitTable();
            return;
        }
        boolean takesTimestamp = isFirst || reads == Reads.EACH_STATEMENT;
        if (!hasTimestamp) {
            confirm();
            if (takesTimestamp) {
                schema.timestampFollows();
            }
            tx.beginStatement();
        }
        if (takesTimestamp && catalog == null) {
            start(tx);
            schema.statementReads(tx);
        }
    }

    private void begin(SessionLocal session) {
        schema.transactionBegins();
        reads = phase == Phase.PREPARED_FOR_DDL || TransactionModes.readsCommitted(session)
                ? Reads.EACH_STATEMENT
                : Reads.SNAPSHOT;
        if (phase == Phase.NONE) {
            beginKeys(session);
        }
        single = session.getAutoCommit();
        statementIsDue = true;
        catalog = null;
        marks.begin();
        follow(session);
        if (lazyResults != null && lazyResults.getAsBoolean()) {
            // A lazy result begins its transaction with its first row, and no statement ends after that.
            keys().rest(lazyResults);
        }
    }

    private void follow(SessionLocal session) {
        h2Transaction = session.getTransaction();
        enter(Phase.OPEN);
        if (h2Transaction != stillWatched) {
            watchEnd(session);
        }
        stillWatched = null;
    }

    // ---- writes -----------------------------------------------------------------------------------------------------

    /**
     * Called before rows are locked until the end of the transaction. A DDL statement that drops or copies the rows does not wait for these
     * locks, so the commit checks the fence of the table.
     */
    public void reliesOnRows(SessionLocal session, StoredTable table) {
        if (table.physicalId() == 0 || schema.isWriteChecked(table) || fences(table)) {
            return;
        }
        schema.checkWrite(
                table,
                transaction(session, table),
                Math.max(session.getLockTimeout(), rowWaitMs()),
                () -> releaseTables(session));
    }

    /** Called before several writes to a table that belong together. {@link #wrote} or {@link #failed} ends them. */
    protected void writesBegin(SessionLocal session, StoredTable table) {
        transaction(session, table);
        reliesOnRows(session, table);
        enter(Phase.WRITING);
    }

    private void writesEnd() {
        if (phase == Phase.WRITING) {
            enter(Phase.OPEN);
        }
    }

    /**
     * Called after writes. Records the position in the write buffer in the undo log of H2.
     *
     * @param step see {@link SavepointPositions#wrote}
     */
    protected void wrote(SessionLocal session, @Nullable Object step) {
        writesEnd();
        marks.wrote(session, keys().mark(), step);
    }

    /** Counts the entries of H2's undo log, and the memory of a statement, against the limit of the transaction. */
    protected void countMemory(long statementBytes) {
        keys().countOtherMemory(marks.sizeBytes() + statementBytes);
    }

    /** Undoes the writes after a position in the write buffer, because one of them has failed. */
    public void failed(long mark) {
        writesEnd();
        if (inTransaction() && keys().mark() > mark) {
            keys().rollbackTo(mark);
            schema.writesUndone();
        }
    }

    /**
     * Counts written rows for the statistics of a table. The counts are undone with the writes.
     *
     * @param rows how many rows the table has gained, or lost if negative
     * @param changed how many rows were written
     */
    public void countRows(LiveStatistics table, long rows, long changed) {
        if (observer != null) {
            observer.wroteRows(changed);
        }
        rowCounts.changed(table, rows, changed, inTransaction() ? keys().mark() : 0);
    }

    /** Undoes the writes that H2 has rolled back. */
    protected void trim() {
        StatementTransaction tx = keys();
        if (tx.mark() == 0) {
            return;
        }
        long mark = marks.end(catalog == null ? 0 : catalog.heldMark());
        if (mark >= tx.mark()) {
            return;
        }
        tx.rollbackTo(mark);
        if (!marks.areMany()) {
            tx.countOtherMemory(0);
        }
        schema.writesUndone();
        tableNumbers.undone();
        rowCounts.undoTo(mark);
        if (catalog != null) {
            catalog.rolledBackTo(mark);
        }
    }

    // ---- DDL statements ---------------------------------------------------------------------------------------------

    /** Locks the catalog until the end of the transaction. Throws if the mirror does not show its newest version. */
    public void lockCatalog(SessionLocal session) {
        locked(session);
    }

    private DdlTransaction locked(SessionLocal session) {
        StatementTransaction tx = transaction(session);
        if (catalog != null) {
            return catalog;
        }
        if (reads == Reads.SNAPSHOT && !tx.hasWrites()) {
            // A DDL statement reads the newest versions.
            tx.rollback();
            tx = catalogVersion.keySpace().begin(TransactionModes.ofDdl(session));
            use(tx);
            reads = Reads.EACH_STATEMENT;
        }
        if (pass.ddl() != null && catalogVersion.isSpoiled()) {
            throw new KeySpaceException(
                    FailureKind.STALE_SCHEMA, "a DDL statement has failed since this transaction began");
        }
        long version = StoredNumber.of(tx.lock(CatalogKeys.catalogVersion(catalogVersion.databaseId())));
        wrote(session, null);
        DdlTransaction begun = new DdlTransaction(catalogVersion, tableNumbers, version);
        catalog = begun;
        // The statement must read everything that was committed before it got the lock.
        tx.beginStatement();
        return begun;
    }

    /** Called before each change of the catalog. */
    public void changeCatalog(SessionLocal session) {
        if (pass.ddl() != null) {
            pass.ddl().changesCatalog();
        }
        locked(session).changes(keys());
    }

    /** Keeps all other transactions from writing a table, before a DDL statement reads or removes its rows. */
    public void fence(SessionLocal session, StoredTable table) {
        if (fences(table)) {
            return;
        }
        if (catalogVersion.isSpoiled(table.physicalId())) {
            throw SchemaCheck.stale(table);
        }
        DdlTransaction ddl = locked(session);
        ddl.fence(table.physicalId(), pass.ddl(), session.getLockTimeout());
        // All tables with deferred fences are read at one timestamp.
        if (ddl.deferred().isEmpty()) {
            keys().beginStatement();
        }
    }

    /** Returns whether the statement is an unfenced attempt that has left out the fence of a table. */
    public boolean defersFences() {
        return catalog != null && !catalog.deferred().isEmpty();
    }

    /** Lets an unfenced attempt take the lock of a table in this process only together with its fence. */
    public void deferLock(SessionLocal session, StoredTable table, Runnable lock) {
        locked(session).deferred().addLock(table.physicalId(), lock);
    }

    /**
     * Called when H2 has begun a DDL statement and not completed it.
     *
     * @param isPart whether another DDL statement has caused it, and may still succeed
     */
    public void definitionFailed(boolean isPart) {
        DdlStatement ddl = pass.ddl();
        // Without a pass, the engine runs the statement itself: to copy a temporary table.
        if (pass.ofGate() == null || (ddl != null && ddl.onlyLooks())) {
            return;
        }
        if (catalog == null) {
            catalogVersion.spoil(Set.of());
        } else {
            catalog.statementFailed(isPart);
        }
    }

    /** Returns whether the DDL statement of this session has fenced a table. */
    public boolean fences(StoredTable table) {
        return table.physicalId() != 0 && catalog != null && catalog.fences(table.physicalId());
    }

    /** Retires the mirror when the current DDL statement has committed. */
    public void retireMirrorAtEnd() {
        if (catalog != null) {
            catalog.outdatesMirror();
        }
    }

    // ---- moving to another mirror -----------------------------------------------------------------------------------

    /** Returns whether all that the open transaction has done is in the key space, and not in H2's session. */
    public boolean isMovable(SessionLocal session) {
        return catalog == null && !session.isLazyQueryExecution() && !H2Sessions.hasWrittenTemporaryTable(session);
    }

    protected boolean readsSnapshot() {
        return reads == Reads.SNAPSHOT;
    }

    /**
     * Continues the open transaction of a session on another mirror, between two of its statements.
     *
     * @param to the session of this object, which has no transaction
     * @return false if that is not possible; the transaction then stays with its session
     */
    protected boolean takeTransaction(SessionTransaction former, SessionLocal from, SessionLocal to) {
        former.trim();
        if (!schema.continueFrom(former.schema, former.keys(), former.reads == Reads.SNAPSHOT)) {
            return false;
        }
        synchronized (former) {
            keys = former.keys();
            former.enter(Phase.NONE);
        }
        reads = former.reads;
        single = false;
        rowCounts = former.rowCounts;
        former.rowCounts = new RowCounts();
        enter(Phase.PREPARED);
        marks.begin();
        follow(to);
        marks.takeSavepoints(former.marks, from, to, keys().mark());
        return true;
    }

    // ---- the end of a transaction -----------------------------------------------------------------------------------

    /** Called when H2 commits or rolls back the transaction of the session. */
    public void transactionEnds(SessionLocal session) {
        if (!inTransaction()) {
            return;
        }
        writesEnd();
        trim();
        boolean commit = session.getTransaction() == h2Transaction;
        // DDL statements of H2 that copy a table commit several times. The key space must get all changes or none.
        if (commit
                && catalog != null
                && session != session.getDatabase().getSystemSession()
                && H2CallContext.inside()) {
            enter(Phase.HELD);
            catalog.hold(keys().mark());
            h2Transaction = null;
            marks.leaveH2Transaction();
            return;
        }
        end(session, commit);
    }

    /** Called after each statement. Ends the transaction of a DDL statement if H2 has committed its last change before. */
    public void statementEnds(SessionLocal session, boolean succeeded) {
        if (phase == Phase.HELD) {
            trim();
            end(session, succeeded);
        } else if (inTransaction() && catalog == null) {
            // H2 may have rolled back the statement, or everything after a savepoint. Other transactions may now insert
            // the same keys.
            writesEnd();
            trim();
        }
    }

    private void end(SessionLocal session, boolean wantsCommit) {
        StatementTransaction ending = keys();
        DdlTransaction ddl = catalog;
        boolean commit = wantsCommit && (ddl == null || ddl.mayCommit());
        enter(Phase.NONE);
        catalog = null;
        h2Transaction = null;
        statementIsDue = true;
        marks.leaveH2Transaction();
        long before = commits;
        boolean committed = false;
        try {
            if (!commit) {
                ending.rollback();
            } else if (ddl != null && ddl.hasChanges()) {
                commitCatalog(session, ending, ddl);
            } else {
                passGate(ending);
                commits += ending.mark() > 0 ? 1 : 0;
                ending.commit();
            }
            committed = commit;
        } catch (KeySpaceException e) {
            if (e.kind() == FailureKind.CONFLICT
                    || e.kind() == FailureKind.LOCK_LOST
                    || e.kind() == FailureKind.UNCONFIRMED) {
                commits = before;
            }
            session.rollback();
            throw SqlErrorConverter.convert(e);
        } catch (DbException e) {
            session.rollback();
            throw e;
        } finally {
            reportEnd(ending);
            rowCounts.end(committed);
            if (ddl != null) {
                ddl.end(committed);
            }
            tableNumbers.transactionEnds(committed);
            releaseTables(session);
        }
    }

    private void passGate(StatementTransaction ending) {
        try {
            if (gate != null) {
                gate.beforeCommit(ending);
            }
        } catch (KeySpaceException e) {
            ending.rollback();
            throw e;
        }
    }

    private void commitCatalog(SessionLocal session, StatementTransaction ending, DdlTransaction ddl) {
        List<String> droppedUsers;
        boolean isPrepared = false;
        try {
            droppedUsers = catalogCommits(ending, ddl.change());
            if (!ddl.deferred().isEmpty()) {
                ddl.deferred()
                        .raise(Objects.requireNonNull(pass.ddl()), ddl.change(), ending, session.getLockTimeout());
            }
            ddl.change().announceCommit();
            isPrepared = true;
        } finally {
            if (!isPrepared) {
                ending.rollback();
            }
        }
        ddl.change().complete(ending);
        commits++;
        ending.commit();
        ddl.committed(pass.ddl(), this::publishMirror);
        if (observer != null) {
            droppedUsers.forEach(observer::droppedUser);
        }
    }

    /** Rolls back the transaction because the mirror closes. The application learns of it with {@link #abandon}. Any thread. */
    public synchronized void abandonUnnoticed() {
        StatementTransaction open = keys;
        enter(Phase.NONE);
        if (open != null) {
            notice = open.rollbackUnnoticed();
            reportEnd(open);
        }
    }

    /** Rolls back the transaction without H2, for example because the mirror is closed. */
    public synchronized void abandon() {
        if (notice != null) {
            notice.run();
            notice = null;
        }
        StatementTransaction open = keys;
        enter(Phase.NONE);
        if (open != null) {
            open.rollback();
            reportEnd(open);
        }
    }
}
