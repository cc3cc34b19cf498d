package org.flotilladb.region.client.routing;

import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.Region;

/**
 * Measures the response times of Stores for reads of this process, so that reads go to the nearest replica that can
 * serve them. Thread-safe.
 */
public final class ReplicaLatencies {
    /** One in this many reads goes to another replica, so that the client notices when a Store becomes faster. */
    private static final int EXPLORATION_INTERVAL = 256;
    /** A slower response raises the time of a Store by one part in this many. */
    private static final int RISE_PARTS = 128;
    /** What is added to the time of a replica that cannot serve a read. */
    private static final long REJECTED_NS = 6_000_000L;

    private final ConcurrentSkipListMap<Long, Long> latenciesNs = new ConcurrentSkipListMap<>();
    private final AtomicLong reads = new AtomicLong();

    public static Peer onStore(Region region, long storeId) {
        for (Peer peer : region.getPeersList()) {
            if (peer.getStoreId() == storeId) {
                return peer;
            }
        }
        return null;
    }

    /**
     * The replica for the next read. A replica without measurements counts as the nearest. Another replica than the leader must be twice as fast: reads that alternate
     * between equal replicas share fewer packets and find less in the caches.
     */
    public Peer nearest(Region region, long leaderStoreId) {
        long read = reads.incrementAndGet();
        if (read % EXPLORATION_INTERVAL == 0) {
            return region.getPeers((int) (read / EXPLORATION_INTERVAL % region.getPeersCount()));
        }
        Peer nearest = region.getPeers(0);
        for (Peer peer : region.getPeersList()) {
            if (latencyNs(peer) < latencyNs(nearest)) {
                nearest = peer;
            }
        }
        Peer leader = onStore(region, leaderStoreId);
        return leader == null || 2 * latencyNs(nearest) < latencyNs(leader) ? nearest : leader;
    }

    private long latencyNs(Peer peer) {
        return latenciesNs.getOrDefault(peer.getStoreId(), 0L);
    }

    /**
     * The fastest recent response shows the distance. A mean would follow large reads and loads of blocks, and would send the
     * next reads to a replica that must load the same blocks.
     */
    public void answered(long storeId, long tookNs) {
        latenciesNs.merge(storeId, tookNs, (before, now) -> Math.min(now, before + before / RISE_PARTS + 1));
    }

    public void refused(long storeId) {
        latenciesNs.merge(storeId, REJECTED_NS, Long::sum);
    }
}
