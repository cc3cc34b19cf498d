package org.flotilladb.region.client;

import java.util.List;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.flotilladb.region.client.routing.RegionClient;

/**
 * Sends heartbeats for the transactions with locks in the memory of leaders. Without heartbeats these locks expire
 * after their time to live. All transactions of a client share one timer, which runs only while there are such locks.
 * Thread-safe.
 */
final class LockHeartbeater {
    /** Heartbeats per time to live: a pause of the process may last for most of it. */
    private static final int HEARTBEATS_PER_TTL = 5;

    private final RegionClient client;
    private final ConcurrentSkipListMap<Long, TransactionLocks> open = new ConcurrentSkipListMap<>();
    private final AtomicBoolean running = new AtomicBoolean();

    LockHeartbeater(RegionClient client) {
        this.client = client;
    }

    /** Starts the heartbeats of a transaction, until {@link #ends}. */
    void keep(long startTs, TransactionLocks locks) {
        open.put(startTs, locks);
        schedule();
    }

    void ends(long startTs) {
        open.remove(startTs);
    }

    private void schedule() {
        if (!open.isEmpty() && running.compareAndSet(false, true)) {
            long pauseNs = client.settings().lockTtlMs() * 1_000_000L / HEARTBEATS_PER_TTL;
            client.environment().scheduler().schedule(pauseNs, this::sendAll);
        }
    }

    private void sendAll() {
        running.set(false);
        try {
            List.copyOf(open.values()).forEach(TransactionLocks::sendHeartbeats);
        } finally {
            schedule();
        }
    }
}
