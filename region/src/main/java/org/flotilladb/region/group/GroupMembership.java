package org.flotilladb.region.group;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.flotilladb.proto.ChangePeersRequest;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerChange;
import org.flotilladb.proto.PeerChangeKind;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionPeers;
import org.flotilladb.raft.ConfChange;
import org.flotilladb.raft.ConfState;

/**
 * Functions on the membership in a group's record, which each replica applies deterministically. The raft library
 * computes its own membership from the same changes, and both always agree. Regions and the Placement Driver's group
 * use the same record format.
 */
public final class GroupMembership {
    private static final int MAX_CHANGES = 16;

    private GroupMembership() {}

    // ---- current members ----------------------------------------------------------------------------------------

    /** Converts the members of a record for the raft library. */
    public static ConfState confState(Region region) {
        boolean joint = isJoint(region);
        TreeSet<Long> voters = new TreeSet<>();
        TreeSet<Long> outgoing = new TreeSet<>();
        TreeSet<Long> learners = new TreeSet<>();
        TreeSet<Long> learnersNext = new TreeSet<>();
        for (Peer peer : region.getPeersList()) {
            switch (peer.getRole()) {
                case LEARNER -> learners.add(peer.getId());
                case INCOMING_VOTER -> voters.add(peer.getId());
                case DEMOTING_VOTER -> {
                    outgoing.add(peer.getId());
                    learnersNext.add(peer.getId());
                }
                case LEAVING_VOTER -> outgoing.add(peer.getId());
                default -> {
                    voters.add(peer.getId());
                    if (joint) {
                        outgoing.add(peer.getId());
                    }
                }
            }
        }
        return new ConfState(
                List.copyOf(voters), List.copyOf(outgoing), List.copyOf(learners), List.copyOf(learnersNext), joint);
    }

    /** Whether the group is in a joint configuration, where two majorities must agree. */
    public static boolean isJoint(Region region) {
        return region.getPeersList().stream()
                .anyMatch(peer -> peer.getRole() == PeerRole.INCOMING_VOTER
                        || peer.getRole() == PeerRole.DEMOTING_VOTER
                        || peer.getRole() == PeerRole.LEAVING_VOTER);
    }

    /**
     * Whether the membership has changed since the group was created. A new peer then needs a snapshot, because the
     * start of the log does not contain the initial members.
     */
    public static boolean isGrown(Region region) {
        return region.getEpoch().getConfVersion() > Math.max(1, region.getFirstConfVersion());
    }

    /** The peer with this id, or null. */
    public static Peer peer(Region region, long peerId) {
        for (Peer peer : region.getPeersList()) {
            if (peer.getId() == peerId) {
                return peer;
            }
        }
        return null;
    }

    // ---- changes ------------------------------------------------------------------------------------------------

    /** Returns why a membership change is invalid for a Region, or null for a valid change. */
    public static String refusal(Region region, ChangePeersRequest request, long leaderPeerId) {
        if (request.getChangesCount() == 0 || request.getChangesCount() > MAX_CHANGES) {
            return "a membership change must name 1 to " + MAX_CHANGES + " peers";
        }
        TreeSet<Long> named = new TreeSet<>();
        TreeSet<Long> stores = new TreeSet<>();
        boolean voters = false;
        for (PeerChange change : request.getChangesList()) {
            long id = change.getPeer().getId();
            Peer present = peer(region, id);
            if (!named.add(id)) {
                return "peer " + id + " is named twice";
            }
            if (id == leaderPeerId && change.getKind() != PeerChangeKind.PROMOTE) {
                return "peer " + id + " leads Region " + region.getId() + ": transfer leadership first";
            }
            switch (change.getKind()) {
                case ADD_LEARNER -> {
                    long storeId = change.getPeer().getStoreId();
                    if (present != null && present.getRole() == PeerRole.LEARNER) {
                        return "peer " + id + " is already a learner";
                    }
                    if (present == null
                            && (id <= 0
                                    || storeId == 0
                                    || RegionPeers.onStore(region, storeId) != null
                                    || !stores.add(storeId))) {
                        return "a new peer needs an id and a Store without a peer of Region " + region.getId();
                    }
                    voters |= present != null;
                }
                case PROMOTE -> {
                    if (present == null || present.getRole() != PeerRole.LEARNER) {
                        return "peer " + id + " is not a learner of Region " + region.getId();
                    }
                    voters = true;
                }
                case REMOVE -> {
                    if (present == null) {
                        return "peer " + id + " does not belong to Region " + region.getId();
                    }
                    voters |= present.getRole() != PeerRole.LEARNER;
                }
                default -> {
                    return "unknown kind of membership change: this node runs an older version";
                }
            }
        }
        if (request.getChangesCount() > 1 && !voters) {
            return "learners must be changed one at a time";
        }
        Region after = request.getChangesCount() > 1 ? left(after(region, request)) : after(region, request);
        return confState(after).voters().isEmpty() ? "the group would have no voter" : null;
    }

    /** Converts a membership change for the raft library. */
    public static ConfChange confChange(Region region, ChangePeersRequest request) {
        List<ConfChange.Single> singles = new ArrayList<>();
        for (PeerChange change : request.getChangesList()) {
            ConfChange.Kind kind = switch (change.getKind()) {
                case ADD_LEARNER -> ConfChange.Kind.ADD_LEARNER;
                case PROMOTE -> ConfChange.Kind.ADD_VOTER;
                case REMOVE -> ConfChange.Kind.REMOVE;
                case UNRECOGNIZED -> throw new IllegalArgumentException("unknown kind of membership change");
            };
            singles.add(new ConfChange.Single(kind, change.getPeer().getId()));
        }
        return singles.size() == 1
                ? ConfChange.one(singles.get(0).kind(), singles.get(0).peer())
                : ConfChange.of(ConfChange.Transition.JOINT_IMPLICIT, singles);
    }

    /** The record after a valid change. Several changes lead to a joint configuration. */
    public static Region after(Region region, ChangePeersRequest request) {
        boolean joint = request.getChangesCount() > 1;
        List<Peer> peers = new ArrayList<>(region.getPeersList());
        for (PeerChange change : request.getChangesList()) {
            int at = indexOf(peers, change.getPeer().getId());
            switch (change.getKind()) {
                case ADD_LEARNER -> {
                    if (at < 0) {
                        peers.add(Peer.newBuilder()
                                .setId(change.getPeer().getId())
                                .setStoreId(change.getPeer().getStoreId())
                                .setRole(PeerRole.LEARNER)
                                .build());
                    } else {
                        setRole(peers, at, joint ? PeerRole.DEMOTING_VOTER : PeerRole.LEARNER);
                    }
                }
                case PROMOTE -> setRole(peers, at, joint ? PeerRole.INCOMING_VOTER : PeerRole.VOTER);
                default -> {
                    if (joint && peers.get(at).getRole() != PeerRole.LEARNER) {
                        setRole(peers, at, PeerRole.LEAVING_VOTER);
                    } else {
                        peers.remove(at);
                    }
                }
            }
        }
        return next(region, peers);
    }

    /** The record after the end of a joint configuration. */
    public static Region left(Region region) {
        List<Peer> peers = new ArrayList<>();
        for (Peer peer : region.getPeersList()) {
            switch (peer.getRole()) {
                case INCOMING_VOTER ->
                    peers.add(peer.toBuilder().setRole(PeerRole.VOTER).build());
                case DEMOTING_VOTER ->
                    peers.add(peer.toBuilder().setRole(PeerRole.LEARNER).build());
                case LEAVING_VOTER -> {}
                default -> peers.add(peer);
            }
        }
        return next(region, peers);
    }

    private static int indexOf(List<Peer> peers, long peerId) {
        for (int i = 0; i < peers.size(); i++) {
            if (peers.get(i).getId() == peerId) {
                return i;
            }
        }
        return -1;
    }

    private static void setRole(List<Peer> peers, int at, PeerRole role) {
        peers.set(at, peers.get(at).toBuilder().setRole(role).build());
    }

    /** The record of a group with these peers, in the next version of its membership. */
    public static Region next(Region region, List<Peer> peers) {
        return region.toBuilder()
                .clearPeers()
                .addAllPeers(peers)
                .setEpoch(region.getEpoch().toBuilder()
                        .setConfVersion(region.getEpoch().getConfVersion() + 1))
                .build();
    }
}
