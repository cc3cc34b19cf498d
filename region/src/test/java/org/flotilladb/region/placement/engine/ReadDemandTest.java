package org.flotilladb.region.placement.engine;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.concurrent.TimeUnit;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionHeartbeat;
import org.flotilladb.proto.StoreHeartbeat;
import org.flotilladb.proto.StoreRecord;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.RegionTable;
import org.flotilladb.region.placement.engine.view.RegionView;
import org.flotilladb.region.placement.engine.view.StoreView;
import org.flotilladb.region.runtime.FailPoints;
import org.junit.jupiter.api.Test;

/** A cluster that is too large for a learner of each Region at each application. */
class ReadDemandTest {
    private static final ByteString BOUNDARY = ByteString.copyFromUtf8("m");

    private final RegionTable regions = new RegionTable();
    private final ClusterView cluster = new ClusterView(regions, FailPoints.OFF);
    private final ReadDemand demand = new ReadDemand(cluster);
    private final StoreView application =
            new StoreView(StoreRecord.newBuilder().setId(9).build(), 0);
    private final RegionView left = report(Region.newBuilder().setId(1).setEnd(BOUNDARY));
    private final RegionView right = report(Region.newBuilder().setId(2).setStart(BOUNDARY));

    @Test
    void applicationWantsOnlyRegionsThatItReads() {
        read("x", 0);

        assertFalse(demand.wantsLearner(left, application));
        assertTrue(demand.wantsLearner(right, application));
    }

    @Test
    void learnerIsDroppedAfterHalfAnHourWithoutReads() {
        read("x", 10);
        read("a", 39);
        assertTrue(demand.keepsLearner(right, application));

        read("a", 41);
        assertFalse(demand.keepsLearner(right, application));
        assertTrue(demand.keepsLearner(left, application));
    }

    private RegionView report(Region.Builder region) {
        region.addPeers(Peer.newBuilder().setId(10 + region.getId()).setStoreId(1));
        regions.report(
                RegionHeartbeat.newBuilder()
                        .setRegion(region)
                        .setLeaderStoreId(1)
                        .setSizeBytes(1L << 30)
                        .build(),
                0);
        return regions.get(region.getId());
    }

    private void read(String key, long minute) {
        cluster.at(TimeUnit.MINUTES.toNanos(minute));
        StoreHeartbeat heartbeat = StoreHeartbeat.newBuilder()
                .setStoreId(application.id())
                .setReadsLocally(true)
                .addReadKeys(ByteString.copyFromUtf8(key))
                .build();
        application.receive(heartbeat, cluster.nowNs());
        demand.receive(heartbeat, cluster.nowNs());
        demand.expire();
    }
}
