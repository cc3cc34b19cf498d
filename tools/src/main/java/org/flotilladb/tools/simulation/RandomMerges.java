package org.flotilladb.tools.simulation;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.Context;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MergeRegionRequest;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PrepareMergeRequest;
import org.flotilladb.proto.RefuseMergeRequest;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.store.common.PeerView;

/**
 * Requests merges of adjacent Regions at random, as the operators of the Placement Driver do. Some requests are
 * invalid, some are old ones that are repeated, and some merges are rejected while they are in progress.
 */
final class RandomMerges {
    private static final long MS = 1_000_000L;
    private static final int MAX_OLD_REQUESTS = 10;

    private final SimWorld world;
    private final RandomSource random;
    private final SimNode node;
    private final MessageTransport transport;
    private final List<RegionRequest> old = new ArrayList<>();
    private final PlacementDirective director;
    private boolean stopped;

    /**
     * @param director if not null, some merges are requested from the Placement Driver, which first moves the peers of
     *     both Regions to the same Stores
     */
    RandomMerges(SimWorld world, RandomSource random, PlacementDirective director) {
        this.director = director;
        this.world = world;
        this.random = random;
        this.node = world.newProcess("merger", random.fork("life"));
        this.transport = world.network().transport("merger", node);
    }

    void start() {
        node.schedule((100 + random.nextInt(1500)) * MS, () -> {
            if (!stopped) {
                merge();
                start();
            }
        });
    }

    void stop() {
        stopped = true;
    }

    private void merge() {
        if (director != null && random.nextInt(4) == 0) {
            mergeByPlacement();
            return;
        }
        boolean again = !old.isEmpty() && random.nextInt(10) == 0;
        RegionRequest request = again ? old.get(random.nextInt(old.size())) : newRequest();
        SimServer leader =
                request == null ? null : leaderOf(request.getContext().getRegionId());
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
            node.schedule((1 + random.nextInt(40)) * MS, () -> keepAway(request));
        }
        if (random.nextInt(3) == 0) {
            // Rejects the merge while its commit may be in progress.
            node.schedule((1 + random.nextInt(60)) * MS, () -> refuse(request));
        }
    }

    private void mergeByPlacement() {
        List<Region> regions = new ArrayList<>(world.invariants().records().newest());
        if (regions.size() > 1) {
            Region source = regions.get(random.nextInt(regions.size()));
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
        SimServer server = world.servers().get(random.nextInt(world.servers().size()));
        if (server.up() && server != leaderOf(source.getMerging().getTarget().getId())) {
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
        SimServer leader = leaderOf(target.getId());
        if (leader != null) {
            send(
                    leader,
                    RegionRequest.newBuilder()
                            .setContext(Context.newBuilder()
                                    .setRegionId(target.getId())
                                    .setPeerId(view(leader, target.getId()).peerId())
                                    .setEpoch(target.getEpoch()))
                            .setRefuseMerge(RefuseMergeRequest.newBuilder().setSource(source))
                            .build());
        }
    }

    private void send(SimServer to, RegionRequest request) {
        transport.request(
                to.address(),
                Envelope.newBuilder().setRegionRequest(request).build(),
                500,
                new MessageTransport.ResponseHandler() {
                    @Override
                    public void onResponse(Envelope response) {
                        // The records of the Regions show the result.
                    }

                    @Override
                    public void onFailure(MessageTransport.Failure failure) {
                        // The request may have been executed.
                    }
                });
    }

    /** A merge of a random Region into an adjacent one. Returns null if there is no such Region or no leader. */
    private RegionRequest newRequest() {
        List<Region> regions = new ArrayList<>(world.invariants().records().newest());
        if (regions.size() < 2) {
            return null;
        }
        Region source = regions.get(random.nextInt(regions.size()));
        boolean toTheRight = random.nextInt(2) == 0;
        Region target = adjacent(regions, source, toTheRight);
        SimServer server = leaderOf(source.getId());
        if (target == null || server == null) {
            return null;
        }
        PeerView leader = view(server, source.getId());
        return RegionRequest.newBuilder()
                .setContext(Context.newBuilder()
                        .setRegionId(source.getId())
                        .setPeerId(leader.peerId())
                        .setEpoch(leader.region().getEpoch()))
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

    private SimServer leaderOf(long regionId) {
        for (SimServer server : world.servers()) {
            PeerView view = server.up() ? view(server, regionId) : null;
            if (view != null && view.serves()) {
                return server;
            }
        }
        return null;
    }

    private static PeerView view(SimServer server, long regionId) {
        for (PeerView peer : server.peers()) {
            if (peer.groupId() == regionId) {
                return peer;
            }
        }
        return null;
    }
}
