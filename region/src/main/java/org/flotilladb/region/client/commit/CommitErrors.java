package org.flotilladb.region.client.commit;

import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.KeyError;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.lock.LockErrors;

/** Creates the exceptions of a commit. */
final class CommitErrors {
    private CommitErrors() {}

    static ClientException rejection(KeyError error) {
        if (error.hasDeadlock()) {
            return LockErrors.deadlock(error.getDeadlock());
        }
        if (error.getRevokedGuard() != 0) {
            return LockErrors.lost(error.getRevokedGuard());
        }
        String why = "";
        if (error.hasConflict()) {
            why = "another transaction has changed one of its rows ("
                    + error.getConflict().getReason() + ")";
        } else if (!error.getAlreadyExists().isEmpty()) {
            why = "another transaction has inserted a row with the same key";
        } else if (!error.getAborted().isEmpty()) {
            why = error.getAborted();
        } else {
            why = error.getRefused();
        }
        return ClientException.contended(
                FailureKind.CONFLICT,
                "The transaction was not committed, run it again: " + why + ".",
                error.hasConflict() ? error.getConflict().getKey() : error.getAlreadyExists(),
                error.getConflict().getConflictCommitTs());
    }

    static ClientException unknownOutcome(ClientException why) {
        return new ClientException(
                FailureKind.UNKNOWN_OUTCOME,
                "The outcome of the commit is unknown (" + why.getMessage()
                        + "): check whether the transaction is committed before you run it again.");
    }

    /** The error of a transaction that is rolled back after an attempt with an unknown outcome. */
    static ClientException rolledBack(ClientException why) {
        return why.kind() == FailureKind.CONFLICT || why.kind() == FailureKind.LOCK_LOST
                ? why
                : new ClientException(
                        FailureKind.CONFLICT, "The transaction was not committed, run it again: " + why.getMessage());
    }
}
