package org.flotilladb.region.client;

import java.util.List;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.flotilladb.region.client.routing.RegionClient;

/**
 * Sends heartbeats for the transactions with locks in the memory of leaders. They spare the leaders a question
 * about the lease of this process, and restore the locks that a failed leader has lost. All transactions of a client share one
 * timer, which also renews that lease. It stops soon after the last of them.
 * Thread-safe.
 */
final class LockHeartbeater {
    /** Heartbeats per time to live: a pause of the process may last for most of it. */
    private static final int HEARTBEATS_PER_TTL = 5;

    /** The Placement Driver must learn of the end of a transaction whose locks were not released, also if a renewal is lost. */
    private static final int ROUNDS_AFTER_END = 5;

    private final RegionClient client;
    private final ConcurrentSkipListMap<Long, TransactionLocks> open = new ConcurrentSkipListMap<>();
    private final AtomicBoolean running = new AtomicBoolean();
    private final ProcessLease lease;
    private volatile int roundsLeft;

    LockHeartbeater(RegionClient client) {
        this.client = client;
        this.lease = new ProcessLease(client, open.keySet());
    }

    ProcessLease lease() {
        return lease;
    }

    /** Starts the heartbeats of a transaction, until {@link #ends}. */
    void keep(long startTs, TransactionLocks locks) {
        open.put(startTs, locks);
        roundsLeft = ROUNDS_AFTER_END;
        schedule();
    }

    void ends(long startTs) {
        open.remove(startTs);
    }

    /** A second timer ends at its next round. */
    void resume() {
        running.set(false);
        schedule();
    }

    private void schedule() {
        if ((!open.isEmpty() || roundsLeft > 0) && running.compareAndSet(false, true)) {
            long pauseNs = client.settings().lockTtlMs() * 1_000_000L / HEARTBEATS_PER_TTL;
            client.environment().scheduler().schedule(pauseNs, this::sendAll);
        }
    }

    private void sendAll() {
        roundsLeft = open.isEmpty() ? Math.max(0, roundsLeft - 1) : ROUNDS_AFTER_END;
        running.set(false);
        try {
            lease.renew();
            List.copyOf(open.values()).forEach(TransactionLocks::sendHeartbeats);
        } finally {
            schedule();
        }
    }
}
