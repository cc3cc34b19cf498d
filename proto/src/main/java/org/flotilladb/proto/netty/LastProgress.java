package org.flotilladb.proto.netty;

import java.util.concurrent.TimeUnit;

/** The time at which a slow transfer last advanced. Safe for use by many threads. */
final class LastProgress {
    private volatile long atNs = System.nanoTime() - TimeUnit.DAYS.toNanos(365);

    void record() {
        atNs = System.nanoTime();
    }

    long ageMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - atNs);
    }
}
