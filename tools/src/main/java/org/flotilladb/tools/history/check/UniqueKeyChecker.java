package org.flotilladb.tools.history.check;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.flotilladb.tools.history.AnomalyKind;
import org.flotilladb.tools.history.ClientHistory;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.FoundAnomaly;
import org.flotilladb.tools.history.HistoryChecker;
import org.flotilladb.tools.history.HistoryStep;
import org.flotilladb.tools.history.HistoryVerdict;

/**
 * Checks {@link org.flotilladb.tools.history.WorkloadKind#UNIQUE_KEYS}. The key of an insertion is the unique value, and a read returns all values. Only
 * one insertion of a value may be acknowledged. A read must return no value twice, and each value that was acknowledged before it began.
 */
public final class UniqueKeyChecker implements HistoryChecker {

    @Override
    public HistoryVerdict check(ClientHistory history) {
        HistoryVerdict verdict = new HistoryVerdict();
        Map<Integer, ClientOperation> winners = new TreeMap<>();
        Map<Integer, ClientOperation> possible = new HashMap<>();
        for (ClientOperation each : history.operations()) {
            for (HistoryStep step : each.steps()) {
                if (step.kind() == HistoryStep.Kind.INSERT && each.isPossible()) {
                    possible.putIfAbsent(step.key(), each);
                }
                ClientOperation other = step.kind() == HistoryStep.Kind.INSERT && each.isOk()
                        ? winners.putIfAbsent(step.key(), each)
                        : null;
                if (other != null) {
                    String what = "#" + other.id() + " and #" + each.id() + " both inserted " + step.key();
                    verdict.add(FoundAnomaly.of(AnomalyKind.DUPLICATE_KEY, what, other, each));
                }
            }
        }
        for (ClientOperation each : history.operations()) {
            for (HistoryStep step : each.steps()) {
                if (step.isAnsweredRead() && each.isOk()) {
                    checkRead(each, step, winners, possible, verdict);
                }
            }
        }
        return verdict;
    }

    private static void checkRead(
            ClientOperation reader,
            HistoryStep read,
            Map<Integer, ClientOperation> winners,
            Map<Integer, ClientOperation> possible,
            HistoryVerdict verdict) {
        Set<Integer> seen = new HashSet<>();
        for (int value : read.values()) {
            String what = "#" + reader.id() + " reads " + value;
            if (!seen.add(value)) {
                verdict.add(FoundAnomaly.of(AnomalyKind.DUPLICATE_KEY, what + " twice", reader));
            } else if (!possible.containsKey(value)) {
                verdict.add(FoundAnomaly.of(
                        AnomalyKind.G1A, what + ", but every operation that inserted it failed", reader));
            }
        }
        winners.forEach((value, by) -> {
            if (!seen.contains(value) && by.isBefore(reader)) {
                String what = "#" + reader.id() + " does not read " + value + ", which #" + by.id() + " had inserted";
                verdict.add(FoundAnomaly.of(AnomalyKind.LOST_WRITE, what, by, reader));
            }
        });
    }
}
