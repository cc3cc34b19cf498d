package org.flotilladb.region.placement.engine;

import com.google.protobuf.ByteString;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.flotilladb.proto.StoreHeartbeat;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.RegionView;
import org.flotilladb.region.placement.engine.view.StoreView;

/**
 * Which Regions the applications read, and therefore need as learners on their Stores. {@link LearnerCheck} adds and
 * removes these learners. Only the leader of the Placement Driver has this state, in its event loop.
 */
public final class ReadDemand {
    /** Applications have learners of all Regions while the cluster has no more data than this. */
    private static final long SMALL_CLUSTER_BYTES = 256L << 20;

    private static final long IDLE_NS = TimeUnit.MINUTES.toNanos(30);

    private final ClusterView cluster;
    /** By Store and Region. */
    private final TreeMap<Long, TreeMap<Long, Long>> lastReadNs = new TreeMap<>();

    private long leadsSinceNs;

    public ReadDemand(ClusterView cluster) {
        this.cluster = cluster;
    }

    /** Called when this peer becomes the leader. It does not know the earlier reads, so all learners stay for now. */
    public void restart() {
        leadsSinceNs = cluster.nowNs();
    }

    public void receive(StoreHeartbeat heartbeat, long nowNs) {
        for (ByteString key : heartbeat.getReadKeysList()) {
            RegionView region = cluster.regions().find(key.toByteArray());
            if (region != null) {
                lastReadNs
                        .computeIfAbsent(heartbeat.getStoreId(), id -> new TreeMap<>())
                        .put(region.id(), nowNs);
            }
        }
    }

    /** Forgets old reads. */
    public void expire() {
        lastReadNs.values().forEach(reads -> reads.values().removeIf(readNs -> cluster.nowNs() - readNs > IDLE_NS));
        lastReadNs.values().removeIf(TreeMap::isEmpty);
    }

    boolean wantsLearner(RegionView region, StoreView store) {
        return mayHaveLearner(store)
                && (isRead(region, store)
                        || (cluster.regions().sizeBytes() <= SMALL_CLUSTER_BYTES
                                && cluster.regions().complete()));
    }

    /** The limits are wider than those for a new learner, so that a Region is not copied again and again. */
    boolean keepsLearner(RegionView region, StoreView store) {
        boolean isObserved = cluster.nowNs() - Math.max(leadsSinceNs, region.rangeSinceNs()) > IDLE_NS;
        return mayHaveLearner(store)
                && (isRead(region, store) || !isObserved || cluster.regions().sizeBytes() <= 2 * SMALL_CLUSTER_BYTES);
    }

    private boolean mayHaveLearner(StoreView store) {
        return store.last().getReadsLocally() && !cluster.isFull(store);
    }

    private boolean isRead(RegionView region, StoreView store) {
        TreeMap<Long, Long> reads = lastReadNs.get(store.id());
        return reads != null && reads.containsKey(region.id());
    }
}
