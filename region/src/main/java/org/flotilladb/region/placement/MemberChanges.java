package org.flotilladb.region.placement;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.flotilladb.proto.ChangeMembersRequest;
import org.flotilladb.proto.ChangeMembersResponse;
import org.flotilladb.proto.ChangePeersRequest;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerChange;
import org.flotilladb.proto.PeerChangeKind;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.PlacementEntry;
import org.flotilladb.proto.PlacementError;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionPeers;
import org.flotilladb.raft.ConfChange;
import org.flotilladb.region.group.GroupMembership;
import org.flotilladb.region.group.LeaseClock;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.placement.engine.MembersCheck;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the members of the Placement Driver's Raft group, group 0. The changes come from administrators and from
 * {@link MembersCheck}. Only the leader uses it, in its event loop.
 *
 * <p>The rules are those of Regions: a new peer is a learner until it has caught up, only one change runs at a time,
 * and the leader neither removes nor demotes itself.
 */
final class MemberChanges {
    private static final Logger LOG = LoggerFactory.getLogger(MemberChanges.class);
    /**
     * The number of entries that a learner may lack when it is promoted, and a voter when it receives the leadership.
     */
    private static final long MAX_LAG = 100;

    private final PlacementState state;
    private final IdAllocator ids;
    private final Log log;
    private final LeaseClock leases;
    private final Runnable leaseEnds;
    private RaftGroup group;
    private boolean changing;

    /** Proposes changes of the members to the Raft group. */
    @FunctionalInterface
    interface Log {
        void propose(PlacementEntry entry, ConfChange change, Runnable done, Consumer<PlacementError> failed);
    }

    /** @param leaseEnds revokes the published lease; called before the leader transfer sends a message */
    MemberChanges(PlacementState state, IdAllocator ids, Log log, LeaseClock leases, Runnable leaseEnds) {
        this.state = state;
        this.ids = ids;
        this.log = log;
        this.leases = leases;
        this.leaseEnds = leaseEnds;
    }

    void start(RaftGroup ownGroup) {
        group = ownGroup;
    }

    /** Starts a term of this leader. */
    void begin() {
        changing = false;
    }

    /** The index of the last entry that is known to be committed. */
    long committed() {
        return group.node().commitIndex();
    }

    long committedTerm() {
        return group.node().termOf(committed());
    }

    /** Starts the next change that the check requires, if any. */
    void look(MembersCheck check) {
        if (changing || state.members() == null) {
            return;
        }
        MembersCheck.Plan plan = check.look(state.members(), group.node().id(), this::isCaughtUp);
        if (plan == null) {
            return;
        }
        if (plan.transferTo() != 0) {
            LOG.info(
                    "Transferring the leadership of the Placement Driver to peer {}: {}",
                    plan.transferTo(),
                    plan.reason());
        } else {
            List<String> changes = plan.changes().stream()
                    .map(change ->
                            change.getKind() + " peer " + change.getPeer().getId())
                    .toList();
            LOG.info("Changing the members of the Placement Driver: {}: {}", plan.reason(), changes);
        }
        ChangeMembersRequest request = ChangeMembersRequest.newBuilder()
                .setConfVersion(state.members().getEpoch().getConfVersion())
                .addAllChanges(plan.changes())
                .setTransferTo(plan.transferTo())
                .build();
        handle(
                request,
                response -> {},
                error -> LOG.info("The members of the Placement Driver were not changed: {}", error.getMessage()));
    }

    private boolean isCaughtUp(long peerId) {
        return peerId == group.node().id() || group.isInStep(peerId, MAX_LAG);
    }

    /**
     * Handles a request for a change. The response is sent when the change is applied, or with the reason for its
     * rejection.
     */
    void handle(ChangeMembersRequest request, Consumer<PlacementResponse> response, Consumer<PlacementError> failed) {
        Region members = state.members();
        if (request.getConfVersion() != members.getEpoch().getConfVersion()) {
            failed.accept(PlacementErrors.refused(
                    "the members of the Placement Driver have changed in the meantime: list them and try again"));
        } else if (changing || GroupMembership.isJoint(members)) {
            failed.accept(PlacementErrors.notReady("the members of the Placement Driver are being changed"));
        } else if (request.getTransferTo() != 0) {
            transfer(request.getTransferTo(), response, failed);
        } else {
            change(members, request, response, failed);
        }
    }

    private void transfer(long peerId, Consumer<PlacementResponse> response, Consumer<PlacementError> failed) {
        Peer target = GroupMembership.peer(state.members(), peerId);
        if (target == null || target.getRole() != PeerRole.VOTER) {
            failed.accept(PlacementErrors.refused("peer " + peerId + " is no voter of the Placement Driver"));
        } else if (!isCaughtUp(peerId)) {
            failed.accept(
                    PlacementErrors.notReady("peer " + peerId + " of the Placement Driver has not caught up yet"));
        } else {
            group.node().transferLeader(peerId, leases.nowNs());
            leaseEnds.run();
            response.accept(changed());
        }
    }

    private void change(
            Region members,
            ChangeMembersRequest request,
            Consumer<PlacementResponse> response,
            Consumer<PlacementError> failed) {
        ChangePeersRequest changes = withIds(members, request.getChangesList());
        if (changes == null) {
            failed.accept(PlacementErrors.notReady("no IDs for new peers are available yet"));
            return;
        }
        String wrong = GroupMembership.refusal(members, changes, group.node().id());
        if (wrong != null) {
            failed.accept(PlacementErrors.refused(wrong));
            return;
        }
        String reason = notReadyFor(members, changes);
        if (reason != null) {
            failed.accept(PlacementErrors.notReady(reason));
            return;
        }
        changing = true;
        long before = members.getEpoch().getConfVersion();
        PlacementEntry entry = PlacementEntry.newBuilder()
                .setChangeMembers(changes)
                .setMembersVersion(before)
                .build();
        log.propose(
                entry,
                GroupMembership.confChange(members, changes),
                () -> {
                    changing = false;
                    if (state.members().getEpoch().getConfVersion() == before) {
                        // The Raft library replaced the change with an entry without effect.
                        failed.accept(
                                PlacementErrors.notReady("the members of the Placement Driver were being changed"));
                    } else {
                        response.accept(changed());
                    }
                },
                error -> {
                    changing = false;
                    failed.accept(error);
                });
    }

    private PlacementResponse changed() {
        return PlacementResponse.newBuilder()
                .setChangeMembers(ChangeMembersResponse.newBuilder().setPlacement(state.members()))
                .build();
    }

    /**
     * Assigns IDs to new peers when the change is proposed, so that the IDs on each Store only increase. Returns null
     * if no ID is available.
     */
    private ChangePeersRequest withIds(Region members, List<PeerChange> changes) {
        List<PeerChange> complete = new ArrayList<>();
        for (PeerChange change : changes) {
            boolean joins = change.getKind() == PeerChangeKind.ADD_LEARNER
                    && change.getPeer().getId() == 0
                    && RegionPeers.onStore(members, change.getPeer().getStoreId()) == null;
            long id = joins ? ids.take(1) : 0;
            if (joins && id == 0) {
                return null;
            }
            complete.add(
                    joins
                            ? change.toBuilder()
                                    .setPeer(change.getPeer().toBuilder().setId(id))
                                    .build()
                            : change);
        }
        return ChangePeersRequest.newBuilder().addAllChanges(complete).build();
    }

    /**
     * Returns the reason if a peer has not caught up enough to become a voter, or if its Store is not in the cluster;
     * otherwise null.
     */
    private String notReadyFor(Region members, ChangePeersRequest changes) {
        for (PeerChange change : changes.getChangesList()) {
            long id = change.getPeer().getId();
            if (change.getKind() == PeerChangeKind.PROMOTE && !isCaughtUp(id)) {
                return "peer " + id + " of the Placement Driver has not caught up yet";
            }
            if (GroupMembership.peer(members, id) == null
                    && state.stores().get(change.getPeer().getStoreId()) == null) {
                return "there is no Store " + Long.toHexString(change.getPeer().getStoreId());
            }
        }
        return null;
    }
}
