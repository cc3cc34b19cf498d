package org.flotilladb.server.node.monitor;

import org.flotilladb.region.runtime.Scheduler;

/** A monitor that schedules each of its checks itself, until it is closed. */
abstract class TimedMonitor implements AutoCloseable {
    private final Scheduler scheduler;
    private volatile boolean closed;

    TimedMonitor(Scheduler scheduler) {
        this.scheduler = scheduler;
    }

    final void later(long pauseNs, Runnable check) {
        scheduler.schedule(pauseNs, () -> {
            if (!closed) {
                check.run();
            }
        });
    }

    final boolean isClosed() {
        return closed;
    }

    @Override
    public void close() {
        closed = true;
    }
}
