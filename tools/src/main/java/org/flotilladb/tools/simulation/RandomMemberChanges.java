package org.flotilladb.tools.simulation;

import java.util.List;
import org.flotilladb.proto.ChangeMembersRequest;
import org.flotilladb.proto.ClusterInfoRequest;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerChangeKind;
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

    RandomMemberChanges(SimWorld world, PlacementDirective director, RandomSource random) {
        this.world = world;
        this.director = director;
        this.random = random;
    }

    void start() {
        PlacementRequest.Builder info =
                PlacementRequest.newBuilder().setClusterInfo(ClusterInfoRequest.getDefaultInstance());
        world.whileWorking(
                director.operator.node::schedule,
                () -> 100 + random.nextInt(1400),
                () -> director.ask(info, this::move));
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
        MemberDraws draws = new MemberDraws(world, random, members);
        List<Peer> voters = draws.voters;
        List<Peer> learners = draws.learners;
        switch (random.nextInt(6)) {
            case 0, 1 -> request.addAllChanges(draws.addLearner(() -> 0));
            case 2 -> {
                if (!learners.isEmpty() && voters.size() < MAX_VOTERS) {
                    request.addChanges(draws.promote());
                }
            }
            case 3 -> request.addAllChanges(draws.replaceVoter());
            case 4 -> {
                if (!learners.isEmpty() && random.nextInt(2) == 0) {
                    request.addChanges(draws.change(PeerChangeKind.REMOVE, learners));
                } else if (voters.size() > 1) {
                    request.addChanges(draws.change(PeerChangeKind.REMOVE, voters));
                }
            }
            default -> request.setTransferTo(random.pick(voters).getId());
        }
    }
}
