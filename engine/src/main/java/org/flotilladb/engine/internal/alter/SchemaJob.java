package org.flotilladb.engine.internal.alter;

import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.catalog.KeyRangeRemoval;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.job.LeasedJob;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.sequence.CurrentValues;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.result.SearchRow;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a schema change from its last checkpoint to its end, or removes what it has written. After an error of the cluster
 * it continues from the checkpoint, as another process would after a crash. Used by the thread of the job.
 */
final class SchemaJob {

    private static final Logger LOG = LoggerFactory.getLogger(SchemaJob.class);

    private static final long LOCK_TIMEOUT_MS = 10_000;

    /** After this time without a commit, this process leaves the job to the others. */
    private static final long MAX_STALLED_NS = 120_000_000_000L;

    private static final int MAX_QUERY_RUNS = 5;

    private static final Set<FailureKind> TEMPORARY = Set.of(
            FailureKind.CONFLICT,
            FailureKind.LOCK_TIMEOUT,
            FailureKind.UNAVAILABLE,
            FailureKind.UNKNOWN_OUTCOME,
            FailureKind.STALE_SCHEMA);

    private interface Attempt {
        void run() throws SQLException;
    }

    private final FlotillaDatabase database;
    private final LeasedJob job;
    private final BatchRunner batches;

    /** The last values that the runs of this process have taken from sequences, in their order. */
    private final List<byte[]> currentValues = new CopyOnWriteArrayList<>();

    SchemaJob(FlotillaDatabase database, LeasedJob job) {
        this.database = database;
        this.job = job;
        this.batches = new BatchRunner(database, job);
    }

    /**
     * Runs the job, and releases it. Its record then shows the outcome, unless the job is left to another process.
     *
     * @return the error that has ended the job in this process, or null
     */
    SQLException run() {
        try {
            SQLException failure = repeat(this::advance);
            FailureKind kind = failure == null ? null : SqlErrorConverter.kind(failure);
            if (failure != null && kind != FailureKind.CLOSED && !isTemporary(failure)) {
                SQLException second = repeat(() -> undo(failure));
                LOG.debug("Job {} of {} has ended here", job.id(), database.name(), second == null ? failure : second);
            }
            return failure;
        } finally {
            job.close();
        }
    }

    /** Lets CURRENT VALUE FOR show the values of the job. Called by the thread of the session, after the job. */
    void passCurrentValues(SessionLocal session) {
        currentValues.forEach(values -> CurrentValues.read(
                new RowReader(values), session, CatalogMirror.of(session).sequences()));
    }

    /** Returns null, a permanent error, or the last temporary one. */
    private SQLException repeat(Attempt attempt) {
        long commits = batches.commits();
        long progressNs = System.nanoTime();
        for (int failures = 1; ; failures++) {
            SQLException failure;
            try {
                batches.load();
                attempt.run();
                return null;
            } catch (SQLException e) {
                failure = e;
            } catch (KeySpaceException e) {
                failure = SqlErrorConverter.convert(e).getSQLException();
            } catch (RuntimeException | OutOfMemoryError | StackOverflowError e) {
                failure = DbException.convert(e).getSQLException();
            }
            if (batches.commits() != commits) {
                commits = batches.commits();
                progressNs = System.nanoTime();
            }
            if (!isTemporary(failure) || System.nanoTime() - progressNs > MAX_STALLED_NS) {
                return failure;
            }
            LockSupport.parkNanos(Math.min(failures, 100) * 10_000_000L);
        }
    }

    private static boolean isTemporary(SQLException e) {
        FailureKind kind = SqlErrorConverter.kind(e);
        return kind != null && TEMPORARY.contains(kind);
    }

    private void advance() throws SQLException {
        job.checkRunning();
        if (batches.state().phase == ChangeCheckpoint.Phase.VALIDATE) {
            throw new KeySpaceException(
                    FailureKind.REFUSED,
                    "The statement of job " + job.id() + " has taken effect, but an upgrade has"
                            + " interrupted the check of its foreign keys: run FLOTILLA_CHECK(), and correct the rows without a parent.");
        }
        if (batches.state().hasUnloggedParents) {
            throw refused("an upgrade has interrupted it");
        }
        if (batches.state().sourceTable == 0 && batches.state().phase == ChangeCheckpoint.Phase.COPY) {
            runQuery();
        }
        try (ChangePlan plan = batches.read(this::plan)) {
            TableCopy copy = new TableCopy(database, plan, batches, job);
            copy.passRows();
            copy.findParents();
            if (plan.writesRows()) {
                database.statistics().analyze(batches.state().newTable);
            }
            copy.catchUp();
            switchCatalog(() -> {
                copy.finish();
                currentValues.add(plan.run().currentValues());
            });
        }
    }

    private void runQuery() throws SQLException {
        beginQuery();
        batches.read(snapshot -> {
            try (ChangePlan plan = plan(snapshot)) {
                new QueryCopy(database, plan, batches, job).run(snapshot);
                currentValues.add(plan.run().currentValues());
                return null;
            }
        });
    }

    /** The snapshot of an earlier run is gone, so the query begins again with a new table. */
    private void beginQuery() throws SQLException {
        if (batches.state().queryRuns == MAX_QUERY_RUNS) {
            throw refused("its query was interrupted " + MAX_QUERY_RUNS + " times");
        }
        batches.run((transaction, next, maxKeys) -> {
            next.queryRuns++;
            if (next.rowsDone > 0) {
                KeyRangeRemoval.dropRange(transaction, CatalogKeys.tablePrefix(database.id(), next.newTable));
                database.lobs().dropTable(transaction, next.newTable);
                next.begin(ChangeCheckpoint.Phase.COPY);
                next.newTable = OnlineChanges.reserveTable(database);
                next.sequences = List.of();
                try (ChangePlan plan = ChangePlan.of(database, transaction, next)) {
                    next.layout = plan.layout();
                    next.hiddenPrefixes = plan.hiddenPrefixes();
                }
            }
        });
    }

    /** Runs the statement on the present catalog. Throws unless the result fits the keys that the job has written. */
    private ChangePlan plan(KeyTransaction reader) throws SQLException {
        ChangeCheckpoint state = batches.state();
        ChangePlan plan = ChangePlan.of(database, reader, state);
        if (!plan.suitsJob()
                || !plan.layout().equals(state.layout)
                || !plan.references().equals(state.references)) {
            plan.close();
            throw refused("another DDL statement has changed an object that it uses");
        }
        plan.run().setTime(Instant.ofEpochMilli(job.startedMs(reader)));
        return plan;
    }

    private KeySpaceException refused(String reason) {
        return new KeySpaceException(
                FailureKind.REFUSED,
                "Job " + job.id() + " has changed nothing, because " + reason + ": run the statement again.");
    }

    /** Commits the new catalog. Writers wait from the fence to the commit. */
    private void switchCatalog(Attempt lastPass) throws SQLException {
        job.progress("switching", 0, 0);
        long source = batches.state().sourceTable;
        boolean isCopied;
        try (CatalogEdit edit = new CatalogEdit(database, LOCK_TIMEOUT_MS);
                ChangePlan plan = plan(edit.transaction())) {
            isCopied = source != 0 && plan.writesRows();
            Set<Long> tables = plan.run().fencedTables();
            tables.retainAll(plan.before().keySet());
            tables.addAll(batches.state().loggedTables());
            edit.fence(tables);
            lastPass.run();
            edit.lockJob(job.id());
            plan.run().continueSequences(batches.state().sequences);
            edit.adopt(plan.run(), plan.before(), plan.target().physicalId());
            if (plan.writesRows() || plan.source().mainColumn() != SearchRow.ROWID_INDEX) {
                continueRowNumbers(edit.transaction(), plan.target());
            }
            // The log of a copied table is dropped with its other keys.
            dropLogs(edit, isCopied ? batches.state().parents : batches.state().loggedTables());
            job.finish(edit.transaction());
            edit.commit();
        }
        if (isCopied) {
            database.tableResources().forget(source);
        }
    }

    private void dropLogs(CatalogEdit edit, List<Long> tables) {
        tables.forEach(
                table -> edit.drop(batches.state().changeLog(table, job.id()).prefix()));
    }

    /** The numbers of a copy, and those that were values of a dropped primary key, are unknown to the counter of the table. */
    private void continueRowNumbers(KeyTransaction transaction, KeySpaceTable table) {
        if (table.getMainIndexColumn() == SearchRow.ROWID_INDEX) {
            database.tableResources().rowNumbers(table.physicalId()).continueAfterRows(transaction);
        }
    }

    /** Removes the keys of the job, and records its failure, in one transaction. */
    private void undo(SQLException failure) throws SQLException {
        job.progress("undoing", 0, 0);
        ChangeCheckpoint state = batches.state();
        boolean isSwitched = state.phase == ChangeCheckpoint.Phase.VALIDATE;
        try (CatalogEdit edit = new CatalogEdit(database, LOCK_TIMEOUT_MS)) {
            edit.transaction().makesRoom();
            if (!isSwitched) {
                dropHiddenKeys(edit, state);
            }
            edit.lockJob(job.id());
            job.fail(
                    edit.transaction(), failure.getMessage(), SqlErrorConverter.kind(failure) == FailureKind.CANCELLED);
            edit.commit();
        }
        if (!isSwitched) {
            database.tableResources().forget(state.newTable);
        }
    }

    private void dropHiddenKeys(CatalogEdit edit, ChangeCheckpoint state) {
        edit.logChanges(state.loggedTables(), 0);
        dropLogs(edit, state.loggedTables());
        state.hiddenPrefixes.forEach(edit::drop);
        edit.retireIndexId(state.highestIndex);
        database.lobs().dropTable(edit.transaction(), state.newTable);
    }
}
