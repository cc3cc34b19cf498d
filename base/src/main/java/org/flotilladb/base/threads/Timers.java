package org.flotilladb.base.threads;

import java.util.concurrent.TimeUnit;

/** Runs the timeouts of all connections on one thread, which exists only while it is needed. Safe for many threads. */
public final class Timers {
    private static final Workers THREAD = new Workers("flotilla-timers", 1).shared();

    private Timers() {}

    /** From now on the thread ends as soon as it has no timeout, because a container checks the threads of a stopped application. */
    public static void endWhenIdle() {
        THREAD.endingAfter(0);
    }

    /** Runs a task after a delay, and again if it throws. It must not block, because others wait for the thread. */
    public static Workers.Task after(long delayMs, Runnable task) {
        return THREAD.persist(TimeUnit.MILLISECONDS.toNanos(delayMs), task);
    }
}
