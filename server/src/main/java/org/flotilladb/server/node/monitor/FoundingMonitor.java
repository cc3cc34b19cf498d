package org.flotilladb.server.node.monitor;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.flotilladb.region.runtime.Scheduler;

/** Reports which nodes a new cluster waits for, until the cluster has started. */
public final class FoundingMonitor extends TimedMonitor {
    private final long intervalNs;
    private final BooleanSupplier hasStarted;
    private final MissingNodes missing;
    private final Consumer<String> notice;
    private volatile List<String> reported = List.of();

    public FoundingMonitor(
            Scheduler scheduler,
            long intervalMs,
            BooleanSupplier hasStarted,
            MissingNodes missing,
            Consumer<String> notice) {
        super(scheduler);
        this.intervalNs = intervalMs * 1_000_000;
        this.hasStarted = hasStarted;
        this.missing = missing;
        this.notice = notice;
        scheduleCheck();
    }

    /**
     * The nodes that the new cluster waits for, each with the reason. Empty when the cluster has started, and before
     * the first check.
     */
    public String waitsFor() {
        return hasStarted.getAsBoolean() ? "" : String.join(" and ", reported);
    }

    private void scheduleCheck() {
        if (!hasStarted.getAsBoolean()) {
            later(intervalNs, () -> missing.find().thenAccept(found -> report(found.missing())));
        }
    }

    /** Checks do not overlap, so one thread at a time calls this method. */
    private void report(List<String> now) {
        boolean isNew = !now.isEmpty() && !now.equals(reported);
        reported = now;
        if (isNew && !isClosed() && !hasStarted.getAsBoolean()) {
            notice.accept("The new cluster waits for " + String.join(" and ", now)
                    + ": it starts when all nodes of --peers run.");
        }
        scheduleCheck();
    }
}
