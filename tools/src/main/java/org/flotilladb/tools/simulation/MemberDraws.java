package org.flotilladb.tools.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerChange;
import org.flotilladb.proto.PeerChangeKind;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.Region;
import org.flotilladb.region.runtime.RandomSource;

/** Draws changes of the members of one Raft group. A list is empty if the group has no peer or Store for the change. */
final class MemberDraws {
    final List<Peer> voters = new ArrayList<>();
    final List<Peer> learners = new ArrayList<>();

    private final RandomSource random;
    private final List<Long> freeStores = new ArrayList<>();

    MemberDraws(SimWorld world, RandomSource random, Region group) {
        this.random = random;
        world.servers().stream().map(SimServer::storeId).filter(id -> id != 0).forEach(freeStores::add);
        for (Peer peer : group.getPeersList()) {
            (peer.getRole() == PeerRole.LEARNER ? learners : voters).add(peer);
            freeStores.removeIf(id -> id == peer.getStoreId());
        }
    }

    PeerChange change(PeerChangeKind kind, List<Peer> candidates) {
        return PeerChange.newBuilder()
                .setKind(kind)
                .setPeer(random.pick(candidates))
                .build();
    }

    PeerChange promote() {
        return change(PeerChangeKind.PROMOTE, learners);
    }

    PeerChange demoteOrRemove() {
        return change(random.nextInt(3) == 0 ? PeerChangeKind.ADD_LEARNER : PeerChangeKind.REMOVE, voters);
    }

    /** Replaces a voter with a learner in one step. */
    List<PeerChange> replaceVoter() {
        return learners.isEmpty() || voters.isEmpty() ? List.of() : List.of(promote(), demoteOrRemove());
    }

    List<PeerChange> addLearner(LongSupplier peerId) {
        if (freeStores.isEmpty()) {
            return List.of();
        }
        Peer.Builder peer = Peer.newBuilder().setId(peerId.getAsLong()).setStoreId(random.pick(freeStores));
        return List.of(PeerChange.newBuilder()
                .setKind(PeerChangeKind.ADD_LEARNER)
                .setPeer(peer)
                .build());
    }
}
