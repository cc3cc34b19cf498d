package org.flotilladb.tools.history.lists;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.flotilladb.tools.history.AnomalyKind;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.FoundAnomaly;
import org.flotilladb.tools.history.HistoryStep;
import org.flotilladb.tools.history.HistoryVerdict;

/** Determines the order of the elements of each list from its longest read. All other reads must be prefixes of it. */
final class VersionOrders {

    private record Longest(int[] elements, ClientOperation reader) {}

    private final Map<Integer, Longest> longest = new TreeMap<>();
    private final Map<Long, Integer> positions = new HashMap<>();

    VersionOrders(List<ClientOperation> operations, HistoryVerdict verdict) {
        for (ClientOperation each : operations) {
            if (each.isOk()) {
                for (HistoryStep step : each.steps()) {
                    if (step.isAnsweredRead()) {
                        offer(each, step);
                    }
                }
            }
        }
        for (ClientOperation each : operations) {
            if (each.isOk()) {
                for (HistoryStep step : each.steps()) {
                    if (step.isAnsweredRead()) {
                        compare(each, step, verdict);
                    }
                }
            }
        }
        longest.forEach((key, list) -> {
            for (int i = 0; i < list.elements.length; i++) {
                positions.putIfAbsent(AppendIndex.pair(key, list.elements[i]), i);
            }
        });
    }

    private void offer(ClientOperation reader, HistoryStep read) {
        Longest before = longest.get(read.key());
        if (before == null || before.elements.length < read.values().length) {
            longest.put(read.key(), new Longest(read.values(), reader));
        }
    }

    private void compare(ClientOperation reader, HistoryStep read, HistoryVerdict verdict) {
        Longest order = longest.get(read.key());
        for (int i = 0; i < read.values().length; i++) {
            if (read.values()[i] != order.elements[i]) {
                verdict.add(FoundAnomaly.of(
                        AnomalyKind.INCOMPATIBLE_ORDER,
                        "list " + read.key() + " has " + read.values()[i] + " at position " + i + " for #" + reader.id()
                                + ", and " + order.elements[i] + " for #" + order.reader.id(),
                        reader,
                        order.reader));
                return;
            }
        }
    }

    /** The elements of all lists that were read, in order. */
    Map<Integer, int[]> all() {
        Map<Integer, int[]> all = new TreeMap<>();
        longest.forEach((key, list) -> all.put(key, list.elements));
        return Collections.unmodifiableMap(all);
    }

    /** The position of an element in its list, or -1 if no read has returned it. */
    int position(int key, int element) {
        return positions.getOrDefault(AppendIndex.pair(key, element), -1);
    }

    /** The elements of a list in order; empty if the list was never read. */
    int[] elements(int key) {
        Longest list = longest.get(key);
        return list == null ? new int[0] : list.elements;
    }
}
