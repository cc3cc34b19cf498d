package org.flotilladb.tools.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.flotilladb.proto.ChangePeersRequest;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerChange;
import org.flotilladb.proto.PeerChangeKind;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.TransferLeaderRequest;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.tools.simulation.check.SimulationFailure;

/**
 * Requests membership changes at random, as the operators of the Placement Driver do: learners are added, promoted and
 * demoted, and peers are removed, one or several at a time. Leaders are transferred, too. Some requests are repeated
 * later: a Region must reject a decision that was made for an older epoch.
 */
final class RandomPeerMoves {
    private static final long MS = 1_000_000L;
    private static final int MAX_OLD_REQUESTS = 20;

    private final SimWorld world;
    private final RandomSource random;
    private final SimOperator operator;
    private final List<RegionRequest> old = new ArrayList<>();
    private final PlacementDirective director;
    /**
     * Used if the Placement Driver allocates no IDs. It is above all IDs that splits use, so that the IDs increase on
     * every Store.
     */
    private long nextPeerId = 1_000_000;

    /** A request and the node that receives it. */
    private record Plan(SimServer to, RegionRequest request) {}

    /** @param director allocates the IDs of peers; null if no other component creates peers */
    RandomPeerMoves(SimWorld world, RandomSource random, PlacementDirective director) {
        this.world = world;
        this.director = director;
        this.random = random;
        this.operator = new SimOperator(world, "mover", random);
    }

    /** After the work, only quarantined peers are removed. */
    void start() {
        operator.node.schedule((50 + random.nextInt(700)) * MS, () -> {
            move();
            start();
        });
    }

    private void move() {
        Plan plan = !world.isWorking() || random.nextInt(3) == 0 ? replacement() : null;
        if (plan == null && world.isWorking()) {
            plan = random.nextInt(10) == 0 ? again() : plan();
        }
        if (plan != null) {
            ask(plan);
        }
    }

    private void ask(Plan plan) {
        if (adds(plan.request) && director != null) {
            // The epoch is older than the ID, so the request is rejected if the Region has changed in the meantime.
            director.freshId(id -> send(new Plan(plan.to, withId(plan.request, id))));
        } else {
            send(plan);
        }
    }

    private static boolean adds(RegionRequest request) {
        return request.getChangePeers().getChangesList().stream()
                .anyMatch(change -> change.getPeer().getId() == 0);
    }

    private static RegionRequest withId(RegionRequest request, long id) {
        RegionRequest.Builder with = request.toBuilder();
        for (PeerChange.Builder change : with.getChangePeersBuilder().getChangesBuilderList()) {
            if (change.getPeer().getId() == 0) {
                change.getPeerBuilder().setId(id);
            }
        }
        return with.build();
    }

    private void send(Plan plan) {
        if (plan.request.hasChangePeers()) {
            old.add(plan.request);
            if (old.size() > MAX_OLD_REQUESTS) {
                old.remove(0);
            }
        }
        operator.send(plan.to, plan.request, response -> handleResponse(plan.request, response));
    }

    private void handleResponse(RegionRequest request, RegionResponse response) {
        if (response.hasChangePeers()) {
            long asked = request.getContext().getEpoch().getConfVersion();
            long done = response.getChangePeers().getRegion().getEpoch().getConfVersion();
            if (done != asked + 1) {
                throw new SimulationFailure("a change of membership decided on conf_version " + asked + " of Region "
                        + request.getContext().getRegionId() + " resulted in conf_version " + done);
            }
            world.faults().add("membership changed");
        } else if (response.hasTransferLeader()) {
            world.faults().add("leader transferred");
        }
    }

    /** Repeats an old request. Returns null if there is none, or if the Region has no leader. */
    private Plan again() {
        if (old.isEmpty()) {
            return null;
        }
        RegionRequest request = random.pick(old);
        SimReplica leader = SimReplica.leader(world, request.getContext().getRegionId());
        if (leader == null) {
            return null;
        }
        world.faults().add("old membership change repeated");
        return new Plan(leader.server(), request);
    }

    /** Removes a peer that its leader knows to be quarantined. Returns null if there is none. */
    private Plan replacement() {
        SimReplica leader = SimReplica.first(
                world,
                peer -> peer.serves()
                        && peer.region() != null
                        && quarantined(peer).isPresent());
        if (leader == null) {
            return null;
        }
        ChangePeersRequest.Builder changes = ChangePeersRequest.newBuilder();
        changes.addChangesBuilder()
                .setKind(PeerChangeKind.REMOVE)
                .setPeer(quarantined(leader.peer()).orElseThrow());
        return new Plan(
                leader.server(), leader.request().setChangePeers(changes).build());
    }

    private static Optional<Peer> quarantined(PeerView leader) {
        return leader.region().getPeersList().stream()
                .filter(member -> leader.corruptPeers().contains(member.getId()))
                .findFirst();
    }

    private Plan plan() {
        List<Region> regions = new ArrayList<>(world.invariants().records().newest());
        if (regions.isEmpty()) {
            return null;
        }
        SimReplica leader = SimReplica.leader(world, random.pick(regions).getId());
        RegionRequest request = leader == null ? null : request(leader);
        return request == null ? null : new Plan(leader.server(), request);
    }

    private RegionRequest request(SimReplica leader) {
        MemberDraws draws = new MemberDraws(world, random, leader.peer().region());
        List<Peer> voters = draws.voters;
        voters.removeIf(peer -> peer.getId() == leader.peer().peerId());
        RegionRequest.Builder request = leader.request();
        // A replica may be damaged, and the others must be sufficient without it.
        boolean spare = !world.damagesRows() || voters.size() >= 3;
        ChangePeersRequest.Builder changes = ChangePeersRequest.newBuilder();
        switch (random.nextInt(8)) {
            case 0, 1 -> changes.addAllChanges(draws.addLearner(() -> director == null ? nextPeerId++ : 0));
            case 2, 3 -> changes.addAllChanges(draws.learners.isEmpty() ? List.of() : List.of(draws.promote()));
            case 4 -> {
                if (!draws.learners.isEmpty() && random.nextInt(2) == 0) {
                    changes.addChanges(draws.change(PeerChangeKind.REMOVE, draws.learners));
                } else if (voters.size() > 1 && spare) {
                    changes.addChanges(draws.demoteOrRemove());
                }
            }
            case 5, 6 -> changes.addAllChanges(draws.replaceVoter());
            default -> {
                if (!voters.isEmpty()) {
                    return request.setTransferLeader(TransferLeaderRequest.newBuilder()
                                    .setPeerId(random.pick(voters).getId()))
                            .build();
                }
            }
        }
        return changes.getChangesCount() == 0
                ? null
                : request.setChangePeers(changes).build();
    }
}
