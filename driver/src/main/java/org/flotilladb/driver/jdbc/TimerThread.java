package org.flotilladb.driver.jdbc;

import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Runs the timeouts of statements and logins on one daemon thread for all connections. The thread starts with the first
 * timeout and ends 10 seconds after the last one has run or was cancelled. Thread-safe.
 */
public final class TimerThread {
    private static final long IDLE_SECONDS = 10;

    private static final class Holder {
        static final ScheduledThreadPoolExecutor EXECUTOR = make();

        private static ScheduledThreadPoolExecutor make() {
            ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1, task -> {
                Thread thread = new Thread(task, "flotilla-timers");
                thread.setDaemon(true);
                return thread;
            });
            // Most timeouts are cancelled. The queue must not keep them until their time.
            executor.setRemoveOnCancelPolicy(true);
            executor.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
            executor.allowCoreThreadTimeOut(true);
            return executor;
        }
    }

    private TimerThread() {}

    /** From now on the thread ends as soon as it has no timeout, because a container checks the threads of a stopped application. */
    public static void endWhenIdle() {
        Holder.EXECUTOR.setKeepAliveTime(1, TimeUnit.MILLISECONDS);
    }

    /** Runs a task after a delay, unless the returned future is cancelled. The task must not block, because others wait for the thread. */
    public static Future<?> after(long delayMs, Runnable task) {
        return Holder.EXECUTOR.schedule(task, delayMs, TimeUnit.MILLISECONDS);
    }
}
