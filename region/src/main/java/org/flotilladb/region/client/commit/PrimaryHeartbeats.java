package org.flotilladb.region.client.commit;

import org.flotilladb.proto.HeartbeatRequest;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.client.routing.RegionClient;
import org.flotilladb.region.runtime.Scheduler.Cancellable;

/**
 * Extends the time to live of the primary's lock during a commit. A heartbeat follows the response to the one before,
 * or the request timeout: on a slow link the response waits for the replication of the rows. Thread-safe.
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
            schedule(pauseMs());
        }
    }

    private long pauseMs() {
        return client.settings().lockTtlMs() / 3;
    }

    private void schedule(long delayMs) {
        timer = client.environment().scheduler().schedule(delayMs * 1_000_000L, this::send);
    }

    private void send() {
        if (prewriter.isPastDeadline()) {
            return;
        }
        scheduleNext(client.settings().requestTimeoutMs());
        RegionRequest.Builder request = RegionRequest.newBuilder()
                .setHeartbeat(HeartbeatRequest.newBuilder()
                        .setPrimary(prewriter.primary())
                        .setStartTs(prewriter.startTs())
                        .setTtlMs(prewriter.ttlMs()));
        client.callKey(prewriter.primary().toByteArray(), request, client.nowNs() + pauseMs() * 1_000_000L)
                .whenComplete((done, failure) -> scheduleNext(pauseMs()));
    }

    private synchronized void scheduleNext(long delayMs) {
        if (timer != null) {
            timer.cancel();
            schedule(delayMs);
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
