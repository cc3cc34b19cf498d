package org.flotilladb.region.store.host;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.flotilladb.proto.ClusterInit;
import org.flotilladb.proto.GroupMessage;
import org.flotilladb.raft.Message;
import org.flotilladb.raft.MessageType;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.region.runtime.LogStore.LogBatch;
import org.flotilladb.region.store.cluster.PlacementConnection;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.region.store.replica.HostedPeer;
import org.flotilladb.region.store.replica.RegionPeer;
import org.jspecify.annotations.Nullable;

/** All Raft groups of a Store. Its callers need not know whether a group is a Region. Used by the loop alone. */
public final class HostedGroups {
    private static final int CHECK_FORGOTTEN_EVERY_TICKS = 10;

    private final StoreResources resources;
    private final PlacementHost placement;
    private final ReplicaRegistry regions;
    private final RoundWork round;
    private final SnapshotReceiver snapshots;
    private final RegionHost regionHost;
    private long ticks;

    public HostedGroups(
            StoreResources resources,
            PlacementHost placement,
            ReplicaRegistry regions,
            RoundWork round,
            PlacementConnection cluster,
            IncomingSnapshots incoming) {
        this.resources = resources;
        this.placement = placement;
        this.regions = regions;
        this.round = round;
        snapshots = new SnapshotReceiver(regions, round.installer, incoming, cluster, round.outbox, resources);
        regionHost = new RegionHost(resources, cluster, round.outbox, regions, snapshots);
    }

    private PeerLifecycle<?> hostOf(long groupId) {
        return groupId == PlacementGroup.GROUP_ID ? placement : regionHost;
    }

    /** Opens the peers of Regions, when the Store knows its cluster. */
    public void openRegions(ClusterInit init) {
        snapshots.recover();
        regions.open(init);
    }

    public @Nullable HostedPeer get(long groupId) {
        return hostOf(groupId).get(groupId);
    }

    /** All peers, by ascending group id. */
    public List<HostedPeer> all() {
        return withPlacement(regions.all());
    }

    private List<HostedPeer> withPlacement(Collection<RegionPeer> others) {
        List<HostedPeer> peers = new ArrayList<>(placement.active());
        peers.addAll(others);
        return peers;
    }

    /** The group that must process a message, or null if it was handled or dropped. The message may create the peer. */
    public @Nullable RaftGroup receive(GroupMessage wire, Message message) {
        RaftGroup group = hostOf(wire.getGroupId())
                .receive(wire, message, resources.leases().nowNs());
        if (group != null && message.type() == MessageType.PRE_VOTE) {
            regions.beforeVoteRequest(group);
        }
        return group;
    }

    /** Passes a Raft message to the {@link RaftOutbox}. */
    public void send(RaftGroup group, Message message) {
        hostOf(group.groupId()).send(group, message);
    }

    /** Starts to install the Raft snapshots that groups have accepted in this step, before the log is written. */
    public void beginInstalls(List<RaftGroup> ready) {
        for (RaftGroup group : ready) {
            if (group.installing() != null) {
                hostOf(group.groupId()).install(group);
            }
        }
        round.installer.begin();
    }

    /** Completes the installations after the log is written. */
    public void finishInstalls() {
        round.installer.finish();
    }

    /** Whether a removed peer waits for the end of the round. */
    public boolean hasLeaving() {
        return !round.leaving.isEmpty();
    }

    /** Does what has to wait until no group has a step to complete. */
    public void endRound() {
        regions.health().corrupt().closeQuarantined(regions);
        round.leaving.closeAll();
        snapshots.discardUnused();
        regions.outgoing().createRequested(regions);
    }

    public void tick(long nowNs) {
        placement.tick(nowNs);
        if (++ticks % CHECK_FORGOTTEN_EVERY_TICKS == 0) {
            placement.checkForgotten(nowNs);
            regionHost.checkForgotten(nowNs);
        }
        regions.tick(nowNs);
    }

    /**
     * Deletes old log entries. A leader proposes the new first index, so that it keeps what slow peers still need. Each
     * peer deletes the entries when it has applied this proposal.
     */
    public void truncateLogs() {
        StoreSettings settings = resources.settings();
        List<HostedPeer> active = withPlacement(regions.active());
        active.forEach(peer -> peer.compact(settings.logs().keep(), settings.members()));
        if (active.stream().noneMatch(peer -> peer.group().wantsTruncation())) {
            return;
        }
        // The effects of the deleted entries must be durable in the data store.
        if (!resources.failPoints().hit("compacted-before-durable")) {
            resources.data().sync();
        }
        LogBatch batch = resources.logs().batch();
        active.forEach(peer -> peer.group().truncate(peer.group().applied(), batch));
        if (!batch.isEmpty()) {
            // Without an fsync: after a crash the entries are deleted again.
            resources.logs().write(batch, false);
        }
    }

    /** Starts to transfer all leaders. Returns the number of groups that this Store leads and another one could lead. */
    public int transferLeaders(long nowNs) {
        int left = 0;
        for (HostedPeer peer : all()) {
            RaftGroup group = peer.group();
            if (group.node().isLeader() && group.transferToLongestLog(peer::canServe, peer::prepareTransfer, nowNs)) {
                // The leader must grant no further lock.
                peer.publish();
                round.touch.accept(group);
                left++;
            }
        }
        return left;
    }
}
