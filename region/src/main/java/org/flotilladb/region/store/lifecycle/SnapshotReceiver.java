package org.flotilladb.region.store.lifecycle;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.flotilladb.proto.GroupMessage;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.SnapshotOffer;
import org.flotilladb.raft.Message;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.region.store.cluster.PlacementConnection;
import org.flotilladb.region.store.common.MergeTransitions;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.consistency.QuarantinedPeers;
import org.flotilladb.region.store.replica.PeersByKey;
import org.flotilladb.region.store.replica.RegionPeer;

/**
 * Receives Raft snapshots from other Stores. {@link IncomingSnapshots} fetches the rows after a leader's offer. Then
 * the Raft group gets the message, and if it accepts the snapshot, {@link SnapshotInstaller} replaces the peer's data in the
 * same round. Used by the loop alone.
 */
public final class SnapshotReceiver implements IncomingSnapshots.Listener {
    private final ReplicaRegistry regions;
    private final SnapshotInstaller installer;
    private final IncomingSnapshots incoming;
    private final PeersByKey byKey;
    private final PlacementConnection cluster;
    private final StoreResources resources;
    /**
     * The snapshots that the Raft groups were offered in this round, by peer; null once a group has accepted its own.
     */
    private final LinkedHashMap<RegionPeer, IncomingSnapshots.Arrived> offered = new LinkedHashMap<>();

    private ReplicaRegistry.Notices notices;

    SnapshotReceiver(
            ReplicaRegistry regions,
            SnapshotInstaller installer,
            IncomingSnapshots incoming,
            PeersByKey byKey,
            PlacementConnection cluster,
            StoreResources resources) {
        this.resources = resources;
        this.regions = regions;
        this.installer = installer;
        this.incoming = incoming;
        this.byKey = byKey;
        this.cluster = cluster;
    }

    void setNotices(ReplicaRegistry.Notices notices) {
        this.notices = notices;
    }

    /** Completes the installations that a crash has interrupted. Must be called before any peer is opened. */
    void recover() {
        installer.recover();
    }

    /** Handles a leader's offer. The group gets the message after all rows have arrived. */
    public void handleOffer(RegionPeer peer, GroupMessage wire, Message message) {
        SnapshotOffer snapshot = IncomingSnapshots.parse(message);
        String address = snapshot == null ? null : cluster.addressOf(snapshot.getStoreId());
        if (address == null || message.term() < peer.group().node().term()) {
            return;
        }
        IncomingSnapshots.Offer offer = new IncomingSnapshots.Offer(
                wire.getGroupId(), peer.peerId(), wire.getFromStore(), address, message, snapshot);
        if (message.snapshot().index() <= peer.group().node().commitIndex()) {
            // The group responds that it already has these entries.
            step(peer, message);
        } else if (isRangeOccupied(snapshot.getRegion()) || regions.disk().writeRejection(0, true) != null) {
            failed(offer);
        } else if (peer.witness().isHere()) {
            incoming.beginWithoutRows(offer, this);
        } else {
            incoming.begin(offer, this);
        }
    }

    private void step(RegionPeer peer, Message message) {
        peer.group().step(message, resources.leases().nowNs());
        regions.touch(peer);
    }

    /**
     * Whether another Region on this Store has a part of the range. That Region must first apply a split, or be
     * removed.
     */
    private boolean isRangeOccupied(Region region) {
        List<RegionPeer> others = new ArrayList<>(regions.overlapping(region));
        others.removeAll(regions.merges().mergedInto(region));
        boolean occupied = !others.isEmpty() || regions.health().corrupt().overlaps(region);
        return occupied && !resources.failPoints().hit("overlap-unchecked");
    }

    @Override
    public void arrived(IncomingSnapshots.Arrived snapshot) {
        IncomingSnapshots.Offer offer = snapshot.offer();
        RegionPeer peer = regions.get(offer.regionId());
        boolean wanted = peer != null && !peer.removed() && peer.peerId() == offer.peerId();
        if (!wanted
                || isRangeOccupied(offer.snapshot().getRegion())
                || conflicts(peer, offer.snapshot().getRegion())) {
            incoming.discard(snapshot);
            failed(offer);
            return;
        }
        discardExpected(peer);
        offered.put(peer, snapshot);
        step(peer, offer.message());
    }

    @Override
    public void failed(IncomingSnapshots.Offer offer) {
        notices.snapshotFailed(offer);
    }

    /**
     * Whether the snapshot conflicts with another one of this round, or with entries that the group has not applied.
     */
    private boolean conflicts(RegionPeer peer, Region snapshot) {
        boolean meets = peer.group().applyingWaits();
        for (Map.Entry<RegionPeer, IncomingSnapshots.Arrived> each : offered.entrySet()) {
            RegionPeer other = each.getKey();
            // A newer snapshot of the same Region replaces the older one, so it is no conflict.
            meets |= other != peer
                    && (MergeTransitions.names(snapshot, other.region().getId())
                            || (each.getValue() != null
                                    && excludes(
                                            each.getValue().offer().snapshot().getRegion(), snapshot, peer)));
        }
        return meets;
    }

    private static boolean excludes(Region offered, Region snapshot, RegionPeer peer) {
        return RegionData.overlap(offered, snapshot)
                || MergeTransitions.names(offered, peer.region().getId());
    }

    private IncomingSnapshots.Arrived takeOffered(RegionPeer peer) {
        return offered.replace(peer, null);
    }

    /** Starts to install the snapshots that groups have accepted in this step, before the log is written. */
    public void begin(List<RaftGroup> groups) {
        List<SnapshotInstaller.Install> installs = new ArrayList<>();
        List<QuarantinedPeers.QuarantinedPeer> allOut = new ArrayList<>();
        for (RaftGroup group : groups) {
            if (group.groupId() != PlacementGroup.GROUP_ID && group.installing() != null) {
                RegionPeer peer = regions.get(group.groupId());
                peer.beforeRowsReplaced();
                IncomingSnapshots.Arrived arrived = takeOffered(peer);
                Region region = arrived == null
                        ? Region.getDefaultInstance()
                        : arrived.offer().snapshot().getRegion();
                List<RegionPeer> passed = regions.merges().mergedInto(region);
                passed.forEach(regions.merges()::beforeReplaced);
                // After another split, two Regions may name the same merged Region. Only the first one removes its
                // rows.
                List<QuarantinedPeers.QuarantinedPeer> out =
                        new ArrayList<>(regions.health().corrupt().mergedInto(region));
                out.removeAll(allOut);
                allOut.addAll(out);
                installs.add(new SnapshotInstaller.Install(peer, arrived, group.installing(), passed, out));
            }
        }
        installer.begin(installs);
    }

    /** Whether the installation of a snapshot for this peer is not complete. */
    boolean isInstalling(RegionPeer peer) {
        return installer.isInstalling(peer);
    }

    /** Completes the installations after the log is written. */
    public void finish() {
        for (SnapshotInstaller.Install install : installer.finish()) {
            Region region = install.arrived().offer().snapshot().getRegion();
            RegionPeer peer = install.peer();
            install.merged().forEach(regions::removed);
            install.quarantined().forEach(regions.health().corrupt()::deleteLog);
            byKey.remove(peer);
            peer.installed(region);
            regions.merges().changed(peer);
            regions.health().checks().replaced(region.getId());
            byKey.add(peer);
            resources.counters().installed();
        }
    }

    /** Deletes the rows of snapshots that no group has accepted in this round. */
    public void discardUnused() {
        offered.keySet().forEach(this::discardExpected);
        offered.clear();
    }

    private void discardExpected(RegionPeer peer) {
        IncomingSnapshots.Arrived unused = takeOffered(peer);
        if (unused != null) {
            incoming.discard(unused);
        }
    }
}
