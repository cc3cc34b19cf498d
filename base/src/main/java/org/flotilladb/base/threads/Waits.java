package org.flotilladb.base.threads;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Waits with a limit. {@code completeOnTimeout} would rely on a thread of the JDK, which a full heap can end, and which keeps the class
 * loader of the application. Stateless.
 */
public final class Waits {
    private static final long CHECK_MS = 500;

    private Waits() {}

    /** Like {@link Future#get()}, but fails with the Error after which the result {@linkplain Mishaps#lossSince may never come}. */
    public static <T> T result(Future<T> future) throws ExecutionException, InterruptedException {
        return result(future, System.nanoTime());
    }

    /** Continues a wait that has begun earlier. */
    public static <T> T result(Future<T> future, long beganNs) throws ExecutionException, InterruptedException {
        while (true) {
            try {
                return future.get(CHECK_MS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                Error loss = Mishaps.lossSince(beganNs);
                if (loss != null) {
                    throw new ExecutionException(loss);
                }
            }
        }
    }

    /** Returns the result, or {@code otherwise} after the time limit, a failure or an interrupt. */
    public static <T> T resultOr(CompletableFuture<T> future, long limitMs, T otherwise) {
        try {
            return future.get(limitMs, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return otherwise;
        } catch (ExecutionException | TimeoutException e) {
            return otherwise;
        }
    }

    /** Returns whether a future has completed in time, in any way. An interrupt does not end the wait, and stays set. */
    public static boolean hasEnded(CompletableFuture<?> future, long limitMs) {
        long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(limitMs);
        boolean interrupted = false;
        try {
            while (!future.isDone() && deadlineNs - System.nanoTime() > 0) {
                try {
                    future.get(deadlineNs - System.nanoTime(), TimeUnit.NANOSECONDS);
                } catch (InterruptedException e) {
                    interrupted = true;
                } catch (ExecutionException | TimeoutException e) {
                    break;
                }
            }
            return future.isDone();
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
