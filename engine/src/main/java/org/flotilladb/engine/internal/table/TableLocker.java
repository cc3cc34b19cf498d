package org.flotilladb.engine.internal.table;

import org.flotilladb.engine.internal.catalog.DdlStatement;
import org.flotilladb.engine.internal.catalog.KeyRangeRemoval;
import org.flotilladb.engine.internal.catalog.SmallTable;
import org.flotilladb.engine.internal.catalog.TableLock;
import org.flotilladb.engine.internal.h2.H2CallContext;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.txn.SchemaCheck;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.command.ddl.AlterTableAlterColumn;
import org.h2.engine.Database;
import org.h2.engine.SessionLocal;
import org.h2.table.Table;

/**
 * Locks one table for the sessions of a mirror. Writers of this process share the {@link TableLock}. A DDL statement
 * locks it exclusively, and fences the table in the key space against writers of other processes. Safe for many
 * threads.
 */
final class TableLocker {

    private final KeySpaceTable table;
    private final MirrorContext mirror;
    private final Database h2;
    private final TableLock lock;

    /** The job that changes the table, or 0. */
    private final long job;

    TableLocker(KeySpaceTable table, MirrorContext mirror, Database h2, long job) {
        this.job = job;
        this.table = table;
        this.mirror = mirror;
        this.h2 = h2;
        this.lock = isCatalog() ? new TableLock() : mirror.tableResources().lock(table.physicalId());
    }

    private boolean isCatalog() {
        return table.physicalId() == 0;
    }

    /**
     * Implements {@link Table#lock}.
     *
     * @return whether the session had the exclusive lock before
     */
    boolean lock(SessionLocal session, int lockType) {
        if (lockType == Table.READ_LOCK || (h2.isStarting() && !isCatalog())) {
            // A mirror that loads the catalog changes no table, and must not wait for sessions of other mirrors.
            return false;
        }
        if (lockType == Table.EXCLUSIVE_LOCK && !isCatalog()) {
            mirror.changes(table);
        }
        if (lock.heldExclusivelyBy(session)) {
            return true;
        }
        SessionState state = mirror.state(session);
        DdlStatement ddl = state.pass().ddl();
        boolean exclusive = lockType == Table.EXCLUSIVE_LOCK;

        if (exclusive && !isCatalog() && H2CallContext.copiesTable()) {
            AlterTableAlterColumn statement =
                    (AlterTableAlterColumn) RunningCommand.of(session).statement();
            if (ColumnChanges.addsExistingColumn(statement) || ColumnChanges.skipIfUnchanged(statement, table)) {
                return false;
            }
            ColumnChanges.checkExistingRows(statement);
        }
        if (exclusive && !isCatalog()) {
            mirror.observer().locks(session, table);
            checkNoJob(session);
        }
        boolean fence =
                exclusive && !isCatalog() && (H2CallContext.changesDefinition() || table.truncatesMany(session));
        if (fence) {
            if (ddl != null && ddl.takeChanceForJob() && isLarge(session)) {
                throw ddl.continueAsJob();
            }
            if (ddl != null && ddl.isMovable() && takesLong(session, ddl)) {
                throw ddl.leaveSharedMirror();
            }
            // DDL statements lock the catalog before tables, so that they cannot form a deadlock cycle.
            h2.lockMeta(session);
            if (ddl != null && ddl.isUnfenced() && !state.tableNumbers().made().contains(table.physicalId())) {
                table.fence(session);
                state.deferLock(session, table, () -> lockBeforeCommit(session, state, ddl));
                return false;
            }
        }
        boolean yields = !exclusive && !state.hasWrites();
        boolean waits = !exclusive && ((yields && lock.isClaimed()) || lock.heldExclusively());
        if (lock.acquire(session, exclusive, yields, table, exclusive ? state.mayStepAside() : null)) {
            state.locks().tables().add(lock);
            try {
                // The lock is released at the end of the transaction, so there must be one.
                table.transaction(session);
            } finally {
                if (!state.inTransaction()) {
                    state.locks().releaseTables(session);
                }
            }
            if (exclusive) {
                state.statementBegins();
            }
        }
        if (waits && mirror.retired()) {
            // Probably by the DDL statement for which the session has waited.
            throw SqlErrorConverter.convert(SchemaCheck.stale(table));
        }
        if (fence) {
            table.fence(session);
        }
        return false;
    }

    private void lockBeforeCommit(SessionLocal session, SessionState state, DdlStatement ddl) {
        if (!lock.tryAcquireExclusively(session)) {
            throw ddl.waitAndRunFenced();
        }
        state.locks().tables().add(lock);
    }

    /**
     * Returns whether a DDL statement would wait for other transactions, which need the shared mirror to end, or copy many rows while other sessions wait.
     */
    private boolean takesLong(SessionLocal session, DdlStatement ddl) {
        return (!ddl.isUnfenced() && lock.isUsedBesides(session))
                || (!ddl.hasChanged()
                        && mirror.sessionCount() > 1
                        && !H2CallContext.removes()
                        && KeyRangeRemoval.areMany(session, table.transaction(session), table.prefix()));
    }

    private boolean isLarge(SessionLocal session) {
        return SmallTable.read(table.transaction(session), mirror.databaseId(), table.physicalId()) == null;
    }

    /** Implements {@link KeySpaceTable#fence}. */
    void fence(SessionLocal session) {
        if (isCatalog() || h2.isStarting()) {
            return;
        }
        mirror.changes(table);
        checkNoJob(session);
        try {
            mirror.state(session).fence(session, table);
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
    }

    /** A job has planned with the present definition, and its change log would miss a TRUNCATE. */
    private void checkNoJob(SessionLocal session) {
        if (job != 0) {
            DdlStatement ddl = mirror.state(session).pass().ddl();
            throw ddl != null && ddl.canWaitForJob()
                    ? ddl.waitForJob(job)
                    : SqlErrorConverter.convert(DdlStatement.blockedBy(job));
        }
    }

    /** Returns the session that holds the exclusive lock, or null. */
    SessionLocal exclusiveSession() {
        return lock.exclusive();
    }
}
