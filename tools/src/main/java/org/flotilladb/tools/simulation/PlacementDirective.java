package org.flotilladb.tools.simulation;

import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.flotilladb.proto.AllocateIdsRequest;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.PlacementSettings;
import org.flotilladb.proto.SetSettingsRequest;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.store.common.PeerView;

/**
 * Sends requests to the leader of the Placement Driver. It sets short timeouts that suit a short run, and allocates the
 * peer IDs for {@link RandomPeerMoves}. On each Store, the IDs of a Region's peers must increase, so all of them must come from
 * the Placement Driver.
 */
final class PlacementDirective {
    private static final long MS = 1_000_000L;

    private final SimWorld world;
    private final SimNode node;
    private final MessageTransport transport;
    private final PlacementSettings wanted;
    private boolean settled;

    PlacementDirective(SimWorld world, RandomSource random) {
        this.world = world;
        this.node = world.newProcess("director", random.fork("life"));
        this.transport = world.network().transport("director", node);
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
        node.schedule(500 * MS, () -> {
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

    /** Schedules a task in this process. */
    void later(long ms, Runnable what) {
        node.schedule(ms * MS, what);
    }

    /** Sends a request to the present leader of the Placement Driver, if there is one. */
    void ask(PlacementRequest.Builder request, Consumer<PlacementResponse> handler) {
        SimServer leader = leader();
        if (leader == null) {
            return;
        }
        transport.request(
                leader.address(),
                Envelope.newBuilder().setPlacementRequest(request).build(),
                500,
                new MessageTransport.ResponseHandler() {
                    @Override
                    public void onResponse(Envelope response) {
                        handler.accept(response.getPlacementResponse());
                    }

                    @Override
                    public void onFailure(MessageTransport.Failure failure) {
                        // The request may have been executed.
                    }
                });
    }

    private SimServer leader() {
        for (SimServer server : world.servers()) {
            if (server.up()) {
                for (PeerView peer : server.peers()) {
                    if (peer.groupId() == PlacementGroup.GROUP_ID && peer.leads()) {
                        return server;
                    }
                }
            }
        }
        return null;
    }
}
