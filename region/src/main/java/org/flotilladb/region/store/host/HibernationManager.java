package org.flotilladb.region.store.host;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.flotilladb.proto.RegionPeers;
import org.flotilladb.raft.Role;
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

    private final TreeMap<Long, RegionPeer> peers;
    private final Consumer<RegionPeer> touch;
    private final Supplier<List<Long>> otherStoreIds;
    private final Runnable sendHeartbeat;
    private final FailPoints failPoints;
    private final boolean enabled;
    private final int heartbeatEveryTicks;
    private final long checkEveryNs;
    private final StoreFailureDetector stores;
    private final ElectionQueue elections;
    private long lastChecked = Long.MIN_VALUE;
    private long ticks;

    /**
     * @param peers the peers of the Store, by Region; the map changes
     * @param touch includes a peer in the current round
     */
    HibernationManager(
            GroupSettings settings,
            TreeMap<Long, RegionPeer> peers,
            Consumer<RegionPeer> touch,
            ElectionQueue elections,
            Supplier<List<Long>> otherStoreIds,
            Runnable sendHeartbeat,
            FailPoints failPoints) {
        this.failPoints = failPoints;
        this.peers = peers;
        this.touch = touch;
        this.elections = elections;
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
        checkSome(nowNs, checked);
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
            // A follower that was woken a moment ago would still wait for a whole election timeout. So would one whose
            // pre-vote a hibernated peer has ignored.
            boolean wasIgnored = peer.group().node().role() == Role.PRE_CANDIDATE && elections.isDemanded(peer);
            if (!peer.removed() && (peer.leaderStore() == storeId || wasIgnored)) {
                elections.add(peer);
            }
        }
    }

    @Override
    public void back(long storeId) {
        elections.removeFollowersOf(storeId);
        for (RegionPeer peer : peers.values()) {
            boolean leads = peer.group().isResting() && peer.group().node().isLeader();
            if (leads
                    && RegionPeers.onStore(peer.region(), storeId) != null
                    && peer.group().isAnyoneBehind()) {
                elections.add(peer);
            }
        }
    }
}
