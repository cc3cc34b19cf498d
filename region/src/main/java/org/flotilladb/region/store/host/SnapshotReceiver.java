package org.flotilladb.region.store.host;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.flotilladb.proto.GroupMessage;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.SnapshotInstall;
import org.flotilladb.proto.SnapshotOffer;
import org.flotilladb.raft.Message;
import org.flotilladb.raft.RaftInvariantException;
import org.flotilladb.raft.Snapshot;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.store.cluster.PlacementConnection;
import org.flotilladb.region.store.common.MergeTransitions;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.consistency.QuarantinedPeers;
import org.flotilladb.region.store.replica.RegionPeer;
import org.jspecify.annotations.Nullable;

/**
 * Receives Raft snapshots from other Stores. {@link IncomingSnapshots} fetches the rows after a leader's offer. Then
 * the Raft group gets the message, and if it accepts the snapshot, {@link SnapshotInstaller} replaces the peer's data in the
 * same round. Used by the loop alone.
 */
final class SnapshotReceiver implements IncomingSnapshots.Listener {
    private final ReplicaRegistry regions;
    private final SnapshotInstaller installer;
    private final IncomingSnapshots incoming;
    private final PlacementConnection cluster;
    private final StoreResources resources;
    private final RaftOutbox notices;
    private final KvStore data;

    /** The quarantined peers of merged Regions that the running installations remove. */
    private final List<QuarantinedPeers.QuarantinedPeer> claimed = new ArrayList<>();
    /**
     * The snapshots that the Raft groups were offered in this round, by peer; null once a group has accepted its own.
     */
    private final LinkedHashMap<RegionPeer, IncomingSnapshots.@Nullable Arrived> offered = new LinkedHashMap<>();

    SnapshotReceiver(
            ReplicaRegistry regions,
            SnapshotInstaller installer,
            IncomingSnapshots incoming,
            PlacementConnection cluster,
            RaftOutbox notices,
            StoreResources resources) {
        this.notices = notices;
        this.data = resources.data();
        this.resources = resources;
        this.regions = regions;
        this.installer = installer;
        this.incoming = incoming;
        this.cluster = cluster;
    }

    /** Completes the installations that a crash has interrupted. Must be called before any peer is opened. */
    void recover() {
        for (SnapshotInstall note : RegionData.installs(data)) {
            installer.recover(install(note, () -> recordOf(note.getRegion().getId())));
        }
        data.collections().forEach(data::dropCollection);
    }

    /** Handles a leader's offer. The group gets the message after all rows have arrived. */
    void handleOffer(RegionPeer peer, GroupMessage wire, Message message) {
        SnapshotOffer snapshot = IncomingSnapshots.parse(message);
        String address = snapshot == null ? null : cluster.addressOf(snapshot.getStoreId());
        if (snapshot == null
                || address == null
                || message.term() < peer.group().node().term()) {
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
        if (peer == null
                || peer.removed()
                || peer.peerId() != offer.peerId()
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
        for (Map.Entry<RegionPeer, IncomingSnapshots.@Nullable Arrived> each : offered.entrySet()) {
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

    private IncomingSnapshots.@Nullable Arrived takeOffered(RegionPeer peer) {
        return offered.replace(peer, null);
    }

    /** Prepares the installation of a snapshot that the group has accepted. It removes the peers of merged Regions. */
    void accepted(RegionPeer peer, Snapshot snapshot) {
        peer.beforeRowsReplaced();
        IncomingSnapshots.Arrived arrived = takeOffered(peer);
        Snapshot received = arrived == null ? null : arrived.offer().message().snapshot();
        if (arrived == null
                || received == null
                || received.index() != snapshot.index()
                || received.term() != snapshot.term()) {
            throw new RaftInvariantException(peer.group() + " accepts " + snapshot + ", but has received the rows of "
                    + (received == null ? "none" : received));
        }
        Region region = arrived.offer().snapshot().getRegion();
        List<RegionPeer> merged = regions.merges().mergedInto(region);
        merged.forEach(regions.merges()::beforeReplaced);
        // After another split, two Regions may name the same merged Region. Only the first one removes its rows.
        List<QuarantinedPeers.QuarantinedPeer> quarantined =
                new ArrayList<>(regions.health().corrupt().mergedInto(region));
        quarantined.removeAll(claimed);
        claimed.addAll(quarantined);
        SnapshotInstall.Builder note = SnapshotInstall.newBuilder()
                .setRegion(region)
                .setIndex(snapshot.index())
                .setTerm(snapshot.term())
                .setRows(arrived.rows());
        merged.forEach(each -> note.addMerged(each.region()));
        quarantined.forEach(each -> note.addMerged(each.region()));
        installer.add(install(note.build(), peer::region), () -> {
            // The files are needed until the new state is durable.
            incoming.discard(arrived);
            merged.forEach(regions::removed);
            quarantined.forEach(regions.health().corrupt()::deleteLog);
            claimed.clear();
            regions.installed(peer, region);
        });
    }

    /** @param before the record that the snapshot replaces; without members if there is none */
    private SnapshotInstaller.Install install(SnapshotInstall note, Supplier<Region> before) {
        long id = note.getRegion().getId();
        return new SnapshotInstaller.Install(
                id,
                note.getIndex(),
                note.getTerm(),
                RegionData.key('i', id),
                note.toByteArray(),
                () -> takeIn(note, before.get()));
    }

    private KvBatch takeIn(SnapshotInstall note, Region before) {
        Region region = note.getRegion();
        KvBatch clear = data.batch();
        boolean keepOld = resources.failPoints().hit("old-rows-kept");
        if (before.getPeersCount() > 0 && !keepOld && RegionData.hasRows(data, before)) {
            RegionData.delete(clear, before);
        }
        if (!keepOld && RegionData.hasRows(data, region)) {
            RegionData.delete(clear, region);
        }
        for (Region merged : note.getMergedList()) {
            if (RegionData.hasRows(data, merged)) {
                RegionData.delete(clear, merged);
            }
        }
        if (!clear.isEmpty()) {
            data.write(clear);
        }
        data.ingest(note.getRows());
        KvBatch end = data.batch();
        end.put(Family.META, RegionData.regionKey(region.getId()), region.toByteArray());
        for (Region merged : note.getMergedList()) {
            // The known record of the merged Region may not be the last one. With the highest peer id, the tombstone
            // excludes all of its peers.
            RegionData.buryMerged(end, merged, Long.MAX_VALUE);
        }
        return end;
    }

    private Region recordOf(long regionId) {
        for (Region region : RegionData.regions(data)) {
            if (region.getId() == regionId) {
                return region;
            }
        }
        return Region.getDefaultInstance();
    }

    /** Deletes the rows of snapshots that no group has accepted in this round. */
    void discardUnused() {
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
