package org.flotilladb.server.node.monitor;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Waits for a future. {@code completeOnTimeout} would start a thread of the JDK, which keeps the class loader of the application. */
public final class BoundedWait {
    private BoundedWait() {}

    /** Returns the result, or {@code otherwise} after the time limit, a failure or an interrupt. */
    public static <T> T of(CompletableFuture<T> future, long limitMs, T otherwise) {
        try {
            return future.get(limitMs, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return otherwise;
        } catch (ExecutionException | TimeoutException e) {
            return otherwise;
        }
    }
}
