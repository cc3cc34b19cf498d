package org.flotilladb.region.store.read;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.LocalNode;
import org.flotilladb.region.runtime.NewestRows;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.runtime.StaleReads;
import org.flotilladb.region.store.common.StoreCounters;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.replica.PeersByKey;
import org.flotilladb.region.store.replica.ReadState;
import org.flotilladb.region.store.replica.RegionPeer;
import org.flotilladb.region.store.replica.ReplicaReads;
import org.jspecify.annotations.Nullable;

/** Opens the statements of a Store that read the newest versions, and obtains the leases that they need. Thread-safe. */
public final class NewestReader {
    /** Longer than a commit, so that a query can read a row that its session has just written. */
    private static final long LOCK_WAIT_NS = 50_000_000L;

    /** For so many ticks after a statement has found no lease, reads at a timestamp request leases. */
    private static final int TICKS_AFTER_MISS = 5;

    final LocalReader reader;
    final StoreCounters counters;
    final FailPoints failPoints;
    /** Null for a node without a network address. */
    final @Nullable String address;

    private final PeersByKey peers;
    private final Scheduler scheduler;
    private final Consumer<ReplicaReads> wantsLease;
    private final Consumer<byte[]> sample;

    private volatile long ticks;
    private volatile long missedUntilTick;
    /** The transaction whose lock has last outlasted a wait. Further statements do not wait for it. */
    private volatile long slowStartTs;

    /**
     * @param wantsLease receives a replica that should request a lease, and passes it to the loop
     * @param sample receives a key of each Region that a statement reads
     */
    public NewestReader(
            StoreResources resources,
            LocalReader reader,
            PeersByKey peers,
            Scheduler scheduler,
            Consumer<ReplicaReads> wantsLease,
            Consumer<byte[]> sample) {
        this.reader = reader;
        this.counters = resources.counters();
        this.failPoints = resources.failPoints();
        String own = resources.settings().ownAddress();
        this.address = LocalNode.isReached(own) ? own : null;
        this.peers = peers;
        this.scheduler = scheduler;
        this.wantsLease = wantsLease;
        this.sample = sample;
    }

    /** See {@link LocalNode#newest}. */
    public NewestRows open(byte[] key, boolean steady, @Nullable StaleReads session) {
        return new NewestStatement(this, key, steady, session);
    }

    // ---- leases ----------------------------------------------------------------------------------------------------

    /** Called by the loop. */
    public void tick() {
        long before = ticks;
        ticks = before + 1;
    }

    /** @param state null if no replica serves the key */
    void arrived(@Nullable ReadState state, byte[] key) {
        sample.accept(key);
        if (state != null) {
            requestLease(state.peer());
            state.peer().load().readLocally();
        }
    }

    void missedLease() {
        missedUntilTick = ticks + TICKS_AFTER_MISS;
    }

    /**
     * Records a read of this process at a timestamp. A statement stops at the first Region without a lease. Its other
     * Regions become known when it runs again at a timestamp, and then all request their leases together.
     */
    public void readAtTimestamp(byte[] start, byte @Nullable [] end, boolean reverse) {
        if (ticks < missedUntilTick) {
            ReadState state = reader.states.view().first(KeySpan.of(start, end), reverse);
            if (state != null) {
                requestLease(state.peer());
            }
        }
    }

    void requestLease(byte[] key) {
        ReadState state = reader.states.view().at(key);
        if (state != null) {
            requestLease(state.peer());
        }
    }

    private void requestLease(ReplicaReads peer) {
        if (peer.arrived()) {
            wantsLease.accept(peer);
        }
    }

    // ---- locks -----------------------------------------------------------------------------------------------------

    /**
     * Whether to wait for a lock. In a Region without other replicas a read at a timestamp is faster: it resolves the
     * lock on this Store.
     */
    boolean awaitsLock(ReadState state, long startTs) {
        return state.region().getPeersCount() > 1 && startTs != slowStartTs;
    }

    /** Completes with false when a statement has waited long enough for locks. */
    CompletableFuture<Boolean> lockTimeout() {
        CompletableFuture<Boolean> timeout = new CompletableFuture<>();
        scheduler.schedule(LOCK_WAIT_NS, () -> timeout.complete(false));
        return timeout;
    }

    /** Completes with true when the replica has applied another entry, which may have removed the lock. */
    CompletableFuture<Boolean> awaitNextEntry(ReadState state, long startTs, CompletableFuture<Boolean> timeout) {
        return timeout.applyToEither(state.peer().awaitVisible(state.visibleIndex() + 1), isApplied -> {
            if (!isApplied) {
                slowStartTs = startTs;
            }
            return isApplied;
        });
    }

    // ---- peers -----------------------------------------------------------------------------------------------------

    boolean hasPeer(byte[] key) {
        return peers.find(key) != null;
    }

    /** False if the replica of a key does not have all other keys. */
    boolean areInOneRegion(byte[] key, List<ByteString> others) {
        RegionPeer peer = others.size() > 1 ? peers.find(key) : null;
        return peer == null || others.stream().allMatch(other -> peer.contains(other.toByteArray()));
    }
}
