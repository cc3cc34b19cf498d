package org.flotilladb.tools.simulation;

import com.google.protobuf.ByteString;
import java.util.List;
import org.flotilladb.proto.CheckStatusRequest;
import org.flotilladb.proto.CheckStatusResponse.State;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.store.common.RegionData;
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
    private final SimOperator operator;

    LateStatusChecks(SimWorld world, RandomSource random) {
        this.world = world;
        this.random = random;
        this.operator = new SimOperator(world, "late asker", random);
    }

    void start() {
        operator.node.schedule((50 + random.nextInt(400)) * MS, () -> {
            ask();
            start();
        });
    }

    private void ask() {
        List<Op> committed = world.history().acknowledged();
        Op op = committed.isEmpty() ? null : random.pick(committed);
        if (op == null || op.deltas.isEmpty()) {
            return;
        }
        // Any key that the transaction has written has its outcome, like the primary.
        byte[] key = WorkloadKeys.bytes(op.deltas.firstKey());
        SimReplica leader = SimReplica.first(
                world, peer -> peer.serves() && peer.region() != null && RegionData.contains(peer.region(), key));
        if (leader == null) {
            return;
        }
        RegionRequest request = leader.request()
                .setCheckStatus(CheckStatusRequest.newBuilder()
                        .setPrimary(ByteString.copyFrom(key))
                        .setStartTs(op.startTs)
                        .setCurrentTs(op.startTs)
                        .setRollbackIfMissing(true))
                .build();
        operator.send(leader.server(), request, response -> handleResponse(response, op));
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
