package org.flotilladb.region.store.replica;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;
import org.flotilladb.proto.ChangePeersRequest;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerChange;
import org.flotilladb.proto.PeerChangeKind;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEntry;
import org.flotilladb.proto.RegionEpoch;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.SplitRequest;
import org.flotilladb.proto.TransferLeaderRequest;
import org.flotilladb.proto.TransferLeaderResponse;
import org.flotilladb.region.group.GroupMembership;
import org.flotilladb.region.group.LeaseClock.Lease;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.txn.LockCopies;
import org.flotilladb.region.store.txn.PendingCommand;

/**
 * Proposes the commands that change a Region's epoch, one at a time: splits and changes of the membership.
 * {@link PeerMergeState} proposes merges. Also starts leader transfers. Used by the loop alone, on the leader.
 */
final class ConfigChangeProposer {
    /** A learner may lack so many entries when it becomes a voter. */
    static final long MAX_PROMOTION_LAG = 1000;

    private final ReplicaState replica;
    private final PendingProposals proposals;
    private final ReplicaReads reads;
    private final LockCopies locks;
    private final ClusterDirectory cluster;
    private final AdjacentRegions neighbors;
    private final ConsistencyChecker health;
    private final PeerHost host;

    ConfigChangeProposer(
            ReplicaState replica,
            PendingProposals proposals,
            ReplicaReads reads,
            LockCopies locks,
            ClusterDirectory cluster,
            AdjacentRegions neighbors,
            ConsistencyChecker health,
            PeerHost host) {
        this.replica = replica;
        this.proposals = proposals;
        this.reads = reads;
        this.locks = locks;
        this.cluster = cluster;
        this.neighbors = neighbors;
        this.health = health;
        this.host = host;
    }

    // ---- splits ----------------------------------------------------------------------------------------------------

    /** Proposes a split at the keys of the request, as one log entry. */
    void proposeSplit(PendingCommand command, SplitRequest split) {
        String changing = replica.changes.changeInProgress(neighbors);
        if (changing != null) {
            command.answer.accept(RegionErrors.busy(changing));
            return;
        }
        if (split.getByHand() && split.getKeysCount() == 0) {
            proposals.propose(command.answer, RegionEntry.newBuilder().setKeepStart(true), null);
            return;
        }
        Region region = replica.region();
        if (!replica.liveness.hasMajorityApplied(region, replica.peerId())) {
            // The new groups need a quorum that applies the split. A peer may acknowledge entries that it cannot apply.
            command.answer.accept(RegionErrors.busy(
                    "most peers of Region " + region.getId() + " have not applied its last change yet"));
            return;
        }
        byte[] before = region.getStart().toByteArray();
        for (ByteString key : split.getKeysList()) {
            byte[] at = key.toByteArray();
            if (Arrays.compareUnsigned(before, at) >= 0 || !RegionData.contains(region, at)) {
                command.answer.accept(RegionErrors.keyNotInRegion(at, region));
                return;
            }
            before = at;
        }
        int peers = region.getPeersCount();
        if (split.getKeysCount() == 0
                || split.getNewRegionIdsCount() != split.getKeysCount()
                || split.getNewPeerIdsCount() != split.getKeysCount() * peers
                || !areNewIds(split)) {
            command.answer.accept(RegionErrors.busy("a split needs an id for each new Region and each new peer"));
            return;
        }
        if (!locks.copyFrom(split.getKeys(0).toByteArray())) {
            command.answer.accept(RegionErrors.copiesLocks(region.getId()));
            return;
        }
        Lease lease = replica.group().lease();
        if (proposals.propose(command.answer, RegionEntry.newBuilder().setSplit(split), null)) {
            // The peers of the new groups start with a vote promise that covers the present lease. Therefore the lease
            // is not renewed until the split is applied.
            replica.changes.splitAtIndex = replica.node().lastIndex();
            replica.changes.frozenLease = lease;
            reads.publish();
        }
    }

    /** Whether the ids are above 0, unique, and not in use on this Store. */
    private boolean areNewIds(SplitRequest split) {
        TreeSet<Long> ids = new TreeSet<>();
        for (long id : split.getNewRegionIdsList()) {
            if (id <= 0 || !ids.add(id) || host.hasRegion(id)) {
                return false;
            }
        }
        for (long id : split.getNewPeerIdsList()) {
            if (id <= 0 || !ids.add(id)) {
                return false;
            }
        }
        return true;
    }

    /** The Regions after a split, from left to right. The first one keeps the id of the old Region. */
    static List<Region> parts(Region old, SplitRequest split) {
        RegionEpoch epoch = old.getEpoch().toBuilder()
                .setRangeVersion(old.getEpoch().getRangeVersion() + split.getKeysCount())
                .build();
        List<Region> parts = new ArrayList<>();
        parts.add(old.toBuilder().setEpoch(epoch).setEnd(split.getKeys(0)).build());
        int peers = old.getPeersCount();
        for (int i = 0; i < split.getKeysCount(); i++) {
            Region.Builder right = Region.newBuilder()
                    .setId(split.getNewRegionIds(i))
                    .setEpoch(epoch)
                    .setStart(split.getKeys(i))
                    .setKeepsStart(split.getByHand())
                    .setEnd(i + 1 < split.getKeysCount() ? split.getKeys(i + 1) : old.getEnd());
            for (int p = 0; p < peers; p++) {
                right.addPeers(old.getPeers(p).toBuilder().setId(split.getNewPeerIds(i * peers + p)));
            }
            parts.add(right.setFirstConfVersion(epoch.getConfVersion()).build());
        }
        return parts;
    }

    // ---- membership and leadership ---------------------------------------------------------------------------------

    /**
     * Proposes a change of the membership. A joint configuration needs a second log entry, which the Raft library adds.
     */
    void proposeChange(PendingCommand command, ChangePeersRequest request) {
        String changing = replica.changes.changeInProgress(neighbors);
        if (changing != null) {
            command.answer.accept(RegionErrors.busy(changing));
            return;
        }
        String refusal = GroupMembership.refusal(replica.region(), request, replica.peerId());
        if (refusal == null) {
            refusal = health.changeRejection(replica.region(), request);
        }
        if (refusal != null) {
            command.answer.accept(RegionErrors.changeRefused(refusal));
            return;
        }
        String behind = notReady(request);
        if (behind != null) {
            command.answer.accept(RegionErrors.busy(behind));
            return;
        }
        if (proposals.propose(
                command.answer,
                RegionEntry.newBuilder().setChangePeers(request),
                GroupMembership.confChange(replica.region(), request))) {
            replica.changes.changeAtIndex = replica.node().lastIndex();
        }
    }

    /**
     * Why the change must wait: a new voter has not caught up, the Store of a new peer is unknown, or the last sound replica might leave. Null if it need
     * not.
     */
    private String notReady(ChangePeersRequest request) {
        Region region = replica.region();
        for (PeerChange change : request.getChangesList()) {
            long id = change.getPeer().getId();
            if (change.getKind() == PeerChangeKind.PROMOTE && !replica.group().isInStep(id, MAX_PROMOTION_LAG)) {
                return "peer " + id + " of Region " + region.getId() + " has not caught up yet";
            }
            if (change.getKind() == PeerChangeKind.ADD_LEARNER
                    && GroupMembership.peer(region, id) == null
                    && cluster.addressOf(change.getPeer().getStoreId()) == null) {
                return "Store " + Long.toHexString(change.getPeer().getStoreId()) + " is not known yet";
            }
        }
        return health.changeDelay(region, request);
    }

    /** Starts a leader transfer. */
    void transferLeader(PendingCommand command, TransferLeaderRequest request) {
        Region region = replica.region();
        Peer target = GroupMembership.peer(region, request.getPeerId());
        boolean voter =
                target != null && (target.getRole() == PeerRole.VOTER || target.getRole() == PeerRole.INCOMING_VOTER);
        if (!voter) {
            command.answer.accept(RegionErrors.changeRefused(
                    "peer " + request.getPeerId() + " is not a voter of Region " + region.getId()));
            return;
        }
        if (target.getId() != replica.peerId() && !replica.group().isInStep(target.getId(), MAX_PROMOTION_LAG)) {
            // A transfer that fails costs an election.
            command.answer.accept(RegionErrors.busy(
                    "peer " + request.getPeerId() + " of Region " + region.getId() + " has not caught up yet"));
            return;
        }
        if (!locks.copyAll()) {
            command.answer.accept(RegionErrors.copiesLocks(region.getId()));
            return;
        }
        replica.node().transferLeader(request.getPeerId(), replica.nowNs());
        reads.publish();
        command.answer.accept(RegionResponse.newBuilder()
                .setTransferLeader(TransferLeaderResponse.getDefaultInstance())
                .build());
    }
}
