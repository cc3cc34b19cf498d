package org.flotilladb.proto.netty;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.UnknownFieldSet;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.GetRequest;
import org.flotilladb.proto.GetResponse;
import org.flotilladb.proto.MessageHandler;
import org.flotilladb.proto.MessageTransport.Failure;
import org.flotilladb.proto.MessageTransport.ResponseHandler;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.TimestampRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Requests of a newer release, sent over the network. */
@Timeout(300)
class UnknownRequestsTest {
    private static final UnknownFieldSet NEWER = UnknownFieldSet.newBuilder()
            .addField(900, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();

    @Test
    void requestWithAnUnknownNestedFieldIsRejectedByName() throws Exception {
        assertTrue(ask(get(GetRequest.newBuilder().setReadTs(7)))
                .getRegionResponse()
                .hasGet());
        RegionResponse rejected = ask(get(GetRequest.newBuilder().setReadTs(7).setUnknownFields(NEWER)))
                .getRegionResponse();
        assertTrue(rejected.getError().hasUnknownRequest(), rejected::toString);
        assertEquals(
                "this node does not know the field GetRequest.900 of the request: it runs another release of Flotilla"
                        + " than the sender. Upgrade the older one",
                rejected.getError().getMessage());
    }

    @Test
    void placementRequestWithAnUnknownCommandIsRejectedByName() throws Exception {
        PlacementResponse rejected = ask(Envelope.newBuilder()
                        .setPlacementRequest(PlacementRequest.newBuilder()
                                .setTimestamp(TimestampRequest.newBuilder().setCount(1))
                                .setUnknownFields(NEWER))
                        .build())
                .getPlacementResponse();
        assertTrue(rejected.getError().getMessage().contains("PlacementRequest.900"), rejected::toString);
    }

    /** Responds to every request that the server accepts. */
    private static final class Node implements MessageHandler {
        @Override
        public void onMessage(Envelope message) {}

        @Override
        public void onRequest(Envelope request, Responder responder) {
            responder.respond(Envelope.newBuilder()
                    .setRegionResponse(RegionResponse.newBuilder().setGet(GetResponse.getDefaultInstance()))
                    .build());
        }
    }

    private static Envelope ask(Envelope request) throws Exception {
        CompletableFuture<Envelope> answer = new CompletableFuture<>();
        try (NettyThreads threads = new NettyThreads("test", 1);
                NettyServer server = NettyServer.bind(
                        threads,
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        HandshakePolicy.CLIENT,
                        ServerSecurity.NONE,
                        new Node());
                NettyTransport transport =
                        new NettyTransport(threads, HandshakePolicy.CLIENT, ClientSecurity.NONE, () -> {})) {
            transport.request("127.0.0.1:" + server.address().getPort(), request, 30_000, new ResponseHandler() {
                @Override
                public void onResponse(Envelope response) {
                    answer.complete(response);
                }

                @Override
                public void onFailure(Failure failure) {
                    answer.completeExceptionally(new AssertionError(failure.toString()));
                }
            });
            return answer.get(60, TimeUnit.SECONDS);
        }
    }

    private static Envelope get(GetRequest.Builder get) {
        return Envelope.newBuilder()
                .setRegionRequest(RegionRequest.newBuilder().setGet(get))
                .build();
    }
}
