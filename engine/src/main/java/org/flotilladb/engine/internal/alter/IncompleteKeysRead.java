package org.flotilladb.engine.internal.alter;

import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.keyspace.Causes;
import org.flotilladb.engine.keyspace.KeySpaceException;

/**
 * An expression has read the table or an index that its own job fills, so its result is wrong. The dry run on empty tables cannot foresee
 * this, because it calls no function for a row. The statement then runs in one transaction.
 */
final class IncompleteKeysRead extends RuntimeException {
    private static final long serialVersionUID = 1;

    private IncompleteKeysRead() {}

    static KeySpaceException failure() {
        return new KeySpaceException(
                FailureKind.REFUSED,
                "The statement cannot be a job, because it computes or checks a row with other rows of the same table."
                        + " Its session runs it in one transaction instead. If that session has ended, run the statement again.",
                new IncompleteKeysRead());
    }

    static boolean hasCaused(Throwable failure) {
        return Causes.find(failure, IncompleteKeysRead.class) != null;
    }
}
