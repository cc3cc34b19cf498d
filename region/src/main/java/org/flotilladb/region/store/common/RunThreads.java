package org.flotilladb.region.store.common;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Writes the files of sorted runs outside the loop. See "Runs as files" in docs/internals/stores.md.
 *
 * @param loop runs a task in the loop
 */
public record RunThreads(Executor writers, Consumer<Runnable> loop) {
    /**
     * The result fails with whatever the work throws, also an Error.
     *
     * @param ended runs in the loop afterwards, unless a full heap prevents that. So the caller must also look at its ticks
     */
    public <T> CompletableFuture<T> start(Supplier<T> work, Runnable ended) {
        CompletableFuture<T> result = new CompletableFuture<>();
        writers.execute(() -> {
            try {
                result.complete(work.get());
            } catch (RuntimeException | Error e) {
                result.completeExceptionally(e);
            } finally {
                loop.accept(ended);
            }
        });
        return result;
    }
}
