package org.flotilladb.engine.internal.feature.backup;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** The threads of one backup. The callers limit the number of waiting tasks. Thread-safe. */
final class WorkerThreads implements Executor, AutoCloseable {
    private final ExecutorService threads;

    WorkerThreads(String name, int count) {
        this.threads = Executors.newFixedThreadPool(count, work -> {
            Thread thread = new Thread(work, name);
            thread.setDaemon(true);
            return thread;
        });
    }

    @Override
    public void execute(Runnable task) {
        threads.execute(task);
    }

    /** Waits for a task whose requests must succeed, although the statement of the calling thread was cancelled. */
    void runUncancelled(Runnable task) {
        CompletableFuture.runAsync(task, threads).join();
    }

    @Override
    public void close() {
        threads.shutdown();
    }
}
