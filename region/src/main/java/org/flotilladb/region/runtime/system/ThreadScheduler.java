package org.flotilladb.region.runtime.system;

import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.flotilladb.region.runtime.Scheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs tasks on a pool of daemon threads. An exception of a task is logged and does not end its thread. Thread-safe.
 */
public final class ThreadScheduler implements Scheduler, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ThreadScheduler.class);

    /** The last lack of memory or stack in a task of this process. It is noted without an allocation, which might fail too. */
    private static volatile VirtualMachineError lastError;

    private static volatile long lastErrorNs;

    private final ScheduledThreadPoolExecutor pool;

    private volatile Consumer<Error> onError = error -> {};

    public ThreadScheduler(String name, int threads) {
        pool = new ScheduledThreadPoolExecutor(threads, task -> {
            Thread thread = new Thread(task, name);
            thread.setDaemon(true);
            return thread;
        });
        pool.setRemoveOnCancelPolicy(true);
        pool.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        pool.setRejectedExecutionHandler((task, executor) -> LOG.debug("Dropping a task: {} is closed", name));
    }

    /** Sets the listener that ends the calls that wait for a task after an Error. */
    public void onError(Consumer<Error> listener) {
        onError = listener;
    }

    /** Returns the last lack of memory or stack in a task of any scheduler since a time, or null. It may have lost a response. */
    public static VirtualMachineError errorSince(long sinceNs) {
        VirtualMachineError error = lastError;
        return error != null && lastErrorNs - sinceNs >= 0 ? error : null;
    }

    @Override
    public void execute(Runnable task) {
        pool.execute(guarded(task));
    }

    @Override
    public Cancellable schedule(long delayNs, Runnable task) {
        ScheduledFuture<?> future = pool.schedule(guarded(task), delayNs, TimeUnit.NANOSECONDS);
        return () -> future.cancel(false);
    }

    private Runnable guarded(Runnable task) {
        return () -> {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                if (e instanceof VirtualMachineError lack) {
                    lastErrorNs = System.nanoTime();
                    lastError = lack;
                }
                LOG.error("Scheduled task failed", e);
                if (e instanceof Error error) {
                    onError.accept(error);
                }
            }
        };
    }

    @Override
    public void close() {
        pool.shutdownNow();
    }
}
