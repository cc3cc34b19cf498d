package org.flotilladb.tools.simulation;

import java.util.function.Consumer;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.simulated.SimNode;

/** A process that sends requests to nodes directly. It repeats none, and ignores those without a response. */
final class SimOperator {
    private static final long TIMEOUT_MS = 500;

    final SimNode node;
    private final MessageTransport transport;

    SimOperator(SimWorld world, String name, RandomSource random) {
        node = world.newProcess(random.fork("life"));
        transport = world.network().transport(name, node);
    }

    void send(SimServer to, RegionRequest request, Consumer<RegionResponse> answered) {
        send(
                to,
                Envelope.newBuilder().setRegionRequest(request),
                response -> answered.accept(response.getRegionResponse()));
    }

    void send(SimServer to, Envelope.Builder request, Consumer<Envelope> answered) {
        transport.request(to.address(), request.build(), TIMEOUT_MS, answered, failure -> {});
    }
}
