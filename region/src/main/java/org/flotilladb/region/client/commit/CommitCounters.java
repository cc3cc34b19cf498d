package org.flotilladb.region.client.commit;

import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.region.runtime.LocalNode;

/** Counts the committed transactions of one client. Thread-safe. */
public final class CommitCounters {
    private final AtomicLong onePhase = new AtomicLong();
    private final AtomicLong twoPhase = new AtomicLong();
    private final AtomicLong async = new AtomicLong();

    private final Runnable tellNode;

    /** @param local the node in this process, or null */
    public CommitCounters(LocalNode local) {
        tellNode = local == null ? () -> {} : local::countOwnCommit;
    }

    void countAsync() {
        async.incrementAndGet();
        tellNode.run();
    }

    void countOnePhase() {
        onePhase.incrementAndGet();
        tellNode.run();
    }

    void countTwoPhase() {
        twoPhase.incrementAndGet();
        tellNode.run();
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
