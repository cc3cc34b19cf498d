package org.flotilladb.region.store.replica;

import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.region.group.LeaseClock.Lease;
import org.flotilladb.region.store.txn.RegionReadCache;

/**
 * Whether a peer serves requests and reads, and under which lease. A new leader serves after it has applied an entry of
 * its own term and has received a timestamp from the Placement Driver.
 *
 * <p>The loop changes this state. Local readers call {@link #published}, {@link #cache}, {@link #holds} and
 * {@link #raiseMaxTs} on their own threads.
 */
public final class ServingState {
    /** What a local reader must find unchanged after its read. Replaced whenever any part of it changes. */
    public record Published(long term, long rangeVersion, Lease lease) {
        public static final Published NONE = new Published(0, 0, Lease.NONE);
    }

    private final RegionPeer peer;
    private final StoreContext store;
    /** The highest timestamp at which the Region was read. Later commits get higher timestamps. */
    private final AtomicLong maxTs = new AtomicLong();

    private volatile Published published = Published.NONE;
    /** Null while the peer serves nothing, and from an entry that changes more than single rows until it is visible. */
    private volatile RegionReadCache cache;

    private boolean cacheEnded;
    /** The term in which this peer is the leader, or 0. */
    private long ledTerm;
    /** The term in which this leader serves, or 0. */
    private long serveTerm;

    private boolean timestampRequested;

    ServingState(RegionPeer peer, StoreContext store) {
        this.peer = peer;
        this.store = store;
    }

    Published published() {
        return published;
    }

    RegionReadCache cache() {
        return cache;
    }

    long serveTerm() {
        return serveTerm;
    }

    /** Whether this peer leads, but does not serve yet. */
    boolean isStarting() {
        return ledTerm != 0 && serveTerm != ledTerm;
    }

    void raiseMaxTs(long ts) {
        if (store.failPoints().hit("max-ts-not-raised")) {
            return;
        }
        long now = maxTs.get();
        while (now < ts && !maxTs.compareAndSet(now, ts)) {
            now = maxTs.get();
        }
    }

    long maxTs() {
        return maxTs.get();
    }

    // ---- leadership ------------------------------------------------------------------------------------------------

    /** Starts or ends serving after a change of the leader. Also called after every round. */
    void leadershipChanged() {
        boolean leads = peer.group().node().isLeader();
        long term = peer.group().node().term();
        if ((!leads || term != ledTerm) && ledTerm != 0) {
            peer.stopServing();
        }
        if (leads && term != ledTerm) {
            peer.liveness.begin(peer.region(), store.clock().nanoTime());
        }
        ledTerm = leads ? term : 0;
        if (leads
                && serveTerm != term
                && !timestampRequested
                && !peer.witness.isHere()
                && peer.group().applied() >= peer.group().node().termStartIndex()) {
            // The order is a safety rule: apply an entry of the own term, then request a timestamp, then serve.
            timestampRequested = true;
            if (store.failPoints().hit("served-without-timestamp")) {
                start(term, 0);
            } else {
                store.freshTimestamp(ts -> start(term, ts));
            }
        }
        publish();
    }

    private void start(long term, long freshTs) {
        // A second timestamp of the same term is ignored: the cache already depends on the first one.
        if (peer.group().node().isLeader() && peer.group().node().term() == term && serveTerm != term) {
            raiseMaxTs(freshTs);
            cache = newCache(freshTs);
            serveTerm = term;
            publish();
            store.report(peer);
        }
    }

    /** Requests the timestamp again: the request or its response may be lost. */
    public void retryTimestamp() {
        if (isStarting()) {
            timestampRequested = false;
            peer.leadershipChanged();
        }
    }

    /** Ends serving. Called before the peer releases its latches and locks. */
    void stop() {
        serveTerm = 0;
        peer.reads.stop();
        cache = null;
        cacheEnded = false;
        timestampRequested = false;
    }

    /** Makes all local reads fail that have not finished. */
    void withdraw() {
        published = Published.NONE;
    }

    /** Publishes the lease and the range under which local readers are served. */
    void publish() {
        peer.reads.publish();
        if (cache == null && !cacheEnded && peer.reads.isFollowing()) {
            cache = newCache(Long.MAX_VALUE);
        }
        Published now = Published.NONE;
        if (peer.serving() && peer.mayServeReads()) {
            Lease lease = peer.configChanges.usableLease(peer.group().lease());
            if (peer.group().isResting() && store.failPoints().hit("resting-lease-kept")) {
                lease = Lease.FOREVER;
            }
            now = new Published(serveTerm, peer.region().getEpoch().getRangeVersion(), lease);
        }
        if (!now.equals(published)) {
            published = now;
        }
    }

    /** Reads the clock, and returns whether the lease is still valid. Any thread. */
    boolean holds(Lease lease) {
        return store.leases().holds(lease);
    }

    // ---- the cache of newest versions ------------------------------------------------------------------------------

    private RegionReadCache newCache(long rolledBackUpTo) {
        return new RegionReadCache(
                store.data(), store.versions(), store.clock(), store.failPoints(), peer.region(), rolledBackUpTo);
    }

    /** Drops the cache before all rows of the Region are replaced. */
    void dropCache() {
        cache = null;
    }

    /** Drops the cache before an entry changes more than single rows. {@link #applied} creates a new one. */
    void endCache() {
        if (cache != null) {
            cache = null;
            cacheEnded = true;
        }
    }

    /** Updates the cache when the applied entries are visible. */
    void applied() {
        if (cache != null) {
            cache.visible();
        }
        if (cacheEnded) {
            replaceCache();
        }
    }

    /**
     * The Region may have received rows of another Region, and with them records of transactions that were rolled back
     * there.
     */
    private void replaceCache() {
        cacheEnded = false;
        if (!peer.serving()) {
            // A follower that serves reads gets its cache from publish().
            return;
        }
        RegionReadCache next = newCache(Long.MAX_VALUE);
        cache = next;
        store.freshTimestamp(next::setRolledBackBefore);
    }
}
