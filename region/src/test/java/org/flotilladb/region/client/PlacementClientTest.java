package org.flotilladb.region.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.LocateResponse;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.PlacementError;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.TimestampResponse;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.client.routing.PlacementClient;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.simulated.EventHash;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.simulated.SimTime;
import org.junit.jupiter.api.Test;

/** How a client finds the leader of the Placement Driver. */
class PlacementClientTest {
    @Test
    void responseToLocateDoesNotIdentifyLeader() {
        SimNode node = new SimNode(new SimTime(new SeededRandom(1), new EventHash()), 0, 1, 0);
        RecordingTransport transport = new RecordingTransport();
        PlacementClient client = new PlacementClient(
                new ClientSettings(List.of("leader", "follower"), 1000, 100, 100),
                new ClientEnvironment(node, node, new SeededRandom(2), transport, null));
        client.locate(new byte[0], 1);
        client.timestamp();
        assertEquals(List.of("follower", "leader"), transport.addresses);
        transport.answer(
                1,
                PlacementResponse.newBuilder()
                        .setTimestamp(TimestampResponse.newBuilder().setFirst(7)));
        transport.answer(0, PlacementResponse.newBuilder().setLocate(LocateResponse.getDefaultInstance()));
        client.timestamp();
        assertEquals(List.of("follower", "leader", "leader"), transport.addresses);
    }

    @Test
    void namedLeaderIsAskedAtOnceUnlessTwoNodesNameEachOther() {
        SimTime time = new SimTime(new SeededRandom(1), new EventHash());
        SimNode node = new SimNode(time, 0, 1, 0);
        RecordingTransport transport = new RecordingTransport();
        PlacementClient client = new PlacementClient(
                new ClientSettings(List.of("a"), 1000, 100, 100),
                new ClientEnvironment(node, node, new SeededRandom(2), transport, null));
        client.timestamp();
        transport.answer(0, naming("b"));
        transport.answer(1, naming("a"));
        assertEquals(List.of("a", "b"), transport.addresses);
        time.step();
        transport.answer(2, naming("c"));
        assertEquals(List.of("a", "b", "a", "c"), transport.addresses);
    }

    private static PlacementResponse.Builder naming(String leader) {
        return PlacementResponse.newBuilder()
                .setError(PlacementError.newBuilder().setNotLeader(true).setLeaderAddress(leader));
    }

    /** Records requests, and responds only when the test does. */
    private static final class RecordingTransport implements MessageTransport {
        private final List<String> addresses = new ArrayList<>();
        private final List<ResponseHandler> handlers = new ArrayList<>();

        @Override
        public void send(String address, Envelope message) {}

        @Override
        public void request(String address, Envelope request, long timeoutMs, ResponseHandler handler) {
            addresses.add(address);
            handlers.add(handler);
        }

        void answer(int request, PlacementResponse.Builder response) {
            handlers.get(request)
                    .onResponse(
                            Envelope.newBuilder().setPlacementResponse(response).build());
        }

        @Override
        public void close() {}
    }
}
