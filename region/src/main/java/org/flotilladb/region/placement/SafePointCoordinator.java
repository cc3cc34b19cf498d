package org.flotilladb.region.placement;

import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.flotilladb.proto.AnnounceRequest;
import org.flotilladb.proto.AnnounceResponse;
import org.flotilladb.proto.HistoryHold;
import org.flotilladb.proto.PlacementEntry;
import org.flotilladb.proto.ReadRange;
import org.flotilladb.proto.SafePointRequest;
import org.flotilladb.proto.SafePointResponse;
import org.flotilladb.proto.SafePointStatus;
import org.flotilladb.region.placement.engine.view.PlacementPolicy;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.store.mvcc.TimestampFormat;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the safe point, below which MVCC garbage collection may remove overwritten and deleted versions. Only the leader uses it, in its
 * event loop.
 *
 * <p>Each safe point has two steps. First, all Regions receive the new safe point. When all of them have confirmed that
 * they have no lock at or below it, the safe point is closed. Both steps are committed in the log. The announcements of
 * clients and the confirmations of Regions are not stored, so a new leader collects them again.
 */
final class SafePointCoordinator {
    private static final long MS = 1_000_000L;
    private static final long PASS_NS = 250 * MS;
    /**
     * A client that has not repeated its announcement for this time counts as dead, or for the lease of its
     * locks if that is longer. The limit is lower if the retention time is lower.
     */
    private static final long MAX_SILENCE_MS = 30_000;
    /**
     * The safe point moves by this fraction of the retention time, because each move costs two log entries in each
     * Region.
     */
    private static final int MOVES_IN_RETENTION = 2;
    /** The time between two moves while Stores wait for one to free much space. */
    private static final long WANTED_MOVE_NS = 15_000 * MS;
    /** Each transaction that is open at a forced safe point has been announced after this time. */
    private static final long ANNOUNCED_NS = 3000 * MS;
    /** The status reports a Region that has not confirmed the safe point after this time. */
    private static final long LATE_NS = 10_000 * MS;
    /** Announcements of further clients are ignored. Their transactions may fail because their snapshot is too old. */
    private static final int MAX_CLIENTS = 100_000;

    private static final int MAX_NAME_CHARS = 200;

    /** A hold that is a day behind ends. */
    private static final long MAX_HOLD_MS = 86_400_000;

    /** What remains of the retention and of holds while a disk is nearly full. */
    private static final long SHORT_RETENTION_MS = 10_000;

    private static final long SHORT_HOLD_MS = 600_000;

    private static final Logger LOG = LoggerFactory.getLogger(SafePointCoordinator.class);

    private final PlacementState state;
    private final PlacementLog log;
    private final LongSupplier now;
    private final LongSupplier last;
    private final Clock clock;
    private final long leaderId;
    private final TreeMap<Long, Announcement> announcements = new TreeMap<>();
    private final KeyCoverage resolved = new KeyCoverage();
    /** The safe point that {@link #resolved} is about. */
    private long resolvedAt;

    private boolean leads;
    private boolean proposing;
    private long leadsSinceNs;
    /** How long this leader has received announcements. A pause of the process does not count. */
    private long listenedNs;

    private long passedNs;
    private long movedNs;
    private long nextPassNs;
    /** The lowest safe point that a Store has asked for; without meaning once it is reached. */
    private long wanted;
    /** The highest safe point that an administrator has asked for, and {@link #listenedNs} at that time. */
    private long forced;

    private long forcedAtNs;
    private long forcedSettled;

    /** In the time of {@link #listenedNs}. */
    private long shortOfSpaceUntilNs;

    private record Announcement(long startTs, String client, long receivedAtNs) {}

    /**
     * @param now the current time as a timestamp
     * @param last a timestamp at or above all start timestamps so far
     * @param leaderId identifies this leader, so that Stores repeat their confirmations to a new one
     */
    SafePointCoordinator(
            PlacementState state, PlacementLog log, LongSupplier now, LongSupplier last, Clock clock, long leaderId) {
        this.state = state;
        this.log = log;
        this.now = now;
        this.last = last;
        this.clock = clock;
        this.leaderId = leaderId;
    }

    /** Called when this peer is the leader and has applied an entry of its term. */
    void begin() {
        leads = true;
        proposing = false;
        leadsSinceNs = clock.nanoTime();
        listenedNs = 0;
        passedNs = leadsSinceNs;
        movedNs = leadsSinceNs;
        nextPassNs = leadsSinceNs;
        forcedAtNs = 0;
        shortOfSpaceUntilNs = 0;
        announcements.clear();
        resolved.clear();
    }

    void end() {
        leads = false;
    }

    private long retentionMs() {
        long retentionMs = PlacementPolicy.of(state.settings()).retentionMs();
        return isShortOfSpace() ? Math.min(retentionMs, SHORT_RETENTION_MS) : retentionMs;
    }

    private boolean isShortOfSpace() {
        return listenedNs < shortOfSpaceUntilNs;
    }

    private long silenceNs() {
        PlacementPolicy policy = PlacementPolicy.of(state.settings());
        return Math.min(policy.retentionMs(), Math.max(MAX_SILENCE_MS, policy.lockLeaseMs())) * MS;
    }

    // ---- reports ----------------------------------------------------------------------------------------------------

    /** Receives the start timestamp of a client's oldest transaction. */
    AnnounceResponse announced(AnnounceRequest request) {
        if (request.getOldestStartTs() <= 0) {
            announcements.remove(request.getClientId());
        } else if (announcements.size() < MAX_CLIENTS || announcements.containsKey(request.getClientId())) {
            String name = request.getClient();
            announcements.put(
                    request.getClientId(),
                    new Announcement(
                            request.getOldestStartTs(),
                            name.substring(0, Math.min(name.length(), MAX_NAME_CHARS)),
                            listenedNs));
        }
        long retainedTs = now.getAsLong() - TimestampFormat.of(retentionMs(), 0);
        return AnnounceResponse.newBuilder()
                .setWantedSafePoint(Math.max(retainedTs, forced))
                .setRetentionMs(PlacementPolicy.of(state.settings()).retentionMs())
                .build();
    }

    /**
     * Receives the ranges in which a Store has no locks at or below the safe point. A confirmation stays true when
     * Regions are split or merged: the resulting Regions keep the safe point and reject new locks at or below it. So
     * confirmations from different moments can be combined.
     */
    SafePointResponse resolved(SafePointRequest request) {
        discardOldConfirmations();
        if (request.getSafePoint() == state.safePoint()) {
            for (ReadRange range : request.getResolvedList()) {
                resolved.add(range.getStart().toByteArray(), range.getEnd().toByteArray());
            }
        }
        if (request.getWanted() > state.safePoint() && (wanted <= state.safePoint() || request.getWanted() < wanted)) {
            wanted = request.getWanted();
        }
        if (request.getForced() > forced && request.getForced() <= last.getAsLong()) {
            forced = request.getForced();
            forcedAtNs = listenedNs;
        }
        if (request.getShortOfSpace()) {
            shortOfSpaceUntilNs = listenedNs + SHORT_RETENTION_MS * MS;
        }
        return SafePointResponse.newBuilder()
                .setForcedSettled(forcedSettled)
                .setSafePoint(state.safePoint())
                .setClosedSafePoint(state.closedSafePoint())
                .setLeaderId(leaderId ^ leadsSinceNs)
                .build();
    }

    /** Discards the confirmations when the safe point has moved. */
    private void discardOldConfirmations() {
        if (resolvedAt != state.safePoint()) {
            resolvedAt = state.safePoint();
            resolved.clear();
        }
    }

    // ---- decisions -------------------------------------------------------------------------------------------------

    /** Runs the periodic tasks. */
    void tick() {
        long nowNs = clock.nanoTime();
        if (!leads || proposing || nowNs < nextPassNs) {
            return;
        }
        nextPassNs = nowNs + PASS_NS;
        listenedNs += Math.min(nowNs - passedNs, 2 * PASS_NS);
        passedNs = nowNs;
        discardOldConfirmations();
        announcements.values().removeIf(each -> listenedNs - each.receivedAtNs > silenceNs());
        HistoryHold hold = HistoryHolds.oldest(state);
        if (state.closedSafePoint() < state.safePoint()) {
            if (resolved.isComplete()) {
                propose(PlacementEntry.newBuilder().setClosedSafePoint(state.safePoint()));
            }
        } else if (hold != null && isOverdue(hold)) {
            LOG.warn(
                    "A subscription or the log of a backup is too far behind, and loses its history: see FLOTILLA.SUBSCRIPTIONS and FLOTILLA_BACKUP_STATUS()");
            propose(PlacementEntry.newBuilder().setHold(hold.toBuilder().clearTimestamp()));
        } else if (listenedNs > silenceNs() || isForced()) {
            move(nowNs);
        }
    }

    /** After a stop of the cluster, each hold is far behind until its subscriber has started. */
    private boolean isOverdue(HistoryHold hold) {
        long limitMs = isShortOfSpace() ? SHORT_HOLD_MS : Math.max(MAX_HOLD_MS, retentionMs());
        return listenedNs > (isShortOfSpace() ? SHORT_HOLD_MS / 10 : SHORT_HOLD_MS) * MS
                && hold.getTimestamp() < now.getAsLong() - TimestampFormat.of(limitMs, 0);
    }

    private boolean isForced() {
        return forced > forcedSettled && listenedNs - forcedAtNs > ANNOUNCED_NS;
    }

    private void move(long nowNs) {
        boolean isForced = isForced();
        long next = next(isForced ? forced : 0);
        long pauseNs = retentionMs() * MS / MOVES_IN_RETENTION;
        if (wanted > state.safePoint() && next >= wanted) {
            pauseNs = Math.min(pauseNs, WANTED_MOVE_NS);
        }
        boolean belowForced = isForced && state.safePoint() < forced;
        if (next > state.safePoint() && (belowForced || nowNs - movedNs > pauseNs)) {
            movedNs = nowNs;
            propose(PlacementEntry.newBuilder().setSafePoint(next));
        } else if (isForced && (!belowForced || oldest() == null || oldest().receivedAtNs > forcedAtNs)) {
            // An announcement that is not repeated is of a client that has ended, and expires soon.
            forcedSettled = forced;
        }
    }

    private void propose(PlacementEntry.Builder entry) {
        proposing = true;
        log.propose(entry.build(), () -> proposing = false, error -> proposing = false);
    }

    /**
     * The highest possible safe point. Without requests for timestamps it stays constant, so that idle Regions can
     * hibernate.
     */
    private long next(long atLeast) {
        long old = now.getAsLong() - TimestampFormat.of(retentionMs(), 0);
        // The last commit may have a timestamp that is one above the last allocated one.
        long newest = last.getAsLong() + (wanted > last.getAsLong() ? 1 : 0);
        long next = Math.max(Math.min(old, newest), atLeast);
        HistoryHold hold = HistoryHolds.oldest(state);
        next = hold == null ? next : Math.min(next, hold.getTimestamp() - 1);
        Announcement oldest = oldest();
        return oldest == null ? next : Math.min(next, oldest.startTs - 1);
    }

    private Announcement oldest() {
        Announcement oldest = null;
        for (Announcement each : announcements.values()) {
            oldest = oldest == null || each.startTs < oldest.startTs ? each : oldest;
        }
        return oldest;
    }

    // ---- status ----------------------------------------------------------------------------------------------------

    SafePointStatus status() {
        SafePointStatus.Builder status = SafePointStatus.newBuilder()
                .setSafePoint(state.safePoint())
                .setClosedSafePoint(state.closedSafePoint());
        Announcement oldest = oldest();
        HistoryHold hold = HistoryHolds.oldest(state);
        long retainedTs = now.getAsLong() - TimestampFormat.of(retentionMs(), 0);
        byte[] missing = resolved.firstMissing();
        boolean late = clock.nanoTime() - movedNs > LATE_NS;
        if (late && state.closedSafePoint() < state.safePoint() && missing != null) {
            status.setHeldBackBy("a Region that has not confirmed it yet, with the key " + hex(missing))
                    .setHeldBackMs((clock.nanoTime() - movedNs) / MS);
        } else if (hold != null
                && hold.getTimestamp() <= retainedTs
                && (oldest == null || hold.getTimestamp() < oldest.startTs)) {
            status.setHeldBackAt(hold.getTimestamp())
                    .setHeldBackBy("a subscription, see FLOTILLA.SUBSCRIPTIONS, or the log of a backup");
        } else if (oldest != null && oldest.startTs <= retainedTs) {
            status.setHeldBackAt(oldest.startTs)
                    .setHeldBackBy(
                            "the oldest transaction of " + (oldest.client.isEmpty() ? "a client" : oldest.client));
        }
        if (status.getHeldBackAt() != 0) {
            status.setHeldBackMs(
                    TimestampFormat.physicalMs(retainedTs) - TimestampFormat.physicalMs(status.getHeldBackAt()));
        }
        long ageMs = TimestampFormat.physicalMs(now.getAsLong()) - TimestampFormat.physicalMs(state.safePoint());
        return status.setAgeMs(state.safePoint() == 0 ? 0 : Math.max(0, ageMs)).build();
    }

    private static String hex(byte[] key) {
        StringBuilder text = new StringBuilder("X'");
        for (byte each : key) {
            text.append(Character.forDigit(each >> 4 & 15, 16)).append(Character.forDigit(each & 15, 16));
        }
        return text.append('\'').toString();
    }
}
