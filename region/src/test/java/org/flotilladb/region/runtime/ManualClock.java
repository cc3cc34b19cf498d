package org.flotilladb.region.runtime;

/** A clock that only the test advances. Wall time follows the monotonic time. */
public final class ManualClock implements Clock {
    private long readings;
    private volatile long nowNs = 77;

    /** How often the monotonic clock was read. Exact only with one thread. */
    public long readings() {
        return readings;
    }

    @Override
    public long nanoTime() {
        readings++;
        return nowNs;
    }

    @Override
    public long wallMs() {
        return 1_700_000_000_000L + nowNs / 1_000_000L;
    }

    public synchronized void advance(long passedNs) {
        nowNs += passedNs;
    }
}
