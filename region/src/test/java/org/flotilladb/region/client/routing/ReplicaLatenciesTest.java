package org.flotilladb.region.client.routing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.flotilladb.proto.Peer;
import org.flotilladb.proto.Region;
import org.junit.jupiter.api.Test;

class ReplicaLatenciesTest {
    @Test
    void readsLeaveLeaderOnlyIfItStaysSlow() {
        ReplicaLatencies latencies = new ReplicaLatencies();
        Region.Builder region = Region.newBuilder();
        for (long store = 1; store <= 2; store++) {
            region.addPeers(Peer.newBuilder().setStoreId(store));
            latencies.answered(store, 100_000);
        }
        for (long nearest : new long[] {1, 2}) {
            for (int read = 0; read < 20; read++) {
                latencies.answered(1, 5_000_000);
            }
            assertEquals(nearest, latencies.nearest(region.build(), 1, 0).getStoreId());
        }
    }

    /** Each read at a follower would give it a lease. */
    @Test
    void noReadGoesToAFollowerToMeasureIt() {
        ReplicaLatencies latencies = new ReplicaLatencies();
        Region region = Region.newBuilder()
                .addPeers(Peer.newBuilder().setStoreId(1))
                .addPeers(Peer.newBuilder().setStoreId(2))
                .build();
        int probes = 0;
        for (int read = 0; read < 4096; read++) {
            if (latencies.isProbeDue()) {
                probes++;
                latencies.answered(1, 100_000);
                latencies.answered(2, 120_000);
            }
            assertEquals(2, latencies.nearest(region, 2, 0).getStoreId());
        }
        assertEquals(10, probes);
    }

    @Test
    void readsLeaveLeaderOnlyForMuchFasterReplica() {
        ReplicaLatencies latencies = new ReplicaLatencies();
        Region.Builder region = Region.newBuilder();
        for (long store = 1; store <= 3; store++) {
            region.addPeers(Peer.newBuilder().setStoreId(store));
            latencies.answered(store, store * 1_000_000);
        }

        assertEquals(2, latencies.nearest(region.build(), 2, 0).getStoreId());
        assertEquals(1, latencies.nearest(region.build(), 3, 0).getStoreId());
        assertEquals(3, latencies.nearest(region.build(), 3, 5_000_000).getStoreId());
    }
}
