package org.flotilladb.region.store.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.KnownCluster;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.PlacementError;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.Region;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.ManualClock;
import org.flotilladb.region.runtime.system.ThreadScheduler;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.store.common.EventLoop;
import org.flotilladb.region.store.common.StoreSettings;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;

/** How a Store finds the leader of the Placement Driver while its own member knows none. */
class PlacementConnectionTest {
    private final List<String> asked = new ArrayList<>();
    private final List<PlacementResponse> answers = new ArrayList<>();

    @Test
    void requestFollowsARedirectWithoutATick() {
        askLeader(Map.of("b:1", "c:1"));

        assertEquals(List.of("b:1", "c:1"), asked);
        assertEquals(List.of(PlacementResponse.getDefaultInstance()), answers);
    }

    @Test
    void nodesThatNameEachOtherEndTheRequest() {
        askLeader(Map.of("b:1", "c:1", "c:1", "b:1"));

        assertEquals(List.of("b:1", "c:1", "b:1"), asked);
        assertEquals(1, answers.size());
        assertTrue(answers.get(0).getError().getNotLeader());
    }

    /** @param redirects the leader that each node names; a node without an entry leads */
    private void askLeader(Map<String, String> redirects) {
        StoreSettings settings = StoreSettings.of(1, List.of("a:1", "b:1", "c:1"), GroupSettings.DEFAULT, true);
        ManualClock clock = new ManualClock();
        KvStore data = new MemoryKvStore();
        try (ThreadScheduler scheduler = new ThreadScheduler("test", 1)) {
            EventLoop loop = new EventLoop(scheduler, true, () -> {}, Assertions::fail);
            PlacementConnection connection = new PlacementConnection(
                    settings, clock, new Nodes(redirects), loop, data, NoLeader::new, request -> {}, 1);
            connection.setKnown(KnownCluster.newBuilder().setStoreId(1).build());
            loop.submit(() -> connection.askLeader(PlacementRequest.getDefaultInstance(), answers::add));
            loop.awaitIdle();
        }
    }

    private static final class NoLeader implements LocalPlacement {
        @Override
        public void handle(PlacementRequest request, Consumer<PlacementResponse> answer) {
            throw new AssertionError("the own member does not lead");
        }

        @Override
        public String leader() {
            return null;
        }

        @Override
        public int clusterVersion() {
            return ClusterVersion.OLDEST;
        }

        @Override
        public void learn(Region members, long index, long term) {}
    }

    private final class Nodes implements MessageTransport {
        private final Map<String, String> redirects;

        Nodes(Map<String, String> redirects) {
            this.redirects = redirects;
        }

        @Override
        public void send(String address, Envelope message) {}

        @Override
        public void request(String address, Envelope request, long timeoutMs, ResponseHandler handler) {
            asked.add(address);
            PlacementResponse.Builder response = PlacementResponse.newBuilder();
            if (redirects.containsKey(address)) {
                response.setError(
                        PlacementError.newBuilder().setNotLeader(true).setLeaderAddress(redirects.get(address)));
            }
            handler.onResponse(
                    Envelope.newBuilder().setPlacementResponse(response).build());
        }

        @Override
        public void close() {}
    }
}
