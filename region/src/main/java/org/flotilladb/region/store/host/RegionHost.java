package org.flotilladb.region.store.host;

import java.util.Collection;
import java.util.Objects;
import org.flotilladb.proto.GroupMessage;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.SnapshotOffer;
import org.flotilladb.raft.Message;
import org.flotilladb.raft.Snapshot;
import org.flotilladb.region.group.GroupMembership;
import org.flotilladb.region.store.cluster.PlacementConnection;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.replica.RegionPeer;
import org.jspecify.annotations.Nullable;

/** What the life cycle of Region peers adds: merges, quarantine, and Raft snapshots with rows. Used by the loop alone. */
final class RegionHost extends PeerLifecycle<RegionPeer> {
    private final ReplicaRegistry regions;
    private final SnapshotReceiver snapshots;

    RegionHost(
            StoreResources resources,
            PlacementConnection cluster,
            RaftOutbox outbox,
            ReplicaRegistry regions,
            SnapshotReceiver snapshots) {
        super(resources, cluster, outbox);
        this.regions = regions;
        this.snapshots = snapshots;
    }

    @Override
    @Nullable
    RegionPeer get(long groupId) {
        return regions.get(groupId);
    }

    @Override
    Collection<RegionPeer> active() {
        return regions.active();
    }

    @Override
    boolean accepts(GroupMessage wire, Message message) {
        return wire.getToStore() == cluster.storeId() && cluster.addressOf(wire.getFromStore()) != null;
    }

    @Override
    boolean handlesNotice(GroupMessage wire, Message message) {
        if (wire.hasRemoved()) {
            regions.health().learnMembers(wire.getGroupId(), wire.getRemoved());
            return false;
        } else if (wire.getNeedsSnapshot()) {
            needsSnapshot(wire);
        } else if (wire.hasMerged()) {
            regions.merges().mergedNotice(wire);
        } else if (wire.getMergeRefused() != 0) {
            regions.merges().refusalConfirmed(wire);
        } else if (wire.hasNames()) {
            regions.merges().tracker().checkMerged(wire);
        } else if (wire.getNoneLeft() != 0) {
            regions.merges().tracker().confirmed(wire);
        } else if (wire.getSnapshotFailed() != 0) {
            regions.outgoing().reportLost(regions, wire.getGroupId(), message.from());
        } else if (wire.hasCheck() && get(wire.getGroupId()) == null) {
            respondForRemovedPeer(wire, message);
        } else if (wire.hasCheck()) {
            regions.health().received(wire, message);
        } else {
            return false;
        }
        return true;
    }

    /** Handles the notice of a peer that it cannot start with the beginning of the log. */
    private void needsSnapshot(GroupMessage wire) {
        RegionPeer peer = regions.get(wire.getGroupId());
        // Before the first commit a Raft snapshot would be empty, and the group could not commit while it waits for
        // one.
        if (peer != null
                && peer.group().applied() > 0
                && GroupMembership.peer(peer.region(), wire.getMessage().getFrom()) != null) {
            peer.group().beginWithSnapshots();
        }
    }

    @Override
    boolean mayCreate(GroupMessage wire, long peerId) {
        return !regions.health().rejects(wire, peerId) && wire.getGroupId() > 0;
    }

    @Override
    RegionPeer createUninitialized(long groupId, long peerId) {
        return regions.add(Region.newBuilder().setId(groupId).build(), peerId, false);
    }

    @Override
    boolean admitsSnapshot(RegionPeer peer, GroupMessage wire, Message message) {
        snapshots.handleOffer(peer, wire, message);
        return false;
    }

    /** This Store may not have applied the split yet, or a snapshot of the original Region may have skipped the split. */
    @Override
    void refusedLog(RegionPeer peer, GroupMessage wire, Message message) {
        if (peer.isStuckUninitialized()) {
            outbox.needsSnapshot(wire, message);
        }
    }

    @Override
    void snapshotSent(RegionPeer peer, Message message) {
        SnapshotOffer offer = Objects.requireNonNull(IncomingSnapshots.parse(message));
        regions.outgoing().sent(offer.getId(), message.to());
    }

    @Override
    void install(RegionPeer peer, Snapshot snapshot) {
        snapshots.accepted(peer, snapshot);
    }

    @Override
    void askWhetherRemoved(RegionPeer peer) {
        long regionId = peer.region().getId();
        cluster.locate(peer.region().getStart(), region -> {
            boolean present = get(regionId) == peer && !peer.removed();
            if (present && !(region.getId() == regionId && learn(peer, region, 0, 0))) {
                regions.merges().removeMergedPeers(region);
            }
        });
        outbox.askWhetherRemoved(peer);
    }

    @Override
    void removed(RegionPeer peer, Region newer) {
        regions.removed(peer);
        if (newer.getPeersCount() > 0) {
            // The peers of Regions that were merged into this one have lost their target on this Store. Later no other
            // Store may know what became of them.
            regions.merges().removeMergedPeers(newer);
        }
    }

    @Override
    void drop(RegionPeer peer, String reason) {
        regions.drop(peer, reason);
    }
}
