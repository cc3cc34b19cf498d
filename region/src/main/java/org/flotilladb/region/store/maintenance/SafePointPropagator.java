package org.flotilladb.region.store.maintenance;

import java.util.ArrayDeque;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.ReadRange;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEntry;
import org.flotilladb.proto.SafePointRequest;
import org.flotilladb.proto.SafePointResponse;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.cluster.PlacementConnection;
import org.flotilladb.region.store.common.SplitSettings;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreCounters;
import org.flotilladb.region.store.host.ReplicaRegistry;
import org.flotilladb.region.store.mvcc.VersionCollector.Old;
import org.flotilladb.region.store.replica.GarbageSpans.Sweep;
import org.flotilladb.region.store.replica.RegionPeer;
import org.flotilladb.region.store.replica.SafePointProgress;

/**
 * Applies the safe point of the Placement Driver to the Regions that this Store leads.
 *
 * <ol>
 * <li>The Region commits the safe point.
 * <li>All locks at or below it are resolved.
 * <li>The Store reports the Region to the Placement Driver, which closes the safe point when the whole key space is
 *     reported.
 * <li>The Region commits the closed safe point.
 * <li>MVCC garbage collection removes obsolete versions, with ordinary log entries, so that all replicas stay equal.
 * </ol>
 *
 * <p>Only one span of one Region at a time is scanned, in small steps on the scheduler's threads. The loop does everything else.
 */
public final class SafePointPropagator {
    private static final long MS = 1_000_000L;
    private static final int ASK_EVERY_TICKS = 10;
    /** The maximum number of Regions in one report to the Placement Driver. The others follow in the next one. */
    private static final int MAX_REPORTED = 1000;

    private static final int SPANS_OF_SMALL_REGION = 4;
    private static final int MAX_WAITING = 1024;
    /**
     * Pauses between two steps of a scan, after a step that removed versions and after one that did not, to leave disk
     * bandwidth to other work.
     */
    private static final long PAUSE_NS = MS;

    private static final long IDLE_PAUSE_NS = 4 * MS;
    /** Delay until the next step of a Region whose locks are being resolved, or whose last step failed. */
    private static final long AGAIN_NS = 200 * MS;
    /** The same for a Region with unreadable rows, where every scan fails. */
    private static final long DAMAGED_AGAIN_NS = 60_000 * MS;

    private static final long STALLED_NS = 120_000 * MS;

    private final Clock clock;
    private final PlacementConnection cluster;
    private final SplitChecker.Work work;
    private final StaleLockResolver locks;
    private final RangeDeleter drops;
    private final FailPoints failPoints;
    private final StoreCounters counters;
    private final long spanBytes;
    /** Regions without old locks that the Placement Driver has not confirmed yet. */
    private final TreeMap<Long, RegionPeer> unreported = new TreeMap<>();

    private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
    private final ReplicaRegistry regions;
    private boolean reading;
    private long ticks;
    private long safePoint;
    private long closed;
    private long reportedTo;
    /** The lowest safe point that a Region has wanted since the last request. */
    private long wanted = Long.MAX_VALUE;
    /** The safe point that an administrator wants, and the last such one that the Placement Driver has settled. */
    private long forced;

    private long forcedSettled;
    /** Each Region is scanned at this safe point or a later one, however few of its versions are obsolete. */
    private long sweepsAt;

    private long advancedNs;

    private volatile boolean isStopped;

    public SafePointPropagator(
            SplitSettings splits,
            Clock clock,
            PlacementConnection cluster,
            ReplicaRegistry regions,
            SplitChecker.Work work,
            StaleLockResolver locks,
            RangeDeleter drops,
            StoreCounters counters,
            FailPoints failPoints) {
        spanBytes = splits.handyBytes() / SPANS_OF_SMALL_REGION;
        this.clock = clock;
        this.cluster = cluster;
        this.work = work;
        this.regions = regions;
        this.locks = locks;
        this.drops = drops;
        this.counters = counters;
        this.failPoints = failPoints;
    }

    // ---- the Placement Driver --------------------------------------------------------------------------------------

    /**
     * Requests the current safe point from time to time, and reports Regions without old locks. Called with each tick.
     */
    void tick() {
        if (++ticks % ASK_EVERY_TICKS != 0 || !cluster.isKnown()) {
            return;
        }
        SafePointRequest.Builder request = SafePointRequest.newBuilder()
                .setSafePoint(safePoint)
                .setWanted(wanted == Long.MAX_VALUE ? 0 : wanted)
                .setForced(forced > forcedSettled ? forced : 0)
                .setShortOfSpace(regions.disk().isShortOfSpace());
        wanted = Long.MAX_VALUE;
        TreeMap<Long, Long> reported = new TreeMap<>();
        unreported.values().removeIf(peer -> !isResolved(peer));
        for (RegionPeer peer : unreported.values()) {
            if (reported.size() == MAX_REPORTED) {
                break;
            }
            reported.put(peer.region().getId(), peer.region().getEpoch().getRangeVersion());
            request.addResolved(ReadRange.newBuilder()
                    .setStart(peer.region().getStart())
                    .setEnd(peer.region().getEnd()));
        }
        long askedAt = safePoint;
        cluster.askLeader(PlacementRequest.newBuilder().setSafePoint(request).build(), response -> {
            if (response.hasSafePoint()) {
                answered(response.getSafePoint(), askedAt, reported);
            }
        });
    }

    /**
     * Whether this Store has found the Region without locks at or below the safe point. This stays true after a leader
     * change. A former leader therefore reports it too: it may never scan the Region again.
     */
    private boolean isResolved(RegionPeer peer) {
        return peer.safePoint().progress.isResolved(peer.region(), safePoint);
    }

    /** @param reported the Regions of the request, with their range versions */
    private void answered(SafePointResponse answer, long askedAt, TreeMap<Long, Long> reported) {
        if (answer.getSafePoint() < safePoint) {
            // The PD member has not applied the current safe point yet.
            return;
        }
        closed = Math.max(closed, answer.getClosedSafePoint());
        if (answer.getForcedSettled() >= forced && forced > forcedSettled) {
            forcedSettled = forced;
            sweepsAt = Math.min(forced, answer.getSafePoint());
        }
        if (answer.getSafePoint() > safePoint) {
            safePoint = answer.getSafePoint();
            unreported.clear();
        } else if (answer.getLeaderId() != reportedTo) {
            // A new leader of the Placement Driver has no earlier reports: all Regions are reported to it again.
            for (RegionPeer peer : regions.all()) {
                if (isResolved(peer)) {
                    unreported.put(peer.region().getId(), peer);
                }
            }
        } else if (askedAt == safePoint) {
            // A Region whose range has changed since the report must be reported again.
            unreported
                    .values()
                    .removeIf(peer -> reported.getOrDefault(peer.region().getId(), 0L)
                            == peer.region().getEpoch().getRangeVersion());
        }
        reportedTo = answer.getLeaderId();
    }

    /**
     * Starts to remove what is obsolete at a timestamp, as far as open transactions allow it. Returns whether that is
     * complete in the Regions that this Store leads.
     */
    boolean collectNow(long timestamp) {
        if (timestamp > forced) {
            forced = timestamp;
            advancedNs = clock.nanoTime();
        }
        return timestamp <= forcedSettled
                && regions.all().stream().filter(RegionPeer::serving).allMatch(this::isCollected);
    }

    private boolean isCollected(RegionPeer peer) {
        return sweepsAt == 0
                || (peer.safePoint().garbage.isSwept(peer.region(), sweepsAt)
                        && peer.droppedRanges().firstDropAfter(0) > sweepsAt);
    }

    /** Whether nothing has been removed or scanned for a long time since {@link #collectNow}. */
    boolean isStalled() {
        return clock.nanoTime() - advancedNs > STALLED_NS;
    }

    // ---- one Region ------------------------------------------------------------------------------------------------

    /** Starts the next step for a Region that this Store leads. Called periodically. */
    void look(RegionPeer peer, long nowNs) {
        SafePointProgress progress = peer.safePoint().progress;
        if (mayPropose(peer)) {
            drops.look(peer, nowNs);
            wanted = Math.min(wanted, peer.droppedRanges().firstDropAfter(safePoint));
            wanted = Math.min(wanted, peer.safePoint().garbage.wantedAfter(safePoint, peer.load()));
            if (peer.droppedRanges().takeOverflow()) {
                peer.safePoint().garbage.forget();
            }
        }
        if (safePoint == 0 || progress.rests(nowNs) || !mayPropose(peer)) {
            return;
        }
        Region region = peer.region();
        if (region.getClosedSafePoint() < closed) {
            // The closed safe point is committed before the next safe point. Otherwise garbage collection would never
            // run when safe points follow one another quickly.
            move(peer, RegionEntry.newBuilder().setClosedSafePoint(closed));
        } else if (region.getSafePoint() < safePoint) {
            move(peer, RegionEntry.newBuilder().setSafePoint(safePoint));
        } else if (closed < safePoint && !progress.isResolved(region, safePoint)) {
            // The scan may wait in the queue until the next safe point has arrived, about which it says nothing.
            long below = safePoint;
            StaleLockResolver.Walk walk = new StaleLockResolver.Walk(work.data(), region, below);
            begin(peer, true, () -> readLocks(peer, region, below, walk));
        } else {
            Sweep next = peer.safePoint().garbage.next(work.data(), region, peer.load(), sweepsAt, spanBytes, nowNs);
            if (next != null) {
                counters.count(StoreCounter.VERSION_SCANS);
                begin(peer, false, () -> sweep(peer, region, next));
            }
        }
    }

    /** Log entries that are committed while the Region is being merged might be lost. */
    static boolean mayPropose(RegionPeer peer) {
        return peer.serving() && !peer.keepsLog();
    }

    private void move(RegionPeer peer, RegionEntry.Builder entry) {
        peer.safePoint().progress.begins();
        peer.safePoint().proposes(entry);
        propose(peer, entry, done -> peer.safePoint().progress.ended(done ? 0 : clock.nanoTime() + AGAIN_NS));
    }

    private interface Done {
        void is(boolean applied);
    }

    private void propose(RegionPeer peer, RegionEntry.Builder entry, Done done) {
        peer.proposals().propose(response -> done.is(!response.hasError()), entry, null);
        regions.touch(peer);
    }

    /**
     * Schedules a scan of a Region.
     *
     * @param first whether it runs before others, because the whole cluster waits for it
     */
    private void begin(RegionPeer peer, boolean first, Runnable read) {
        if (waiting.size() < MAX_WAITING && !isStopped) {
            peer.safePoint().progress.begins();
            if (first) {
                waiting.addFirst(read);
            } else {
                waiting.addLast(read);
            }
            next();
        }
    }

    private void next() {
        if (!reading && !waiting.isEmpty() && !isStopped) {
            reading = true;
            work.scheduler().execute(waiting.poll());
        }
    }

    /** Ends the current step of a Region and starts the next scan. Called in the loop. */
    private void ended(RegionPeer peer, long againNs) {
        reading = false;
        peer.safePoint().progress.ended(againNs);
        next();
    }

    /** Reads on this thread, and processes the result in the loop. */
    private <T> void read(RegionPeer peer, Region region, Supplier<T> reads, Consumer<T> then) {
        if (isStopped) {
            return;
        }
        try {
            T found = reads.get();
            work.loop().accept(() -> then.accept(found));
        } catch (StorageException e) {
            if (!isStopped) {
                work.failed().accept(region, e);
                work.loop().accept(() -> ended(peer, clock.nanoTime() + DAMAGED_AGAIN_NS));
            }
        } catch (RuntimeException e) {
            // An unexpected exception, for example an invalid key. It stops the Store when it is thrown in the loop.
            work.loop().accept(() -> {
                throw e;
            });
        }
    }

    // ---- locks -----------------------------------------------------------------------------------------------------

    private void readLocks(RegionPeer peer, Region region, long below, StaleLockResolver.Walk walk) {
        read(peer, region, walk::step, (List<LockInfo> found) -> {
            boolean same = peer.region().getEpoch().getRangeVersion()
                    == region.getEpoch().getRangeVersion();
            boolean ignored = failPoints.hit("removed-before-resolved");
            if (!same || !peer.serving()) {
                ended(peer, 0);
            } else if (!found.isEmpty() && !ignored) {
                locks.resolve(peer, found);
                ended(peer, clock.nanoTime() + AGAIN_NS);
            } else if (!walk.isOver() && !ignored) {
                work.scheduler().schedule(PAUSE_NS, () -> readLocks(peer, region, below, walk));
            } else {
                peer.safePoint().progress.resolved(region, below);
                if (below == safePoint) {
                    unreported.put(region.getId(), peer);
                }
                ended(peer, 0);
            }
        });
    }

    // ---- garbage collection ----------------------------------------------------------------------------------------

    private void sweep(RegionPeer peer, Region region, Sweep walk) {
        read(peer, region, walk.collector()::step, (Old old) -> {
            boolean same = peer.region().getEpoch().getRangeVersion()
                    == region.getEpoch().getRangeVersion();
            old.dropped().forEach(peer.droppedRanges()::add);
            if (!same || !mayPropose(peer)) {
                ended(peer, clock.nanoTime() + AGAIN_NS);
            } else if (old.removals().isEmpty()) {
                continueSweep(peer, region, walk, IDLE_PAUSE_NS);
            } else {
                RegionEntry.Builder entry = RegionEntry.newBuilder()
                        .addAllWrites(old.removals())
                        .setRemovedBytes(old.bytes())
                        .setRemovedKeys(old.keys());
                propose(peer, entry, done -> {
                    if (done) {
                        counters.add(StoreCounter.OLD_VERSIONS_REMOVED, old.keys());
                        continueSweep(peer, region, walk, PAUSE_NS);
                    } else {
                        ended(peer, clock.nanoTime() + AGAIN_NS);
                    }
                });
            }
        });
    }

    private void continueSweep(RegionPeer peer, Region region, Sweep walk, long pauseNs) {
        advancedNs = clock.nanoTime();
        if (walk.collector().isOver()) {
            walk.complete(clock.nanoTime());
            ended(peer, 0);
        } else {
            work.scheduler().schedule(pauseNs, () -> sweep(peer, region, walk));
        }
    }

    void close() {
        isStopped = true;
        waiting.clear();
    }
}
