package org.flotilladb.region.placement.engine;

import java.util.concurrent.TimeUnit;

/** The time for which the reason of a decision must last. It grows with each such decision, so a load that alternates soon causes none. */
final class GrowingDelay {
    private static final int FACTOR = 4;
    private static final long MAX_NS = TimeUnit.HOURS.toNanos(1);
    /** After this time without the reason, the delay is the first one again. */
    private static final long FORGOTTEN_NS = 2 * MAX_NS;

    private final long firstNs;
    private long delayNs;
    private long reason;
    private long sinceNs;
    private long lastNs;

    GrowingDelay(long firstNs) {
        this.firstNs = firstNs;
        this.delayNs = firstNs;
    }

    /** @param storeId the Store that gives the reason at the moment, or 0 if there is no reason */
    void observe(long storeId, long nowNs) {
        if (storeId != reason) {
            reason = storeId;
            sinceNs = nowNs;
        }
        if (storeId != 0) {
            delayNs = nowNs - lastNs > FORGOTTEN_NS ? firstNs : delayNs;
            lastNs = nowNs;
        }
    }

    boolean runsFor(long storeId) {
        return reason == storeId;
    }

    boolean isOver() {
        return reason != 0 && lastNs - sinceNs >= delayNs;
    }

    boolean hasGrown() {
        return delayNs > firstNs;
    }

    /** Ends the wait. If it was over, the decision counts as made. */
    void restart() {
        if (isOver()) {
            delayNs = Math.min(MAX_NS, FACTOR * delayNs);
        }
        reason = 0;
    }
}
