package org.flotilladb.region.client.commit;

import java.util.concurrent.atomic.AtomicLong;

/** Counts the committed transactions of one client. Thread-safe. */
public final class CommitCounters {
    private final AtomicLong onePhase = new AtomicLong();
    private final AtomicLong twoPhase = new AtomicLong();
    private final AtomicLong async = new AtomicLong();

    void countAsync() {
        async.incrementAndGet();
    }

    void countOnePhase() {
        onePhase.incrementAndGet();
    }

    void countTwoPhase() {
        twoPhase.incrementAndGet();
    }

    public long onePhase() {
        return onePhase.get();
    }

    public long async() {
        return async.get();
    }

    public long twoPhase() {
        return twoPhase.get();
    }
}
