package org.flotilladb.region.client.routing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.ForwardFailure;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.runtime.Clock;
import org.junit.jupiter.api.Test;

class RelayingTransportTest implements MessageTransport, MessageTransport.ResponseHandler, Clock {
    private static final Envelope REQUEST = Envelope.newBuilder()
            .setRegionRequest(RegionRequest.getDefaultInstance())
            .build();

    private final RelayingTransport transport = new RelayingTransport(this, this);
    /** The nodes that the client does not reach. */
    private final Set<String> cut = new TreeSet<>(List.of("leader"));

    private boolean leaderRuns = true;
    private boolean nodesForward = true;
    private long nowNs;
    private String receiver;
    private String outcome;

    @Test
    void requestsGoThroughAnotherNodeUntilTheirOwnResponds() {
        ask("follower");
        assertEquals("NOT_SENT", ask("leader"));
        assertEquals("response from follower", ask("leader"));
        cut.clear();
        ask("leader");
        assertEquals("response from leader", ask("leader"));
    }

    @Test
    void lossBehindRelayIsUnknownOutcomeAndEndsTheDetour() {
        ask("follower");
        ask("leader");
        leaderRuns = false;
        assertEquals("LOST", ask("leader"));
        assertEquals("NOT_SENT", ask("leader"));
    }

    @Test
    void nodeOfEarlierReleaseIsNoRelay() {
        nodesForward = false;
        ask("follower");
        ask("leader");
        assertEquals("NOT_SENT", ask("leader"));
    }

    private String ask(String address) {
        nowNs += 1_000_000_000L;
        transport.request(address, REQUEST, 1000, this);
        return outcome;
    }

    @Override
    public void request(String address, Envelope request, long timeoutMs, ResponseHandler handler) {
        receiver = address;
        if (cut.contains(address)) {
            handler.onFailure(new Failure(Failure.Kind.NOT_SENT, "cut"));
        } else if (request.hasForward() && !leaderRuns) {
            handler.onResponse(Envelope.newBuilder()
                    .setForwardFailure(ForwardFailure.getDefaultInstance())
                    .build());
        } else {
            handler.onResponse(nodesForward ? request : REQUEST);
        }
    }

    @Override
    public void onResponse(Envelope response) {
        outcome = "response from " + receiver;
    }

    @Override
    public void onFailure(Failure failure) {
        outcome = failure.kind().name();
    }

    @Override
    public void send(String address, Envelope message) {}

    @Override
    public void close() {}

    @Override
    public long nanoTime() {
        return nowNs;
    }

    @Override
    public long wallMs() {
        return 0;
    }
}
