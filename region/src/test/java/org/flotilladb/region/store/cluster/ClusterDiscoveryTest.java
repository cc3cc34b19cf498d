package org.flotilladb.region.store.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.flotilladb.proto.ClusterApplicant;
import org.flotilladb.proto.ClusterInit;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.runtime.system.SystemClock;
import org.junit.jupiter.api.Test;

class ClusterDiscoveryTest {
    private static final ClusterInit INIT =
            ClusterInit.newBuilder().setClusterId(7).build();

    /** Answers like a node of commit 537623e. */
    private static final class OlderNode implements MessageTransport {
        @Override
        public void request(String address, Envelope request, long timeoutMs, ResponseHandler handler) {
            Envelope.Builder response = Envelope.newBuilder();
            if (request.getPlacementRequest().getClusterInfo().hasSearch()) {
                response.getPlacementResponseBuilder()
                        .getErrorBuilder()
                        .setMessage("this node does not know the field");
            } else {
                response.getPlacementResponseBuilder()
                        .getClusterInfoBuilder()
                        .setInit(INIT)
                        .setClusterVersion(2);
            }
            handler.onResponse(response.build());
        }

        @Override
        public void send(String address, Envelope message) {}

        @Override
        public void close() {}
    }

    @Test
    void applicantFindsClusterOfReleaseWithoutDiscovery() {
        ClusterDiscovery discovery =
                new ClusterDiscovery(new OlderNode(), new SystemClock(), new SeededRandom(1), FailPoints.OFF);
        discovery.search(ClusterApplicant.newBuilder()
                .setToken(1)
                .setAddress("new:1")
                .setExpected(3)
                .build());
        discovery.ask(List.of("old:1"));
        assertEquals(new ClusterDiscovery.Found(INIT, 2, 0, List.of("old:1")), discovery.found());
    }
}
