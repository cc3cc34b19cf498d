package org.flotilladb.tools.simulation;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.MergeRegionRequest;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PrepareMergeRequest;
import org.flotilladb.proto.RefuseMergeRequest;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.runtime.RandomSource;

/**
 * Requests merges of adjacent Regions at random, as the operators of the Placement Driver do. Some requests are
 * invalid, some are old ones that are repeated, and some merges are rejected while they are in progress.
 */
final class RandomMerges {
    private static final long MS = 1_000_000L;
    private static final int MAX_OLD_REQUESTS = 10;

    private final SimWorld world;
    private final RandomSource random;
    private final SimOperator operator;
    private final List<RegionRequest> old = new ArrayList<>();
    private final PlacementDirective director;

    /**
     * @param director if not null, some merges are requested from the Placement Driver, which first moves the peers of
     *     both Regions to the same Stores
     */
    RandomMerges(SimWorld world, RandomSource random, PlacementDirective director) {
        this.director = director;
        this.world = world;
        this.random = random;
        this.operator = new SimOperator(world, "merger", random);
    }

    void start() {
        world.whileWorking(operator.node::schedule, () -> 100 + random.nextInt(1500), this::merge);
    }

    private void merge() {
        if (director != null && random.nextInt(4) == 0) {
            mergeByPlacement();
            return;
        }
        boolean again = !old.isEmpty() && random.nextInt(10) == 0;
        RegionRequest request = again ? random.pick(old) : newRequest();
        SimReplica leader = request == null
                ? null
                : SimReplica.leader(world, request.getContext().getRegionId());
        if (leader == null) {
            return;
        }
        if (!again) {
            old.add(request);
            if (old.size() > MAX_OLD_REQUESTS) {
                old.remove(0);
            }
        }
        send(leader, request);
        if (random.nextInt(4) == 0) {
            operator.node.schedule((1 + random.nextInt(40)) * MS, () -> keepAway(request));
        }
        if (random.nextInt(3) == 0) {
            // Rejects the merge while its commit may be in progress.
            operator.node.schedule((1 + random.nextInt(60)) * MS, () -> refuse(request));
        }
    }

    private void mergeByPlacement() {
        List<Region> regions = new ArrayList<>(world.invariants().records().newest());
        if (regions.size() > 1) {
            Region source = random.pick(regions);
            director.ask(
                    PlacementRequest.newBuilder()
                            .setMergeRegion(MergeRegionRequest.newBuilder()
                                    .setRegionId(source.getId())
                                    .setLeft(random.nextInt(2) == 0)),
                    response -> {
                        if (response.hasSteer()) {
                            world.faults().add("merge requested from the Placement Driver");
                        }
                    });
        }
    }

    /** Disconnects a peer of the target Region, so that it learns of the merge late, perhaps from a snapshot. */
    private void keepAway(RegionRequest prepare) {
        Region source = world.invariants().records().newest(prepare.getContext().getRegionId());
        if (!world.hasPartitions() || source == null || !source.hasMerging()) {
            return;
        }
        SimServer server = random.pick(world.servers());
        SimReplica leader =
                SimReplica.leader(world, source.getMerging().getTarget().getId());
        if (server.up() && (leader == null || server != leader.server())) {
            world.faults().add("cut off from a merge");
            long forNs = (500 + random.nextInt(4000)) * MS;
            for (SimServer other : world.servers()) {
                if (other != server) {
                    world.network().cutFor(forNs, server.address(), other.address());
                    world.network().cutFor(forNs, other.address(), server.address());
                }
            }
        }
    }

    private void refuse(RegionRequest prepare) {
        Region source = world.invariants().records().newest(prepare.getContext().getRegionId());
        if (source == null || !source.hasMerging()) {
            return;
        }
        Region target = source.getMerging().getTarget();
        SimReplica leader = SimReplica.leader(world, target.getId());
        if (leader != null) {
            RegionRequest.Builder request = leader.request()
                    .setRefuseMerge(RefuseMergeRequest.newBuilder().setSource(source));
            request.getContextBuilder().setEpoch(target.getEpoch());
            send(leader, request.build());
        }
    }

    /** The records of the Regions show the result. */
    private void send(SimReplica to, RegionRequest request) {
        operator.send(to.server(), request, response -> {});
    }

    /** A merge of a random Region into an adjacent one. Returns null if there is no such Region or no leader. */
    private RegionRequest newRequest() {
        List<Region> regions = new ArrayList<>(world.invariants().records().newest());
        if (regions.size() < 2) {
            return null;
        }
        Region source = random.pick(regions);
        boolean toTheRight = random.nextInt(2) == 0;
        Region target = adjacent(regions, source, toTheRight);
        SimReplica leader = SimReplica.leader(world, source.getId());
        if (target == null || leader == null) {
            return null;
        }
        return leader.request()
                .setPrepareMerge(PrepareMergeRequest.newBuilder().setTargetRegionId(target.getId()))
                .build();
    }

    private static Region adjacent(List<Region> regions, Region source, boolean right) {
        ByteString boundary = right ? source.getEnd() : source.getStart();
        for (Region each : regions) {
            ByteString its = right ? each.getStart() : each.getEnd();
            if (!boundary.isEmpty() && its.equals(boundary)) {
                return each;
            }
        }
        return null;
    }
}
