package org.flotilladb.region.store.host;

import java.util.Collection;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.flotilladb.raft.RawNode;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreCounters;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.replica.ClusterDirectory;
import org.flotilladb.region.store.replica.RegionPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the Stores whose replicas delay the commits of the leaders on this Store, and withholds their replica leases. No result
 * depends on its judgment: see "Slow replicas" in docs/internals/reads.md. Used by the loop alone.
 */
public final class SlowStores {
    private static final Logger LOG = LoggerFactory.getLogger(SlowStores.class);

    private static final long TOLERATED_NS = 25_000_000L;
    /** A tick with writes at which a Store is not late takes one point away. */
    private static final int POINTS_OF_LATE_TICK = 10;

    private static final int MAX_POINTS = 5 * POINTS_OF_LATE_TICK;
    private static final int FIRST_WAIT_TICKS = 50;
    private static final int MAX_WAIT_TICKS = 64 * FIRST_WAIT_TICKS;
    private static final int FORGOTTEN_TICKS = 6000;
    /** A leader's Store repeats its notice more often than this. */
    private static final int NOTICE_TICKS = 20;

    /** A Store that was late with a lease. */
    private static final class Suspect {
        private int points;
        private long lateTick;
        /** The last tick with {@link #MAX_POINTS}, or that of the first delay. */
        private long slowTick;
        /** The wait of the present or last suspension; 0 before the first. */
        private int waitTicks;

        private boolean isSuspended;

        Suspect(long tick) {
            slowTick = tick;
        }
    }

    private final ClusterDirectory cluster;
    private final LongPredicate isUnresponsive;
    private final LongSupplier ownSyncNs;
    private final StoreCounters counters;
    private final FailPoints failPoints;
    private final long tickNs;
    private final TreeMap<Long, Suspect> suspects = new TreeMap<>();
    private long ticks;
    private long lastTickNs;
    private long proposals;
    private long noticeUntilTick;

    /** @param ownSyncNs the mean time of an fsync on this Store. Where all disks are slow, replicas differ by so much */
    SlowStores(
            StoreResources resources, ClusterDirectory cluster, LongPredicate isUnresponsive, LongSupplier ownSyncNs) {
        this.cluster = cluster;
        this.isUnresponsive = isUnresponsive;
        this.ownSyncNs = ownSyncNs;
        counters = resources.counters();
        failPoints = resources.failPoints();
        tickNs = resources.settings().groups().tickNs();
        lastTickNs = resources.leases().nowNs();
    }

    boolean withholdsLeases(long storeId) {
        Suspect store = suspects.get(storeId);
        return store != null
                && (store.isSuspended || (store.lateTick == ticks && !failPoints.hit("late-holder-renewed")));
    }

    /** Whether the leases of the Store at this address are suspended. */
    public boolean isSuspended(String address) {
        for (var store : suspects.entrySet()) {
            if (store.getValue().isSuspended && address.equals(cluster.addressOf(store.getKey()))) {
                return true;
            }
        }
        return false;
    }

    /** Records the notice of another Store that it has suspended the leases of this one. */
    public void suspendedByOther() {
        noticeUntilTick = ticks + NOTICE_TICKS;
    }

    /** Must precede the ticks of the peers, whose heartbeats carry the grants. */
    void tick(long nowNs, Collection<RegionPeer> active) {
        ticks++;
        long toleratedNs = TOLERATED_NS + 2 * ownSyncNs.getAsLong();
        // After a stall of this Store, the acknowledgments may wait behind this tick.
        boolean hasStalled = nowNs - lastTickNs > tickNs + toleratedNs && !failPoints.hit("own-stall-blamed");
        long lateSinceNs = (hasStalled ? lastTickNs : nowNs) - toleratedNs;
        lastTickNs = nowNs;
        for (RegionPeer peer : active) {
            RawNode node = peer.group().node();
            if (node.isLeader()) {
                node.forEachPeerBehindSince(
                        lateSinceNs,
                        id -> markLate(peer.liveness().storeOf(peer.region(), id), node.isLeaseHolder(id)));
            }
        }
        boolean hasWrites = counters.get(StoreCounter.PROPOSALS) != proposals;
        proposals = counters.get(StoreCounter.PROPOSALS);
        suspects.entrySet()
                .removeIf(store -> cluster.addressOf(store.getKey()) == null
                        || ticks - store.getValue().slowTick > FORGOTTEN_TICKS);
        suspects.forEach((storeId, store) -> judge(storeId, store, hasWrites));
        counters.set(StoreCounter.LEASES_SUSPENDED, ticks < noticeUntilTick ? 1 : 0);
    }

    private void markLate(long storeId, boolean isHolder) {
        Suspect store = isHolder ? suspects.computeIfAbsent(storeId, _ -> new Suspect(ticks)) : suspects.get(storeId);
        if (store != null && (isHolder || (store.isSuspended && !failPoints.hit("suspended-store-unwatched")))) {
            store.lateTick = ticks;
        }
    }

    private void judge(long storeId, Suspect store, boolean hasWrites) {
        if (store.lateTick == ticks || (store.isSuspended && isUnresponsive.test(storeId))) {
            store.points = Math.min(MAX_POINTS, store.points + POINTS_OF_LATE_TICK);
            if (store.points == MAX_POINTS) {
                store.slowTick = ticks;
                suspend(storeId, store);
            }
        } else if (hasWrites && store.points > 0) {
            store.points--;
        }
        if (store.isSuspended && ticks - store.slowTick >= store.waitTicks) {
            store.isSuspended = false;
            LOG.warn(
                    "Granting read leases to the node at {} again: it keeps up with the commits",
                    cluster.addressOf(storeId));
        }
    }

    private void suspend(long storeId, Suspect store) {
        if (store.isSuspended || failPoints.hit("slow-store-not-suspended")) {
            return;
        }
        store.isSuspended = true;
        int longerTicks = failPoints.hit("lease-wait-not-doubled") ? 0 : 2 * store.waitTicks;
        store.waitTicks = Math.clamp(longerTicks, FIRST_WAIT_TICKS, MAX_WAIT_TICKS);
        counters.count(StoreCounter.LEASE_SUSPENSIONS);
        LOG.warn(
                "Suspending the read leases of the node at {}: it delays commits. It reads at the leader until it has kept up"
                        + " for {} s. Check its disk, its garbage collections and its network",
                cluster.addressOf(storeId),
                Math.ceilDiv(store.waitTicks * tickNs, 1_000_000_000L));
    }
}
