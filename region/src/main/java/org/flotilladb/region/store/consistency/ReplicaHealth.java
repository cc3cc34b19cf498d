package org.flotilladb.region.store.consistency;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.flotilladb.proto.ChangePeersRequest;
import org.flotilladb.proto.GroupMessage;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.ReplicaCheck;
import org.flotilladb.raft.ConfState;
import org.flotilladb.raft.Message;
import org.flotilladb.region.group.GroupMembership;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.KvSnapshot;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.common.EventLoop;
import org.flotilladb.region.store.common.QuorumCheck;
import org.flotilladb.region.store.common.StoreCounters;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.region.store.replica.ConsistencyChecker;
import org.flotilladb.region.store.replica.HostedPeer;
import org.flotilladb.region.store.replica.RegionPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects and replaces damaged replicas: compares replicas with {@link ReplicaChecks}, quarantines damaged ones with
 * {@link QuarantinedPeers}, and informs the other Stores. Used by the loop alone.
 */
public final class ReplicaHealth implements ConsistencyChecker, ReplicaChecks.Replicas {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaHealth.class);
    private static final int ANNOUNCE_EVERY_TICKS = 10;
    private static final int LOCATE_EVERY_TICKS = 100;
    private static final int REMIND_EVERY_TICKS = 600;
    /** A node that has not restarted by then accepts new peers on its damaged files. */
    private static final int AWAIT_REPAIR_TICKS = 300;

    /** The newest known membership of Regions whose peer on this Store is damaged. */
    private final TreeMap<Long, Region> membersNow = new TreeMap<>();

    private final QuarantinedPeers corrupt;
    private final ReplicaChecks checks;
    private final FullReads reads;
    /** Damaged peers that are not quarantined, because their group needs their votes. By Region. */
    private final TreeMap<Long, Damaged> damaged = new TreeMap<>();

    /**
     * The Regions that have prevented the repair of the files. They get no new peer before the next repair: a read of
     * its rows could meet the damaged block again.
     */
    private final TreeSet<Long> unrepaired = new TreeSet<>();

    private final boolean filesAreUnrepaired;
    private long lastDamageTicks;

    private final Supplier<StoreReplicas> regions;
    private final Notices notices;
    private long ticks;

    private record Damaged(long peerId, String why) {}

    /** Sends notices about replicas to other Stores. A notice may be lost. */
    public interface Notices {
        /** Sends a notice from one peer of a Region to another one. */
        void sendReplicaCheck(Region region, long fromPeer, long toStore, long toPeer, ReplicaCheck about);

        /** Tells the sender of a message that its peer was removed from the Region. */
        void removed(HostedPeer peer, GroupMessage wire, Message message);
    }

    public ReplicaHealth(
            StoreSettings settings,
            Clock clock,
            Scheduler scheduler,
            EventLoop loop,
            LogStore logs,
            KvStore data,
            StoreCounters counters,
            Supplier<StoreReplicas> regions,
            Notices notices) {
        this.regions = regions;
        this.notices = notices;
        corrupt = new QuarantinedPeers(settings.groups(), clock, data, logs, settings.failPoints());
        checks = new ReplicaChecks(settings.checks(), clock, scheduler, loop, counters, this);
        reads = new FullReads(settings.checks(), scheduler, loop, data, this);
        filesAreUnrepaired = data.isUnrepaired();
    }

    public ReplicaChecks checks() {
        return checks;
    }

    public QuarantinedPeers corrupt() {
        return corrupt;
    }

    @Override
    public void check(long regionId, Consumer<RegionResponse> answer) {
        checks.check(regions.get().get(regionId), answer);
    }

    @Override
    public void computeChecksum(long regionId, long index, long term, KvSnapshot snapshot) {
        checks.computeChecksum(regions.get().get(regionId), index, term, snapshot);
    }

    @Override
    public TreeSet<Long> corruptPeers(long regionId) {
        return checks.corruptPeers(regionId);
    }

    @Override
    public long differAt(long regionId) {
        return checks.differAt(regionId);
    }

    // ---- callbacks of the checks -----------------------------------------------------------------------------------

    @Override
    public RegionPeer get(long regionId) {
        RegionPeer peer = regions.get().get(regionId);
        return peer == null || peer.removed() || peer.isQuarantined() ? null : peer;
    }

    @Override
    public RegionPeer nextToCheck(long aboveRegionId, Predicate<RegionPeer> isDue) {
        for (RegionPeer peer : regions.get().after(aboveRegionId)) {
            if (peer.serving() && peer.region().getPeersCount() > 1 && isDue.test(peer)) {
                return peer;
            }
        }
        return null;
    }

    @Override
    public void touch(RegionPeer peer) {
        regions.get().touch(peer);
    }

    @Override
    public void send(RegionPeer from, long toPeer, ReplicaCheck about) {
        long store = from.liveness().storeOf(from.region(), toPeer);
        notices.sendReplicaCheck(from.region(), from.peerId(), store, toPeer, about);
    }

    @Override
    public void differs(RegionPeer peer, String why) {
        quarantine(peer, why);
        corrupt.record(peer, why);
    }

    private void quarantine(RegionPeer peer, String why) {
        corrupt.quarantine(peer, checks.corruptPeers(peer.region().getId()), why);
        checks.replaced(peer.region().getId());
        regions.get().hide(peer);
        regions.get().touch(peer);
    }

    /** The exception is thrown again if no other replica can have the rows. Then the Store stops. */
    @Override
    public void damaged(long regionId, StorageException why) {
        RegionPeer peer = regions.get().get(regionId);
        if (QuorumCheck.isOnlyVoter(peer.region(), peer.peerId())) {
            throw why;
        }
        replaceDamaged(peer, why);
    }

    /**
     * Quarantines a replica with unreadable rows until the next start, when their cause may be gone. If its group has no quorum without this peer, the peer stays as a
     * voter, transfers its leadership, and is quarantined later.
     */
    private void replaceDamaged(RegionPeer peer, StorageException why) {
        if (canBeSpared(peer)) {
            quarantine(peer, why.getMessage());
            return;
        }
        long regionId = peer.region().getId();
        if (damaged.put(regionId, new Damaged(peer.peerId(), why.getMessage())) == null) {
            LOG.error("Keeping damaged {}: its group has no quorum without it: {}", peer.group(), why.getMessage());
        }
        corrupt.transferLeader(peer, checks.corruptPeers(regionId));
    }

    /**
     * Whether the group has a quorum without this peer and the quarantined ones. The damaged peer may be unable to
     * apply the newest membership, so this uses the newest known one.
     */
    private boolean canBeSpared(RegionPeer peer) {
        Region applied = peer.region();
        Region known = membersNow.getOrDefault(applied.getId(), applied);
        boolean newer = known.getEpoch().getConfVersion() > applied.getEpoch().getConfVersion();
        TreeSet<Long> without = new TreeSet<>(checks.corruptPeers(applied.getId()));
        without.add(peer.peerId());
        return QuorumCheck.canSpare(newer ? known : applied, without);
    }

    /**
     * Quarantines the peers that their group no longer needs. The others transfer their leadership again, if they have
     * regained it.
     */
    private void checkDamaged() {
        for (Map.Entry<Long, Damaged> each : List.copyOf(damaged.entrySet())) {
            RegionPeer peer = get(each.getKey());
            if (peer == null || peer.peerId() != each.getValue().peerId) {
                damaged.remove(each.getKey());
            } else if (canBeSpared(peer)) {
                damaged.remove(each.getKey());
                quarantine(peer, each.getValue().why);
            } else {
                corrupt.transferLeader(peer, checks.corruptPeers(each.getKey()));
            }
        }
    }

    /**
     * A background task has found rows that it cannot read. No client may ever need them, so their loss does not stop
     * the Store.
     */
    @Override
    public void unreadable(long regionId, long rangeVersion, StorageException why) {
        RegionPeer peer = owner(regionId, rangeVersion, why);
        if (peer != null) {
            replaceDamaged(peer, why);
        }
    }

    /** The same for rows that a client needs. See {@link #damaged}. */
    public void unreadableToClient(long regionId, long rangeVersion, StorageException why) {
        RegionPeer peer = owner(regionId, rangeVersion, why);
        if (peer != null) {
            damaged(regionId, why);
        }
    }

    /**
     * The peer to which unreadable rows belong. Returns null if its range has changed since: then the rows may belong
     * to another Region. Failures that are not about rows stop the Store.
     */
    private RegionPeer owner(long regionId, long rangeVersion, StorageException why) {
        if (why.kind() != StorageException.Kind.DAMAGED_ROWS) {
            throw why;
        }
        RegionPeer peer = get(regionId);
        return peer != null && peer.region().getEpoch().getRangeVersion() == rangeVersion ? peer : null;
    }

    /** Whether a replica on this Store is damaged and not replaced yet. */
    public boolean hasDamage() {
        return !corrupt.all().isEmpty() || !damaged.isEmpty() || (!unrepaired.isEmpty() && reads.isBusy());
    }

    // ---- messages --------------------------------------------------------------------------------------------------

    /** Handles a notice of another Store about a replica. */
    public void received(GroupMessage wire, Message message) {
        RegionPeer peer = get(wire.getGroupId());
        if (peer == null || !peer.isInitialized()) {
            return;
        }
        ReplicaCheck about = wire.getCheck();
        switch (about.getKindCase()) {
            case CHECKSUM -> {
                if (about.getChecksum().getPeerId() == message.from()) {
                    checks.receive(peer, about.getChecksum());
                }
            }
            case CORRUPT -> checks.verdictReceived(peer, about.getCorrupt());
            case TAKEN_OUT -> {
                if (GroupMembership.peer(peer.region(), message.from()) != null) {
                    checks.peerQuarantined(peer, message.from());
                } else if (wire.getEpoch().getConfVersion()
                        < peer.region().getEpoch().getConfVersion()) {
                    notices.removed(peer, wire, message);
                }
            }
            case KIND_NOT_SET -> {}
        }
    }

    /**
     * Whether a message is for a Region with a quarantined peer, so that it must not create another one. If a higher
     * peer id and a newer epoch show that the Region has replaced the quarantined peer, it is deleted.
     */
    public boolean rejects(GroupMessage wire, long peerId) {
        QuarantinedPeers.QuarantinedPeer out = corrupt.get(wire.getGroupId());
        if (out == null) {
            return unrepaired.contains(wire.getGroupId());
        }
        if (peerId > out.peerId()
                && wire.getEpoch().getConfVersion() > out.region().getEpoch().getConfVersion()) {
            corrupt.removed(
                    out, out.region().toBuilder().setEpoch(wire.getEpoch()).build());
        }
        return true;
    }

    /** Records a newer membership of a Region with a damaged peer. Deletes the peer if it was removed. */
    public void learnMembers(long regionId, Region newer) {
        QuarantinedPeers.QuarantinedPeer out = corrupt.get(regionId);
        if (out == null && !damaged.containsKey(regionId)) {
            return;
        }
        if (out != null && QuarantinedPeers.isRemovedBy(out, newer)) {
            corrupt.removed(out, newer);
        } else if (newer.getId() == regionId) {
            membersNow.put(regionId, newer);
        }
    }

    /**
     * Deletes the quarantined peer of a Region that was merged.
     *
     * @param last the last record of the merged Region
     */
    public void merged(Region last) {
        QuarantinedPeers.QuarantinedPeer out = corrupt.get(last.getId());
        // While the target has a peer on this Store, even a quarantined one, that peer may still need these rows.
        if (out != null
                && regions.get().isTargetRemoved(last)
                && last.getEpoch().getRangeVersion() >= out.region().getEpoch().getRangeVersion()) {
            corrupt.merged(out, last);
        }
    }

    /** Whether the Store's peer of a Region is quarantined, or soon will be. */
    public boolean isQuarantined(long regionId) {
        RegionPeer peer = regions.get().get(regionId);
        return corrupt.get(regionId) != null || (peer != null && peer.isQuarantined());
    }

    @Override
    public String changeRejection(Region region, ChangePeersRequest request) {
        TreeSet<Long> out = checks.corruptPeers(region.getId());
        ConfState next = GroupMembership.confState(GroupMembership.after(region, request));
        boolean alive = QuorumCheck.canSpare(next, out);
        return alive
                ? null
                : "peers " + out + " of Region " + region.getId() + " are corrupt and do not vote: replace them first";
    }

    @Override
    public String changeDelay(Region region, ChangePeersRequest request) {
        Region after = GroupMembership.after(region, request);
        boolean losesCopy = GroupMembership.confState(after).voters().size()
                        < GroupMembership.confState(region).voters().size()
                || corruptPeers(region.getId()).stream()
                        .anyMatch(id ->
                                GroupMembership.peer(region, id) != null && GroupMembership.peer(after, id) == null);
        RegionPeer leader = get(region.getId());
        return !losesCopy
                        || (leader != null
                                && leader.witness().hasRows(leader.peerId())
                                && !damaged.containsKey(region.getId())
                                && reads.isSound(leader))
                ? null
                : "no replica of Region " + region.getId() + " is removed before its leader has read all its own rows";
    }

    // ---- time ------------------------------------------------------------------------------------------------------

    public void tick() {
        ticks++;
        corrupt.tick();
        checks.tick();
        if (filesAreUnrepaired) {
            prepareRepair();
        }
        reads.tick();
        if (ticks % REMIND_EVERY_TICKS == 0 && hasDamage()) {
            remind();
        }

        if (ticks % ANNOUNCE_EVERY_TICKS == 0) {
            checkDamaged();
        }
        membersNow.keySet().removeIf(regionId -> corrupt.get(regionId) == null && !damaged.containsKey(regionId));
        if (ticks % LOCATE_EVERY_TICKS == 0) {
            List.copyOf(damaged.keySet()).forEach(this::locateMembers);
        }
        for (QuarantinedPeers.QuarantinedPeer out : List.copyOf(corrupt.all())) {
            if (ticks % ANNOUNCE_EVERY_TICKS == 0) {
                announce(out);
            }
            if (ticks % LOCATE_EVERY_TICKS == 0) {
                long regionId = out.region().getId();
                regions.get().locate(out.region().getStart(), newer -> learnMembers(regionId, newer));
            }
        }
    }

    /** Finds all replicas that have prevented the repair, so that they are replaced before the next start. */
    private void prepareRepair() {
        if (ticks == 3 * ANNOUNCE_EVERY_TICKS) {
            // By now the other quarantined peers are known, so a peer that its group needs stays.
            regions.get().after(0).forEach(peer -> reads.request(peer.region().getId()));
        }
        corrupt.all().forEach(out -> unrepaired.add(out.region().getId()));
        if (hasDamage()) {
            lastDamageTicks = ticks;
        } else if (ticks - lastDamageTicks > AWAIT_REPAIR_TICKS) {
            unrepaired.clear();
        }
    }

    private void remind() {
        LOG.error(
                "{} replicas on this Store are damaged. Their files stay until other replicas are known to be sound. If"
                        + " all nodes report this, look for a common cause, remove it, and restart the nodes",
                corrupt.all().size() + damaged.size());
    }

    private void locateMembers(long regionId) {
        RegionPeer peer = get(regionId);
        if (peer != null) {
            regions.get().locate(peer.region().getStart(), newer -> learnMembers(regionId, newer));
        }
    }

    /** Sends the notice to all known members: any of them may be the leader. */
    private void announce(QuarantinedPeers.QuarantinedPeer out) {
        ReplicaCheck about = ReplicaCheck.newBuilder().setTakenOut(true).build();
        for (Peer other :
                membersNow.getOrDefault(out.region().getId(), out.region()).getPeersList()) {
            if (other.getId() != out.peerId()) {
                notices.sendReplicaCheck(out.region(), out.peerId(), other.getStoreId(), other.getId(), about);
            }
        }
    }

    public void close(String reason) {
        checks.close(reason);
        reads.close();
    }
}
