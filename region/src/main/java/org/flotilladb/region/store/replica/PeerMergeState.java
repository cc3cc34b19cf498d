package org.flotilladb.region.store.replica;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.flotilladb.proto.CommitMergeRequest;
import org.flotilladb.proto.CommitMergeResponse;
import org.flotilladb.proto.MergeState;
import org.flotilladb.proto.PrepareMergeRequest;
import org.flotilladb.proto.PrepareMergeResponse;
import org.flotilladb.proto.RefuseMergeRequest;
import org.flotilladb.proto.RefuseMergeResponse;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEntry;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.store.common.MergeTransitions;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.txn.PeerFences;
import org.flotilladb.region.store.txn.PendingCommand;

/**
 * The merges of one peer's Region: as the source, which ends, or as the target, which takes over the rows of the
 * source. Used by the loop alone, except for {@link #stopsServing}.
 */
public final class PeerMergeState {
    /** The entry that commits a merge contains the last entries of the source. They must not be larger. */
    private static final long MAX_CARRIED_BYTES = 4L << 20;

    private final RegionPeer peer;
    private final StoreContext store;
    /** Whether the source's preparation is proposed, but not applied yet. */
    private boolean preparing;
    /** The log index of a proposed rollback that is not applied yet, or 0. */
    private long rollbackAtIndex;
    /** The same for a commit or refusal, on the target. */
    private long mergeAtIndex;
    /** Whether the Region's record has changed in this round. */
    private boolean changed;
    /** The target's record before the merges of this round, or null without a merge. */
    private Region targetBefore;

    private final List<Long> mergedSources = new ArrayList<>();

    PeerMergeState(RegionPeer peer, StoreContext store) {
        this.peer = peer;
        this.store = store;
    }

    /** Forgets the proposals after the loss of leadership or the installation of a Raft snapshot. */
    void reset() {
        preparing = false;
        rollbackAtIndex = 0;
        mergeAtIndex = 0;
    }

    /** Whether the source must not serve: from the proposal of the preparation until a rollback is applied. */
    boolean stopsServing() {
        return keepsLog() && !store.failPoints().hit("merging-source-serves");
    }

    /** Whether the source's log must not be truncated. Peers of the target may need its last entries. */
    public boolean keepsLog() {
        return preparing || peer.region().hasMerging();
    }

    /** Whether the record already includes the range of a source whose rows are not visible yet. */
    boolean hasInvisibleRows() {
        return targetBefore != null;
    }

    /** Why a merge prevents another change of the epoch. Null if none does. */
    String mergeInProgress() {
        long regionId = peer.region().getId();
        if (peer.region().hasMerging()) {
            return "Region " + regionId + " is being merged into Region "
                    + peer.region().getMerging().getTarget().getId() + ", which has not decided yet";
        }
        if (preparing) {
            return "Region " + regionId + " is being merged into another one";
        }
        return mergeAtIndex > 0 ? "another Region is being merged into Region " + regionId : null;
    }

    // ---- the source ------------------------------------------------------------------------------------------------

    /** Stops serving, and proposes the preparation of the merge. */
    public void prepare(PendingCommand command, PrepareMergeRequest request) {
        RegionPeer target = store.adjacentRegions().peer(request.getTargetRegionId());
        if (target == null) {
            command.answer.accept(RegionErrors.changeRefused("Region " + request.getTargetRegionId()
                    + " has no peer on Store " + Long.toHexString(store.storeId())));
            return;
        }
        String refusal = MergeTransitions.refusal(peer.region(), target.region());
        if (refusal != null) {
            command.answer.accept(RegionErrors.changeRefused(refusal));
            return;
        }
        if (!store.adjacentRegions().canRecordMerge(peer.region(), target.region())) {
            command.answer.accept(RegionErrors.busy("Region " + target.region().getId()
                    + " has merged so many others that every Store must confirm them first; remove Stores from the"
                    + " cluster that are permanently lost"));
            return;
        }
        String changing = peer.configChanges.changeInProgress();
        String behind = changing == null ? notReady() : changing;
        if (behind != null) {
            command.answer.accept(RegionErrors.busy(behind));
            return;
        }
        // Local reads end before max_ts is copied into the entry: every completed read has raised it.
        preparing = true;
        peer.publish();
        MergeState.Builder state = MergeState.newBuilder()
                .setTarget(MergeTransitions.noted(target.region()))
                .setFromIndex(peer.group().applied())
                .setMaxTs(peer.txn.maxTs());
        preparing = peer.proposals.propose(command, RegionEntry.newBuilder().setPrepareMerge(state), null);
        peer.publish();
    }

    /**
     * Why the merge must wait: a peer has not caught up, or is quarantined, or the write load is too high. Null if it
     * need not.
     */
    private String notReady() {
        String regionId = "Region " + peer.region().getId();
        TreeSet<Long> out = store.health().corruptPeers(peer.region().getId());
        if (!out.isEmpty()) {
            // The merge would damage the target's replicas on the same Stores.
            return "peers " + out + " of " + regionId + " are corrupt and must be replaced first";
        }
        long applied = peer.group().applied();
        long nowNs = store.clock().nanoTime();
        long electionNs =
                store.groupSettings().electionTicks() * store.groupSettings().tickNs();
        boolean silent = peer.region().getPeersList().stream()
                .anyMatch(each ->
                        each.getId() != peer.peerId() && peer.liveness.unheardNs(each.getId(), nowNs) > electionNs);
        if (silent || !peer.group().allHave(applied)) {
            return "not every peer of " + regionId + " has caught up";
        }
        return peer.group().node().dataBytesAfter(applied) > MAX_CARRIED_BYTES
                ? "the write load of " + regionId + " is too high"
                : null;
    }

    /** Applies the preparation. Its only effect is on the Region's record. */
    RegionResponse applyPrepare(MergeState state, long index, KvBatch batch) {
        become(MergeTransitions.prepared(peer.region(), state, index), batch);
        peer.publish();
        store.adjacentRegions().changed(peer);
        if (peer.group().node().isLeader()) {
            store.counters().mergePrepared();
        }
        return RegionResponse.newBuilder()
                .setPrepareMerge(PrepareMergeResponse.newBuilder().setRegion(peer.region()))
                .build();
    }

    /** Proposes a rollback of the preparation. The caller has proof that the merge cannot be committed any more. */
    public void rollBack() {
        if (rollbackAtIndex > 0) {
            return;
        }
        PendingCommand command = new PendingCommand(
                RegionRequest.getDefaultInstance(),
                response -> {},
                store.clock().nanoTime());
        RegionEntry.Builder entry = RegionEntry.newBuilder()
                .setRollbackMerge(peer.region().getMerging().getPrepareIndex());
        if (peer.proposals.propose(command, entry, null)) {
            rollbackAtIndex = peer.group().node().lastIndex();
        }
    }

    RegionResponse applyRollback(long prepareIndex, KvBatch batch) {
        Region region = peer.region();
        if (!region.hasMerging() || region.getMerging().getPrepareIndex() != prepareIndex) {
            return RegionErrors.epoch(region);
        }
        become(MergeTransitions.rolledBack(region), batch);
        store.adjacentRegions().changed(peer);
        peer.publish();
        if (peer.group().node().isLeader()) {
            store.counters().mergeRolledBack();
        }
        return RegionResponse.getDefaultInstance();
    }

    // ---- the target ------------------------------------------------------------------------------------------------

    /** Proposes to commit the merge. */
    public void commit(PendingCommand command, CommitMergeRequest request) {
        String wrong = invalidEntries(request);
        if (wrong != null) {
            command.answer.accept(RegionErrors.changeRefused(wrong));
        } else {
            proposeMerge(command, RegionEntry.newBuilder().setCommitMerge(request), request.getSource());
        }
    }

    /** Proposes to refuse the merge permanently. */
    public void refuse(PendingCommand command, RefuseMergeRequest request) {
        proposeMerge(command, RegionEntry.newBuilder().setRefuseMerge(request), request.getSource());
    }

    private void proposeMerge(PendingCommand command, RegionEntry.Builder entry, Region source) {
        Region recorded = source.getMerging().getTarget();
        String changing = peer.configChanges.ownChangeInProgress();
        boolean sameEpoch = recorded.getEpoch().equals(peer.region().getEpoch())
                || store.failPoints().hit("merge-epoch-unchecked");
        if (recorded.getId() != peer.region().getId() || !sameEpoch) {
            command.answer.accept(RegionErrors.epoch(peer.region()));
        } else if (changing != null) {
            command.answer.accept(RegionErrors.busy(changing));
        } else if (peer.proposals.propose(command, entry, null)) {
            mergeAtIndex = peer.group().node().lastIndex();
        }
    }

    /** Why the request does not contain exactly the entries of the source up to its preparation. Null if it does. */
    private static String invalidEntries(CommitMergeRequest request) {
        MergeState state = request.getSource().getMerging();
        long next = state.getFromIndex();
        for (org.flotilladb.proto.Entry entry : request.getEntriesList()) {
            if (entry.getIndex() != ++next) {
                return "entries of the source are missing before " + entry.getIndex();
            }
        }
        return state.getPrepareIndex() > 0 && next == state.getPrepareIndex()
                ? null
                : "the entries of the source end at " + next + ", it was prepared at " + state.getPrepareIndex();
    }

    /** Commits the merge. The source's peer on this Store has applied its preparation, so its rows are complete. */
    RegionResponse applyCommit(CommitMergeRequest merge, KvBatch batch) {
        store.adjacentRegions().merge(merge, batch);
        targetBefore = targetBefore == null ? peer.region() : targetBefore;
        mergedSources.add(merge.getSource().getId());
        // Reads stop until the batch is visible: it may contain rows of the source.
        peer.publish();
        if (!store.failPoints().hit("merge-max-ts-forgotten")) {
            peer.txn.raiseMaxTs(merge.getSource().getMerging().getMaxTs());
        }
        Region merged = MergeTransitions.merged(peer.region(), merge.getSource());
        become(
                PeerFences.afterMerge(
                        peer.safePoint.afterMerge(merged, merge.getSource()), merge.getSource(), store.failPoints()),
                batch);
        if (peer.group().node().isLeader()) {
            store.counters().merged();
        }
        return RegionResponse.newBuilder()
                .setCommitMerge(CommitMergeResponse.newBuilder().setRegion(peer.region()))
                .build();
    }

    RegionResponse applyRefuse(KvBatch batch) {
        become(MergeTransitions.refused(peer.region()), batch);
        peer.publish();
        if (peer.group().node().isLeader()) {
            store.counters().mergeRefused();
        }
        return RegionResponse.newBuilder()
                .setRefuseMerge(RefuseMergeResponse.newBuilder().setRegion(peer.region()))
                .build();
    }

    /** Removes names of merged Regions from the record, because no Store has peers of them. */
    void applyForget(long upToVersion, KvBatch batch) {
        become(MergeTransitions.forgotten(peer.region(), upToVersion), batch);
        if (peer.group().node().isLeader()) {
            store.counters().mergedForgotten();
        }
    }

    // ---- source and target -----------------------------------------------------------------------------------------

    /** Whether an entry commits or refuses a merge. */
    static boolean isMerge(RegionEntry command) {
        return command.hasCommitMerge() || command.hasRefuseMerge();
    }

    /** Updates the state after an entry was applied or rejected. */
    void entryApplied(RegionEntry command, long index) {
        if (command.hasPrepareMerge() && preparing) {
            preparing = false;
            peer.publish();
        }
        if (isMerge(command) && index >= mergeAtIndex) {
            mergeAtIndex = 0;
        }
        if (command.getRollbackMerge() > 0 && index >= rollbackAtIndex) {
            rollbackAtIndex = 0;
        }
    }

    private void become(Region next, KvBatch batch) {
        changed = true;
        peer.updateRecord(next, batch);
    }

    /** Completes the merges of this round when their effects are visible. */
    void applied() {
        if (targetBefore != null) {
            Region was = targetBefore;
            targetBefore = null;
            store.adjacentRegions().merged(peer, was, List.copyOf(mergedSources));
            mergedSources.clear();
            peer.publish();
        }
        if (changed) {
            changed = false;
            if (peer.region().hasMerging()) {
                peer.txn.rejectWaiting(RegionErrors.epoch(peer.region()));
            }
            store.report(peer);
        }
    }
}
