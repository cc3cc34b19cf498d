package org.flotilladb.region.store.replica;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.Region;
import org.flotilladb.raft.Role;
import org.flotilladb.region.group.LeaseClock.Lease;
import org.flotilladb.region.store.command.NewestReader;

/**
 * Publishes the state that reads of the newest versions depend on. The replica serves them as the leader, or under a
 * replica lease. Requests replica leases while reads arrive.
 *
 * <p>The loop publishes the state before it sends any message that reveals more. Readers on other threads compare the
 * state before and after they read the rows; see {@link NewestReader}.
 */
public final class ReplicaReads {
    private static final int MAX_WAITING = 10_000;
    /** After so many ticks without a read, the replica lets its lease expire. */
    private static final int IDLE_TICKS = 30;

    /**
     * The state under which the newest versions may be read.
     *
     * @param fromIndex a storage snapshot must contain this entry
     * @param awaitedIndex the replica must have applied this entry when a read takes its storage snapshot: a client may
     *     have seen its effect already
     * @param installs the number of Raft snapshots that have replaced the rows
     */
    public record Serving(
            long term,
            long rangeVersion,
            Lease lease,
            long fromIndex,
            long awaitedIndex,
            boolean leads,
            long installs) {
        public static final Serving NONE = new Serving(0, 0, Lease.NONE, 0, 0, false, 0);

        /** Whether the term, the range and the rows are still those of an earlier state. */
        public boolean continues(Serving earlier) {
            return term != 0
                    && term == earlier.term
                    && rangeVersion == earlier.rangeVersion
                    && installs == earlier.installs;
        }
    }

    /**
     * Identifies the rows of the replica. While this is unchanged, only log entries change the rows.
     *
     * @param installs the number of Raft snapshots that have replaced the rows
     */
    public record Rows(long rangeVersion, long installs) {}

    /**
     * The maximum age of the rows.
     *
     * @param asOf everything that was committed before this moment is applied when {@code index} is
     */
    public record Heard(Lease asOf, long index, Rows rows) {}

    /** A read that waits until an entry is applied. */
    private record Waiter(long index, long sinceNs, Runnable proceed, Runnable reject) {}

    private final RegionPeer peer;
    private final StoreContext store;
    private volatile Serving serving = Serving.NONE;
    /** Null while the rows must not be read. */
    private volatile Rows rows;
    /** Null if the age is unknown, or the rows must not be read. */
    private volatile Heard heard;
    /** The last entry whose effect is visible to new storage snapshots. */
    private volatile long visibleIndex;
    /** Rises with each change of the rows. Odd while entries are being applied. Only the loop writes it. */
    private volatile long changes;

    private long installs;

    /** Guarded by itself. */
    private final List<Waiter> waiting = new ArrayList<>();

    private volatile boolean anyWaiting;

    /** A read has arrived since the last tick. */
    private volatile boolean readArrived;
    /** Whether the replica requests a lease. */
    private volatile boolean leaseRequested;

    private int idleTicks;
    /** Whether the Store is about to stop. */
    private boolean stopping;

    ReplicaReads(RegionPeer peer, StoreContext store) {
        this.peer = peer;
        this.store = store;
    }

    // ---- the loop --------------------------------------------------------------------------------------------------

    /** Sets the applied index after the group was opened. */
    void opened(long appliedIndex) {
        visibleIndex = appliedIndex;
    }

    /** Publishes the current state. The loop calls this before it sends messages, and whenever the Region changes. */
    public void publish() {
        Serving now = current();
        if (!now.equals(serving)) {
            serving = now;
        }
        publishRows();
    }

    private void publishRows() {
        if (peer.group() == null || !peer.mayServeReads() || !peer.isInitialized()) {
            rows = null;
            heard = null;
            return;
        }
        Rows now = new Rows(peer.region().getEpoch().getRangeVersion(), installs);
        if (!now.equals(rows)) {
            rows = now;
        }
        publishHeard(now);
    }

    private void publishHeard(Rows now) {
        Heard before = heard;
        long index = peer.group().node().heardIndex();
        if (index == 0) {
            heard = null;
            return;
        }
        long asOfNs = peer.group().node().heardAsOfNs();
        if (before == null || before.asOf.untilNs() != asOfNs || !before.rows.equals(now)) {
            heard = new Heard(peer.group().heardAsOf(), index, now);
        }
    }

    private Serving current() {
        Region region = peer.region();
        if (peer.group() == null || !peer.mayServeReads() || !peer.isInitialized()) {
            return Serving.NONE;
        }
        long rangeVersion = region.getEpoch().getRangeVersion();
        long term = peer.group().node().term();
        if (peer.serving()) {
            // Without other replicas, a client can see an entry only after it is visible on this Store.
            boolean seenElsewhere =
                    region.getPeersCount() > 1 && !store.failPoints().hit("leader-read-not-awaited");
            long awaited = seenElsewhere ? peer.group().node().commitIndex() : 0;
            return new Serving(
                    term,
                    rangeVersion,
                    peer.configChanges.usableLease(peer.group().lease()),
                    0,
                    awaited,
                    true,
                    installs);
        }
        if (peer.group().node().role() != Role.FOLLOWER) {
            return Serving.NONE;
        }
        Lease lease = peer.group().replicaLease();
        if (lease == Lease.NONE) {
            return Serving.NONE;
        }
        return new Serving(
                term,
                rangeVersion,
                lease,
                peer.group().node().replicaLeaseIndex(),
                store.failPoints().hit("replica-read-not-awaited")
                        ? 0
                        : peer.group().node().lastIndex(),
                false,
                installs);
    }

    /** Whether this replica serves the newest versions as a follower. */
    boolean isFollowing() {
        Serving now = serving;
        return now != Serving.NONE && !now.leads;
    }

    /** Withdraws the published state before rows are replaced or deleted. Waiting reads fail. */
    void stop() {
        installs++;
        // A statement that has no storage snapshot yet must not take one of the other rows.
        long now = changes;
        changes = now + 2;
        serving = Serving.NONE;
        rows = null;
        heard = null;
        rejectWaiting();
    }

    /** Must be called before an entry is applied that may change rows. */
    void applying() {
        long now = changes;
        if ((now & 1) == 0) {
            changes = now + 1;
        }
    }

    /** Must be called when all applied effects are visible. Resumes the reads that wait for them. */
    void visible(long appliedIndex) {
        long now = changes;
        if ((now & 1) == 1) {
            changes = now + 1;
        }
        visibleIndex = appliedIndex;
        if (anyWaiting) {
            List<Waiter> ready = new ArrayList<>();
            synchronized (waiting) {
                waiting.removeIf(waiter -> waiter.index <= appliedIndex && ready.add(waiter));
                anyWaiting = !waiting.isEmpty();
            }
            ready.forEach(waiter -> waiter.proceed.run());
        }
    }

    /** Requests a replica lease, because reads have arrived. The group stays awake. */
    public void requestLease() {
        idleTicks = 0;
        if (!leaseRequested && !stopping) {
            leaseRequested = true;
            peer.group().node().wantReplicaLease(true);
        }
        peer.wake();
    }

    /**
     * Releases the lease and requests no other one, because the Store is about to stop. Returns whether the replica had
     * requested a lease.
     */
    public boolean release(long nowNs) {
        stopping = true;
        if (leaseRequested) {
            leaseRequested = false;
            peer.group().node().wantReplicaLease(false);
            peer.group().node().giveBackReplicaLease(nowNs);
            return true;
        }
        return false;
    }

    void tick(long nowNs) {
        if (anyWaiting) {
            expire(nowNs - store.groupSettings().promiseNs() / 4);
        }
        if (readArrived) {
            readArrived = false;
            idleTicks = 0;
            // The leader of a hibernated group has no lease.
            peer.wake();
        } else if (leaseRequested && ++idleTicks > IDLE_TICKS) {
            leaseRequested = false;
            peer.group().node().wantReplicaLease(false);
        }
    }

    /** Whether this replica needs ticks although its group may hibernate. */
    boolean needsTicks() {
        return leaseRequested || anyWaiting;
    }

    private void expire(long arrivedUntilNs) {
        List<Waiter> late = new ArrayList<>();
        synchronized (waiting) {
            waiting.removeIf(waiter -> waiter.sinceNs - arrivedUntilNs <= 0 && late.add(waiter));
            anyWaiting = !waiting.isEmpty();
        }
        late.forEach(waiter -> waiter.reject.run());
    }

    private void rejectWaiting() {
        List<Waiter> all;
        synchronized (waiting) {
            all = List.copyOf(waiting);
            waiting.clear();
            anyWaiting = false;
        }
        all.forEach(waiter -> waiter.reject.run());
    }

    // ---- readers on any thread -------------------------------------------------------------------------------------

    public Serving serving() {
        return serving;
    }

    public Heard heard() {
        return heard;
    }

    /** Null while the rows must not be read. */
    public Rows rows() {
        return rows;
    }

    public long visibleIndex() {
        return visibleIndex;
    }

    public long changes() {
        return changes;
    }

    /** Records a read. Returns true if the loop must request a lease. */
    public boolean arrived() {
        if (!readArrived) {
            readArrived = true;
        }
        return !leaseRequested;
    }

    /**
     * Runs one of the two callbacks, once: the first when the entry is visible, the second after a timeout or when the
     * replica stops serving. It runs on this thread or in the loop.
     */
    public void await(long index, Runnable proceed, Runnable giveUp) {
        synchronized (waiting) {
            // The order matters: the loop publishes the index before it reads this field.
            anyWaiting = true;
            if (visibleIndex < index && waiting.size() < MAX_WAITING) {
                waiting.add(new Waiter(index, store.clock().nanoTime(), proceed, giveUp));
                return;
            }
            anyWaiting = !waiting.isEmpty();
        }
        (visibleIndex >= index ? proceed : giveUp).run();
    }
}
