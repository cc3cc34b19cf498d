package org.flotilladb.tools.simulation;

import java.util.List;
import java.util.function.Consumer;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.JoinRequest;
import org.flotilladb.proto.JoinResponse;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.tools.simulation.check.SimulationFailure;

/**
 * Repeats the join request of a node with an empty disk until it succeeds. Each incarnation of the node has a new
 * object.
 */
final class SimJoinRequest implements MessageTransport.ResponseHandler {
    private static final long PAUSE_NS = 100_000_000L;
    private static final long REQUEST_TIMEOUT_MS = 500;

    private final SimNode node;
    private final MessageTransport transport;
    private final List<String> addresses;
    private final Envelope request;
    private final Consumer<JoinResponse> joined;
    private int next;
    private boolean over;

    /** @param join with the same token in all incarnations */
    SimJoinRequest(
            SimNode node,
            MessageTransport transport,
            List<String> addresses,
            JoinRequest.Builder join,
            Consumer<JoinResponse> joined) {
        this.node = node;
        this.transport = transport;
        this.addresses = addresses;
        this.joined = joined;
        request = Envelope.newBuilder()
                .setPlacementRequest(
                        PlacementRequest.newBuilder().setJoin(join.setHighestVersion(ClusterVersion.HIGHEST)))
                .build();
    }

    void ask() {
        transport.request(addresses.get(next++ % addresses.size()), request, REQUEST_TIMEOUT_MS, this);
    }

    @Override
    public void onResponse(Envelope response) {
        PlacementResponse placement = response.getPlacementResponse();
        if (placement.getError().getRefused()) {
            throw new SimulationFailure(
                    "a join request was rejected: " + placement.getError().getMessage());
        }
        if (over) {
            return;
        }
        if (placement.hasJoin()) {
            over = true;
            joined.accept(placement.getJoin());
        } else {
            node.schedule(PAUSE_NS, this::ask);
        }
    }

    @Override
    public void onFailure(MessageTransport.Failure failure) {
        node.schedule(PAUSE_NS, this::ask);
    }
}
