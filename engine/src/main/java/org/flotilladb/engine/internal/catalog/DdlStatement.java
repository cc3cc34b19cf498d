package org.flotilladb.engine.internal.catalog;

import java.sql.SQLException;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.statement.DdlKind;
import org.flotilladb.engine.internal.statement.StatementDescription;
import org.flotilladb.engine.internal.statement.StatementDescription.Trait;
import org.flotilladb.engine.keyspace.Causes;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;

/**
 * A DDL statement that runs, or runs again in another place. H2's tables ask it before they wait or change the catalog.
 * It then decides whether the statement continues, or ends and runs again. {@code DdlRoute} decides where it runs. Used
 * by the thread of the session.
 */
public final class DdlStatement {

    /** A statement that has to read or write more rows runs as a job. */
    public static final int MAX_WRITES = 10_000;

    private StatementDescription description;
    private final WriterWait writerWait;
    /** Whether the statement has to change the catalog. */
    private boolean changes;
    /** Whether the statement must run on a private mirror. */
    private boolean needsPrivateMirror;
    /** Whether the attempt can end, to run again on a private mirror. */
    private boolean movable;

    /** Whether the attempt has begun to change the catalog. */
    private boolean hasChanged;
    /** Whether the statement can be undone, to run again after other transactions. */
    private boolean repeatable;

    /** False after an unfenced attempt that could not commit. */
    private boolean defersFences = true;

    /** Whether a dry run takes the place of the unfenced attempt: see {@link #beforeUnfencedRows}. */
    private boolean wantsDryRun;

    private boolean hasFailedDryRun;

    /** Whether an attempt to run the statement as a job was made. */
    private boolean hasTriedJob;

    private boolean hasLockedTable;
    private long insertedRows;
    private boolean wantsJob;

    /** The job for which the statement waits before it runs again, or 0. */
    private long awaitedJob;

    public DdlStatement(AutonomousTransactions transactions, SessionLocal h2, StatementDescription description) {
        this.description = description;
        this.writerWait = new WriterWait(transactions, h2.getLockTimeout());
        this.changes = kind() != DdlKind.LOCAL && kind() != DdlKind.CONDITIONAL && !description.has(Trait.LOOKS_FIRST);
    }

    /** Called with the description from the mirror on which the attempt runs. */
    public void isDescribedBy(StatementDescription onMirror) {
        if (onMirror.ddl() != null) {
            description = onMirror;
        }
    }

    /** Ends a statement, so that it can run again in another place. */
    static final class ReroutedException extends SQLException {
        private static final long serialVersionUID = 1L;

        private final boolean needsPrivateMirror;

        private ReroutedException(boolean needsPrivateMirror) {
            super("A DDL statement continues on another mirror of the catalog.", "40001");
            this.needsPrivateMirror = needsPrivateMirror;
        }
    }

    public DdlKind kind() {
        return description.ddl();
    }

    /** Returns whether the statement may change a global temporary table, which only the shared mirror has. */
    public boolean needsSharedMirror() {
        return kind() == DdlKind.SHARED || description.usesGlobalTemporaries();
    }

    public boolean namesSequences() {
        return description.sequences() != null;
    }

    public WriterWait writerWait() {
        return writerWait;
    }

    /** A query of the past may take long, and the catalog does not tell its size. */
    public boolean needsPrivateMirror() {
        return needsPrivateMirror || description.has(Trait.READS_HISTORY);
    }

    /** Called before each attempt. */
    public void attemptBegins() {
        movable = false;
        hasChanged = false;
        repeatable = false;
        hasLockedTable = false;
        insertedRows = 0;
    }

    public void setMovable(boolean movable) {
        this.movable = movable;
    }

    public void setRepeatable(boolean isDryRun, boolean isAutoCommit) {
        repeatable = true;
        // Deferred fences are raised by the commit, which must be a part of the attempt.
        defersFences &= !isDryRun && (isAutoCommit || !description.has(Trait.LEAVES_TRANSACTION_OPEN));
    }

    /** Returns whether the attempt has a transaction of its own, also if autocommit is off. */
    public boolean isRepeatable() {
        return repeatable;
    }

    /** Returns whether a failed attempt is followed by one in another place. */
    public boolean continuesAfter(SQLException e) {
        ReroutedException rerouted = Causes.find(e, ReroutedException.class);
        if (rerouted != null) {
            changes = true;
            needsPrivateMirror |= rerouted.needsPrivateMirror;
        }
        // A table that counts as small may exceed a low MAX_TRANSACTION_BYTES.
        wantsJob |= canBeJob() && SqlErrorConverter.kind(e) == FailureKind.TOO_LARGE;
        return rerouted != null || wantsJob;
    }

    /**
     * Called before H2 locks the catalog for a statement that has found nothing to change so far. Ends the statement if
     * it has to change the catalog.
     *
     * @return whether the statement continues without the lock, because it changes nothing that the catalog holds
     */
    public boolean needsNoLock() {
        if (kind() == DdlKind.LOCAL || (description.has(Trait.CREATES_TABLE) && description.has(Trait.LOOKS_FIRST))) {
            return true;
        }
        throw rerouted(false);
    }

    /** Returns whether the statement has found nothing to change so far, and runs next to other statements. */
    public boolean onlyLooks() {
        return !changes;
    }

    /** Called before the first change of the catalog. */
    public void changesCatalog() {
        if (!changes) {
            throw rerouted(false);
        }
        hasChanged = true;
    }

    /**
     * Returns whether the statement ends with the commit of its change, so that other sessions can use its mirror then.
     */
    public boolean endsWithCommit() {
        return kind() != DdlKind.SCRIPT;
    }

    /** Returns whether the statement can still leave the shared mirror. */
    public boolean isMovable() {
        return movable;
    }

    public boolean hasChanged() {
        return hasChanged;
    }

    /** Returns what the caller throws to continue a long statement on a private mirror. */
    public DbException leaveSharedMirror() {
        return rerouted(true);
    }

    /**
     * Returns whether the attempt runs without fences and table locks, and takes them only before it commits a change. So a statement
     * that is rejected or changes nothing has no effect on other transactions.
     */
    public boolean isUnfenced() {
        return repeatable && defersFences;
    }

    /** Returns what the caller throws to run the statement again, with a fence before the first read of each table. */
    public DbException runFenced() {
        defersFences = false;
        writerWait.restart();
        return rerouted(false);
    }

    /** Like {@link #runFenced}, if the statement then has to wait for other transactions. */
    public DbException waitAndRunFenced() {
        needsPrivateMirror = true;
        return runFenced();
    }

    /**
     * Called before an unfenced attempt computes the rows of a table. If it could not commit, the next attempt would get other values from
     * sequences and functions. So it ends here. A dry run can take its place, because that has sequences of its own.
     */
    public void beforeUnfencedRows() {
        if (hasEffects() || (namesSequences() && !hasFailedDryRun)) {
            wantsDryRun = description.has(Trait.HAS_DRY_RUN) && !hasEffects();
            throw runFenced();
        }
    }

    /** Returns whether the statement assigns a variable or calls a function that is not deterministic. */
    private boolean hasEffects() {
        return description.has(Trait.HAS_EFFECTS);
    }

    /** Returns true once, if a dry run should check the rows before the next attempt. */
    public boolean takeWishForDryRun() {
        boolean wanted = wantsDryRun;
        wantsDryRun = false;
        return wanted;
    }

    /** Lets an unfenced attempt report the error, because a dry run has limits of its own. */
    public void dryRunFailed() {
        hasFailedDryRun = true;
        defersFences = true;
    }

    /** Returns whether the statement waits for transactions of other processes that have locked rows of its table. */
    public boolean waitsForWriters() {
        return repeatable && writerWait.lasts();
    }

    /** Returns whether transactions of other processes may still hold rows of a fenced table. They can no longer commit. */
    public boolean hasGivenUpOnWriters() {
        return repeatable && !writerWait.lasts();
    }

    /** Returns what the caller throws to run the statement again after the release of a lock. */
    public DbException waitFor(byte[] lockedKey) {
        writerWait.waitNextFor(lockedKey);
        // Each attempt that ends here spoils its mirror.
        return isUnfenced() ? waitAndRunFenced() : rerouted(true);
    }

    // ---- jobs -------------------------------------------------------------------------------------------------------

    /** Called when H2 locks a table. Returns whether the statement changes this table, and can continue as a job. */
    public boolean takeChanceForJob() {
        boolean isFirst = !hasLockedTable;
        hasLockedTable = true;
        return isFirst && canBeJob() && !description.has(Trait.CREATES_TABLE);
    }

    /** Called for each row that the statement inserts. Ends a CREATE TABLE AS with many rows. */
    public void rowInserted() {

        // A statement with values of sequences goes on while it fits, because a job would take other values.
        if (++insertedRows == ShortcutProbe.rowsWithoutJob(MAX_WRITES) + 1
                && canBeJob()
                && description.has(Trait.CREATES_TABLE)
                && !namesSequences()) {
            throw continueAsJob();
        }
    }

    private boolean canBeJob() {
        return repeatable && !hasTriedJob && description.has(Trait.CAN_BE_JOB);
    }

    /** Returns what the caller throws to continue the statement as a job. */
    public DbException continueAsJob() {
        wantsJob = true;
        return rerouted(false);
    }

    /** Returns true once, if the statement should continue as a job. */
    public boolean takeWishForJob() {
        boolean wanted = wantsJob;
        wantsJob = false;
        hasTriedJob |= wanted;
        return wanted;
    }

    public boolean canWaitForJob() {
        return repeatable || onlyLooks();
    }

    /** Returns what the caller throws to run the statement again after the end of a job. */
    public DbException waitForJob(long job) {
        awaitedJob = job;
        return rerouted(false);
    }

    /** Returns the job for which the statement waits, or 0, and forgets it. */
    public long takeAwaitedJob() {
        long job = awaitedJob;
        awaitedJob = 0;
        return job;
    }

    public static KeySpaceException blockedBy(long job) {
        return new KeySpaceException(
                FailureKind.LOCK_TIMEOUT,
                "Job " + job
                        + " is changing the schema: run the statement again when FLOTILLA.JOBS shows its end, set a"
                        + " longer LOCK_TIMEOUT, or end the job with CALL FLOTILLA_CANCEL_JOB(" + job + ").");
    }

    private static DbException rerouted(boolean needsPrivateMirror) {
        return DbException.convert(new ReroutedException(needsPrivateMirror));
    }
}
