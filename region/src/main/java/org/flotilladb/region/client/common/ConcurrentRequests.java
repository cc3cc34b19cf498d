package org.flotilladb.region.client.common;

import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Runs many requests with limited concurrency. After a failure it starts no more requests, and the result fails after
 * the active ones have completed. Requests may complete on any thread, and also before the call that starts them
 * returns.
 */
public final class ConcurrentRequests {
    /** The results that this thread completes next; null unless it is completing one. */
    private static final ThreadLocal<ArrayDeque<Runnable>> PENDING_RESULTS = new ThreadLocal<>();

    private final Iterator<? extends Supplier<? extends CompletableFuture<?>>> requests;
    private final int limit;
    private final CompletableFuture<Void> result = new CompletableFuture<>();
    private int active;
    private boolean starting;
    private Throwable failure;

    private ConcurrentRequests(Iterable<? extends Supplier<? extends CompletableFuture<?>>> requests, int limit) {
        this.requests = requests.iterator();
        this.limit = limit;
    }

    public static CompletableFuture<Void> run(
            Iterable<? extends Supplier<? extends CompletableFuture<?>>> requests, int limit) {
        ConcurrentRequests window = new ConcurrentRequests(requests, limit);
        window.startRequests();
        return window.result;
    }

    private void startRequests() {
        synchronized (this) {
            if (starting) {
                // A request completed during its start. The thread that starts requests continues.
                return;
            }
            starting = true;
        }
        for (Supplier<? extends CompletableFuture<?>> next = next(); next != null; next = next()) {
            try {
                next.get().whenComplete((done, thrown) -> onRequestCompleted(thrown));
            } catch (RuntimeException | Error e) {
                // In the callback of an earlier request, its future would swallow it.
                onRequestCompleted(e);
            }
        }
    }

    /** The next request to start, or null if none may start now. Completes the result after the last request. */
    private Supplier<? extends CompletableFuture<?>> next() {
        Throwable why;
        synchronized (this) {
            try {
                if (active < limit && failure == null && requests.hasNext()) {
                    Supplier<? extends CompletableFuture<?>> request = requests.next();
                    active++;
                    return request;
                }
            } catch (RuntimeException | Error e) {
                failure = e;
            }
            starting = false;
            if (active > 0) {
                return null;
            }
            why = failure;
        }
        completeResult(why);
        return null;
    }

    /**
     * Completes the result. The requests may themselves be results of this class, nested as deeply as an operation was
     * retried. If this thread is already completing a result, the new one is queued until the first has notified its
     * dependents. This keeps the stack depth constant.
     */
    private void completeResult(Throwable why) {
        ArrayDeque<Runnable> results = PENDING_RESULTS.get();
        boolean first = results == null;
        if (first) {
            results = new ArrayDeque<>();
        }
        results.add(() -> complete(why));
        if (first) {
            // After the allocations. A queue that a full heap leaves behind would keep all later results of this
            // thread.
            PENDING_RESULTS.set(results);
            try {
                while (!results.isEmpty()) {
                    results.poll().run();
                }
            } finally {
                PENDING_RESULTS.remove();
            }
        }
    }

    private void complete(Throwable why) {
        if (why == null) {
            result.complete(null);
        } else {
            result.completeExceptionally(why);
        }
    }

    private void onRequestCompleted(Throwable thrown) {
        synchronized (this) {
            active--;
            if (failure == null) {
                failure = thrown;
            }
        }
        startRequests();
    }
}
