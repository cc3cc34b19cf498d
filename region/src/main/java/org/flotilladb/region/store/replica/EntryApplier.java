package org.flotilladb.region.store.replica;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.flotilladb.proto.ChangePeersResponse;
import org.flotilladb.proto.KeyWrite;
import org.flotilladb.proto.ReadRange;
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
import org.flotilladb.region.store.mvcc.MvccCommands;
import org.flotilladb.region.store.mvcc.VersionPruner;
import org.flotilladb.region.store.replica.PendingProposals.Proposal;
import org.flotilladb.region.store.txn.CommandReader;
import org.flotilladb.region.store.txn.PeerFences;

/**
 * Applies the committed entries of a Region's log to the data and to the Region's record. All peers of the Region apply
 * the same entries with the same result. Used by the loop alone.
 *
 * <p>The effects of an entry become visible when the batch of the round is written. Until {@link #applied} is called
 * the peer sends no response.
 */
final class EntryApplier implements StateMachine {
    private final RegionPeer peer;
    private final StoreContext store;

    /** The Regions that splits have created in this round. */
    private final List<Region> created = new ArrayList<>();

    private final VersionPruner.Listener pruned = this::countPruned;

    private boolean splitApplied;
    private boolean wasLeaderAtSplit;
    private boolean membersChanged;

    /** The last applied entry that requests a checksum, or 0 once the storage snapshot for it is taken. */
    private long checkIndex;

    private long checkTerm;

    /** The last parsed entry and its bytes: {@link #mayApply} and {@link #apply} need the same one. */
    private RegionEntry parsed;

    private byte[] parsedBytes;

    EntryApplier(RegionPeer peer, StoreContext store) {
        this.peer = peer;
        this.store = store;
    }

    @Override
    public void leadershipChanged() {
        peer.leadershipChanged();
    }

    @Override
    public boolean removed() {
        return peer.removed();
    }

    @Override
    public boolean outOfReach(long peerId) {
        return peer.isUnreachable(peerId);
    }

    @Override
    public void readProven(long index, byte[] context) {}

    /** An entry that commits a merge waits until the source's peer on this Store has applied its preparation. */
    @Override
    public boolean mayApply(Entry entry) {
        if (store.failPoints().hit("applying-held")) {
            return false;
        }
        if (peer.removed() || entry.type() != EntryType.NORMAL || entry.data().length == 0) {
            return true;
        }
        RegionEntry command = peer.proposals.proposed(entry);
        if (command == null) {
            command = parse(entry, entry.data());
        }
        return !command.hasCommitMerge()
                || !matchesEpoch(command)
                || store.adjacentRegions().isReady(command.getCommitMerge());
    }

    private RegionEntry parse(Entry entry, byte[] bytes) {
        if (parsed == null || parsedBytes != bytes) {
            parsed = LogCommandParser.parse(
                    RegionEntry.parser(), bytes, peer.region().getId(), entry.index());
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
        Region region = peer.region();
        return command.getEpoch().getRangeVersion() == region.getEpoch().getRangeVersion()
                && (!checksMembers
                        || command.getEpoch().getConfVersion()
                                == region.getEpoch().getConfVersion());
    }

    // ---- entries ---------------------------------------------------------------------------------------------------

    @Override
    public void apply(Entry entry, KvBatch batch) {
        Proposal proposal = peer.proposals.take(entry);
        if (peer.removed()) {
            return;
        }
        if (proposal != null && proposal.entry().hasChangePeers()) {
            // The Raft library has replaced the change of membership by an empty entry.
            peer.configChanges.changeDropped();
            peer.proposals.finish(
                    proposal,
                    RegionErrors.busy(
                            "the membership of Region " + peer.region().getId() + " was being changed"));
            return;
        }
        if (entry.data().length == 0) {
            return;
        }
        RegionEntry command = proposal == null ? parse(entry, entry.data()) : proposal.entry();
        if (!changesOnlyRows(command)) {
            peer.txn.endReader();
        }
        RegionResponse response = apply(command, entry, proposal == null ? null : proposal.response(), batch);
        if (command.hasSplit()) {
            peer.configChanges.splitApplied(entry.index());
        }
        peer.mergeState.entryApplied(command, entry.index());
        peer.proposals.finish(proposal, response);
    }

    /** Returns the response of the proposal: the given one, unless the entry has a result of its own. */
    private RegionResponse apply(RegionEntry command, Entry entry, RegionResponse response, KvBatch batch) {
        Region region = peer.region();
        if (command.getCompactIndex() > 0) {
            peer.group().allowTruncation(command.getCompactIndex());
        } else if (!matchesEpoch(command) && !store.failPoints().hit("epoch-unchecked-at-apply")) {
            return RegionErrors.epoch(region);
        } else if (command.getComputeChecksum()) {
            checkIndex = entry.index();
            checkTerm = entry.term();
        } else if (PeerSafePoint.isMove(command)) {
            peer.updateRecord(PeerFences.trimmed(PeerSafePoint.moved(region, command)), batch);
        } else if (command.hasRaiseFence()) {
            peer.updateRecord(PeerFences.raised(region, command.getRaiseFence()), batch);
        } else if (command.hasSplit()) {
            return applySplit(command.getSplit(), batch);
        } else if (command.hasPrepareMerge()) {
            return peer.mergeState.applyPrepare(command.getPrepareMerge(), entry.index(), batch);
        } else if (command.getRollbackMerge() > 0) {
            return peer.mergeState.applyRollback(command.getRollbackMerge(), batch);
        } else if (command.hasCommitMerge()) {
            return peer.mergeState.applyCommit(command.getCommitMerge(), batch);
        } else if (command.hasRefuseMerge()) {
            return peer.mergeState.applyRefuse(batch);
        } else if (command.getForgetMerged() > 0) {
            peer.mergeState.applyForget(command.getForgetMerged(), batch);
        } else if (command.hasRemoveRange()) {
            removeRange(command.getRemoveRange(), batch);
        } else if (!peer.witness.isHere()) {
            write(command.getWritesList(), new BitSet(0), batch);
            peer.load().removed(command.getRemovedBytes(), command.getRemovedKeys());
            if (command.getRemovedBytes() > 0) {
                store.data()
                        .compactor()
                        .noteGarbage(
                                command.getWrites(0).getKey().toByteArray(),
                                command.getWrites(command.getWritesCount() - 1)
                                        .getKey()
                                        .toByteArray(),
                                command.getRemovedBytes());
            }
        }
        return response;
    }

    /** Whether an entry changes no rows but those that it lists, and not the range. The {@link CommandReader} stays correct. */
    static boolean changesOnlyRows(RegionEntry entry) {
        return entry.getWritesCount() > 0
                || entry.getCompactIndex() > 0
                || entry.getComputeChecksum()
                || PeerSafePoint.isMove(entry)
                || entry.hasRaiseFence();
    }

    /** Writes rows that need no log entry, and makes them visible. Their latches are held. */
    void writeWithoutLog(MvccCommands.Writes writes) {
        KvBatch batch = store.data().batch();
        write(writes.list(), writes.firstVersions(), batch);
        store.data().write(batch);
        peer.txn.applied();
    }

    private void write(List<KeyWrite> writes, BitSet firstVersions, KvBatch batch) {
        peer.load().wrote(writes);
        CommandReader reader = peer.txn.reader();
        VersionPruner pruner = store.pruner();
        for (int i = 0; i < writes.size(); i++) {
            KeyWrite write = writes.get(i);
            if (store.failPoints().hit("write-lost-at-apply")) {
                continue;
            }
            peer.droppedRanges.applied(write);
            Family family = MvccCommands.family(write.getFamily());
            byte[] key = write.getKey().toByteArray();
            byte[] value = write.getDelete() ? null : write.getValue().toByteArray();
            if (pruner != null && family == Family.WRITE && value != null && !firstVersions.get(i)) {
                pruner.add(key, value, pruned);
            }
            if (reader != null) {
                reader.apply(family, key, value != null);
            }
            if (value == null) {
                batch.delete(family, key);
            } else {
                batch.put(family, key, value);
            }
        }
    }

    private void countPruned(long bytes, long keys) {
        peer.load().removed(bytes, keys);
        store.counters().removed(keys);
    }

    private void removeRange(ReadRange range, KvBatch batch) {
        RegionData.delete(batch, range);
        peer.droppedRanges.removed(range);
        peer.load().rangeRemoved();
    }

    private RegionResponse applySplit(SplitRequest split, KvBatch batch) {
        List<Region> parts = PeerFences.afterSplit(
                peer.region(),
                peer.safePoint.afterSplit(ConfigChangeProposer.parts(peer.region(), split)),
                store.failPoints());
        for (Region right : parts.subList(1, parts.size())) {
            if (store.isCreatedBySplit(right)) {
                created.add(right);
                batch.put(Family.META, RegionData.regionKey(right.getId()), right.toByteArray());
            } else {
                // The peer of the new Region on this Store is already removed or replaced.
                RegionData.delete(batch, right);
            }
        }
        wasLeaderAtSplit = peer.group().node().isLeader();
        // Local readers of the old Region must find the new range version before a new Region serves its first request.
        peer.updateRecord(parts.get(0), batch);
        splitApplied = true;
        peer.publish();
        return RegionResponse.newBuilder()
                .setSplit(SplitResponse.newBuilder().addAllRegions(parts))
                .build();
    }

    // ---- membership ------------------------------------------------------------------------------------------------

    @Override
    public ConfChange applyChange(Entry entry, ConfChange change, KvBatch batch) {
        Proposal proposal = peer.proposals.take(entry);
        if (peer.removed()) {
            return change;
        }
        peer.configChanges.membersChanged(entry.index());
        Region next;
        if (change.leavesJoint()) {
            next = GroupMembership.left(peer.region());
        } else {
            RegionEntry command = parse(entry, change.context());
            if (command.getEpoch().getConfVersion() != peer.region().getEpoch().getConfVersion()) {
                peer.proposals.finish(proposal, RegionErrors.epoch(peer.region()));
                return RaftGroup.NO_CHANGE;
            }
            next = GroupMembership.after(peer.region(), command.getChangePeers());
        }
        peer.changeMembers(next, entry, batch);
        membersChanged = true;
        peer.proposals.finish(
                proposal,
                RegionResponse.newBuilder()
                        .setChangePeers(ChangePeersResponse.newBuilder().setRegion(next))
                        .build());
        return change;
    }

    @Override
    public void membersChanged(ConfState members) {
        ConfState expected = GroupMembership.confState(peer.region());
        if (!peer.removed() && !members.equals(expected)) {
            throw new RaftInvariantException(
                    peer.group() + " has the members " + members + ", but its Region has " + expected);
        }
    }

    // ---- visible effects -------------------------------------------------------------------------------------------

    @Override
    public boolean wantsView() {
        return checkIndex > 0 && !store.failPoints().hit("checksum-at-another-index");
    }

    @Override
    public void view() {
        if (!peer.removed() && !peer.isQuarantined() && !peer.witness.isHere()) {
            store.health()
                    .computeChecksum(peer, checkIndex, checkTerm, store.data().snapshot());
        }
        checkIndex = 0;
    }

    @Override
    public void applied() {
        peer.txn.applied();
        peer.reads.visible(peer.group().applied());
        if (checkIndex > 0) {
            view();
        }
        peer.mergeState.applied();
        if (membersChanged) {
            membersChanged = false;
            if (peer.removed()) {
                store.removed(peer);
            } else {
                store.report(peer);
            }
        }
        boolean split = splitApplied;
        splitApplied = false;
        if (split) {
            List<Region> now = List.copyOf(created);
            created.clear();
            store.split(peer, now, wasLeaderAtSplit);
        }
        peer.proposals.answerFinished();
        if (split) {
            peer.txn.releaseMovedKeys();
        }
    }
}
