package org.flotilladb.region.store.maintenance;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.flotilladb.proto.Region;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.cluster.RegionHeartbeatSender.Audience;
import org.flotilladb.region.store.common.SplitSettings;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreCounters;
import org.flotilladb.region.store.replica.RegionLoad;
import org.flotilladb.region.store.replica.RegionLoad.Size;
import org.flotilladb.region.store.replica.RegionPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds Regions that are too large or too busy, among those that this Store leads, and proposes split keys. One Region
 * at a time is measured, in small steps on the scheduler's threads; the loop does everything else. The proposals reach
 * the Placement Driver with the next report; it decides, and allocates the new ids.
 */
public final class SplitChecker {
    private static final Logger LOG = LoggerFactory.getLogger(SplitChecker.class);
    /** The maximum number of Regions that wait for a measurement. The others are found again later. */
    private static final int MAX_WAITING = 1024;

    private static final int MAX_PROPOSALS = 256;
    /** Pause between two steps of a measurement, to leave disk bandwidth and threads to other work. */
    private static final long PAUSE_NS = 1_000_000L;

    private static final int MAX_PAUSES = 10;

    /** A walk through more takes over five seconds. */
    private static final long MAX_COUNTED_BYTES = 192L << 20;
    /** The minimum percentage of recent requests on each side of a split key for a busy Region. */
    private static final int BALANCED_PERCENT = 25;

    private static final int MIN_SAMPLES = 32;
    /** The minimum interval between two searches for a split key in a busy Region. */
    private static final long LOAD_SEARCH_INTERVAL_NS = 10_000_000_000L;

    /**
     * A proposed split.
     *
     * @param pieces the sizes of all pieces except the last one, which is the remainder; counted or estimated
     */
    private record Proposal(Job job, List<ByteString> keys, List<Size> pieces, boolean counted) {}

    /**
     * Access to the data, and to threads outside the loop.
     *
     * @param loop runs a task in the loop
     * @param failed is notified, on any thread, when rows of a Region cannot be read
     */
    public record Work(
            KvStore data, Scheduler scheduler, Consumer<Runnable> loop, BiConsumer<Region, StorageException> failed) {}

    /** A search for split keys, with the state and the limit at its start. */
    private record Job(RegionPeer peer, Region region, Size writtenBefore, long maxBytes) {
        long rangeVersion() {
            return region.getEpoch().getRangeVersion();
        }

        boolean hasSameRegion() {
            return peer.serving() && peer.region().getEpoch().getRangeVersion() == rangeVersion();
        }
    }

    private final SplitSettings limits;
    private final Work work;
    private final StoreCounters counters;
    private final Audience placement;
    private final Consumer<RegionPeer> changed;
    private final TreeMap<Long, Proposal> proposals = new TreeMap<>();
    private final ArrayDeque<RegionPeer> waiting = new ArrayDeque<>();
    /** Null if no measurement runs. A walk ends at its next step when this is no longer its job. */
    private volatile Job running;

    private volatile boolean closed;

    /**
     * @param changed is notified, in the loop, of a Region with a new proposal
     * @param placement knows the size limit, and whether another Store would take a half of a busy Region. Otherwise such a
     *     split only adds commits in two phases
     */
    SplitChecker(
            SplitSettings limits, Work work, StoreCounters counters, Consumer<RegionPeer> changed, Audience placement) {
        this.placement = placement;
        this.limits = limits;
        this.work = work;
        this.counters = counters;
        this.changed = changed;
    }

    /** The proposed split keys of the Region; empty when it needs no split. */
    List<ByteString> keys(RegionPeer peer) {
        Proposal proposal = proposals.get(peer.region().getId());
        return proposal != null && proposal.job.peer == peer && isWanted(proposal.job) ? proposal.keys : List.of();
    }

    private boolean isWanted(Job job) {
        return job.hasSameRegion() && job.maxBytes == placement.splitBytes();
    }

    private Job job(RegionPeer peer) {
        return new Job(peer, peer.region(), peer.load().written(), placement.splitBytes());
    }

    /** Checks whether a Region that this Store leads needs a measurement or a split. Called periodically. */
    void look(RegionPeer peer, long nowNs) {
        RegionLoad load = peer.load();
        boolean free =
                !load.isWaiting() && waiting.size() < MAX_WAITING && keys(peer).isEmpty();
        if (!free) {
            return;
        }
        if (!load.isMeasured() || tooLarge(load)) {
            load.waits(true);
            waiting.add(peer);
            next();
        } else if (load.requestsPerSecond() > limits.maxRequestsPerSecond()
                && peer.region().getPeersCount() > 1
                && placement.findsStoreOverloaded()
                && load.mayDivide(nowNs)) {
            load.divideAgainAfter(nowNs + LOAD_SEARCH_INTERVAL_NS);
            divide(peer);
        }
    }

    private boolean tooLarge(RegionLoad load) {
        return load.needsSplitAt(placement.splitBytes());
    }

    /** Discards outdated proposals, and ends a walk whose result would be discarded. */
    void tidy() {
        proposals.values().removeIf(proposal -> !isWanted(proposal.job));
        if (running != null && !isWanted(running)) {
            running = null;
            next();
        }
    }

    // ---- size ------------------------------------------------------------------------------------------------------

    /** Starts the measurement of the next Region that waits, if none is running. */
    private void next() {
        while (running == null && !closed && !waiting.isEmpty()) {
            RegionPeer peer = waiting.poll();
            peer.load().waits(false);
            if (!peer.serving() || !keys(peer).isEmpty()) {
                continue;
            }
            Job job = job(peer);
            if (!peer.load().isMeasured()) {
                running = job;
                work.scheduler.execute(() -> estimate(job));
            } else if (tooLarge(peer.load())) {
                running = job;
                Size size = peer.load().size();
                work.scheduler.execute(() -> search(job, size));
            }
        }
    }

    private void estimate(Job job) {
        read(job, () -> {
            Size size = SplitKeyFinder.estimate(work.data, job.region);
            work.loop.accept(() -> ended(job, () -> {
                job.peer.load().measured(size, job.writtenBefore);
                changed.accept(job.peer);
            }));
        });
    }

    private void search(Job job, Size size) {
        read(job, () -> {
            List<ByteString> keys = size.bytes() > MAX_COUNTED_BYTES
                    ? SplitKeyEstimate.find(work.data, job.region, (double) job.maxBytes / size.bytes())
                    : List.of();
            if (keys.isEmpty()) {
                walk(job, new SplitKeyFinder(work.data, job.region, job.maxBytes));
            } else {
                // The rest may be far larger than these pieces, and must not be moved as if it were one of them.
                int halves = Math.clamp(2 * size.bytes() / job.maxBytes, keys.size() + 1, Integer.MAX_VALUE);
                List<Size> pieces = Collections.nCopies(keys.size(), size.part(halves));
                work.loop.accept(() -> ended(job, () -> propose(job, keys, pieces, false)));
            }
        });
    }

    private void walk(Job job, SplitKeyFinder survey) {
        read(job, () -> {
            if (survey.step()) {
                // Where Regions may be larger than usual, a split is less urgent, and its walk is longer.
                long pauseNs = PAUSE_NS * Math.min(MAX_PAUSES, 1 + (job.maxBytes - 1) / limits.handyBytes());
                work.scheduler.schedule(pauseNs, () -> walk(job, survey));
            } else {
                SplitKeyFinder.Found found = survey.found();
                work.loop.accept(() -> ended(job, () -> found(job, found)));
            }
        });
    }

    private void read(Job job, Runnable reads) {
        if (closed || !isRunning(job)) {
            return;
        }
        try {
            reads.run();
        } catch (StorageException e) {
            if (!closed) {
                work.failed.accept(job.region, e);
                // Only this Region has unreadable rows: the measurements of the others continue.
                work.loop.accept(() -> ended(job, () -> unreadable(job)));
            }
        } catch (RuntimeException e) {
            // An unexpected exception, for example an invalid key. It stops the Store when it is thrown in the loop.
            work.loop.accept(() -> {
                throw e;
            });
        }
    }

    @SuppressWarnings("ReferenceEquality") // A later job may have equal values.
    private boolean isRunning(Job job) {
        return running == job;
    }

    private void ended(Job job, Runnable then) {
        if (isRunning(job)) {
            running = null;
            if (job.hasSameRegion()) {
                then.run();
            }
            next();
        }
    }

    /** Keeps the known size of a Region that cannot be measured. */
    private void unreadable(Job job) {
        RegionLoad load = job.peer.load();
        load.measured(load.size(), load.written());
        load.cannotSplitAt(job.maxBytes);
    }

    private void found(Job job, SplitKeyFinder.Found found) {
        RegionLoad load = job.peer.load();
        if (found.complete()) {
            load.measured(found.total(), job.writtenBefore);
        }
        if (found.borders().isEmpty()) {
            // The Region is smaller than estimated, or consists of one large key.
            load.cannotSplitAt(job.maxBytes);
        } else {
            propose(job, found.borders(), found.pieces(), true);
        }
    }

    private void propose(Job job, List<ByteString> keys, List<Size> pieces, boolean counted) {
        Region region = job.region;
        if (proposals.size() < MAX_PROPOSALS) {
            LOG.info("Proposing to split Region {} into {} Regions", region.getId(), keys.size() + 1);
            proposals.put(region.getId(), new Proposal(job, keys, pieces, counted));
            changed.accept(job.peer);
        }
    }

    // ---- load ------------------------------------------------------------------------------------------------------

    /** Proposes to split a busy Region at a key that halves its recent requests. */
    private void divide(RegionPeer peer) {
        List<ByteString> keys = new ArrayList<>(peer.load().samples());
        keys.removeIf(key -> !peer.contains(key.toByteArray()));
        if (keys.size() < MIN_SAMPLES) {
            return;
        }
        int middle = keys.size() / 2;
        int from = keys.indexOf(keys.get(middle));
        int behind = keys.lastIndexOf(keys.get(middle)) + 1;
        // The split key itself belongs to the right half.
        int at = middle - from <= behind - middle || behind == keys.size() ? from : behind;
        if (Math.min(at, keys.size() - at) * 100 >= keys.size() * BALANCED_PERCENT
                && !keys.get(at).equals(peer.region().getStart())) {
            Size half = peer.load().size().part(2);
            propose(job(peer), List.of(keys.get(at)), List.of(half, half), false);
        }
    }

    // ---- completed splits ------------------------------------------------------------------------------------------

    /** Distributes the size and the load after a split of a Region on this Store. */
    void divided(RegionPeer old, List<RegionPeer> created) {
        Proposal proposal = proposals.remove(old.region().getId());
        List<ByteString> starts =
                created.stream().map(each -> each.region().getStart()).toList();
        long before = old.region().getEpoch().getRangeVersion() - created.size();
        boolean asProposed = proposal != null
                && proposal.job.peer == old
                && proposal.job.rangeVersion() == before
                && proposal.keys.equals(starts);
        if (asProposed) {
            counters.count(StoreCounter.AUTOMATIC_SPLITS);
        }
        List<RegionPeer> all = new ArrayList<>(List.of(old));
        all.addAll(created);
        Size rest = old.load().size();
        Size part = rest.part(all.size());
        for (int i = 0; i < all.size(); i++) {
            boolean end = i == all.size() - 1;
            Size size = end ? rest : asProposed ? proposal.pieces.get(i) : part;
            rest = rest.minus(size);
            // An estimated size is measured again by the Region's leader.
            all.get(i).load().becomes(size, asProposed && proposal.counted);
        }
        old.load().halve();
    }

    void close() {
        closed = true;
        waiting.clear();
        proposals.clear();
    }
}
