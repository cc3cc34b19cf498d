package org.flotilladb.tools.simulation;

import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.flotilladb.proto.AllocateIdsRequest;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.PlacementSettings;
import org.flotilladb.proto.SetSettingsRequest;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.region.runtime.RandomSource;

/**
 * Sends requests to the leader of the Placement Driver. It sets short timeouts that suit a short run, and allocates the
 * peer IDs for {@link RandomPeerMoves}. On each Store, the IDs of a Region's peers must increase, so all of them must come from
 * the Placement Driver.
 */
final class PlacementDirective {
    private static final long MS = 1_000_000L;

    private final SimWorld world;
    final SimOperator operator;
    private final PlacementSettings wanted;
    private boolean settled;

    PlacementDirective(SimWorld world, RandomSource random) {
        this.world = world;
        this.operator = new SimOperator(world, "director", random);
        PlacementSettings.Builder settings = PlacementSettings.newBuilder()
                .setSilentAfterMs(500 + random.nextInt(1500))
                .setGoneAfterMs(2500 + random.nextInt(4000))
                .setBalance(random.nextInt(4) > 0);
        if (random.nextInt(4) == 0) {
            settings.setMergeBelowBytes(5000 + random.nextInt(40_000)).setMergeAfterMs(500 + random.nextInt(3000));
        }
        this.wanted = settings.build();
    }

    /** Repeats the request for the settings until it succeeds. */
    void start() {
        PlacementRequest.Builder request = PlacementRequest.newBuilder()
                .setSetSettings(SetSettingsRequest.newBuilder().setSettings(wanted));
        ask(request, response -> settled |= response.hasSetSettings());
        operator.node.schedule(500 * MS, () -> {
            if (!settled) {
                start();
            }
        });
    }

    /** Allocates an ID above all earlier ones. The receiver is not called if the request fails. */
    void freshId(LongConsumer taken) {
        ask(
                PlacementRequest.newBuilder()
                        .setAllocateIds(AllocateIdsRequest.newBuilder().setCount(1)),
                response -> {
                    if (response.hasAllocateIds()) {
                        taken.accept(response.getAllocateIds().getFirst());
                    }
                });
    }

    /** Sends a request to the present leader of the Placement Driver, if there is one. */
    void ask(PlacementRequest.Builder request, Consumer<PlacementResponse> handler) {
        SimReplica leader = SimReplica.first(world, peer -> peer.groupId() == PlacementGroup.GROUP_ID && peer.leads());
        if (leader != null) {
            operator.send(
                    leader.server(),
                    Envelope.newBuilder().setPlacementRequest(request),
                    response -> handler.accept(response.getPlacementResponse()));
        }
    }
}
