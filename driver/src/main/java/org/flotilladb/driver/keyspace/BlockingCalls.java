package org.flotilladb.driver.keyspace;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.RemoteReadReason;
import org.flotilladb.proto.ResponseWait;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.runtime.ReadObstacle;
import org.flotilladb.region.runtime.StorageException;
import org.h2.message.DbException;

/**
 * Blocks a thread until a response of the transaction client arrives, and converts errors of the client into those of
 * the key space. Safe for use by many threads.
 */
public final class BlockingCalls {
    private static final long CHECK_INTERVAL_MS = 500;
    private static volatile boolean ended;

    private BlockingCalls() {}

    /** Waits for the response of a request that can be cancelled. */
    static <T> T await(CompletableFuture<T> response) {
        return await(response, false);
    }

    /** Waits for a read. Repeats a read of the newest versions on this thread when its obstacle has ended. */
    static <T> T read(Transaction transaction, Supplier<CompletableFuture<T>> read) {
        CompletableFuture<T> response = read.get();
        while (response.isCompletedExceptionally() && await(transaction.newest().awaitRetry())) {
            response = read.get();
        }
        return await(response);
    }

    /**
     * Waits for the outcome of a commit. The cancellation of the statement does not end this wait. If the connection
     * breaks, the outcome is unknown.
     */
    static <T> T awaitOutcome(CompletableFuture<T> response) {
        return await(response, true);
    }

    private static <T> T await(CompletableFuture<T> response, boolean outcome) {
        try {
            CancellableWait guard = response.isDone() ? null : CancellableWait.current();
            return guard == null ? awaitOrShutdown(response) : guard.await(response, outcome);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof DbException cancelled) {
                throw cancelled;
            }
            KeySpaceException converted = convert(e.getCause());
            throw outcome && converted.getCause() instanceof OutOfMemoryError ? outOfMemory(converted) : converted;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw outcome
                    ? new KeySpaceException(
                            KeySpaceException.Kind.UNKNOWN_OUTCOME,
                            "The thread was interrupted while it waited for a commit. The outcome is unknown.",
                            e)
                    : new KeySpaceException(
                            KeySpaceException.Kind.UNAVAILABLE,
                            "The thread was interrupted while it waited for the database: run the transaction again.",
                            e);
        }
    }

    /** The commit may have been sent, or even answered, before the heap was full. */
    private static KeySpaceException outOfMemory(KeySpaceException cause) {
        return new KeySpaceException(
                KeySpaceException.Kind.UNKNOWN_OUTCOME,
                "The Java heap was full during the commit, so its outcome is unknown: check the data before you repeat the"
                        + " transaction, and increase the heap (-Xmx).",
                cause);
    }

    /**
     * Called when the process ends and its databases are closed. Pending requests then receive no responses, so their
     * waits end.
     */
    public static void endAtShutdown() {
        ended = true;
    }

    /**
     * Waits like {@link CompletableFuture#get()}, but not after the databases were closed by the end of the process.
     * Otherwise the wait would block the shutdown.
     */
    static <T> T awaitOrShutdown(CompletableFuture<T> response) throws ExecutionException, InterruptedException {
        ResponseWait.begin(response);
        while (true) {
            try {
                return response.get(CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                if (ended) {
                    response.completeExceptionally(new ClientException(
                            ClientException.Kind.CLOSED, "The process ends: its databases are closed."));
                }
            }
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
                case STALE_SCHEMA -> KeySpaceException.Kind.STALE_SCHEMA;
                case READ_AGAIN -> KeySpaceException.Kind.READ_AGAIN;
                case LOCK_TIMEOUT -> KeySpaceException.Kind.LOCK_TIMEOUT;
                case UNAVAILABLE -> KeySpaceException.Kind.UNAVAILABLE;
                case UNKNOWN_OUTCOME -> KeySpaceException.Kind.UNKNOWN_OUTCOME;
                case TOO_LARGE -> KeySpaceException.Kind.TOO_LARGE;
                case FULL -> KeySpaceException.Kind.FULL;
                case CLOSED -> KeySpaceException.Kind.CLOSED;
                case REFUSED -> KeySpaceException.Kind.REFUSED;
                case INTERNAL -> KeySpaceException.Kind.INTERNAL;
            };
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
