package org.flotilladb.region.store.host;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.flotilladb.proto.RegionPeers;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.store.replica.RegionPeer;

/**
 * Wakes hibernated Raft groups. A hibernated group needs no ticks and no messages. It must wake when the Store of its
 * leader is unresponsive or was restarted, when a Store returns whose peer lacks entries, and for a check from time to
 * time. The work of each tick is bounded, for any number of Regions. Used by the loop alone.
 */
public final class HibernationManager implements StoreFailureDetector.Listener {
    private static final int CHECKS_PER_TICK = 100;
    private static final int WAKES_PER_TICK = 500;

    private final TreeMap<Long, RegionPeer> peers;
    private final Consumer<RegionPeer> touch;
    private final Supplier<List<Long>> otherStoreIds;
    private final Runnable sendHeartbeat;
    private final FailPoints failPoints;
    private final boolean enabled;
    private final int heartbeatEveryTicks;
    private final long checkEveryNs;
    private final StoreFailureDetector stores;
    private final TreeSet<Long> toWake = new TreeSet<>();
    private long lastChecked = Long.MIN_VALUE;
    private long ticks;

    /**
     * @param peers the peers of the Store, by Region; the map changes
     * @param touch includes a peer in the current round
     */
    public HibernationManager(
            GroupSettings settings,
            TreeMap<Long, RegionPeer> peers,
            Consumer<RegionPeer> touch,
            Supplier<List<Long>> otherStoreIds,
            Runnable sendHeartbeat,
            FailPoints failPoints) {
        this.failPoints = failPoints;
        this.peers = peers;
        this.touch = touch;
        this.otherStoreIds = otherStoreIds;
        this.sendHeartbeat = sendHeartbeat;
        enabled = settings.rest().on();
        heartbeatEveryTicks = Math.max(1, settings.electionTicks() / 2);
        checkEveryNs = settings.rest().checkTicks() * settings.tickNs();
        stores = new StoreFailureDetector(2 * settings.electionTicks(), this);
    }

    /** Records a message from another Store of the cluster. A new incarnation means that the Store was restarted. */
    public void heard(long storeId, long life) {
        if (enabled) {
            stores.heard(storeId, life);
        }
    }

    /** Whether a Store has sent no message recently. */
    public boolean isUnresponsive(long storeId) {
        return stores.isSilent(storeId);
    }

    /** @param checked receives each hibernated peer that is checked, and may wake it */
    public void tick(long nowNs, Consumer<RegionPeer> checked) {
        if (!enabled) {
            return;
        }
        if (++ticks % heartbeatEveryTicks == 0) {
            sendHeartbeat.run();
        }
        stores.tick(otherStoreIds.get());
        wakeSome(nowNs);
        checkSome(nowNs, checked);
    }

    private void wakeSome(long nowNs) {
        for (int i = 0; i < WAKES_PER_TICK && !toWake.isEmpty(); i++) {
            RegionPeer peer = peers.get(toWake.pollFirst());
            if (peer != null && !peer.removed()) {
                peer.group().wake(nowNs);
                if (stores.isSilent(peer.leaderStore())) {
                    // The election timeout has passed during the hibernation.
                    peer.group().node().campaign(nowNs);
                }
                touch.accept(peer);
            }
        }
    }

    private void checkSome(long nowNs, Consumer<RegionPeer> checked) {
        List<RegionPeer> some = new ArrayList<>();
        for (RegionPeer peer : peers.tailMap(lastChecked, false).values()) {
            if (some.size() == CHECKS_PER_TICK) {
                break;
            }
            some.add(peer);
        }
        lastChecked = some.size() < CHECKS_PER_TICK
                ? Long.MIN_VALUE
                : some.get(some.size() - 1).region().getId();
        for (RegionPeer peer : some) {
            if (!peer.removed() && peer.group().isResting()) {
                checked.accept(peer);
                boolean hasMessages =
                        !failPoints.hit("rest-unchecked") && peer.hibernation().check(nowNs, checkEveryNs);
                if (hasMessages || !peer.group().isResting()) {
                    touch.accept(peer);
                }
            }
        }
    }

    @Override
    public void leadsNoMore(long storeId) {
        if (failPoints.hit("silent-store-unnoticed")) {
            return;
        }
        for (RegionPeer peer : peers.values()) {
            // A follower that was woken a moment ago would still wait for a whole election timeout.
            if (peer.leaderStore() == storeId) {
                toWake.add(peer.region().getId());
            }
        }
    }

    @Override
    public void back(long storeId) {
        for (RegionPeer peer : peers.values()) {
            boolean leads = peer.group().isResting() && peer.group().node().isLeader();
            if (leads
                    && RegionPeers.onStore(peer.region(), storeId) != null
                    && peer.group().isAnyoneBehind()) {
                toWake.add(peer.region().getId());
            }
        }
    }
}
