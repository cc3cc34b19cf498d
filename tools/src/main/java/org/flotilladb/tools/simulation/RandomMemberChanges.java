package org.flotilladb.tools.simulation;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.ChangeMembersRequest;
import org.flotilladb.proto.ClusterInfoRequest;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerChange;
import org.flotilladb.proto.PeerChangeKind;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.Region;
import org.flotilladb.region.runtime.RandomSource;

/**
 * Changes the members of the Placement Driver at random, in addition to the decisions of its leader: learners are
 * added, promoted or removed, voters are replaced or removed, and the leader is transferred.
 */
final class RandomMemberChanges {
    private static final int MAX_VOTERS = 5;

    private final SimWorld world;
    private final PlacementDirective director;
    private final RandomSource random;
    private boolean stopped;

    RandomMemberChanges(SimWorld world, PlacementDirective director, RandomSource random) {
        this.world = world;
        this.director = director;
        this.random = random;
    }

    void start() {
        director.later(100 + random.nextInt(1400), () -> {
            if (!stopped) {
                director.ask(
                        PlacementRequest.newBuilder().setClusterInfo(ClusterInfoRequest.getDefaultInstance()),
                        this::move);
                start();
            }
        });
    }

    void stop() {
        stopped = true;
    }

    private void move(PlacementResponse info) {
        if (!info.hasClusterInfo()) {
            return;
        }
        Region members = info.getClusterInfo().getPlacement();
        ChangeMembersRequest.Builder request = ChangeMembersRequest.newBuilder()
                .setConfVersion(members.getEpoch().getConfVersion());
        choose(members, request);
        if (request.getChangesCount() == 0 && request.getTransferTo() == 0) {
            return;
        }
        boolean transfer = request.getTransferTo() != 0;
        director.ask(PlacementRequest.newBuilder().setChangeMembers(request), response -> {
            if (response.hasChangeMembers()) {
                world.faults().add(transfer ? "placement leader transferred" : "placement members changed");
            }
        });
    }

    private void choose(Region members, ChangeMembersRequest.Builder request) {
        List<Peer> voters = new ArrayList<>();
        List<Peer> learners = new ArrayList<>();
        for (Peer peer : members.getPeersList()) {
            (peer.getRole() == PeerRole.LEARNER ? learners : voters).add(peer);
        }
        switch (random.nextInt(6)) {
            case 0, 1 -> addLearner(members, request);
            case 2 -> {
                if (!learners.isEmpty() && voters.size() < MAX_VOTERS) {
                    request.addChanges(change(PeerChangeKind.PROMOTE, any(learners)));
                }
            }
            case 3 -> {
                // Replaces a voter with a learner in one step.
                if (!learners.isEmpty()) {
                    request.addChanges(change(PeerChangeKind.PROMOTE, any(learners)))
                            .addChanges(change(
                                    random.nextInt(3) == 0 ? PeerChangeKind.ADD_LEARNER : PeerChangeKind.REMOVE,
                                    any(voters)));
                }
            }
            case 4 -> {
                if (!learners.isEmpty() && random.nextInt(2) == 0) {
                    request.addChanges(change(PeerChangeKind.REMOVE, any(learners)));
                } else if (voters.size() > 1) {
                    request.addChanges(change(PeerChangeKind.REMOVE, any(voters)));
                }
            }
            default -> request.setTransferTo(any(voters).getId());
        }
    }

    private void addLearner(Region members, ChangeMembersRequest.Builder request) {
        List<Long> free = new ArrayList<>();
        for (SimServer server : world.servers()) {
            boolean taken = members.getPeersList().stream().anyMatch(peer -> peer.getStoreId() == server.storeId());
            if (!taken && server.storeId() != 0) {
                free.add(server.storeId());
            }
        }
        if (!free.isEmpty()) {
            request.addChanges(change(
                    PeerChangeKind.ADD_LEARNER,
                    Peer.newBuilder()
                            .setStoreId(free.get(random.nextInt(free.size())))
                            .build()));
        }
    }

    private Peer any(List<Peer> peers) {
        return peers.get(random.nextInt(peers.size()));
    }

    private static PeerChange.Builder change(PeerChangeKind kind, Peer peer) {
        return PeerChange.newBuilder().setKind(kind).setPeer(peer);
    }
}
