package org.flotilladb.region.placement.engine;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.proto.ChangePeersRequest;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerChange;
import org.flotilladb.proto.PeerChangeKind;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.PrepareMergeRequest;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.SplitRequest;
import org.flotilladb.proto.TransferLeaderRequest;
import org.flotilladb.region.placement.engine.view.RegionView;

/** One request to a Region's leader, and the condition for its completion. */
public sealed interface OperatorStep {

    /** The progress of a step. */
    enum Progress {
        /** The Region's heartbeat shows that the step is done. */
        DONE,
        /** The leader must receive the request, possibly again. */
        ASK,
        /** The step is in progress and needs no further request. */
        WAIT,
        /** The Region has changed, so that the step is no longer possible. */
        IMPOSSIBLE
    }

    Progress progress(RegionView region);

    /** The request, without its context. */
    RegionRequest.Builder command(RegionView region);

    /** Membership changes. Several of them are made as one joint change. */
    record ChangePeers(List<PeerChange> changes) implements OperatorStep {
        public ChangePeers {
            changes = List.copyOf(changes);
        }

        public static ChangePeers add(long peerId, long storeId) {
            return new ChangePeers(List.of(change(PeerChangeKind.ADD_LEARNER, peerId, storeId)));
        }

        public static ChangePeers promote(Peer peer) {
            return new ChangePeers(List.of(change(PeerChangeKind.PROMOTE, peer.getId(), peer.getStoreId())));
        }

        public static ChangePeers remove(Peer peer) {
            return new ChangePeers(List.of(change(PeerChangeKind.REMOVE, peer.getId(), peer.getStoreId())));
        }

        /** Promotes a learner and removes a voter at the same time. */
        public static ChangePeers exchange(Peer promoted, Peer removed) {
            return promote(promoted).and(remove(removed));
        }

        /** Turns a voter into a learner, which keeps its data. */
        public static ChangePeers demote(Peer peer) {
            return new ChangePeers(List.of(PeerChange.newBuilder()
                    .setKind(PeerChangeKind.ADD_LEARNER)
                    .setPeer(peer.toBuilder().setRole(PeerRole.DEMOTING_VOTER))
                    .build()));
        }

        /** Makes these changes and the other ones at the same time. */
        public ChangePeers and(ChangePeers other) {
            return new ChangePeers(
                    Stream.concat(changes.stream(), other.changes.stream()).toList());
        }

        /** Whether the change is one of {@link #demote}. Other changes of its kind add a new peer. */
        static boolean demotes(PeerChange change) {
            return change.getPeer().getRole() == PeerRole.DEMOTING_VOTER;
        }

        private static PeerChange change(PeerChangeKind kind, long peerId, long storeId) {
            return PeerChange.newBuilder()
                    .setKind(kind)
                    .setPeer(Peer.newBuilder().setId(peerId).setStoreId(storeId))
                    .build();
        }

        /** The Store that receives the Region's data, or 0. */
        public long addsTo() {
            for (PeerChange change : changes) {
                if (change.getKind() == PeerChangeKind.ADD_LEARNER && !demotes(change)) {
                    return change.getPeer().getStoreId();
                }
            }
            return 0;
        }

        @Override
        public Progress progress(RegionView region) {
            if (region.joint()) {
                return Progress.WAIT;
            }
            int made = 0;
            boolean lagging = false;
            for (PeerChange change : changes) {
                Peer peer = region.peer(change.getPeer().getId());
                Peer there = region.peerOn(change.getPeer().getStoreId());
                if (demotes(change)) {
                    if (peer == null || peer.equals(region.leader())) {
                        return Progress.IMPOSSIBLE;
                    }
                    made += peer.getRole() == PeerRole.LEARNER ? 1 : 0;
                    continue;
                }
                switch (change.getKind()) {
                    case ADD_LEARNER -> {
                        if (peer == null && there != null) {
                            return Progress.IMPOSSIBLE;
                        }
                        made += peer != null ? 1 : 0;
                        lagging |= peer != null && !region.isCaughtUp(peer);
                    }
                    case PROMOTE -> {
                        if (peer == null) {
                            return Progress.IMPOSSIBLE;
                        }
                        made += peer.getRole() == PeerRole.VOTER ? 1 : 0;
                        // A new leader does not know the progress of a learner yet.
                        lagging |= peer.getRole() == PeerRole.LEARNER && !region.isCaughtUp(peer);
                    }
                    case REMOVE -> {
                        if (peer != null && peer.equals(region.leader())) {
                            return Progress.IMPOSSIBLE;
                        }
                        made += peer == null ? 1 : 0;
                    }
                    case UNRECOGNIZED -> {
                        return Progress.IMPOSSIBLE;
                    }
                }
            }
            if (made > 0 && made < changes.size()) {
                return Progress.IMPOSSIBLE;
            }
            if (lagging) {
                return Progress.WAIT;
            }
            return made == 0 ? Progress.ASK : Progress.DONE;
        }

        @Override
        public RegionRequest.Builder command(RegionView region) {
            return RegionRequest.newBuilder()
                    .setChangePeers(ChangePeersRequest.newBuilder().addAllChanges(changes));
        }

        @Override
        public String toString() {
            return changes.stream()
                    .map(change -> switch (change.getKind()) {
                                case ADD_LEARNER -> demotes(change) ? "demote " : "add learner ";
                                case PROMOTE -> "promote ";
                                default -> "remove ";
                            }
                            + "peer " + change.getPeer().getId() + " on Store "
                            + Long.toHexString(change.getPeer().getStoreId()))
                    .collect(Collectors.joining(" and "));
        }
    }

    /**
     * Merges the Region into an adjacent one. The step is done when the heartbeat of the target shows it, since the
     * merged Region no longer sends heartbeats.
     *
     * @param rangeVersion the range version of the Region when the merge was decided
     */
    record Merge(long targetId, long rangeVersion) implements OperatorStep {
        @Override
        public Progress progress(RegionView region) {
            if (region.region().hasMerging()) {
                return Progress.WAIT;
            }
            return region.region().getEpoch().getRangeVersion() == rangeVersion ? Progress.ASK : Progress.IMPOSSIBLE;
        }

        @Override
        public RegionRequest.Builder command(RegionView region) {
            return RegionRequest.newBuilder()
                    .setPrepareMerge(PrepareMergeRequest.newBuilder().setTargetRegionId(targetId));
        }

        @Override
        public String toString() {
            return "merge into Region " + targetId;
        }
    }

    /** Transfers the leader to the peer on another Store. */
    record TransferLeader(long storeId) implements OperatorStep {
        @Override
        public Progress progress(RegionView region) {
            Peer target = region.peerOn(storeId);
            if (target == null || target.getRole() == PeerRole.LEARNER) {
                return Progress.IMPOSSIBLE;
            }
            if (region.leaderStoreId() == storeId) {
                return Progress.DONE;
            }
            if (region.joint()) {
                return Progress.WAIT;
            }
            return region.isCaughtUp(target) ? Progress.ASK : Progress.IMPOSSIBLE;
        }

        @Override
        public RegionRequest.Builder command(RegionView region) {
            return RegionRequest.newBuilder()
                    .setTransferLeader(TransferLeaderRequest.newBuilder()
                            .setPeerId(region.peerOn(storeId).getId()));
        }

        @Override
        public String toString() {
            return "transfer leader to Store " + Long.toHexString(storeId);
        }
    }

    /**
     * Splits the Region at these keys.
     *
     * @param confVersion the membership for which the peer IDs were allocated
     */
    record Split(SplitRequest split, long confVersion) implements OperatorStep {
        @Override
        public Progress progress(RegionView region) {
            boolean inside = false;
            for (ByteString key : split.getKeysList()) {
                inside |= region.contains(key) && !region.region().getStart().equals(key);
            }
            if (!inside) {
                return Progress.DONE;
            }
            return region.region().getEpoch().getConfVersion() == confVersion ? Progress.ASK : Progress.IMPOSSIBLE;
        }

        @Override
        public RegionRequest.Builder command(RegionView region) {
            return RegionRequest.newBuilder().setSplit(split);
        }

        @Override
        public String toString() {
            return "split into " + (split.getKeysCount() + 1);
        }
    }
}
