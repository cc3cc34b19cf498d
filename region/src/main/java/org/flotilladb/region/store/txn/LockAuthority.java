package org.flotilladb.region.store.txn;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.flotilladb.proto.ConfirmGuardsRequest;
import org.flotilladb.proto.JudgeLocksRequest;
import org.flotilladb.proto.OverdueLocks;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.region.group.LeaseClock;
import org.flotilladb.region.group.LeaseClock.Lease;
import org.flotilladb.region.runtime.FailPoints;

/**
 * Asks the Placement Driver, for all Regions of a Store, whether overdue row locks may be released, and whether the guards of a
 * commit still have theirs. Used by the loop alone.
 */
public final class LockAuthority {
    private static final int MAX_QUESTIONS = 1000;

    /** What the Placement Driver has said about a guard. */
    private static final class Confirmation {
        Lease validity = Lease.NONE;
        boolean isRevoked;
        long askedNs;
    }

    private final BiConsumer<PlacementRequest, Consumer<PlacementResponse>> placement;
    private final LeaseClock leases;
    private final Executor loop;
    private final FailPoints failPoints;

    /** By the start of the guard. An entry ends soon after its last use. */
    private final TreeMap<Long, Confirmation> confirmations = new TreeMap<>();

    /** Resumes the commits that wait for a confirmation, by their Region. */
    private final TreeMap<Long, Runnable> waiting = new TreeMap<>();

    private record Question(OverdueLocks locks, Runnable onEnd) {}

    private final List<Question> questions = new ArrayList<>();

    /** @param placement sends a request to the leader. The response arrives in the loop, possibly within the call, or never */
    public LockAuthority(
            BiConsumer<PlacementRequest, Consumer<PlacementResponse>> placement,
            LeaseClock leases,
            Executor loop,
            FailPoints failPoints) {
        this.placement = placement;
        this.leases = leases;
        this.loop = loop;
        this.failPoints = failPoints;
    }

    // ---- overdue locks ---------------------------------------------------------------------------------------------

    /** Adds a question to the request of this tick. The action runs in the loop if the locks may be released. */
    void overdue(OverdueLocks locks, Runnable onEnd) {
        questions.add(new Question(locks, onEnd));
    }

    /** Called after the ticks of the Regions. */
    public void tick() {
        for (int from = 0; from < questions.size(); from += MAX_QUESTIONS) {
            judge(List.copyOf(questions.subList(from, Math.min(questions.size(), from + MAX_QUESTIONS))));
        }
        questions.clear();
        if (!confirmations.isEmpty()) {
            long nowNs = leases.nowNs();
            confirmations.values().removeIf(each -> nowNs - each.askedNs > leases.quietNs());
        }
    }

    private void judge(List<Question> asked) {
        // The verdict names transactions, so it must hold for the strictest question about each.
        TreeMap<Long, OverdueLocks> byStart = new TreeMap<>();
        asked.forEach(each ->
                byStart.merge(each.locks.getStartTs(), each.locks, (one, other) -> one.getGuards() ? one : other));
        JudgeLocksRequest.Builder request =
                JudgeLocksRequest.newBuilder().addAllOverdue(byStart.values()).setRevokes(true);
        placement.accept(
                PlacementRequest.newBuilder().setJudgeLocks(request).build(),
                response -> loop.execute(() -> {
                    TreeSet<Long> ended = new TreeSet<>(response.getJudgeLocks().getEndedList());
                    asked.stream()
                            .filter(each -> ended.contains(each.locks.getStartTs()))
                            .forEach(each -> each.onEnd.run());
                }));
    }

    // ---- guards ----------------------------------------------------------------------------------------------------

    /** Requests the confirmations that are missing or half over. */
    void refresh(List<Long> guards) {
        long nowNs = leases.nowNs();
        ConfirmGuardsRequest.Builder due = ConfirmGuardsRequest.newBuilder();
        for (long guard : guards) {
            Confirmation known = confirmations.get(guard);
            if (known == null || nowNs - known.askedNs > leases.confirmationNs() / 2) {
                confirmations.computeIfAbsent(guard, absent -> new Confirmation()).askedNs = nowNs;
                due.addGuards(guard);
            }
        }
        if (due.getGuardsCount() > 0) {
            Lease validity = leases.from(nowNs, nowNs + leases.confirmationNs());
            placement.accept(PlacementRequest.newBuilder().setConfirmGuards(due).build(), response -> {
                if (response.hasConfirmGuards()) {
                    confirmed(due.getGuardsList(), response.getConfirmGuards().getRevokedList(), validity);
                }
            });
        }
    }

    private void confirmed(List<Long> guards, List<Long> revoked, Lease validity) {
        for (long guard : guards) {
            Confirmation known = confirmations.get(guard);
            if (known != null) {
                known.isRevoked |= revoked.contains(guard);
                known.validity = validity.untilNs() > known.validity.untilNs() ? validity : known.validity;
            }
        }
        if (!waiting.isEmpty()) {
            // Not within the command that has asked.
            List.copyOf(waiting.values()).forEach(loop::execute);
            waiting.clear();
        }
    }

    /** The first guard that is known to be revoked, or 0. Only after {@link #refresh}. */
    long firstRevoked(List<Long> guards) {
        return guards.stream()
                .filter(guard -> confirmations.get(guard).isRevoked)
                .findFirst()
                .orElse(0L);
    }

    /** Reads the clock. Only after {@link #refresh}. */
    boolean areConfirmed(List<Long> guards) {
        LeaseClock.Reading now = leases.read();
        return guards.stream().allMatch(guard -> leases.holds(confirmations.get(guard).validity, now))
                || failPoints.hit("guard-unconfirmed");
    }

    /** Runs the action in the loop after the next confirmation. It replaces an earlier one of the Region. */
    void afterConfirmation(long regionId, Runnable resume) {
        waiting.put(regionId, resume);
    }
}
