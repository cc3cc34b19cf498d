package org.flotilladb.region.store.consistency;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.flotilladb.proto.CorruptPeer;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.Tombstone;
import org.flotilladb.region.group.GroupMembership;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.LogStore.LogBatch;
import org.flotilladb.region.store.common.MergeTransitions;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.replica.RegionPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The quarantined peers of this Store: replicas that differ from the majority or cannot be read.
 *
 * <p>A damaged peer stops serving immediately. It leaves its group at the end of the round; a leader first transfers
 * its leadership, for at most one election timeout. From then on it neither votes nor acknowledges entries. The other
 * peers remove it from the Region, and then its rows are deleted. Until then its log and rows stay as after a crash.
 * Used by the loop alone.
 */
public final class QuarantinedPeers {
    private static final Logger LOG = LoggerFactory.getLogger(QuarantinedPeers.class);
    /** The new leader may lack so many entries. */
    private static final long MAX_LAG = 1000;

    private final GroupSettings groups;
    private final Clock clock;
    private final KvStore data;
    private final LogStore logs;
    private final FailPoints failPoints;
    private final TreeMap<Long, QuarantinedPeer> quarantined = new TreeMap<>();
    /** Damaged peers that have not left their groups yet, by Region, and the tick at which even a leader leaves. */
    private final TreeMap<Long, Long> deadlineTicks = new TreeMap<>();

    private long ticks;

    /** A quarantined peer, with the last Region that it has applied. */
    public record QuarantinedPeer(Region region, long peerId) {}

    QuarantinedPeers(GroupSettings groups, Clock clock, KvStore data, LogStore logs, FailPoints failPoints) {
        this.groups = groups;
        this.clock = clock;
        this.data = data;
        this.logs = logs;
        this.failPoints = failPoints;
    }

    /** All quarantined peers. */
    public Collection<QuarantinedPeer> all() {
        return Collections.unmodifiableCollection(quarantined.values());
    }

    /** The quarantined peer of a Region, or null. */
    public QuarantinedPeer get(long regionId) {
        return quarantined.get(regionId);
    }

    /** Whether a peer was quarantined before the Store was opened, and must not be opened. */
    public boolean loadQuarantined(Region region, long peerId) {
        CorruptPeer record = RegionData.corrupt(data, region.getId());
        boolean is = record != null && record.getPeerId() == peerId;
        if (is) {
            LOG.error("Not opening quarantined peer {} of Region {}: {}", peerId, region.getId(), record.getReason());
            quarantined.put(region.getId(), new QuarantinedPeer(region, peerId));
        }
        return is;
    }

    /** Excludes a peer with wrong rows from later starts, where no read would notice them. Durable on return. */
    void record(RegionPeer peer, String why) {
        if (peer.removed() || !peer.isQuarantined() || failPoints.hit("corrupt-peer-not-noted")) {
            return;
        }
        CorruptPeer note =
                CorruptPeer.newBuilder().setPeerId(peer.peerId()).setReason(why).build();
        KvBatch batch = data.batch();
        batch.put(Family.META, RegionData.key('c', peer.region().getId()), note.toByteArray());
        data.write(batch);
        data.sync();
    }

    /** Stops serving with a damaged peer. {@link #closeQuarantined} removes it from its group. */
    void quarantine(RegionPeer peer, TreeSet<Long> alsoCorrupt, String why) {
        if (peer.removed() || peer.isQuarantined() || failPoints.hit("corrupt-peer-goes-on")) {
            return;
        }
        LOG.error("Quarantining {}. Its rows stay until another replica is known to be sound: {}", peer.group(), why);
        peer.quarantine();
        deadlineTicks.put(peer.region().getId(), ticks + groups.electionTicks());
        transferLeader(peer, alsoCorrupt);
    }

    /** Transfers leadership to a peer that has nearly the whole log, if this peer leads. */
    void transferLeader(RegionPeer peer, TreeSet<Long> alsoCorrupt) {
        if (!peer.group().node().isLeader()) {
            return;
        }
        for (Peer other : peer.region().getPeersList()) {
            if (other.getId() != peer.peerId()
                    && GroupMembership.confState(peer.region()).voters().contains(other.getId())
                    && !alsoCorrupt.contains(other.getId())
                    && peer.witness().hasRows(other.getId())
                    && peer.group().isInStep(other.getId(), MAX_LAG)) {
                peer.group().node().transferLeader(other.getId(), clock.nanoTime());
                return;
            }
        }
    }

    /** Closes the damaged peers at the end of a round, except leaders whose transfer still has time. */
    public void closeQuarantined(StoreReplicas regions) {
        for (Map.Entry<Long, Long> each : List.copyOf(deadlineTicks.entrySet())) {
            RegionPeer peer = regions.get(each.getKey());
            boolean here = peer != null && peer.isQuarantined() && !peer.removed();
            if (here && peer.group().node().isLeader() && ticks < each.getValue()) {
                continue;
            }
            deadlineTicks.remove(each.getKey());
            if (here) {
                quarantined.put(each.getKey(), new QuarantinedPeer(peer.region(), peer.peerId()));
                regions.drop(peer, "the replica of Region " + each.getKey() + " on this Store is damaged");
            }
        }
    }

    void tick() {
        ticks++;
    }

    /** Deletes a quarantined peer after its Region has removed it. A tombstone stays. */
    void removed(QuarantinedPeer each, Region newer) {
        LOG.info(
                "Deleting quarantined peer {} of Region {}: the Region has removed it",
                each.peerId,
                each.region.getId());
        KvBatch batch = data.batch();
        Tombstone.Builder tombstone = Tombstone.newBuilder()
                .setPeerId(each.peerId)
                .setConfVersion(newer.getEpoch().getConfVersion());
        if (newer.getPeersCount() > 0 && GroupMembership.peer(newer, each.peerId) == null) {
            // Without peers only the epoch of the Region is known.
            tombstone.setRegion(newer);
        }
        RegionData.remove(batch, each.region, tombstone.build(), failPoints);
        delete(each, batch);
    }

    /**
     * Deletes a quarantined peer after its Region was merged. The target's peer on this Store has not taken over the
     * rows.
     */
    void merged(QuarantinedPeer each, Region last) {
        LOG.info("Deleting the quarantined peer of Region {}: the Region was merged", each.region.getId());
        KvBatch batch = data.batch();
        RegionData.buryMerged(batch, last, each.peerId);
        RegionData.delete(batch, each.region);
        delete(each, batch);
    }

    private void delete(QuarantinedPeer each, KvBatch batch) {
        data.write(batch);
        data.sync();
        deleteLog(each);
    }

    /** Deletes the log of a peer whose rows and records are durably deleted. */
    public void deleteLog(QuarantinedPeer each) {
        LogBatch log = logs.batch();
        log.delete(each.region.getId());
        logs.write(log, false);
        quarantined.remove(each.region.getId(), each);
    }

    /** Whether a newer record of the Region shows that the peer was removed. */
    static boolean isRemovedBy(QuarantinedPeer each, Region newer) {
        return newer.getId() == each.region.getId()
                && newer.getEpoch().getConfVersion() > each.region.getEpoch().getConfVersion()
                && newer.getPeersCount() > 0
                && GroupMembership.peer(newer, each.peerId) == null;
    }

    /** Whether the range of a Region contains rows of a quarantined peer whose Region was not merged into it. */
    public boolean overlaps(Region region) {
        return quarantined.values().stream()
                .anyMatch(each -> RegionData.overlap(each.region, region)
                        && !MergeTransitions.names(region, each.region.getId()));
    }

    /**
     * The quarantined peers of Regions that were merged into this one. A Raft snapshot of this Region replaces them,
     * too.
     */
    public List<QuarantinedPeer> mergedInto(Region target) {
        return quarantined.values().stream()
                .filter(each -> MergeTransitions.names(target, each.region.getId()))
                .toList();
    }
}
