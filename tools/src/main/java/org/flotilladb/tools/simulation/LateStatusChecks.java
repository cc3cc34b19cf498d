package org.flotilladb.tools.simulation;

import com.google.protobuf.ByteString;
import java.util.List;
import org.flotilladb.proto.CheckStatusRequest;
import org.flotilladb.proto.CheckStatusResponse.State;
import org.flotilladb.proto.Context;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.flotilladb.tools.simulation.workload.SimHistory.Op;

/**
 * Requests the status of acknowledged transactions at any later time. The response must be that the transaction is
 * committed, or that its status is no longer known.
 */
final class LateStatusChecks {
    private static final long MS = 1_000_000L;

    private final SimWorld world;
    private final RandomSource random;
    private final SimNode node;
    private final MessageTransport transport;

    LateStatusChecks(SimWorld world, RandomSource random) {
        this.world = world;
        this.random = random;
        this.node = world.newProcess("late asker", random.fork("life"));
        this.transport = world.network().transport("late asker", node);
    }

    void start() {
        node.schedule((50 + random.nextInt(400)) * MS, () -> {
            ask();
            start();
        });
    }

    private void ask() {
        List<Op> committed = world.history().acknowledged();
        Op op = committed.isEmpty() ? null : committed.get(random.nextInt(committed.size()));
        if (op == null || op.deltas.isEmpty()) {
            return;
        }
        // Any key that the transaction has written has its outcome, like the primary.
        byte[] key = WorkloadKeys.bytes(op.deltas.firstKey());
        for (SimServer server : world.servers()) {
            for (PeerView peer : server.up() ? server.peers() : List.<PeerView>of()) {
                if (peer.serves() && peer.region() != null && WorkloadKeys.isWithin(key, peer.region())) {
                    send(server, peer, key, op);
                    return;
                }
            }
        }
    }

    private void send(SimServer server, PeerView leader, byte[] key, Op op) {
        RegionRequest request = RegionRequest.newBuilder()
                .setContext(Context.newBuilder()
                        .setRegionId(leader.region().getId())
                        .setPeerId(leader.peerId())
                        .setEpoch(leader.region().getEpoch()))
                .setCheckStatus(CheckStatusRequest.newBuilder()
                        .setPrimary(ByteString.copyFrom(key))
                        .setStartTs(op.startTs)
                        .setCurrentTs(op.startTs)
                        .setRollbackIfMissing(true))
                .build();
        transport.request(
                server.address(),
                Envelope.newBuilder().setRegionRequest(request).build(),
                500,
                new MessageTransport.ResponseHandler() {
                    @Override
                    public void onResponse(Envelope response) {
                        handleResponse(response.getRegionResponse(), op);
                    }

                    @Override
                    public void onFailure(MessageTransport.Failure failure) {
                        // Later requests will succeed.
                    }
                });
    }

    private void handleResponse(RegionResponse response, Op op) {
        if (response.getError().hasTooOld()) {
            world.faults().add("outcome no longer known");
        }
        State state = response.getCheckStatus().getState();
        if (response.hasCheckStatus() && (state == State.ROLLED_BACK || state == State.NOT_FOUND)) {
            world.history().violated("a status request for " + op + ", which is committed, returned " + state);
        }
    }
}
