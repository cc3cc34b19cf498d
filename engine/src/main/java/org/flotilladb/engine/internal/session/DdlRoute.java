package org.flotilladb.engine.internal.session;

import java.sql.SQLException;
import java.util.List;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.alter.OnlineChanges;
import org.flotilladb.engine.internal.catalog.DdlGate;
import org.flotilladb.engine.internal.catalog.DdlStatement;
import org.flotilladb.engine.internal.catalog.WriterWait;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.h2.TransactionModes;
import org.flotilladb.engine.internal.mirror.DatabaseMirrors;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.statement.DdlKind;
import org.flotilladb.engine.internal.statement.StatementDescription;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;

/**
 * Decides where a DDL statement runs, so that it neither waits for other statements of its process nor stops them.
 *
 * <ol>
 *   <li>A statement that may find nothing to change runs like any other statement. If it has to change the catalog, it
 *       ends before the change and continues with step 2.
 *   <li>The session commits its transaction, as H2 would, and locks the catalog in the key space. Here it waits for DDL
 *       statements of other processes. No other statement waits for it meanwhile.
 *   <li>If no other statement runs on the shared mirror, and its open transactions could leave it, the DDL statement runs
 *       there. This is the fastest way, but other statements wait until it has ended. So it ends
 *       if it would have to wait for a table or to copy many rows, and continues with step 4.
 *   <li>Otherwise it runs on a private mirror, which {@link DatabaseMirrors#publish} makes the shared one at the
 *       commit.
 *   <li>The first attempt is {@link DdlStatement#isUnfenced unfenced}. If it cannot commit because the rows of its tables have
 *       changed or are locked, it is undone, and the statement continues with step 2.
 *   <li>If a transaction of another process has locked rows of the table, or of the parent of a new foreign key, the
 *       statement is undone, waits for this transaction, and continues with step 2 ({@link WriterWait}).
 *   <li>If the statement needs the rows of a large table, it ends and continues as a job ({@link OnlineChanges}).
 * </ol>
 *
 * Computed statements in an open transaction and changes of global temporary tables cannot leave the shared mirror. They wait at
 * its {@link DdlGate}. One object serves all attempts of one statement. Used by the thread of the session.
 */
final class DdlRoute {
    /** The minimum time that a DDL statement waits for those of other sessions, which may copy a table. */
    private static final long MIN_LOCK_TIMEOUT_MS = 60_000;
    /** Short statements end within this time. A private mirror takes longer to build. */
    private static final long DRAIN_MS = 5;

    private final MirrorConnection connection;
    private final FlotillaDatabase database;
    private String sql;
    private final DdlStatement statement;

    /** Null until the statement meets or becomes a job. */
    private OnlineChanges changes;

    DdlRoute(MirrorConnection connection, String sql, StatementDescription description) {
        this.connection = connection;
        this.database = connection.mirror().owner();
        this.sql = sql;
        this.statement = new DdlStatement(database.transactions(), connection.session(), description);
    }

    DdlStatement statement() {
        return statement;
    }

    /** The translation of a statement may differ on a newer mirror. */
    void setText(String text) {
        sql = text;
    }

    /** Runs the statements that stand for one of the user as one job. */
    static void runSteps(MirrorConnection connection, String written, List<String> steps) throws SQLException {
        if (connection.isTransactionOpen()) {
            connection.rollback();
        }
        SessionLocal h2 = connection.session();
        try {
            new OnlineChanges(connection.mirror().owner(), Math.max(h2.getLockTimeout(), MIN_LOCK_TIMEOUT_MS))
                    .runSteps(written, steps, h2);
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e).getSQLException();
        } catch (DbException e) {
            throw e.getSQLException();
        }
    }

    /**
     * Called before each attempt. Waits for a job that the last attempt has met, or runs the statement as a job or as a dry run.
     *
     * @return whether a job has completed the statement
     */
    boolean runsAsJob() throws SQLException {
        long awaited = statement.takeAwaitedJob();
        boolean isJob = statement.takeWishForJob();
        boolean isDryRun = statement.takeWishForDryRun();
        if (awaited == 0 && !isJob && !isDryRun) {
            return false;
        }
        if (awaited == 0 && connection.isTransactionOpen()) {
            // Only the last attempt has used this transaction, and it may hold the lock on the catalog.
            connection.rollback();
        }
        SessionLocal h2 = connection.session();
        if (changes == null) {
            changes = new OnlineChanges(database, Math.max(h2.getLockTimeout(), MIN_LOCK_TIMEOUT_MS));
        }
        try {
            returnUnusedValues();
            if (isJob) {
                return changes.run(sql, h2);
            }
            if (awaited != 0) {
                changes.await(awaited, h2);
            } else if (!changes.acceptsRows(sql, h2)) {
                statement.dryRunFailed();
            }
            return false;
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e).getSQLException();
        } catch (DbException e) {
            throw e.getSQLException();
        }
    }

    /** Passes the gate of the mirror on which the statement runs. The session moves to this mirror. Null if the gate has closed. */
    DdlGate.Pass enter() throws SQLException {
        statement.attemptBegins();
        boolean open = connection.isTransactionOpen();
        DdlKind kind = statement.kind();
        if (statement.onlyLooks()) {
            if (open && kind == DdlKind.SINGLE) {
                // The transaction may keep the session on an outdated mirror.
                connection.commit();
            }
            return connection
                    .mirrorGate()
                    .enter(connection.state().inTransaction(), connection.session()::checkCanceled);
        }
        if (statement.needsSharedMirror() || (open && kind == DdlKind.SCRIPT)) {
            return define();
        }
        if (open) {
            connection.commit();
        }
        if (!connection.canMove()) {
            return define();
        }
        statement.writerWait().await();
        StatementTransaction lock = kind == DdlKind.SCRIPT ? null : lockCatalog();
        boolean done = false;
        try {
            DdlGate.Pass pass = enterAlone(lock);
            if (lock != null && pass != null) {
                connection.state().prepareDdl(lock);
                statement.setRepeatable(
                        connection.mirror().isDryRun(), connection.session().getAutoCommit());
            }
            done = pass != null;
            return pass;
        } finally {
            if (!done && lock != null) {
                lock.rollback();
            }
        }
    }

    private DdlGate.Pass define() throws SQLException {
        SessionLocal h2 = connection.session();
        return connection.mirrorGate().define(h2.getLockTimeout(), h2::checkCanceled);
    }

    private DdlGate.Pass enterAlone(StatementTransaction lock) throws SQLException {
        DdlGate.Pass pass =
                statement.needsPrivateMirror() ? null : connection.mirrorGate().tryDefine(DRAIN_MS);
        if (pass != null && !connection.mirror().isPinned()) {
            statement.setMovable(lock != null);
            return pass;
        }
        if (pass != null) {
            pass.leave();
        }
        returnUnusedValues();
        connection.moveToPrivateMirror();
        return define();
    }

    /** The rows get the same values, wherever the statement runs. */
    private void returnUnusedValues() {
        if (statement.namesSequences()) {
            database.mirrors().returnUnusedValues();
        }
    }

    /** Locks the catalog, and moves the session to a mirror of its newest version. */
    private StatementTransaction lockCatalog() throws SQLException {
        SessionLocal h2 = connection.session();
        StatementTransaction lock = database.keySpace().begin(TransactionModes.ofDdl(h2));
        boolean done = false;
        try {
            long timeoutMs = Math.max(h2.getLockTimeout(), MIN_LOCK_TIMEOUT_MS);
            long version = StoredNumber.of(lock.lock(CatalogKeys.catalogVersion(database.id()), timeoutMs));
            connection.moveToVersion(version);
            statement.writerWait().catalogIsAt(version);
            done = true;
            return lock;
        } catch (KeySpaceException e) {
            throw e.kind() == FailureKind.LOCK_TIMEOUT ? catalogInUse(e) : e;
        } finally {
            if (!done) {
                lock.rollback();
            }
        }
    }

    private static KeySpaceException catalogInUse(KeySpaceException e) {
        return new KeySpaceException(
                FailureKind.LOCK_TIMEOUT,
                "Another session is still changing the catalog, and DDL statements run one at a time: run the statement"
                        + " again, or set a longer LOCK_TIMEOUT.",
                e);
    }
}
