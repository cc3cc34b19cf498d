package org.flotilladb.region.placement;

import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.flotilladb.proto.HistoryHold;
import org.flotilladb.proto.HistoryRecord;
import org.flotilladb.proto.HistoryRequest;
import org.flotilladb.proto.HistoryResponse;
import org.flotilladb.proto.PlacementEntry;
import org.flotilladb.proto.PlacementError;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.region.store.mvcc.TimestampFormat;

/** The rules for holds: named timestamps in the log of the Placement Driver, which the safe point does not pass. Stateless. */
final class HistoryHolds {
    private static final int MAX_HOLDS = 1000;
    private static final int MAX_KEY_BYTES = 1024;

    /** A shorter move is not worth a log entry. */
    private static final long MIN_MOVE_TS = TimestampFormat.of(60_000, 0);

    private HistoryHolds() {}

    /** The record after an entry. */
    static HistoryRecord after(HistoryRecord before, PlacementEntry entry) {
        HistoryRecord.Builder next = HistoryRecord.newBuilder()
                .setClockWrongUntil(Math.max(before.getClockWrongUntil(), entry.getClockWrongUntil()))
                .setClockOffsetMs(
                        entry.getClockWrongUntil() > 0 ? entry.getClockOffsetMs() : before.getClockOffsetMs());
        HistoryHold hold = entry.getHold();
        before.getHoldsList().stream()
                .filter(each -> !entry.hasHold() || !isReplaced(each, hold))
                .forEach(next::addHolds);
        return (hold.getTimestamp() > 0 ? next.addHolds(hold) : next).build();
    }

    private static boolean isReplaced(HistoryHold known, HistoryHold by) {
        return by.getTimestamp() > 0
                ? known.getKey().equals(by.getKey())
                : known.getKey().startsWith(by.getKey());
    }

    /** Null if there is none. */
    static HistoryHold oldest(PlacementState state) {
        return state.history().getHoldsList().stream()
                .min(Comparator.comparingLong(HistoryHold::getTimestamp))
                .orElse(null);
    }

    /** Called on the leader. */
    static void handle(
            HistoryRequest request,
            PlacementState state,
            PlacementLog log,
            Consumer<PlacementResponse> response,
            Consumer<PlacementError> failed) {
        Runnable answer = () -> response.accept(
                PlacementResponse.newBuilder().setHistory(limits(state)).build());
        HistoryHold hold = request.getHold();
        List<HistoryHold> replaced = state.history().getHoldsList().stream()
                .filter(each -> isReplaced(each, hold))
                .toList();
        boolean isNeeded = hold.getTimestamp() > 0
                ? replaced.stream().allMatch(each -> hold.getTimestamp() - each.getTimestamp() >= MIN_MOVE_TS)
                : !replaced.isEmpty();
        if (!request.hasHold() || !isNeeded) {
            answer.run();
        } else if (hold.getKey().size() > MAX_KEY_BYTES
                || (replaced.isEmpty() && state.history().getHoldsCount() >= MAX_HOLDS)) {
            failed.accept(PlacementErrors.refused(
                    "a cluster has at most " + MAX_HOLDS + " subscriptions: remove one with FLOTILLA_UNSUBSCRIBE"));
        } else {
            log.propose(PlacementEntry.newBuilder().setHold(hold).build(), answer, failed);
        }
    }

    private static HistoryResponse.Builder limits(PlacementState state) {
        HistoryRecord history = state.history();
        boolean hasOffset = history.getClockOffsetMs() != 0;
        return HistoryResponse.newBuilder()
                .setClusterId(state.init().getClusterId())
                .setSafePoint(state.safePoint())
                .setClockWrongUntil(hasOffset ? state.timestampBound() : history.getClockWrongUntil())
                .setClockOffsetMs(history.getClockOffsetMs())
                .setOffsetAfter(hasOffset ? history.getClockWrongUntil() : 0);
    }
}
