package org.flotilladb.driver.keyspace;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.RemoteReadReason;
import org.flotilladb.proto.ResponseWait;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.runtime.ReadObstacle;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.runtime.system.ThreadScheduler;
import org.h2.message.DbException;

/**
 * Blocks a thread until a response of the transaction client arrives, and converts errors of the client into those of
 * the key space. Safe for use by many threads.
 */
public final class BlockingCalls {
    private static final long CHECK_INTERVAL_MS = 500;
    private static final long LOST_AFTER_MS = 3000;
    /** The last Error that has ended a task of a client. */
    private static volatile Error lastError;

    private BlockingCalls() {}

    /** Waits for the response of a request that can be cancelled. */
    public static <T> T await(CompletableFuture<T> response) {
        return await(response, false);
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
            KeySpaceException converted = convert(e.getCause());
            throw outcome && converted.getCause() instanceof Error ? unknownOutcome(converted) : converted;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw outcome
                    ? new KeySpaceException(
                            KeySpaceException.Kind.UNKNOWN_OUTCOME,
                            "The thread was interrupted while it waited for a commit. The outcome is unknown.",
                            e)
                    : new KeySpaceException(
                            KeySpaceException.Kind.CANCELLED,
                            "The statement was cancelled, because its thread was interrupted while it waited for the database.",
                            e);
        }
    }

    /** The commit may have been sent, or even answered, before the Error. */
    private static KeySpaceException unknownOutcome(KeySpaceException cause) {
        boolean isHeapFull = cause.getCause() instanceof OutOfMemoryError;
        return new KeySpaceException(
                KeySpaceException.Kind.UNKNOWN_OUTCOME,
                (isHeapFull ? "The Java heap was full" : cause.getMessage() + " has occurred")
                        + " during the commit, so its outcome is unknown: check the data before you repeat the transaction"
                        + (isHeapFull ? ", and increase the heap (-Xmx)." : "."),
                cause);
    }

    /** Ends the present waits of this process after an Error in a task. It is unknown which of them needed the task. */
    static void failWaiting(Error error) {
        lastError = error;
    }

    /**
     * Waits like {@link CompletableFuture#get()}.
     *
     * @param onInterrupt null if an interrupt ends the wait. Otherwise the wait goes on, and leaves the flag set
     */
    static <T> T awaitResponse(CompletableFuture<T> response, Runnable onInterrupt)
            throws ExecutionException, InterruptedException {
        Error before = lastError;
        boolean interrupted = false;
        ResponseWait.begin(response);
        try {
            for (long waitedMs = CHECK_INTERVAL_MS; ; waitedMs += CHECK_INTERVAL_MS) {
                try {
                    return response.get(CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS);
                } catch (TimeoutException e) {
                    if (lastError != before) {
                        throw new ExecutionException(lastError);
                    }
                    failIfResponseMayBeLost(waitedMs);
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

    /** A Store in this process fails its requests after an Error, but may lack the memory for that too. */
    private static void failIfResponseMayBeLost(long waitedMs) throws ExecutionException {
        long sentNs = System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(waitedMs + LOST_AFTER_MS);
        Error error = waitedMs < LOST_AFTER_MS ? null : ThreadScheduler.errorSince(sentNs);
        if (error != null) {
            throw new ExecutionException(error);
        }
    }

    /** The modules engine and region do not depend on each other, so each of them has its own enum. */
    static RemoteReadReason reason(ReadObstacle obstacle) {
        return switch (obstacle) {
            case NO_NODE -> RemoteReadReason.NO_NODE;
            case NO_REPLICA -> RemoteReadReason.NO_REPLICA;
            case NO_LEASE -> RemoteReadReason.NO_LEASE;
            case NOT_APPLIED -> RemoteReadReason.NOT_APPLIED;
            case ROW_LOCKED -> RemoteReadReason.ROW_LOCKED;
            case ROW_CHANGED -> RemoteReadReason.ROW_CHANGED;
            case RANGE_CHANGED -> RemoteReadReason.RANGE_CHANGED;
        };
    }

    static KeySpaceException convert(Throwable failure) {
        Throwable cause = failure;
        while (cause instanceof CompletionException && cause.getCause() != null) {
            cause = cause.getCause();
        }
        if (cause instanceof KeySpaceException known) {
            return known;
        }
        if (cause instanceof ClientException client) {
            KeySpaceException.Kind kind = switch (client.kind()) {
                // In both cases nothing was committed and the transaction must be repeated, which is SQLState 40001.
                case CONFLICT, TOO_OLD -> KeySpaceException.Kind.CONFLICT;
                case LOCK_LOST -> KeySpaceException.Kind.LOCK_LOST;
                case STALE_SCHEMA -> KeySpaceException.Kind.STALE_SCHEMA;
                case READ_AGAIN -> KeySpaceException.Kind.READ_AGAIN;
                case UNCONFIRMED -> KeySpaceException.Kind.UNCONFIRMED;
                case LOCK_TIMEOUT -> KeySpaceException.Kind.LOCK_TIMEOUT;
                case UNAVAILABLE -> KeySpaceException.Kind.UNAVAILABLE;
                case UNKNOWN_OUTCOME -> KeySpaceException.Kind.UNKNOWN_OUTCOME;
                case TOO_LARGE -> KeySpaceException.Kind.TOO_LARGE;
                case FULL -> KeySpaceException.Kind.FULL;
                case CLOSED -> KeySpaceException.Kind.CLOSED;
                case REFUSED -> KeySpaceException.Kind.REFUSED;
                case INTERNAL -> KeySpaceException.Kind.INTERNAL;
            };
            if (client.contention() != null) {
                return new KeySpaceException(kind, client.getMessage(), client)
                        .contendedFor(
                                client.contention().key(), client.contention().otherTs());
            }
            return kind == KeySpaceException.Kind.READ_AGAIN
                    ? new KeySpaceException(reason(client.obstacle()))
                    : new KeySpaceException(kind, client.getMessage(), client);
        }
        if (cause instanceof StorageException storage) {
            return new KeySpaceException(
                    storage.kind() == StorageException.Kind.FULL
                            ? KeySpaceException.Kind.FULL
                            : KeySpaceException.Kind.INTERNAL,
                    storage.getMessage(),
                    storage);
        }
        return new KeySpaceException(KeySpaceException.Kind.INTERNAL, String.valueOf(cause), cause);
    }
}
