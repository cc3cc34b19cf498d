package org.flotilladb.engine.internal.activity;

import java.util.function.LongSupplier;

/** Permits a burst of events, and then a few each second. Thread-safe. */
final class RateLimit {
    private static final int BURST = 20;
    private static final long INTERVAL_NS = 200_000_000L;

    private final LongSupplier nanoTime;

    /** When the events so far would have ended at the steady rate. */
    private long dueNs;

    RateLimit(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.dueNs = nanoTime.getAsLong();
    }

    synchronized boolean tryAcquire() {
        long nowNs = nanoTime.getAsLong();
        long aheadNs = Math.max(0, dueNs - nowNs);
        boolean permits = aheadNs < BURST * INTERVAL_NS;
        dueNs = permits ? nowNs + aheadNs + INTERVAL_NS : dueNs;
        return permits;
    }
}
