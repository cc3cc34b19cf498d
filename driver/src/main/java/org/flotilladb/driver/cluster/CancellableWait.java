package org.flotilladb.driver.cluster;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.api.ErrorCode;
import org.h2.message.DbException;
import org.jspecify.annotations.Nullable;

/**
 * Cancels the waits of a thread in the key space, where H2 does not check whether its statement was cancelled. Each
 * connection has one. The thread that runs a statement enters it and waits; any thread may call {@link #cancel} and
 * {@link #breakOff}.
 */
public final class CancellableWait {
    private static final ThreadLocal<CancellableWait> CURRENT = new ThreadLocal<>();

    private @Nullable CompletableFuture<?> waiting;
    private boolean outcome;
    private boolean cancelled;
    private @Nullable String broken;
    private volatile boolean isInterrupted;

    public static @Nullable CancellableWait current() {
        return CURRENT.get();
    }

    /** Makes the waits of the calling thread cancellable. */
    public void enter() {
        synchronized (this) {
            cancelled = false;
            isInterrupted = false;
        }
        CURRENT.set(this);
    }

    /** Called when the statement has ended. */
    public void leave() {
        CURRENT.set(null);
    }

    /** Cancels the statement and its current wait, except a wait for the outcome of a commit. */
    public synchronized void cancel() {
        cancelled = true;
        if (waiting != null && !outcome) {
            waiting.completeExceptionally(cancellation());
        }
    }

    /** Ends all current and later waits because the connection is broken. */
    public synchronized void breakOff(String why) {
        broken = why;
        if (waiting != null) {
            waiting.completeExceptionally(breakage(outcome));
        }
    }

    /** @param isStatement whether a statement commits by itself. Only then does an interrupt stop it */
    public synchronized boolean isStopped(boolean isStatement) {
        return cancelled || broken != null || (isStatement && isInterrupted);
    }

    private static DbException cancellation() {
        return DbException.get(ErrorCode.STATEMENT_WAS_CANCELED);
    }

    private KeySpaceException breakage(boolean ofCommit) {
        return ofCommit
                ? new KeySpaceException(
                        FailureKind.UNKNOWN_OUTCOME,
                        broken + " while it waited for a commit. The outcome is unknown: check whether its changes"
                                + " exist.")
                : new KeySpaceException(FailureKind.UNAVAILABLE, broken + ": open another connection.");
    }

    <T> T await(CompletableFuture<T> response, boolean ofCommit) throws ExecutionException, InterruptedException {
        // Other threads may use the same future, so only a copy is cancelled.
        CompletableFuture<T> copy = response.copy();
        synchronized (this) {
            if (broken != null) {
                throw breakage(ofCommit);
            }
            if (cancelled && !ofCommit) {
                throw cancellation();
            }
            waiting = copy;
            outcome = ofCommit;
        }
        try {
            return BlockingCalls.awaitResponse(copy, ofCommit ? () -> isInterrupted = true : null);
        } finally {
            synchronized (this) {
                waiting = null;
            }
        }
    }
}
