package org.flotilladb.region.client.routing;

import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.base.Optimization;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionPeers;

/**
 * Knows the distance of Stores from this process, so that reads go to the nearest replica that can serve them. It learns it
 * from probes. A read at each replica would give all of them a lease, and each write would then wait for all. Thread-safe.
 */
public final class ReplicaLatencies {
    /** A process with fewer reads connects to no further node. The intervals between the probes double from here. */
    private static final int FIRST_PROBE_READS = 16;

    private static final int MAX_PROBE_READS = 1024;
    /** A slower response raises the time of a Store by one part in this many. */
    private static final int RISE_PARTS = 32;
    /** What is added to the time of a replica that cannot serve a read. */
    private static final long REJECTED_NS = 6_000_000L;

    private static final long UNKNOWN_NS = 1_000_000_000L;

    private final ConcurrentSkipListMap<Long, Long> latenciesNs = new ConcurrentSkipListMap<>();
    private final AtomicLong reads = new AtomicLong();

    /** Counts a read, and returns whether the replicas of its Region must be probed. */
    public boolean isProbeDue() {
        long read = reads.incrementAndGet();
        return read % MAX_PROBE_READS == 0
                || (read >= FIRST_PROBE_READS && read < MAX_PROBE_READS && Long.bitCount(read) == 1);
    }

    /**
     * The replica for the next read. Another replica than the leader must be twice as fast: reads that alternate between
     * equal replicas share fewer packets and find less in the caches.
     *
     * @param minGainNs the time that it must save beyond that
     */
    public Peer nearest(Region region, long leaderStoreId, long minGainNs) {
        Peer nearest = region.getPeers(0);
        for (Peer peer : region.getPeersList()) {
            if (latencyNs(peer) < latencyNs(nearest)) {
                nearest = peer;
            }
        }
        Peer leader = RegionPeers.onStore(region, leaderStoreId);
        boolean isFaster = 2 * latencyNs(nearest) + minGainNs < latenciesNs.getOrDefault(leaderStoreId, 0L);
        return leader == null || (isFaster && !Optimization.NEAREST_REPLICA.isOff()) ? nearest : leader;
    }

    private long latencyNs(Peer peer) {
        return latenciesNs.getOrDefault(peer.getStoreId(), UNKNOWN_NS);
    }

    /** The fastest recent response to a probe shows the distance. A mean would follow the load of the Store. */
    public void answered(long storeId, long tookNs) {
        latenciesNs.merge(storeId, tookNs, (before, now) -> Math.min(now, before + before / RISE_PARTS + 1));
    }

    public void refused(long storeId) {
        latenciesNs.compute(storeId, (id, before) -> (before == null ? UNKNOWN_NS : before) + REJECTED_NS);
    }
}
