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
            for (int read = 0; read < 50; read++) {
                latencies.answered(1, 5_000_000);
            }
            assertEquals(nearest, latencies.nearest(region.build(), 1).getStoreId());
        }
    }

    @Test
    void readsLeaveLeaderOnlyForMuchFasterReplica() {
        ReplicaLatencies latencies = new ReplicaLatencies();
        Region.Builder region = Region.newBuilder();
        for (long store = 1; store <= 3; store++) {
            region.addPeers(Peer.newBuilder().setStoreId(store));
            latencies.answered(store, store * 1000);
        }

        assertEquals(2, latencies.nearest(region.build(), 2).getStoreId());
        assertEquals(1, latencies.nearest(region.build(), 3).getStoreId());
    }
}
