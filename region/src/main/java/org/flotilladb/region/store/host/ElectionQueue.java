package org.flotilladb.region.store.host;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.flotilladb.raft.RawNode;
import org.flotilladb.region.group.LeaseClock;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.replica.RegionPeer;
import org.jspecify.annotations.Nullable;

/**
 * Limits the elections that the Regions of a Store start. Thousands at once would delay each other's messages beyond their
 * timeouts, and so never end. A Region that a client needs does not wait. Used by the loop alone.
 */
final class ElectionQueue {
    private static final int MAX_RUNNING = 32;

    private final TreeMap<Long, RegionPeer> peers;
    private final Consumer<RegionPeer> touch;
    private final LeaseClock clock;
    private final FailPoints failPoints;
    /** The longest election timeout. A demand lasts that long, and so does the turn of a Region that finds no majority. */
    private final int timeoutTicks;

    // Each map has a Region once at most.

    /** The Regions in the order of their turns, each with the term whose leader it has lost. */
    private final LinkedHashMap<Long, Long> waiting = new LinkedHashMap<>();
    /** The tick at which each turn has begun. */
    private final TreeMap<Long, Long> running = new TreeMap<>();
    /** The tick of the last demand. */
    private final TreeMap<Long, Long> demands = new TreeMap<>();

    private long ticks;

    ElectionQueue(StoreResources resources, TreeMap<Long, RegionPeer> peers, Consumer<RegionPeer> touch) {
        this.peers = peers;
        this.touch = touch;
        clock = resources.leases();
        failPoints = resources.failPoints();
        timeoutTicks = 2 * resources.settings().groups().electionTicks();
    }

    /** Wakes a peer at its turn, and lets it campaign unless it leads or has a vote promise. */
    void add(RegionPeer peer) {
        if (isDemanded(peer)) {
            start(peer);
        } else {
            waiting.put(peer.region().getId(), peer.group().node().term());
        }
    }

    /** Withdraws the turns of the followers of a Store that responds again. */
    void removeFollowersOf(long storeId) {
        waiting.keySet().removeIf(id -> peers.containsKey(id) && peers.get(id).leaderStore() == storeId);
    }

    /** Whether a peer whose election timeout has passed may campaign now. Otherwise it gets a turn. */
    boolean mayCampaign(RegionPeer peer) {
        long regionId = peer.region().getId();
        if (isDemanded(peer) || running.containsKey(regionId)) {
            return true;
        }
        if (waiting.isEmpty() && hasRoom()) {
            running.put(regionId, ticks);
            return true;
        }
        add(peer);
        return false;
    }

    void demanded(long regionId) {
        if (!failPoints.hit("demand-not-preferred")) {
            demands.put(regionId, ticks);
            RegionPeer peer = inTerm(regionId, waiting.remove(regionId));
            if (peer != null) {
                start(peer);
            }
        }
    }

    boolean isDemanded(RegionPeer peer) {
        return demands.containsKey(peer.region().getId());
    }

    /** Whether a Region waits for its turn. */
    boolean contains(long regionId) {
        return waiting.containsKey(regionId);
    }

    void tick() {
        ticks++;
        demands.values().removeIf(tick -> ticks - tick > timeoutTicks);
        running.entrySet().removeIf(turn -> ticks - turn.getValue() > timeoutTicks || hasEnded(turn.getKey()));
        while (!waiting.isEmpty() && hasRoom()) {
            Map.Entry<Long, Long> next = waiting.pollFirstEntry();
            RegionPeer peer = inTerm(next.getKey(), next.getValue());
            if (peer != null) {
                running.put(next.getKey(), ticks);
                start(peer);
            }
        }
    }

    private boolean hasRoom() {
        return running.size() < MAX_RUNNING || failPoints.hit("elections-unbounded");
    }

    /** A new leader needs a timestamp before it serves. So few Regions are elected before the Placement Driver. */
    private boolean hasEnded(long regionId) {
        RegionPeer peer = peers.get(regionId);
        if (peer == null) {
            return true;
        }
        RawNode node = peer.group().node();
        return node.isLeader() ? peer.serving() : node.leader() != 0;
    }

    /** The peer of a Region, or null if it is gone, or if another Store has started an election since this term. */
    private @Nullable RegionPeer inTerm(long regionId, @Nullable Long term) {
        RegionPeer peer = term == null ? null : peers.get(regionId);
        return peer != null
                        && !peer.removed()
                        && term != null
                        && peer.group().node().term() == term
                ? peer
                : null;
    }

    private void start(RegionPeer peer) {
        long nowNs = clock.nowNs();
        peer.group().wake(nowNs);
        peer.group().node().campaign(nowNs);
        touch.accept(peer);
    }
}
