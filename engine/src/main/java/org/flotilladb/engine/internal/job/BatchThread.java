package org.flotilladb.engine.internal.job;

import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.engine.SessionLocal;

/**
 * Runs the statement of a user as a job. Any process may continue such a job, also one with more rights in the cluster than that user
 * has. So the statement, its views and its triggers cannot use Flotilla's functions and tables for administrators.
 */
public final class BatchThread {
    private static final ThreadLocal<Boolean> IS_ONE = ThreadLocal.withInitial(() -> false);

    private BatchThread() {}

    /** Runs the work on a thread of its own, which has these limits until it ends. */
    public static <T> CompletableFuture<T> start(LeasedJob job, Callable<T> work) {
        return job.runOnOwnThread("flotilla-batches-", () -> {
            IS_ONE.set(true);
            return work.call();
        });
    }

    /** Throws unless the user is an administrator, and has sent the statement itself. */
    public static void checkAdmin(SessionLocal session) {
        session.getUser().checkAdmin();
        checkIsOther();
    }

    public static void checkIsOther() {
        if (IS_ONE.get()) {
            throw SqlErrorConverter.convert(
                    new KeySpaceException(
                            FailureKind.REFUSED,
                            "A statement that runs in batches cannot administer the database or start jobs: run that part by itself."));
        }
    }
}
