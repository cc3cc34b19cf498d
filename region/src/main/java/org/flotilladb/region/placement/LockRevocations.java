package org.flotilladb.region.placement;

import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.flotilladb.proto.ConfirmGuardsRequest;
import org.flotilladb.proto.ConfirmGuardsResponse;
import org.flotilladb.proto.JudgeLocksRequest;
import org.flotilladb.proto.JudgeLocksResponse;
import org.flotilladb.proto.OverdueLocks;
import org.flotilladb.proto.PlacementEntry;
import org.flotilladb.proto.PlacementError;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.FailPoints;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides at the leader when the row locks of a transaction end without its consent, and confirms to commits that the locks of
 * their guards have not. docs/internals/transactions.md has the argument. Only the event loop uses it.
 */
final class LockRevocations {
    private static final Logger LOG = LoggerFactory.getLogger(LockRevocations.class);

    private static final int MAX_CONFIRMED = 100_000;

    private final PlacementState state;
    private final ProcessLeases processes;
    private final PlacementLog log;
    private final BooleanSupplier leaseHolds;
    private final Clock clock;
    private final long quietNs;
    private final FailPoints failPoints;

    /** When a guard was last confirmed, by its start, if that is less than {@link #quietNs} ago. */
    private final TreeMap<Long, Long> confirmedNs = new TreeMap<>();

    private long leadsSinceNs;

    LockRevocations(
            PlacementState state,
            ProcessLeases processes,
            PlacementLog log,
            BooleanSupplier leaseHolds,
            Clock clock,
            long quietNs,
            FailPoints failPoints) {
        this.state = state;
        this.processes = processes;
        this.log = log;
        this.leaseHolds = leaseHolds;
        this.clock = clock;
        this.quietNs = quietNs;
        this.failPoints = failPoints;
    }

    /** Called when this peer is the leader and has applied an entry of its term. */
    void begin() {
        leadsSinceNs = clock.nanoTime();
    }

    void tick() {
        long nowNs = clock.nanoTime();
        confirmedNs.values().removeIf(atNs -> nowNs - atNs > quietNs);
    }

    void confirm(ConfirmGuardsRequest request, Consumer<PlacementResponse> response, Consumer<PlacementError> failed) {
        if (confirmedNs.size() + request.getGuardsCount() > MAX_CONFIRMED) {
            failed.accept(PlacementErrors.notReady("too many transactions have old locks of FOR UPDATE"));
            return;
        }
        ConfirmGuardsResponse.Builder answer = ConfirmGuardsResponse.newBuilder();
        long nowNs = clock.nanoTime();
        for (long guard : request.getGuardsList()) {
            if (state.isRevoked(guard)) {
                answer.addRevoked(guard);
            } else {
                confirmedNs.put(guard, nowNs);
            }
        }
        if (leaseHolds.getAsBoolean()) {
            response.accept(
                    PlacementResponse.newBuilder().setConfirmGuards(answer).build());
        } else {
            failed.accept(
                    PlacementErrors.notReady("the leader of the Placement Driver has no valid lease at the moment"));
        }
    }

    void judge(JudgeLocksRequest request, Consumer<PlacementResponse> response, Consumer<PlacementError> failed) {
        PlacementEntry.Builder entry = PlacementEntry.newBuilder();
        for (OverdueLocks locks : request.getOverdueList()) {
            if (request.getRevokes() && !state.isRevoked(locks.getStartTs()) && !mayBeOpen(locks)) {
                entry.addRevoke(locks.getStartTs());
            }
        }
        if (entry.getRevokeCount() == 0) {
            response.accept(verdict(request));
        } else {
            LOG.info(
                    "Revoking the row locks of {} transactions: their process has ended or is silent",
                    entry.getRevokeCount());
            log.propose(entry.build(), () -> response.accept(verdict(request)), failed);
        }
    }

    private boolean mayBeOpen(OverdueLocks locks) {
        return processes.mayBeOpen(locks.getStartTs(), locks.getOwner()) && !failPoints.hit("process-lease-unseen");
    }

    private PlacementResponse verdict(JudgeLocksRequest request) {
        JudgeLocksResponse.Builder answer = JudgeLocksResponse.newBuilder();
        for (OverdueLocks locks : request.getOverdueList()) {
            if (request.getRevokes() ? state.isRevoked(locks.getStartTs()) && isQuiet(locks) : !mayBeOpen(locks)) {
                answer.addEnded(locks.getStartTs());
            }
        }
        return PlacementResponse.newBuilder().setJudgeLocks(answer).build();
    }

    /** An earlier leader may have confirmed a guard until this one was elected. */
    private boolean isQuiet(OverdueLocks locks) {
        boolean isOfFormerLeader = locks.getGuards() && clock.nanoTime() - leadsSinceNs <= quietNs;
        return (!confirmedNs.containsKey(locks.getStartTs()) || failPoints.hit("confirmation-not-awaited"))
                && (!isOfFormerLeader || failPoints.hit("former-confirmation-not-awaited"));
    }
}
