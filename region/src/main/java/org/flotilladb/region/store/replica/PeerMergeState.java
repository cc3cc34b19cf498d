package org.flotilladb.region.store.replica;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.flotilladb.proto.CommitMergeRequest;
import org.flotilladb.proto.CommitMergeResponse;
import org.flotilladb.proto.MergeState;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.PrepareMergeRequest;
import org.flotilladb.proto.PrepareMergeResponse;
import org.flotilladb.proto.RefuseMergeRequest;
import org.flotilladb.proto.RefuseMergeResponse;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEntry;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.store.common.MergeTransitions;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.txn.LockCopies;
import org.flotilladb.region.store.txn.PeerFences;
import org.flotilladb.region.store.txn.PendingCommand;
import org.flotilladb.region.store.txn.RegionTransactions;

/**
 * The merges of one peer's Region: as the source, which ends, or as the target, which takes over the rows of the
 * source. Used by the loop alone.
 */
final class PeerMergeState {
    /** The entry that commits a merge contains the last entries of the source. They must not be larger. */
    private static final long MAX_CARRIED_BYTES = 4L << 20;

    private final ReplicaState replica;
    private final PendingChanges changes;
    private final PendingProposals proposals;
    private final ReplicaReads reads;
    private final RegionTransactions txn;
    private final LockCopies locks;
    private final AdjacentRegions neighbors;
    private final ConsistencyChecker health;
    private final PeerHost host;
    private final StoreResources store;
    /** Whether the Region's record has changed in this round. */
    private boolean changed;

    private final List<Long> mergedSources = new ArrayList<>();

    PeerMergeState(
            ReplicaState replica,
            PendingProposals proposals,
            ReplicaReads reads,
            RegionTransactions txn,
            LockCopies locks,
            AdjacentRegions neighbors,
            ConsistencyChecker health,
            PeerHost host,
            StoreResources store) {
        this.replica = replica;
        this.changes = replica.changes;
        this.proposals = proposals;
        this.reads = reads;
        this.txn = txn;
        this.locks = locks;
        this.neighbors = neighbors;
        this.health = health;
        this.host = host;
        this.store = store;
    }

    // ---- the source ------------------------------------------------------------------------------------------------

    /** Stops serving, and proposes the preparation of the merge. */
    void prepare(PendingCommand command, PrepareMergeRequest request) {
        Region target = neighbors.record(request.getTargetRegionId());
        if (target == null) {
            command.answer.accept(RegionErrors.changeRefused("Region " + request.getTargetRegionId()
                    + " has no peer on Store " + Long.toHexString(replica.storeId())));
            return;
        }
        String refusal = MergeTransitions.refusal(replica.region(), target);
        if (refusal != null) {
            command.answer.accept(RegionErrors.changeRefused(refusal));
            return;
        }
        if (!neighbors.canRecordMerge(replica.region(), target)) {
            command.answer.accept(RegionErrors.busy("Region " + target.getId()
                    + " has merged so many others that every Store must confirm them first; remove Stores from the"
                    + " cluster that are permanently lost"));
            return;
        }
        String changing = changes.changeInProgress(neighbors);
        String behind = changing == null ? notReady() : changing;
        if (behind != null) {
            command.answer.accept(RegionErrors.busy(behind));
            return;
        }
        if (!locks.copyAll() || replica.node().dataBytesAfter(replica.group().applied()) > MAX_CARRIED_BYTES) {
            command.answer.accept(RegionErrors.copiesLocks(replica.regionId()));
            return;
        }
        // Local reads end before max_ts is copied into the entry: every completed read has raised it.
        changes.preparing = true;
        reads.publish();
        MergeState.Builder state = MergeState.newBuilder()
                .setTarget(MergeTransitions.noted(target))
                .setFromIndex(replica.group().applied())
                .setMaxTs(txn.maxTs());
        changes.preparing =
                proposals.propose(command.answer, RegionEntry.newBuilder().setPrepareMerge(state), null);
        reads.publish();
    }

    /**
     * Why the merge must wait: a peer has not caught up, or is quarantined, or the write load is too high. Null if it
     * need not.
     */
    private String notReady() {
        String regionId = "Region " + replica.regionId();
        TreeSet<Long> out = health.corruptPeers(replica.regionId());
        if (!out.isEmpty()) {
            // The merge would damage the target's replicas on the same Stores.
            return "peers " + out + " of " + regionId + " are corrupt and must be replaced first";
        }
        long applied = replica.group().applied();
        long nowNs = store.clock().nanoTime();
        long electionNs = store.settings().groups().electionTicks()
                * store.settings().groups().tickNs();
        // Learners count too: each peer of the target needs all rows of the source on its Store.
        boolean allHaveLog = replica.region().getPeersList().stream()
                .filter(each -> each.getRole() != PeerRole.LEARNER
                        || !store.failPoints().hit("merge-learner-unseen"))
                .map(Peer::getId)
                .allMatch(id -> replica.group().has(id, applied)
                        && (id == replica.peerId() || replica.liveness.unheardNs(id, nowNs) <= electionNs));
        if (!allHaveLog) {
            return "not every peer of " + regionId + " has caught up";
        }
        return replica.node().dataBytesAfter(applied) > MAX_CARRIED_BYTES
                ? "the write load of " + regionId + " is too high"
                : null;
    }

    /** Applies the preparation. Its only effect is on the Region's record. */
    RegionResponse applyPrepare(MergeState state, long index, KvBatch batch) {
        become(MergeTransitions.prepared(replica.region(), state, index), batch);
        reads.publish();
        neighbors.changed(replica.regionId());
        if (replica.node().isLeader()) {
            store.counters().count(StoreCounter.MERGES_PREPARED);
        }
        return RegionResponse.newBuilder()
                .setPrepareMerge(PrepareMergeResponse.newBuilder().setRegion(replica.region()))
                .build();
    }

    /** Proposes a rollback of the preparation. The caller has proof that the merge cannot be committed any more. */
    void rollBack() {
        if (changes.rollbackAtIndex > 0) {
            return;
        }
        RegionEntry.Builder entry = RegionEntry.newBuilder()
                .setRollbackMerge(replica.region().getMerging().getPrepareIndex());
        if (proposals.propose(response -> {}, entry, null)) {
            changes.rollbackAtIndex = replica.node().lastIndex();
        }
    }

    RegionResponse applyRollback(long prepareIndex, KvBatch batch) {
        Region region = replica.region();
        if (!region.hasMerging() || region.getMerging().getPrepareIndex() != prepareIndex) {
            return RegionErrors.epoch(region);
        }
        become(MergeTransitions.rolledBack(region), batch);
        neighbors.changed(replica.regionId());
        reads.publish();
        if (replica.node().isLeader()) {
            store.counters().count(StoreCounter.MERGES_ROLLED_BACK);
        }
        return RegionResponse.getDefaultInstance();
    }

    // ---- the target ------------------------------------------------------------------------------------------------

    /** Proposes to commit the merge. */
    void commit(PendingCommand command, CommitMergeRequest request) {
        String wrong = invalidEntries(request);
        if (wrong != null) {
            command.answer.accept(RegionErrors.changeRefused(wrong));
        } else {
            proposeMerge(command, RegionEntry.newBuilder().setCommitMerge(request), request.getSource());
        }
    }

    /** Proposes to refuse the merge permanently. */
    void refuse(PendingCommand command, RefuseMergeRequest request) {
        proposeMerge(command, RegionEntry.newBuilder().setRefuseMerge(request), request.getSource());
    }

    private void proposeMerge(PendingCommand command, RegionEntry.Builder entry, Region source) {
        Region recorded = source.getMerging().getTarget();
        String changing = changes.ownChangeInProgress();
        boolean sameEpoch = recorded.getEpoch().equals(replica.region().getEpoch())
                || store.failPoints().hit("merge-epoch-unchecked");
        if (recorded.getId() != replica.regionId() || !sameEpoch) {
            command.answer.accept(RegionErrors.epoch(replica.region()));
        } else if (changing != null) {
            command.answer.accept(RegionErrors.busy(changing));
        } else if (proposals.propose(command.answer, entry, null)) {
            changes.mergeAtIndex = replica.node().lastIndex();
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

    /** See {@link AdjacentRegions#isReady}. */
    boolean isReady(CommitMergeRequest merge) {
        return neighbors.isReady(merge);
    }

    /** Commits the merge. The source's peer on this Store has applied its preparation, so its rows are complete. */
    RegionResponse applyCommit(CommitMergeRequest merge, KvBatch batch) {
        neighbors.merge(merge, batch);
        changes.targetBefore = changes.targetBefore == null ? replica.region() : changes.targetBefore;
        mergedSources.add(merge.getSource().getId());
        // Reads stop until the batch is visible: it may contain rows of the source.
        reads.publish();
        if (!store.failPoints().hit("merge-max-ts-forgotten")) {
            txn.raiseMaxTs(merge.getSource().getMerging().getMaxTs());
        }
        Region merged = MergeTransitions.merged(replica.region(), merge.getSource());
        merged = PeerSafePoint.afterMerge(merged, merge.getSource(), store.failPoints());
        become(PeerFences.afterMerge(merged, merge.getSource(), store.failPoints()), batch);
        if (replica.node().isLeader()) {
            store.counters().count(StoreCounter.MERGES);
        }
        return RegionResponse.newBuilder()
                .setCommitMerge(CommitMergeResponse.newBuilder().setRegion(replica.region()))
                .build();
    }

    RegionResponse applyRefuse(KvBatch batch) {
        become(MergeTransitions.refused(replica.region()), batch);
        reads.publish();
        if (replica.node().isLeader()) {
            store.counters().count(StoreCounter.MERGES_REFUSED);
        }
        return RegionResponse.newBuilder()
                .setRefuseMerge(RefuseMergeResponse.newBuilder().setRegion(replica.region()))
                .build();
    }

    /** Removes names of merged Regions from the record, because no Store has peers of them. */
    void applyForget(long upToVersion, KvBatch batch) {
        become(MergeTransitions.forgotten(replica.region(), upToVersion), batch);
        if (replica.node().isLeader()) {
            store.counters().count(StoreCounter.MERGED_FORGOTTEN);
        }
    }

    // ---- source and target -----------------------------------------------------------------------------------------

    /** Whether an entry commits or refuses a merge. */
    static boolean isMerge(RegionEntry command) {
        return command.hasCommitMerge() || command.hasRefuseMerge();
    }

    /** Updates the state after an entry was applied or rejected. */
    void entryApplied(RegionEntry command, long index) {
        if (command.hasPrepareMerge() && changes.preparing) {
            changes.preparing = false;
            reads.publish();
        }
        if (isMerge(command) && index >= changes.mergeAtIndex) {
            changes.mergeAtIndex = 0;
        }
        if (command.getRollbackMerge() > 0 && index >= changes.rollbackAtIndex) {
            changes.rollbackAtIndex = 0;
        }
    }

    private void become(Region next, KvBatch batch) {
        changed = true;
        replica.updateRecord(next, batch);
    }

    /** Completes the merges of this round when their effects are visible. */
    void applied() {
        if (changes.targetBefore != null) {
            Region was = changes.targetBefore;
            changes.targetBefore = null;
            neighbors.merged(replica.regionId(), was, List.copyOf(mergedSources));
            mergedSources.clear();
            txn.merged();
            reads.publish();
        }
        if (changed) {
            changed = false;
            if (replica.region().hasMerging()) {
                txn.rejectWaiting(RegionErrors.epoch(replica.region()));
            }
            host.report(replica.regionId());
        }
    }
}
