package org.flotilladb.region.client.commit;

import org.flotilladb.proto.HeartbeatRequest;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.client.routing.RegionClient;
import org.flotilladb.region.runtime.Scheduler.Cancellable;

/**
 * Extends the time to live of the primary's lock during a commit. Only one heartbeat is in progress at a time.
 * Thread-safe.
 */
final class PrimaryHeartbeats {
    private final RegionClient client;
    private final Prewriter prewriter;
    /** The timer of the next heartbeat; null without heartbeats. Guarded by this. */
    private Cancellable timer;

    PrimaryHeartbeats(RegionClient client, Prewriter prewriter) {
        this.client = client;
        this.prewriter = prewriter;
    }

    synchronized void start() {
        if (timer == null) {
            schedule();
        }
    }

    private void schedule() {
        long pauseNs = client.settings().lockTtlMs() / 3 * 1_000_000L;
        timer = client.environment().scheduler().schedule(pauseNs, () -> {
            if (prewriter.isPastDeadline()) {
                return;
            }
            RegionRequest.Builder request = RegionRequest.newBuilder()
                    .setHeartbeat(HeartbeatRequest.newBuilder()
                            .setPrimary(prewriter.primary())
                            .setStartTs(prewriter.startTs())
                            .setTtlMs(prewriter.ttlMs()));
            client.callKey(prewriter.primary().toByteArray(), request, client.nowNs() + pauseNs)
                    .whenComplete((done, failure) -> scheduleNext());
        });
    }

    private synchronized void scheduleNext() {
        if (timer != null) {
            schedule();
        }
    }

    /** A remaining timer would keep the buffer in memory. */
    synchronized void stop() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }
}
