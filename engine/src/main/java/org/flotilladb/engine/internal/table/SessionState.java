package org.flotilladb.engine.internal.table;

import java.util.List;
import java.util.function.BooleanSupplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.ShortcutProbe.Restart;
import org.flotilladb.engine.internal.catalog.MirrorVersion;
import org.flotilladb.engine.internal.catalog.SchemaChange;
import org.flotilladb.engine.internal.catalog.TableNumbers;
import org.flotilladb.engine.internal.h2.LoadedObjects;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.SavepointPositions;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.txn.SessionTransaction;
import org.flotilladb.engine.internal.txn.StoredTable;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.h2.engine.SessionLocal;
import org.h2.table.Table;

/** The transaction of one session of H2, with what the tables keep for its statements. Used by the thread of the session. */
public final class SessionState extends SessionTransaction {
    private final SessionMirror mirror;
    private final KeyLocks locks = new KeyLocks(this, this::wrote);
    private final InsertChecks checks;
    private final BatchReads batchReads = new BatchReads();
    private final TakenSequenceValues given;

    /** Null before the first write of a temporary table. */
    private TemporaryCommit temporaryCommit;

    /** Whether the open transaction could not move to another mirror after its last statement. */
    private volatile boolean pinsMirror;

    private volatile BooleanSupplier hasLazyResults = () -> false;

    SessionState(SessionMirror mirror, MirrorVersion catalog, SavepointPositions marks, TableNumbers numbers) {
        super(catalog, marks, numbers);
        this.mirror = mirror;
        this.given = new TakenSequenceValues(mirror);
        this.checks = new InsertChecks(this, locks, given);
    }

    /** Returns the sequence values that the current statement has taken. */
    public TakenSequenceValues given() {
        return given;
    }

    /** Returns the locks of the keys that the statements of the session write. */
    public KeyLocks locks() {
        return locks;
    }

    /** Returns the postponed checks of inserted rows. */
    public InsertChecks checks() {
        return checks;
    }

    public BatchReads batchReads() {
        return batchReads;
    }

    /**
     * Called after the last row of a change, while H2 can still undo it. The commit confirms a single statement.
     *
     * @param isLast false for a change within another one, such as a cascade
     */
    void changeEnds(boolean isLast) {
        try {
            locks.changeEnds();
            if (isSingle()) {
                return;
            }
            if (isLast) {
                confirmAtEnd();
            } else {
                confirm();
            }
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
    }

    @Override
    public boolean attemptEnds() {
        locks.group(KeyLocks.Grouping.NONE);
        return super.attemptEnds();
    }

    /** Can be called by any thread. */
    boolean pinsMirror() {
        return pinsMirror;
    }

    public void setPinsMirror(boolean pins) {
        pinsMirror = pins;
    }

    /** @param isReading whether a result of the session still reads its rows. Any thread asks it */
    public void watchResults(BooleanSupplier isReading) {
        hasLazyResults = isReading;
    }

    /**
     * Returns whether the session would lose something if it had to leave the objects of its mirror now. Can be called by any thread while
     * no statement runs there.
     */
    boolean needsObjects(SessionLocal session) {
        return (inTransaction()
                        ? pinsMirror || readsSnapshot() || !isMovable(session)
                        : session.hasPendingTransaction())
                || hasLazyResults.getAsBoolean()
                || LoadedObjects.areHeldBy(session);
    }

    /** Like {@link #takeTransaction}, with the locks of its tables. */
    public boolean takeOver(SessionState former, SessionLocal from, SessionLocal to) {
        boolean isTaken = takeTransaction(former, from, to);
        if (isTaken) {
            locks.takeTables(former.locks, from, to);
        }
        return isTaken;
    }

    /** Called before each statement. Its reads see everything that is committed now. */
    public void statementBegins() {
        given.clear();
        renewTimestamp();
    }

    /** Called before H2 runs a statement again within its transaction. */
    void statementRepeats(RunningCommand failed) {
        checks.statementRepeats(failed.command());
        locks.group(KeyLocks.Grouping.NONE);
        renewTimestamp();
    }

    TemporaryCommit temporaryCommit(SessionLocal session) {
        if (temporaryCommit == null) {
            temporaryCommit = new TemporaryCommit(session, this);
        }
        return temporaryCommit;
    }

    /** Commits the key space while H2 can still undo the changes of temporary tables. The commit of H2 must follow. */
    public void commitBeforeH2(SessionLocal session) {
        if (temporaryCommit != null) {
            temporaryCommit.holdSharedTables();
        }
        transactionEnds(session);
    }

    /** Lets the {@link ShortcutProbe} of a test end this attempt as a large result or a conflict would. */
    void probeRead(SessionLocal session) {
        RunningCommand running = RunningCommand.of(session);
        if (running == null || sessionId() == 0 || schemaChange() != null) {
            return;
        }
        Restart restart = ShortcutProbe.atRow(session.getUser().getName());
        if (restart == Restart.LARGE_RESULT) {
            running.produced(Integer.MAX_VALUE);
        } else if (restart == Restart.CONFLICT && newest().isAllowed()) {
            throw SqlErrorConverter.convert(new KeySpaceException(RemoteReadReason.ROW_CHANGED));
        } else if (restart == Restart.CONFLICT
                && isSingle()
                && !running.statement().isQuery()) {
            throw SqlErrorConverter.convert(new KeySpaceException(FailureKind.CONFLICT, "a probe"));
        }
    }

    /** Called before several writes to a table that belong together. {@link #wrote} or {@link #failed} ends them. */
    <T extends Table & StoredTable> void writes(SessionLocal session, T table) {
        writesBegin(session, table);
        RunningCommand running = RunningCommand.of(session);
        if (running != null) {
            running.writes(table);
        }
    }

    /** Called after writes. */
    public void wrote(SessionLocal session) {
        Object step = checks.step(session);
        RunningCommand running = marks().areMany() ? RunningCommand.of(session) : null;
        if (running != null) {
            countMemory(running.sizeBytes());
            step = Shortcut.SHARED_SAVEPOINT.countIf(step == null && running.isUndoneAsOne()) ? running : step;
        }
        wrote(session, step);
    }

    /** Runs the triggers and checks of a row. Their statements need entries in H2's undo log only until they have ended. */
    boolean asOneWrite(SessionLocal session, BooleanSupplier triggers) {
        if (!inTransaction() || !marks().areMany() || schemaChange() != null) {
            return triggers.getAsBoolean();
        }
        SavepointPositions.Checkpoint before = marks().checkpoint(session);
        boolean result = triggers.getAsBoolean();
        try {
            if (inTransaction()) {
                trim();
                if (marks().removeSince(session, before)) {
                    wrote(session);
                }
            }
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
        return result;
    }

    @Override
    protected void watchEnd(SessionLocal session) {
        session.registerTableAsLocked(mirror.anchor());
    }

    @Override
    protected void readingBegins() {

        locks.readingBegins();
    }

    @Override
    protected int rowWaitMs() {
        return locks.rowWaitMs();
    }

    @Override
    protected void releaseTables(SessionLocal session) {
        locks.releaseTables(session);
    }

    @Override
    protected List<String> catalogCommits(StatementTransaction transaction, SchemaChange change) {
        return mirror.catalogCommits(transaction, change);
    }

    @Override
    protected void publishMirror() {
        mirror.publish();
    }
}
