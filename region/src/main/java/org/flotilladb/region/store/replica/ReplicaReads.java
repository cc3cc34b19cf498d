package org.flotilladb.region.store.replica;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.flotilladb.proto.Region;
import org.flotilladb.raft.RawNode;
import org.flotilladb.region.group.LeaseClock.Lease;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.replica.ReadState.Heard;
import org.flotilladb.region.store.txn.KeyLatches;
import org.flotilladb.region.store.txn.RegionTransactions;

/**
 * Publishes the state that all reads outside the loop depend on. The replica serves the newest versions as the leader, or
 * under a replica lease. Requests replica leases while reads arrive.
 *
 * <p>The loop publishes the state before it sends any message that reveals more. Readers on other threads find it in
 * {@link ReadStates}.
 */
public final class ReplicaReads {
    private static final int MAX_WAITING = 10_000;
    /** With more unapplied entries, each read waits for them. */
    private static final int MAX_LISTED_ENTRIES = 128;
    /** After so many ticks without a read, the replica lets its lease expire. */
    private static final int IDLE_TICKS = 30;
    /** The same if the next read came within this time after the last lease: the Region is read rarely, but regularly. */
    private static final int LONG_IDLE_TICKS = 300;

    private static final List<UnappliedEntry> UNLISTED = List.of(UnappliedEntry.UNKNOWN);

    /** A read that waits until an entry is applied. */
    private record Waiter(long index, long sinceNs, CompletableFuture<Boolean> isVisible) {}

    private final ReplicaState replica;
    private final RegionTransactions txn;
    private final PeerSafePoint safePoint;
    private final ReadStates states;
    private final StoreResources store;
    /** Null while the rows must not be read. */
    private volatile ReadState state;
    /** The last entry whose effect is visible to new storage snapshots. */
    private volatile long visibleIndex;

    /** Guarded by itself. */
    private final List<Waiter> waiting = new ArrayList<>();

    private volatile boolean anyWaiting;

    /** A read has arrived since the last tick. */
    private volatile boolean readArrived;
    /** Whether the replica requests a lease. */
    private volatile boolean leaseRequested;

    private int idleTicks;
    private int maxIdleTicks = IDLE_TICKS;
    /** A request for a lease before this time follows soon after the last lease. Null before a lease has expired. */
    private Long soonUntilNs;
    /** Whether the Store is about to stop. */
    private boolean stopping;

    ReplicaReads(
            ReplicaState replica,
            RegionTransactions txn,
            PeerSafePoint safePoint,
            ReadStates states,
            StoreResources store) {
        this.replica = replica;
        this.txn = txn;
        this.safePoint = safePoint;
        this.states = states;
        this.store = store;
    }

    // ---- the loop --------------------------------------------------------------------------------------------------

    /** Sets the applied index after the group was opened. */
    void opened(long appliedIndex) {
        visibleIndex = appliedIndex;
    }

    /** Publishes the current state. The loop calls this before it sends messages, and whenever the Region changes. */
    public void publish() {
        publish(visibleIndex);
    }

    private void publish(long visible) {
        if (!replica.mayServeReads()) {
            withdraw();
            return;
        }
        Region region = replica.region();
        RawNode node = replica.node();
        boolean leads = replica.serving();
        Lease lease = leads
                ? replica.changes.usableLease(replica.group().lease())
                : replica.group().replicaLease();
        if (leads && replica.group().isResting() && store.failPoints().hit("resting-lease-kept")) {
            lease = Lease.FOREVER;
        }
        long awaited = lease == Lease.NONE ? 0 : awaitedIndex(leads);
        Heard heard = heard();
        ReadState before = state;
        boolean sameRecord = before != null && before.region() == region;
        if (sameRecord
                && before.term() == node.term()
                && before.leads() == leads
                && before.lease().equals(lease)
                && before.visibleIndex() == visible
                && before.awaitedIndex() == awaited
                && before.heard() == heard) {
            return;
        }
        KeySpan keys = sameRecord
                ? before.keys()
                : KeySpan.of(region.getStart().toByteArray(), region.getEnd().toByteArray());
        state = new ReadState(
                this, region, keys, node.term(), leads, lease, visible, awaited, unapplied(visible, awaited), heard);
        states.replace(before, state);
    }

    private long awaitedIndex(boolean leads) {
        if (!leads) {
            return replica.node().lastIndex();
        }
        // Without other replicas, a client can see an entry only after it is visible on this Store.
        long committed = replica.region().getPeersCount() > 1 ? replica.node().commitIndex() : 0;
        // However late a guarded entry commits, the next holder of the guard's lock must not read past it.
        return store.failPoints().hit("guarded-entry-not-awaited")
                ? committed
                : Math.max(committed, replica.guardedIndex);
    }

    /** Reuses the entries of the last state, which readers may have parsed. No entry is replaced under a lease. */
    private List<UnappliedEntry> unapplied(long visible, long awaited) {
        if (awaited <= visible) {
            return List.of();
        }
        if (!leaseRequested || awaited - visible > MAX_LISTED_ENTRIES) {
            return UNLISTED;
        }
        List<UnappliedEntry> entries = new ArrayList<>();
        ReadState before = state;
        if (before != null
                && before.unapplied() != UNLISTED
                && before.term() == replica.node().term()
                && before.awaitedIndex() > visible) {
            List<UnappliedEntry> listed = before.unapplied();
            entries.addAll(listed.subList((int) (visible - before.visibleIndex()), listed.size()));
        }
        replica.node()
                .entries(visible + entries.size() + 1, awaited)
                .forEach(entry -> entries.add(UnappliedEntry.of(entry)));
        return entries.size() == awaited - visible ? entries : UNLISTED;
    }

    private Heard heard() {
        RawNode node = replica.node();
        if (node.heardIndex() == 0) {
            return null;
        }
        Heard before = state == null ? null : state.heard();
        return before != null && before.asOf().untilNs() == node.heardAsOfNs()
                ? before
                : new Heard(replica.group().heardAsOf(), node.heardIndex());
    }

    /** Reads the clock, and returns whether this peer is certain to be the leader. */
    boolean leaseHolds() {
        ReadState now = state;
        return (now != null && now.leads() && store.leases().holds(now.lease()))
                || store.failPoints().hit("lease-kept");
    }

    private void withdraw() {
        if (state != null) {
            states.replace(state, null);
            state = null;
        }
    }

    /** Withdraws the published state before rows are replaced or deleted. Waiting reads fail. */
    void stop() {
        withdraw();
        endWaits(waiter -> true, false);
    }

    /** Must be called when all applied effects are visible. Publishes them, then resumes the reads that wait for them. */
    void visible(long appliedIndex) {
        publish(appliedIndex);
        visibleIndex = appliedIndex;
        if (anyWaiting) {
            endWaits(waiter -> waiter.index <= appliedIndex, true);
        }
    }

    /** Requests a replica lease, because reads have arrived. The group stays awake. */
    public void requestLease() {
        idleTicks = 0;
        if (!leaseRequested && !stopping) {
            leaseRequested = true;
            maxIdleTicks =
                    soonUntilNs != null && store.clock().nanoTime() - soonUntilNs < 0 ? LONG_IDLE_TICKS : IDLE_TICKS;
            replica.node().requestReplicaLease(store.leases().nowNs());
        }
        replica.wake();
    }

    /**
     * Releases the lease and requests no other one, because the Store is about to stop. Returns whether the replica had
     * requested a lease.
     */
    public boolean release(long nowNs) {
        stopping = true;
        if (leaseRequested) {
            leaseRequested = false;
            replica.node().wantReplicaLease(false);
            replica.node().releaseReplicaLease(nowNs);
            return true;
        }
        return false;
    }

    void tick(long nowNs) {
        if (anyWaiting) {
            long arrivedUntilNs = nowNs - store.settings().groups().promiseNs() / 4;
            endWaits(waiter -> waiter.sinceNs - arrivedUntilNs <= 0, false);
        }
        if (readArrived) {
            readArrived = false;
            idleTicks = 0;
            // The leader of a hibernated group has no lease.
            replica.wake();
        } else if (leaseRequested && ++idleTicks > maxIdleTicks) {
            soonUntilNs = nowNs + LONG_IDLE_TICKS * store.settings().groups().tickNs();
            leaseRequested = false;
            replica.node().wantReplicaLease(false);
        }
    }

    /** Whether this replica needs ticks although its group may hibernate. */
    boolean needsTicks() {
        return leaseRequested || anyWaiting;
    }

    private void endWaits(Predicate<Waiter> ends, boolean isVisible) {
        List<Waiter> ended = new ArrayList<>();
        synchronized (waiting) {
            waiting.removeIf(waiter -> ends.test(waiter) && ended.add(waiter));
            anyWaiting = !waiting.isEmpty();
        }
        ended.forEach(waiter -> waiter.isVisible.complete(isVisible));
    }

    // ---- readers on any thread -------------------------------------------------------------------------------------

    /** Null while the rows must not be read. */
    public ReadState state() {
        return state;
    }

    public Region region() {
        return replica.region();
    }

    public long peerId() {
        return replica.peerId();
    }

    public RegionLoad load() {
        return replica.load;
    }

    public void raiseMaxTs(long readTs) {
        txn.raiseMaxTs(readTs);
    }

    public KeyLatches latches() {
        return txn.latches();
    }

    /** See {@link PeerSafePoint#allowsRead}. */
    public boolean allowsRead(long readTs) {
        return safePoint.allowsRead(readTs);
    }

    /** Records a read. Returns true if the loop must request a lease. */
    public boolean arrived() {
        if (!readArrived) {
            readArrived = true;
        }
        return !leaseRequested;
    }

    /**
     * Completes with true when an entry is visible, and with false after a timeout or when the replica stops serving. It
     * completes within the call or in the loop.
     */
    public CompletableFuture<Boolean> awaitVisible(long index) {
        synchronized (waiting) {
            // The order matters: the loop publishes the index before it reads this field.
            anyWaiting = true;
            if (visibleIndex < index && state != null && waiting.size() < MAX_WAITING) {
                Waiter waiter = new Waiter(index, store.clock().nanoTime(), new CompletableFuture<>());
                waiting.add(waiter);
                return waiter.isVisible;
            }
            anyWaiting = !waiting.isEmpty();
        }
        return CompletableFuture.completedFuture(visibleIndex >= index);
    }
}
