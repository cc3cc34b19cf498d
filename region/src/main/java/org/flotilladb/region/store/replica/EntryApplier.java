package org.flotilladb.region.store.replica;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.ChangePeersResponse;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEntry;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.SplitRequest;
import org.flotilladb.proto.SplitResponse;
import org.flotilladb.raft.ConfChange;
import org.flotilladb.raft.ConfState;
import org.flotilladb.raft.Entry;
import org.flotilladb.raft.EntryType;
import org.flotilladb.raft.RaftInvariantException;
import org.flotilladb.region.group.GroupMembership;
import org.flotilladb.region.group.LogCommandParser;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.group.StateMachine;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.replica.PendingProposals.Proposal;
import org.flotilladb.region.store.txn.PeerFences;
import org.flotilladb.region.store.txn.RegionTransactions;

/**
 * Applies the committed entries of a Region's log to the data and to the Region's record. All peers of the Region apply
 * the same entries with the same result. Used by the loop alone.
 *
 * <p>The effects of an entry become visible when the batch of the round is written. Until {@link #applied} is called
 * the peer sends no response.
 */
final class EntryApplier implements StateMachine {
    private final ReplicaState replica;
    private final ServingState serving;
    private final PendingProposals proposals;
    private final RowApplier rows;
    private final StagedFiles files;
    private final PeerMergeState merges;
    private final RegionTransactions txn;
    private final ConsistencyChecker health;
    private final PeerHost host;
    private final StoreResources store;

    /** The Regions that splits have created in this round. */
    private final List<Region> created = new ArrayList<>();

    private boolean splitApplied;
    private boolean wasLeaderAtSplit;
    /** In a way that the Placement Driver must learn. */
    private boolean recordChanged;

    /** The last applied entry that requests a checksum, or 0 once the storage snapshot for it is taken. */
    private long checkIndex;

    private long checkTerm;

    /** The last parsed entry and its bytes: {@link #mayApply} and {@link #apply} need the same one. */
    private RegionEntry parsed;

    private byte[] parsedBytes;

    EntryApplier(
            ReplicaState replica,
            ServingState serving,
            PendingProposals proposals,
            RowApplier rows,
            StagedFiles files,
            PeerMergeState merges,
            RegionTransactions txn,
            ConsistencyChecker health,
            PeerHost host,
            StoreResources store) {
        this.replica = replica;
        this.serving = serving;
        this.proposals = proposals;
        this.rows = rows;
        this.files = files;
        this.merges = merges;
        this.txn = txn;
        this.health = health;
        this.host = host;
        this.store = store;
    }

    @Override
    public void leadershipChanged() {
        serving.leadershipChanged();
    }

    @Override
    public boolean removed() {
        return replica.removed;
    }

    @Override
    public boolean outOfReach(long peerId) {
        return replica.isUnreachable(peerId);
    }

    @Override
    public boolean mayCampaign() {
        return host.mayCampaign(replica.regionId());
    }

    @Override
    public boolean withholdsLease(long peerId) {
        return host.withholdsLeases(replica.liveness.storeOf(replica.region(), peerId));
    }

    @Override
    public boolean allowsRandomTerms() {
        return !store.failPoints().hit("terms-repeat");
    }

    /**
     * An entry that commits a merge waits until the source's peer on this Store has applied its preparation. One with files waits
     * until they are stored.
     */
    @Override
    public boolean mayApply(Entry entry) {
        if (store.failPoints().hit("applying-held")) {
            return false;
        }
        if (replica.removed || entry.type() != EntryType.NORMAL || entry.data().length == 0) {
            return true;
        }
        RegionEntry command = proposals.proposed(entry);
        if (command == null) {
            command = parse(entry, entry.data());
        }
        for (int i = 0; i < command.getRunsCount(); i++) {
            if (command.getRuns(i).hasFiles() && matchesEpoch(command) && !replica.isWitness()) {
                return files.areStored(command.getRuns(i).getFiles());
            }
        }
        return !command.hasCommitMerge() || !matchesEpoch(command) || merges.isReady(command.getCommitMerge());
    }

    private RegionEntry parse(Entry entry, byte[] bytes) {
        if (parsed == null || parsedBytes != bytes) {
            parsed = LogCommandParser.parse(RegionEntry.parser(), bytes, replica.regionId(), entry.index());
            parsedBytes = bytes;
        }
        return parsed;
    }

    /**
     * Whether the Region still has the epoch of the proposal. Entries that depend on the membership check all of it.
     */
    private boolean matchesEpoch(RegionEntry command) {
        if (PeerMergeState.isMerge(command) && store.failPoints().hit("merge-epoch-unchecked")) {
            return true;
        }
        boolean checksMembers = command.hasSplit() || command.hasPrepareMerge() || PeerMergeState.isMerge(command);
        Region region = replica.region();
        return command.getEpoch().getRangeVersion() == region.getEpoch().getRangeVersion()
                && (!checksMembers
                        || command.getEpoch().getConfVersion()
                                == region.getEpoch().getConfVersion());
    }

    // ---- entries ---------------------------------------------------------------------------------------------------

    @Override
    public void apply(Entry entry, KvBatch batch) {
        Proposal proposal = proposals.take(entry);
        if (replica.removed) {
            return;
        }
        if (proposal != null && proposal.entry().hasChangePeers()) {
            // The Raft library has replaced the change of membership by an empty entry.
            replica.changes.changeDropped();
            proposals.finish(
                    proposal,
                    RegionErrors.busy("the membership of Region " + replica.regionId() + " was being changed"));
            return;
        }
        if (entry.data().length == 0) {
            return;
        }
        RegionEntry command = proposal == null ? parse(entry, entry.data()) : proposal.entry();
        if (!RowApplier.changesOnlyRows(command)) {
            txn.endReader();
        }
        RegionResponse response = apply(command, entry, proposal == null ? null : proposal.response(), batch);
        if (command.hasSplit()) {
            replica.changes.splitApplied(entry.index());
        }
        // An idle Region would keep a large entry.
        parsed = null;
        parsedBytes = null;
        merges.entryApplied(command, entry.index());
        proposals.finish(proposal, response);
    }

    /** Returns the response of the proposal: the given one, unless the entry has a result of its own. */
    private RegionResponse apply(RegionEntry command, Entry entry, RegionResponse response, KvBatch batch) {
        Region region = replica.region();
        if (command.getCompactIndex() > 0) {
            replica.group().allowTruncation(command.getCompactIndex());
        } else if (!matchesEpoch(command) && !store.failPoints().hit("epoch-unchecked-at-apply")) {
            return RegionErrors.epoch(region);
        } else if (command.getComputeChecksum()) {
            checkIndex = entry.index();
            checkTerm = entry.term();
        } else if (PeerSafePoint.isMove(command)) {
            replica.updateRecord(PeerFences.trimmed(PeerSafePoint.moved(region, command)), batch);
        } else if (command.hasRaiseFence()) {
            replica.updateRecord(PeerFences.raised(region, command.getRaiseFence()), batch);
        } else if (command.getKeepStart()) {
            replica.updateRecord(region.toBuilder().setKeepsStart(true).build(), batch);
            recordChanged = true;
            return RegionResponse.newBuilder()
                    .setSplit(SplitResponse.newBuilder().addRegions(replica.region()))
                    .build();
        } else if (command.hasSplit()) {
            return applySplit(command.getSplit(), batch);
        } else if (command.hasPrepareMerge()) {
            return merges.applyPrepare(command.getPrepareMerge(), entry.index(), batch);
        } else if (command.getRollbackMerge() > 0) {
            return merges.applyRollback(command.getRollbackMerge(), batch);
        } else if (command.hasCommitMerge()) {
            return merges.applyCommit(command.getCommitMerge(), batch);
        } else if (command.hasRefuseMerge()) {
            return merges.applyRefuse(batch);
        } else if (command.getForgetMerged() > 0) {
            merges.applyForget(command.getForgetMerged(), batch);
        } else if (command.hasRemoveRange()) {
            rows.removeRange(command.getRemoveRange(), batch);
        } else if (!replica.isWitness()) {
            rows.apply(command, files.take(), batch);
        }
        return response;
    }

    private RegionResponse applySplit(SplitRequest split, KvBatch batch) {
        Region old = replica.region();
        List<Region> parts = ConfigChangeProposer.parts(old, split);
        parts = PeerFences.afterSplit(
                old, PeerSafePoint.afterSplit(old, parts, store.failPoints()), store.failPoints());
        for (Region right : parts.subList(1, parts.size())) {
            if (host.isCreatedBySplit(right)) {
                created.add(right);
                batch.put(Family.META, RegionData.regionKey(right.getId()), right.toByteArray());
            } else {
                // The peer of the new Region on this Store is already removed or replaced.
                RegionData.delete(batch, right);
            }
        }
        wasLeaderAtSplit = replica.node().isLeader();
        // Local readers of the old Region must find the new range version before a new Region serves its first request.
        replica.updateRecord(parts.get(0), batch);
        splitApplied = true;
        serving.publish();
        return RegionResponse.newBuilder()
                .setSplit(SplitResponse.newBuilder().addAllRegions(parts))
                .build();
    }

    // ---- membership ------------------------------------------------------------------------------------------------

    @Override
    public ConfChange applyChange(Entry entry, ConfChange change, KvBatch batch) {
        Proposal proposal = proposals.take(entry);
        if (replica.removed) {
            return change;
        }
        replica.changes.membersChanged(entry.index());
        Region next;
        if (change.leavesJoint()) {
            next = GroupMembership.left(replica.region());
        } else {
            RegionEntry command = parse(entry, change.context());
            if (command.getEpoch().getConfVersion()
                    != replica.region().getEpoch().getConfVersion()) {
                proposals.finish(proposal, RegionErrors.epoch(replica.region()));
                return RaftGroup.NO_CHANGE;
            }
            next = GroupMembership.after(replica.region(), command.getChangePeers());
        }
        if (GroupMembership.peer(next, replica.peerId()) == null) {
            serving.remove(next, entry.index(), entry.term(), batch);
            replica.setRegion(next);
        } else {
            replica.updateRecord(next, batch);
        }
        replica.liveness.changed(next, store.clock().nanoTime());
        recordChanged = true;
        proposals.finish(
                proposal,
                RegionResponse.newBuilder()
                        .setChangePeers(ChangePeersResponse.newBuilder().setRegion(next))
                        .build());
        return change;
    }

    @Override
    public void membersChanged(ConfState members) {
        ConfState expected = GroupMembership.confState(replica.region());
        if (!replica.removed && !members.equals(expected)) {
            throw new RaftInvariantException(
                    replica.group() + " has the members " + members + ", but its Region has " + expected);
        }
    }

    // ---- visible effects -------------------------------------------------------------------------------------------

    @Override
    public boolean wantsView() {
        return checkIndex > 0 && !store.failPoints().hit("checksum-at-another-index");
    }

    @Override
    public void view() {
        if (!replica.removed && !replica.quarantined && !replica.isWitness()) {
            health.computeChecksum(
                    replica.regionId(), checkIndex, checkTerm, store.data().snapshot());
        }
        checkIndex = 0;
    }

    @Override
    public void applied() {
        serving.applied();
        if (checkIndex > 0) {
            view();
        }
        merges.applied();
        if (recordChanged) {
            recordChanged = false;
            if (replica.removed) {
                host.removed(replica.regionId());
            } else {
                host.report(replica.regionId());
            }
        }
        boolean split = splitApplied;
        splitApplied = false;
        if (split) {
            List<Region> now = List.copyOf(created);
            created.clear();
            host.split(replica.regionId(), now, wasLeaderAtSplit);
        }
        proposals.answerFinished();
        if (split) {
            txn.releaseMovedKeys();
        }
    }
}
