package org.flotilladb.server.cli.common;

import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/** Runs one piece of work on a thread of its own, which does not keep the process alive. */
public final class BackgroundTask<T> implements AutoCloseable {
    private final FutureTask<T> task;

    public BackgroundTask(Callable<T> work) {
        task = new FutureTask<>(work);
        Thread thread = new Thread(task, "flotilla-import");
        thread.setDaemon(true);
        thread.start();
    }

    /** Waits for the result, and throws what the work has thrown. */
    public T result() throws IOException {
        return resultOf(task);
    }

    /** Like {@link #result}, for any task. */
    public static <T> T resultOf(Future<T> task) throws IOException {
        try {
            return task.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CliException("the import was interrupted", e);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof IOException io) {
                throw io;
            } else if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException unchecked ? unchecked : new IllegalStateException(e);
        }
    }

    /** Interrupts work that has not ended. */
    @Override
    public void close() {
        task.cancel(true);
    }
}
