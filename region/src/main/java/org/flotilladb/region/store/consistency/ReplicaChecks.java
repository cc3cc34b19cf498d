package org.flotilladb.region.store.consistency;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.flotilladb.proto.CheckRegionResponse;
import org.flotilladb.proto.CheckVerdict;
import org.flotilladb.proto.PeerChecksum;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.ReplicaCheck;
import org.flotilladb.region.group.GroupMembership;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.KvStore.KvSnapshot;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.common.CheckSettings;
import org.flotilladb.region.store.common.EventLoop;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreCounters;
import org.flotilladb.region.store.replica.RegionPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the replicas of Regions. The leader proposes a log entry; each replica takes a storage snapshot after it has
 * applied this entry, and computes its checksum. The leader compares the results. Checks run continuously at a low
 * rate, and on request. Used by the loop alone.
 */
public final class ReplicaChecks implements ReplicaChecksums.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaChecks.class);
    /** The number of requested checks that run at the same time. */
    private static final int MAX_RUNNING = 16;
    /** The number of own checksums that are kept until the leader's verdict arrives. */
    private static final int MAX_REMEMBERED = 64;

    private static final int REPEAT_EVERY_TICKS = 10;
    /** A quarantined peer repeats its notice several times in this time, unless a restart has ended its quarantine. */
    private static final int NOTICE_VALID_TICKS = 50;

    /** A busy Store still reads 5 MB a second. */
    private static final long TIMEOUT_NS_PER_BYTE = 200;
    /**
     * A Store checks a Region only after it has led it for a second for each MB. Otherwise all replicas would read a large
     * Region at each step of a rolling restart.
     */
    private static final long LED_NS_PER_BYTE = 1000;

    private final CheckSettings settings;
    private final Clock clock;
    private final StoreCounters counters;
    private final Replicas replicas;
    private final ReplicaChecksums checksums;
    private final TreeMap<Long, ChecksumVerdict> running = new TreeMap<>();
    private final ArrayDeque<Remembered> remembered = new ArrayDeque<>();
    private final TreeMap<Long, Findings> problems = new TreeMap<>();
    private long nextNs;
    private long sweepBeganNs;
    private long sweptTo;
    private boolean started;
    private long ticks;

    /** The replicas of a Store. */
    interface Replicas {
        /** Null if the Store has no peer of the Region, or a quarantined one. */
        RegionPeer get(long regionId);

        /** Of the leaders that are due and have replicas to compare with, that with the next higher id, or null. */
        RegionPeer nextToCheck(long aboveRegionId, Predicate<RegionPeer> isDue);

        void touch(RegionPeer peer);

        /** Sends a notice to another peer. It may be lost. */
        void send(RegionPeer from, long toPeer, ReplicaCheck about);

        /** Quarantines a replica that differs from the majority. */
        void differs(RegionPeer peer, String why);

        /** Handles rows that cannot be read. The range version identifies the Region that they belong to. */
        void unreadable(long regionId, long rangeVersion, StorageException why);
    }

    private record Remembered(long regionId, long rangeVersion, PeerChecksum checksum) {}

    /** The known problems of a Region's replicas. */
    private static final class Findings {
        /** The quarantined peers, and the tick at which each was last known to be so. */
        private final TreeMap<Long, Long> corrupt = new TreeMap<>();
        /** Verdicts that are sent repeatedly, until the peer confirms its quarantine. */
        private final TreeMap<Long, PeerChecksum> unconfirmed = new TreeMap<>();

        private long differAt;
    }

    ReplicaChecks(
            CheckSettings settings,
            Clock clock,
            Scheduler scheduler,
            EventLoop loop,
            StoreCounters counters,
            Replicas replicas) {
        this.settings = settings;
        this.clock = clock;
        this.counters = counters;
        this.replicas = replicas;
        this.checksums = new ReplicaChecksums(settings, scheduler, loop, this);
    }

    // ---- on the leader ---------------------------------------------------------------------------------------------

    /** Starts a check, or adds the request to a running one. */
    void check(RegionPeer peer, Consumer<RegionResponse> answer) {
        ChecksumVerdict comparison = running.get(peer.region().getId());
        if (comparison == null && running.size() < MAX_RUNNING) {
            comparison = begin(peer);
        }
        if (comparison == null) {
            answer.accept(RegionErrors.busy(
                    "Region " + peer.region().getId() + " cannot be checked now: its leader is busy"));
        } else {
            comparison.await(answer);
        }
    }

    /** Returns null if the group accepts no proposal now. */
    private ChecksumVerdict begin(RegionPeer peer) {
        long index = peer.proposals().proposeCheck();
        if (index == 0) {
            return null;
        }
        long timeoutNs = settings.timeoutNs() + peer.load().size().bytes() * TIMEOUT_NS_PER_BYTE;
        ChecksumVerdict comparison =
                new ChecksumVerdict(peer.region(), index, peer.group().node().term(), clock.nanoTime() + timeoutNs);
        running.put(peer.region().getId(), comparison);
        replicas.touch(peer);
        return comparison;
    }

    /** Handles the checksum of a replica. */
    void receive(RegionPeer peer, PeerChecksum checksum) {
        ChecksumVerdict comparison = running.get(peer.region().getId());
        if (comparison != null && GroupMembership.peer(peer.region(), checksum.getPeerId()) != null) {
            comparison.add(checksum);
            finishIfComplete(peer.region().getId(), comparison);
        }
    }

    private void finishIfComplete(long regionId, ChecksumVerdict comparison) {
        RegionPeer peer = replicas.get(regionId);
        if (peer == null || !peer.serving() || peer.group().node().term() != comparison.term()) {
            running.remove(regionId);
            comparison.answer(
                    peer == null
                            ? RegionErrors.notFound(regionId)
                            : peer.serving() ? RegionErrors.notReady("leadership has changed") : peer.notLeaderError());
        } else if (comparison.isOver(peer.witness().replicas(), corruptPeers(regionId), clock.nanoTime())) {
            running.remove(regionId);
            CheckRegionResponse outcome = comparison.outcome(peer.witness().replicas());
            conclude(peer, comparison, outcome);
            comparison.answer(
                    RegionResponse.newBuilder().setCheckRegion(outcome).build());
        }
    }

    private void conclude(RegionPeer peer, ChecksumVerdict comparison, CheckRegionResponse outcome) {
        long regionId = peer.region().getId();
        switch (outcome.getVerdict()) {
            case CHECK_EQUAL, CHECK_SINGLE -> counters.count(StoreCounter.CHECKS_EQUAL);
            case CHECK_INCOMPLETE, CHECK_VOID, UNRECOGNIZED -> counters.count(StoreCounter.CHECKS_UNFINISHED);
            case CHECK_CORRUPT, CHECK_UNDECIDED -> {}
        }
        if (outcome.getVerdict() == CheckVerdict.CHECK_UNDECIDED) {
            LOG.error("{}", outcome.getMessage());
            findingsOf(regionId).differAt = outcome.getIndex();
            return;
        }
        boolean agreed =
                outcome.getVerdict() == CheckVerdict.CHECK_EQUAL || outcome.getVerdict() == CheckVerdict.CHECK_SINGLE;
        if (agreed && problems.containsKey(regionId)) {
            problems.get(regionId).differAt = 0;
        }
        if (outcome.getCorruptPeersCount() > 0) {
            LOG.error("{}", outcome.getMessage());
        }
        for (long corrupt : outcome.getCorruptPeersList()) {
            if (corrupt == peer.peerId()) {
                replicas.differs(peer, outcome.getMessage());
            } else {
                Findings found = findingsOf(regionId);
                found.corrupt.put(corrupt, ticks);
                found.unconfirmed.put(corrupt, comparison.of(corrupt));
                sendVerdict(peer, comparison.of(corrupt));
            }
        }
    }

    private Findings findingsOf(long regionId) {
        return problems.computeIfAbsent(regionId, id -> new Findings());
    }

    private void sendVerdict(RegionPeer peer, PeerChecksum wrong) {
        replicas.send(
                peer,
                wrong.getPeerId(),
                ReplicaCheck.newBuilder().setCorrupt(wrong).build());
    }

    /** Handles the notice of a peer that it is quarantined. */
    void peerQuarantined(RegionPeer peer, long outPeer) {
        if (GroupMembership.peer(peer.region(), outPeer) != null) {
            Findings found = findingsOf(peer.region().getId());
            found.corrupt.put(outPeer, ticks);
            found.unconfirmed.remove(outPeer);
        }
    }

    /** The peers of a Region that are known to be quarantined or damaged. */
    TreeSet<Long> corruptPeers(long regionId) {
        Findings found = problems.get(regionId);
        return found == null ? new TreeSet<>() : new TreeSet<>(found.corrupt.keySet());
    }

    /** The log index at which the replicas differed without a majority, or 0. */
    long differAt(long regionId) {
        Findings found = problems.get(regionId);
        return found == null ? 0 : found.differAt;
    }

    // ---- on each replica -------------------------------------------------------------------------------------------

    /** Handles the checksum of a replica on this Store. */
    @Override
    public void computed(ReplicaChecksums.Replica replica, PeerChecksum checksum) {
        Region region = replica.region();
        RegionPeer peer = replicas.get(region.getId());
        if (peer == null || peer.peerId() != replica.peerId()) {
            return;
        }
        remembered.add(new Remembered(region.getId(), region.getEpoch().getRangeVersion(), checksum));
        if (remembered.size() > MAX_REMEMBERED) {
            remembered.poll();
        }
        if (peer.group().node().isLeader()) {
            receive(peer, checksum);
        } else if (peer.group().node().leader() != 0) {
            replicas.send(
                    peer,
                    peer.group().node().leader(),
                    ReplicaCheck.newBuilder().setChecksum(checksum).build());
        }
    }

    @Override
    public void unreadable(ReplicaChecksums.Replica replica, StorageException why) {
        Region region = replica.region();
        replicas.unreadable(region.getId(), region.getEpoch().getRangeVersion(), why);
    }

    /** Starts the checksum of a replica, from a storage snapshot at that log index. */
    void computeChecksum(RegionPeer peer, long index, long term, KvSnapshot view) {
        checksums.begin(new ReplicaChecksums.Replica(peer.region(), peer.peerId(), index, term, view));
    }

    /**
     * Handles the leader's verdict that this replica is damaged. It is valid only if this Store has computed the same
     * checksum, and the data was not replaced since.
     */
    void verdictReceived(RegionPeer peer, PeerChecksum wrong) {
        Remembered own =
                new Remembered(peer.region().getId(), peer.region().getEpoch().getRangeVersion(), wrong);
        if (wrong.getPeerId() == peer.peerId() && remembered.contains(own)) {
            replicas.differs(
                    peer,
                    "Region " + peer.region().getId() + ": this replica, peer " + peer.peerId()
                            + ", differs from the majority at entry " + wrong.getIndex());
        }
    }

    /** Forgets the checksums of a replica whose data was replaced or deleted. */
    public void replaced(long regionId) {
        checksums.cancel(regionId);
        remembered.removeIf(each -> each.regionId == regionId);
    }

    // ---- time ------------------------------------------------------------------------------------------------------

    void tick() {
        ticks++;
        for (Map.Entry<Long, ChecksumVerdict> each : new ArrayList<>(running.entrySet())) {
            finishIfComplete(each.getKey(), each.getValue());
        }
        if (ticks % REPEAT_EVERY_TICKS == 0) {
            repeatVerdicts();
        }
        if (settings.everyNs() > 0) {
            sweep(clock.nanoTime());
        }
    }

    private void repeatVerdicts() {
        problems.entrySet().removeIf(each -> {
            RegionPeer peer = replicas.get(each.getKey());
            Findings found = each.getValue();
            if (peer == null || !peer.isInitialized()) {
                return true;
            }
            found.corrupt.keySet().removeIf(id -> GroupMembership.peer(peer.region(), id) == null);
            found.unconfirmed.keySet().retainAll(found.corrupt.keySet());
            found.corrupt
                    .entrySet()
                    .removeIf(out -> ticks - out.getValue() > NOTICE_VALID_TICKS
                            && !found.unconfirmed.containsKey(out.getKey()));
            return found.corrupt.isEmpty() && found.differAt == 0;
        });
        problems.forEach((regionId, found) -> {
            RegionPeer peer = replicas.get(regionId);
            if (peer.group().node().isLeader()) {
                List.copyOf(found.unconfirmed.values()).forEach(wrong -> sendVerdict(peer, wrong));
            }
        });
    }

    /**
     * Checks one Region after the other, in the order of their ids. A new pass starts when the configured time has
     * passed. New Regions wait for it: during a bulk load all replicas would read each row again after each split.
     */
    private void sweep(long nowNs) {
        if (!started) {
            started = true;
            nextNs = nowNs + settings.everyNs();
            sweepBeganNs = nowNs;
        }
        if (nowNs < nextNs || !running.isEmpty()) {
            return;
        }
        nextNs = nowNs + settings.everyNs();
        Predicate<RegionPeer> isDue = peer -> peer.createdNs() - sweepBeganNs <= 0
                && peer.load().isMeasured()
                && nowNs - peer.servesSinceNs() >= peer.load().size().bytes() * LED_NS_PER_BYTE;
        RegionPeer next = replicas.nextToCheck(sweptTo, isDue);
        if (next == null && nowNs - sweepBeganNs >= settings.sweepNs()) {
            sweepBeganNs = nowNs;
            next = replicas.nextToCheck(0, isDue);
        }
        if (next != null) {
            sweptTo = next.region().getId();
            begin(next);
        }
    }

    /** Rejects the pending requests, because the Store stops. */
    void close(String reason) {
        checksums.close();
        List<ChecksumVerdict> open = List.copyOf(running.values());
        running.clear();
        open.forEach(comparison -> comparison.answer(RegionErrors.notReady(reason)));
    }
}
