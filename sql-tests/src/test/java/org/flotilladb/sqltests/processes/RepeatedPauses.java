package org.flotilladb.sqltests.processes;

import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Pauses a process for 0.8 s every 2 s, like long garbage collections. The process runs again after {@link #close}. */
public final class RepeatedPauses implements AutoCloseable {
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    public RepeatedPauses(JavaProcess process) {
        var _ = timer.scheduleAtFixedRate(
                () -> {
                    process.signal("STOP");
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(800));
                    process.signal("CONT");
                },
                0,
                2,
                TimeUnit.SECONDS);
    }

    @Override
    public void close() {
        timer.close();
    }
}
