package org.flotilladb.engine.internal.h2;

import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.api.ErrorCode;
import org.h2.command.Prepared;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;

/**
 * Lets a statement run again within its transaction. H2 repeats a command after one error code, also that of a trigger, until LOCK_TIMEOUT has
 * passed. But it undoes nothing, so the second run would find the writes of the first. Stateless.
 */
public final class RepeatedRun {
    private RepeatedRun() {}

    /** Returns the error that makes H2 repeat the statement, or a conflict if it cannot. */
    public static DbException request(RunningCommand running, String table) {
        boolean canRepeat = running.command != null
                && canUndo(running)
                && CommandTree.statements(running.command).stream().allMatch(Prepared::isRetryable);
        return canRepeat
                ? DbException.get(ErrorCode.CONCURRENT_UPDATE_1, table)
                : SqlErrorConverter.convert(new KeySpaceException(
                        FailureKind.CONFLICT,
                        "Another transaction has inserted the same row into " + table
                                + ": run the transaction again."));
    }

    /** A function may have committed. */
    private static boolean canUndo(RunningCommand running) {
        return running.session().getTransaction().equals(running.h2Transaction);
    }

    /** Ends and undoes the run that H2 is about to repeat. */
    static void undo(RunningCommand failed) {
        SessionLocal session = failed.session();
        PlanState.forget(failed.statement());
        failed.end();
        if (canUndo(failed)) {
            failed.h2Transaction.rollbackToSavepoint(failed.undoPosition);
            if (failed.valuesBefore != null) {
                failed.valuesBefore.restore();
            }
        }
        // Temporary tables get new snapshots. The time of the statement continues.
        long cancelAtNs = session.getCancel();
        session.startStatementWithinTransaction(failed.command);
        if (cancelAtNs != 0) {
            H2Fields.CANCEL_AT.set(session, cancelAtNs);
        }
    }
}
