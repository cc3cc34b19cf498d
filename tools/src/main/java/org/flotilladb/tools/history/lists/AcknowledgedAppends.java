package org.flotilladb.tools.history.lists;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.flotilladb.tools.history.AnomalyKind;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.FoundAnomaly;
import org.flotilladb.tools.history.HistoryStep;
import org.flotilladb.tools.history.HistoryVerdict;

/**
 * Checks a rule of every isolation level: a read that begins after an append was acknowledged must return that append. Lists only grow at
 * the end. So it is sufficient to look for the acknowledged append that is furthest back in the list. A read that has this one also has
 * the others.
 */
final class AcknowledgedAppends {
    /** The position of an append that no read has returned. Such an append comes after all others. */
    private static final int NOWHERE = Integer.MAX_VALUE;

    private record Append(ClientOperation by, int element, int place) {}

    /** For each list, by the time of the acknowledgment: the acknowledged append with the highest position so far. */
    private final Map<Integer, TreeMap<Long, Append>> furthest = new HashMap<>();

    private AcknowledgedAppends() {}

    static void check(List<ClientOperation> operations, VersionOrders orders, HistoryVerdict verdict) {
        AcknowledgedAppends acknowledged = new AcknowledgedAppends();
        acknowledged.collect(operations, orders);
        for (ClientOperation each : operations) {
            if (each.isOk()) {
                each.steps().stream()
                        .filter(HistoryStep::isAnsweredRead)
                        .forEach(read -> acknowledged.check(each, read, verdict));
            }
        }
    }

    private void collect(List<ClientOperation> operations, VersionOrders orders) {
        Map<Integer, List<Append>> byKey = new TreeMap<>();
        for (ClientOperation each : operations) {
            for (HistoryStep step : each.steps()) {
                if (each.isOk() && step.kind() == HistoryStep.Kind.APPEND) {
                    int position = orders.position(step.key(), step.values()[0]);
                    byKey.computeIfAbsent(step.key(), key -> new ArrayList<>())
                            .add(new Append(each, step.values()[0], position < 0 ? NOWHERE : position));
                }
            }
        }
        byKey.forEach((key, appends) -> {
            appends.sort(Comparator.comparingLong(append -> append.by.endNs()));
            furthest.put(key, furthest(appends));
        });
    }

    private static TreeMap<Long, Append> furthest(List<Append> byEnd) {
        TreeMap<Long, Append> result = new TreeMap<>();
        int most = -1;
        for (Append each : byEnd) {
            if (each.place > most) {
                most = each.place;
                result.put(each.by.endNs(), each);
            }
        }
        return result;
    }

    private void check(ClientOperation reader, HistoryStep read, HistoryVerdict verdict) {
        TreeMap<Long, Append> appends = furthest.get(read.key());
        Map.Entry<Long, Append> before = appends == null ? null : appends.lowerEntry(reader.invokedNs());
        if (before == null || before.getValue().place < read.values().length) {
            return;
        }
        Append missed = before.getValue();
        verdict.add(FoundAnomaly.of(
                missed.place == NOWHERE ? AnomalyKind.LOST_WRITE : AnomalyKind.STALE_READ,
                "#" + missed.by.id() + " appended " + missed.element + " to list " + read.key() + ", and #"
                        + reader.id() + " began later and does not read it",
                missed.by,
                reader));
    }
}
