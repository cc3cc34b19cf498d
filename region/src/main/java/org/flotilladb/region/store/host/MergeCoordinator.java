package org.flotilladb.region.store.host;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.flotilladb.proto.CommitMergeRequest;
import org.flotilladb.proto.GroupMessage;
import org.flotilladb.proto.LocateRequest;
import org.flotilladb.proto.MergeState;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.RefuseMergeRequest;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionPeers;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionRoute;
import org.flotilladb.proto.Tombstone;
import org.flotilladb.raft.Entry;
import org.flotilladb.raft.RaftInvariantException;
import org.flotilladb.region.group.GroupMembership;
import org.flotilladb.region.group.RaftMessageCodec;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.cluster.PlacementConnection;
import org.flotilladb.region.store.common.MergeTransitions;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.replica.AdjacentRegions;
import org.flotilladb.region.store.replica.RegionLoad;
import org.flotilladb.region.store.replica.RegionPeer;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates the merges whose source or target has a peer on this Store.
 *
 * <p>The leader of a prepared source drives the merge. It asks the leader of the target to commit it, and after a
 * timeout to refuse it. It rolls back only when a quorum of the source's Stores proves that the merge cannot be
 * committed any more. Used by the loop alone.
 */
public final class MergeCoordinator implements AdjacentRegions {
    private static final int REQUEST_EVERY_TICKS = 4;
    /** After so many election timeouts the source's leader asks the target to refuse the merge. */
    private static final int TIMEOUT_ELECTIONS = 5;

    private static final int ROUTES_PER_REQUEST = 64;

    private final ReplicaRegistry regions;
    private final PlacementConnection cluster;
    private final StoreResources resources;
    private final TreeMap<Long, Prepared> prepared = new TreeMap<>();
    /**
     * Log entries that sources on this Store lack while their targets wait for them, by source. They are applied in the
     * next step of the round.
     */
    private final TreeMap<Long, CommitMergeRequest> missingEntries = new TreeMap<>();

    private final TreeSet<Long> waitingTargets = new TreeSet<>();
    /** Targets whose source is damaged on this Store. Their peers are quarantined in the next step of the round. */
    private final TreeSet<Long> damagedTargets = new TreeSet<>();

    private final MergedRegionTracker tracker;
    private final RaftOutbox notices;
    private final SnapshotInstaller installer;

    /** A prepared source with a peer on this Store. */
    private static final class Prepared {
        private final MergeState state;
        private final TreeSet<Long> confirmations = new TreeSet<>();
        private long ledTicks;
        private int nextPeer;

        Prepared(MergeState state) {
            this.state = state;
        }
    }

    MergeCoordinator(
            ReplicaRegistry regions,
            PlacementConnection cluster,
            RaftOutbox notices,
            SnapshotInstaller installer,
            StoreResources resources) {
        this.notices = notices;
        this.installer = installer;
        this.resources = resources;
        this.regions = regions;
        this.cluster = cluster;
        this.tracker = new MergedRegionTracker(
                regions, cluster, notices, resources.settings().members().maxMerged());
    }

    public MergedRegionTracker tracker() {
        return tracker;
    }

    // ---- calls of peers --------------------------------------------------------------------------------------------

    @Override
    public @Nullable Region record(long regionId) {
        RegionPeer peer = peer(regionId);
        return peer == null ? null : peer.region();
    }

    private @Nullable RegionPeer peer(long regionId) {
        RegionPeer peer = regions.get(regionId);
        return peer != null && peer.isInitialized() && !peer.removed() ? peer : null;
    }

    @Override
    public boolean canRecordMerge(Region source, Region target) {
        return tracker.canRecordMerge(source, target);
    }

    @Override
    public @Nullable Region sourceOf(long targetId) {
        for (var merge : prepared.entrySet()) {
            RegionPeer source = peer(merge.getKey());
            if (source != null && merge.getValue().state.getTarget().getId() == targetId) {
                return source.region();
            }
        }
        return null;
    }

    @Override
    public void changed(long sourceId) {
        changed(regions.existing(sourceId));
    }

    void changed(RegionPeer source) {
        Region region = source.region();
        if (!region.hasMerging() || source.removed()) {
            prepared.remove(region.getId());
            return;
        }
        Prepared known = prepared.get(region.getId());
        if (known == null || !known.state.equals(region.getMerging())) {
            prepared.put(region.getId(), new Prepared(region.getMerging()));
        }
    }

    @Override
    public boolean isReady(CommitMergeRequest merge) {
        Region last = merge.getSource();
        if (regions.health().isQuarantined(last.getId())) {
            // The rows of the source are damaged on this Store, so the target's peer would be damaged after the merge.
            damagedTargets.add(last.getMerging().getTarget().getId());
            return false;
        }
        RegionPeer source = peer(last.getId());
        if (source == null) {
            throw new RaftInvariantException("Region "
                    + last.getMerging().getTarget().getId() + " merges Region " + last.getId()
                    + ", which has no peer on this Store");
        }
        if (resources.failPoints().hit("merge-without-catching-up")) {
            return true;
        }
        boolean applied = source.group().applied() >= last.getMerging().getPrepareIndex()
                && !installer.isInstalling(last.getId());
        if (!applied) {
            missingEntries.put(last.getId(), merge);
            waitingTargets.add(last.getMerging().getTarget().getId());
        } else if (!source.region().hasMerging()
                || source.region().getMerging().getPrepareIndex()
                        != last.getMerging().getPrepareIndex()) {
            throw new RaftInvariantException(source.group() + " is not prepared at "
                    + last.getMerging().getPrepareIndex() + ", but its merge is committed: " + source.region());
        }
        return applied;
    }

    /** Passes the missing log entries to sources. Called before each step of a round. */
    public void catchUp() {
        while (!damagedTargets.isEmpty()) {
            RegionPeer target = peer(damagedTargets.pollFirst());
            if (target != null && !target.isQuarantined()) {
                regions.health()
                        .damaged(
                                target.region().getId(),
                                new StorageException(
                                        StorageException.Kind.DAMAGED_ROWS,
                                        target.group() + " merges a Region whose rows on this Store are damaged"));
            }
        }
        while (!missingEntries.isEmpty()) {
            CommitMergeRequest merge = missingEntries.pollFirstEntry().getValue();
            RegionPeer source = peer(merge.getSource().getId());
            if (source != null) {
                List<Entry> entries = new ArrayList<>(merge.getEntriesCount());
                merge.getEntriesList().forEach(entry -> entries.add(RaftMessageCodec.fromProto(entry)));
                source.group().learnCommitted(entries, resources.leases().nowNs());
                regions.touch(source);
            }
        }
    }

    @Override
    public void merge(CommitMergeRequest merge, KvBatch batch) {
        RegionPeer source = regions.existing(merge.getSource().getId());
        RegionLoad both = regions.existing(
                        merge.getSource().getMerging().getTarget().getId())
                .load();
        both.becomes(both.size().plus(source.load().size()), false);
        source.endAfterMerge();
        RegionData.buryMerged(batch, merge.getSource(), source.peerId());
        forget(merge.getSource().getId());
        waitingTargets.remove(merge.getSource().getMerging().getTarget().getId());
    }

    @Override
    public void merged(long targetId, Region before, List<Long> sourceIds) {
        for (long sourceId : sourceIds) {
            regions.removed(sourceId);
        }
        regions.moved(regions.existing(targetId), before);
    }

    private void forget(long sourceId) {
        prepared.remove(sourceId);
        missingEntries.remove(sourceId);
    }

    // ---- prepared sources ------------------------------------------------------------------------------------------

    void tick() {
        waitingTargets.removeIf(targetId -> peer(targetId) == null);
        waitingTargets.forEach(targetId -> regions.touch(regions.existing(targetId)));
        for (long sourceId : List.copyOf(prepared.keySet())) {
            RegionPeer source = peer(sourceId);
            Prepared merge = prepared.get(sourceId);
            if (source == null || merge == null) {
                forget(sourceId);
            } else {
                drive(source, merge);
            }
        }
    }

    private void drive(RegionPeer source, Prepared merge) {
        Region target = newestRecord(merge.state.getTarget().getId());
        MergeTransitions.Verdict verdict =
                target == null ? MergeTransitions.Verdict.PENDING : MergeTransitions.verdict(source.region(), target);
        boolean leads = source.group().node().isLeader();
        merge.ledTicks = leads ? merge.ledTicks + 1 : 0;
        switch (verdict) {
            case MERGED -> {
                removeMergedPeers(source, source.region());
                return;
            }
            case REFUSED -> {
                if (leads) {
                    merge.confirmations.add(source.peerId());
                } else {
                    notices.mergeRefused(source, merge.state.getPrepareIndex());
                }
            }
            default -> {
                if (leads && merge.ledTicks % REQUEST_EVERY_TICKS == 1) {
                    requestDecision(source, merge);
                }
            }
        }
        boolean proven = isQuorum(source.region(), merge.confirmations);
        if (leads && (proven || (isTimedOut(merge) && resources.failPoints().hit("merge-rolled-back-by-time")))) {
            source.rollBackMerge();
            regions.touch(source);
        }
    }

    /** The newest known record of a Region: that of its peer, or that of its tombstone. Null if there is none. */
    private @Nullable Region newestRecord(long regionId) {
        RegionPeer here = peer(regionId);
        if (here != null) {
            return here.region();
        }
        Tombstone tombstone = regions.tombstone(regionId);
        return tombstone != null && tombstone.hasRegion() ? tombstone.getRegion() : null;
    }

    private static boolean isQuorum(Region region, TreeSet<Long> confirmations) {
        List<Long> voters = GroupMembership.confState(region).voters();
        return voters.stream().filter(confirmations::contains).count() > voters.size() / 2;
    }

    /** Handles the notice of a source's peer: as far as its Store knows, the merge cannot be committed any more. */
    public void refusalConfirmed(GroupMessage wire) {
        Prepared merge = prepared.get(wire.getGroupId());
        RegionPeer source = peer(wire.getGroupId());
        if (merge != null && source != null && wire.getMergeRefused() == merge.state.getPrepareIndex()) {
            merge.confirmations.add(wire.getMessage().getFrom());
        }
    }

    private boolean isTimedOut(Prepared merge) {
        return merge.ledTicks
                > (long) TIMEOUT_ELECTIONS * resources.settings().groups().electionTicks();
    }

    /**
     * Asks the target to commit or refuse the merge. The request goes to the target's leader, if this Store knows it.
     */
    private void requestDecision(RegionPeer source, Prepared merge) {
        Region target = merge.state.getTarget();
        RegionPeer here = peer(target.getId());
        Peer to = here == null
                ? null
                : GroupMembership.peer(target, here.group().node().leader());
        if (to == null) {
            to = target.getPeers(merge.nextPeer++ % target.getPeersCount());
        }
        RegionRequest.Builder request = RegionPeers.request(target, to.getId());
        if (isTimedOut(merge)) {
            request.setRefuseMerge(RefuseMergeRequest.newBuilder().setSource(source.region()));
        } else {
            CommitMergeRequest.Builder commit = CommitMergeRequest.newBuilder().setSource(source.region());
            for (Entry entry : source.group().entries(merge.state.getFromIndex() + 1, merge.state.getPrepareIndex())) {
                commit.addEntries(RaftMessageCodec.toProto(entry));
            }
            request.setCommitMerge(commit);
        }
        cluster.command(to.getStoreId(), request.build());
    }

    // ---- peers of merged Regions -----------------------------------------------------------------------------------

    /** Handles the notice that a Region was merged into another one. */
    public void mergedNotice(GroupMessage wire) {
        RegionPeer source = peer(wire.getGroupId());
        Region last = wire.getMerged();
        if (source == null && last.hasMerging()) {
            regions.health().merged(last);
        }
        if (source == null
                || !last.hasMerging()
                || last.getEpoch().getRangeVersion()
                        < source.region().getEpoch().getRangeVersion()) {
            return;
        }
        boolean member = GroupMembership.peer(last, source.peerId()) != null;
        // If the target has a peer on this Store, or will have one, that peer takes over the rows when it applies the
        // merge.
        boolean lacksTarget = peer(last.getMerging().getTarget().getId()) == null;
        if (!member || (lacksTarget && isTargetRemoved(last))) {
            removeMergedPeers(source, last);
        } else if (lacksTarget) {
            seekTarget(last, ByteString.EMPTY);
        }
    }

    /**
     * Asks the Placement Driver whether the target will still come to this Store. A peer that was removed before its first
     * Raft snapshot leaves no tombstone that would tell. The Region that names the source may start at any key up to that
     * of the source, because a split leaves the names with the left part.
     */
    private void seekTarget(Region source, ByteString from) {
        LocateRequest.Builder page = LocateRequest.newBuilder().setKey(from).setLimit(ROUTES_PER_REQUEST);
        cluster.askLeader(PlacementRequest.newBuilder().setLocate(page).build(), response -> {
            ByteString next = ByteString.EMPTY;
            for (RegionRoute route : response.getLocate().getRoutesList()) {
                if (MergeTransitions.names(route.getRegion(), source.getId())) {
                    removeMergedPeers(route.getRegion());
                    return;
                }
                next = route.getRegion().getEnd();
            }
            Comparator<ByteString> order = ByteString.unsignedLexicographicalComparator();
            if (order.compare(next, from) > 0 && order.compare(next, source.getStart()) <= 0) {
                seekTarget(source, next);
            }
        });
    }

    /**
     * Whether the target's peer on this Store was removed after the source was prepared. A target without a peer and
     * without a tombstone may still be created by a split. Its peer then starts with the whole log.
     */
    boolean isTargetRemoved(Region source) {
        Region target = source.getMerging().getTarget();
        Peer there = RegionPeers.onStore(target, cluster.storeId());
        Tombstone tombstone = regions.tombstone(target.getId());
        return there == null || (tombstone != null && tombstone.getPeerId() >= there.getId());
    }

    /**
     * Removes the peers of all Regions that a record names as merged. If the target has a peer on this Store, that peer
     * removes them when it applies the merge.
     */
    void removeMergedPeers(Region target) {
        RegionPeer here = regions.get(target.getId());
        boolean stays = regions.hasRegion(target.getId()) && (here == null || !here.removed());
        if (stays || RegionPeers.onStore(target, cluster.storeId()) != null) {
            return;
        }
        // A Region that was merged later may itself name the earlier ones.
        for (int i = target.getMergedCount() - 1; i >= 0; i--) {
            RegionPeer source = peer(target.getMerged(i).getRegionId());
            if (source != null) {
                removeMergedPeers(source, source.region());
            }
        }
    }

    private void removeMergedPeers(RegionPeer source, Region last) {
        KvBatch batch = resources.data().batch();
        source.endAfterMerge();
        RegionData.buryMerged(batch, last, source.peerId());
        if (regions.overlapping(source.region()).isEmpty()) {
            RegionData.delete(batch, source.region());
        }
        forget(source.region().getId());
        resources.data().write(batch);
        regions.removed(source);
    }

    /** The target of a merged Region, if it has a peer on this Store. Otherwise null. */
    public @Nullable Region successor(long regionId) {
        Region merged = mergedRecord(regionId);
        return merged == null ? null : record(merged.getMerging().getTarget().getId());
    }

    /** The last record of a Region that was merged into another one, or null if it was not. */
    private @Nullable Region mergedRecord(long regionId) {
        Tombstone tombstone = regions.tombstone(regionId);
        return tombstone != null && tombstone.getMerged() ? tombstone.getRegion() : null;
    }

    // ---- Raft snapshots that include a merge -----------------------------------------------------------------------

    /** The peers of Regions that were merged into this one. */
    List<RegionPeer> mergedInto(Region target) {
        List<RegionPeer> found = new ArrayList<>();
        if (!resources.failPoints().hit("merged-source-left")) {
            target.getMergedList().forEach(each -> {
                RegionPeer source = peer(each.getRegionId());
                if (source != null) {
                    found.add(source);
                }
            });
        }
        return found;
    }

    /** Ends a source's peer, because a Raft snapshot of the target replaces it. */
    void beforeReplaced(RegionPeer source) {
        source.endAfterMerge();
        forget(source.region().getId());
        resources.counters().count(StoreCounter.MERGES_PASSED);
    }
}
