package org.flotilladb.driver.cluster;

import java.sql.SQLException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.threads.Timers;
import org.flotilladb.base.threads.Waits;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.proto.ResponseWait;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.runtime.StorageException;
import org.h2.message.DbException;
import org.jspecify.annotations.Nullable;

/**
 * Blocks a thread until a response of the transaction client arrives, and converts errors of the client into those of
 * the key space. Safe for use by many threads.
 */
public final class BlockingCalls {

    private BlockingCalls() {}

    /** Waits for the response of a request that can be cancelled. */
    public static <T> T await(CompletableFuture<T> response) {
        return await(response, false);
    }

    /** Like {@link #awaitSql(CompletableFuture)}, but returns {@code late} at a deadline. */
    public static <T> T awaitSql(CompletableFuture<T> response, long deadlineNs, T late) throws SQLException {
        Workers.Task limit = Timers.after(
                TimeUnit.NANOSECONDS.toMillis(deadlineNs - System.nanoTime()) + 1, () -> response.complete(late));
        try {
            return awaitSql(response);
        } finally {
            limit.cancel();
        }
    }

    /** Like {@link #await(CompletableFuture)}, with the errors of JDBC. */
    public static <T> T awaitSql(CompletableFuture<T> response) throws SQLException {
        try {
            return await(response);
        } catch (DbException e) {
            throw e.getSQLException();
        } catch (KeySpaceException e) {
            throw e.toSqlException();
        }
    }

    /**
     * Waits for the outcome of a commit. The cancellation of the statement does not end this wait. If the connection
     * breaks, the outcome is unknown.
     */
    public static <T> T awaitOutcome(CompletableFuture<T> response) {
        return await(response, true);
    }

    private static <T> T await(CompletableFuture<T> response, boolean outcome) {
        try {
            CancellableWait guard = response.isDone() ? null : CancellableWait.current();
            return guard == null ? awaitResponse(response, null) : guard.await(response, outcome);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof DbException cancelled) {
                throw cancelled;
            }
            KeySpaceException converted = convert(Objects.requireNonNull(e.getCause()));
            throw outcome && converted.getCause() instanceof Error ? unknownOutcome(converted) : converted;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw outcome
                    ? new KeySpaceException(
                            FailureKind.UNKNOWN_OUTCOME,
                            "The thread was interrupted while it waited for a commit. The outcome is unknown.",
                            e)
                    : new KeySpaceException(
                            FailureKind.CANCELLED,
                            "The statement was cancelled, because its thread was interrupted while it waited for the database.",
                            e);
        }
    }

    /** The commit may have been sent, or even answered, before the Error. */
    private static KeySpaceException unknownOutcome(KeySpaceException cause) {
        boolean isHeapFull = cause.getCause() instanceof OutOfMemoryError;
        return new KeySpaceException(
                FailureKind.UNKNOWN_OUTCOME,
                (isHeapFull ? "The Java heap was full" : cause.getMessage() + " has occurred")
                        + " during the commit, so its outcome is unknown: check the data before you repeat the transaction"
                        + (isHeapFull ? ", and increase the heap (-Xmx)." : "."),
                cause);
    }

    /**
     * Waits like {@link CompletableFuture#get()}.
     *
     * @param onInterrupt null if an interrupt ends the wait. Otherwise the wait goes on, and leaves the flag set
     */
    static <T> T awaitResponse(CompletableFuture<T> response, @Nullable Runnable onInterrupt)
            throws ExecutionException, InterruptedException {
        long beganNs = System.nanoTime();
        boolean interrupted = false;
        ResponseWait.begin(response);
        try {
            while (true) {
                try {
                    return Waits.result(response, beganNs);
                } catch (InterruptedException e) {
                    if (onInterrupt == null) {
                        throw e;
                    }
                    interrupted = true;
                    onInterrupt.run();
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    public static KeySpaceException convert(Throwable failure) {
        Throwable cause = failure;
        while (cause instanceof CompletionException && cause.getCause() != null) {
            cause = cause.getCause();
        }
        if (cause instanceof KeySpaceException known) {
            return known;
        }
        if (cause instanceof ClientException client) {
            FailureKind kind = client.kind() == FailureKind.TOO_OLD ? FailureKind.CONFLICT : client.kind();
            if (client.contention() != null) {
                return new KeySpaceException(kind, client.getMessage(), client)
                        .contendedFor(
                                client.contention().key(), client.contention().otherTs());
            }
            return kind == FailureKind.READ_AGAIN
                    ? new KeySpaceException(client.obstacle())
                    : new KeySpaceException(kind, client.getMessage(), client);
        }
        if (cause instanceof StorageException storage) {
            return new KeySpaceException(
                    storage.kind() == StorageException.Kind.FULL ? FailureKind.FULL : FailureKind.INTERNAL,
                    storage.getMessage(),
                    storage);
        }
        return new KeySpaceException(FailureKind.INTERNAL, String.valueOf(cause), cause);
    }
}
