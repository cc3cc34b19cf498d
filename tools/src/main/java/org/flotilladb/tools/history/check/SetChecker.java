package org.flotilladb.tools.history.check;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.flotilladb.tools.history.AnomalyKind;
import org.flotilladb.tools.history.ClientHistory;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.FoundAnomaly;
import org.flotilladb.tools.history.HistoryChecker;
import org.flotilladb.tools.history.HistoryFormatException;
import org.flotilladb.tools.history.HistoryStep;
import org.flotilladb.tools.history.HistoryVerdict;
import org.flotilladb.tools.history.OperationOutcome;

/**
 * Checks {@link org.flotilladb.tools.history.WorkloadKind#SETS}. A read must return all elements that were acknowledged, or returned by another read,
 * before it began. It must return no element twice, and none whose insertion failed or began later.
 */
public final class SetChecker implements HistoryChecker {

    @Override
    public HistoryVerdict check(ClientHistory history) {
        Map<Integer, OneSet> sets = new TreeMap<>();
        for (ClientOperation each : history.operations()) {
            for (HistoryStep step : each.steps()) {
                OneSet set = sets.computeIfAbsent(step.key(), OneSet::new);
                if (step.kind() == HistoryStep.Kind.INSERT) {
                    set.addInsert(step.values()[0], each);
                } else if (step.isAnsweredRead() && each.isOk()) {
                    set.reads.add(new Read(each, step.values()));
                }
            }
        }
        HistoryVerdict verdict = new HistoryVerdict();
        sets.values().forEach(set -> set.check(verdict));
        return verdict;
    }

    private record Read(ClientOperation operation, int[] elements) {}

    private static final class OneSet {
        private final int key;
        private final Map<Integer, ClientOperation> inserts = new TreeMap<>();
        private final List<Read> reads = new ArrayList<>();

        OneSet(int key) {
            this.key = key;
        }

        void addInsert(int element, ClientOperation by) {
            if (inserts.put(element, by) != null) {
                throw new HistoryFormatException("two operations insert " + element + " into set " + key);
            }
        }

        void check(HistoryVerdict verdict) {
            // For each element, the read that has returned it and ended first.
            Map<Integer, ClientOperation> seenBy = new HashMap<>();
            for (Read read : reads) {
                Set<Integer> elements = checkElements(read, verdict);
                inserts.forEach((element, by) -> {
                    if (!elements.contains(element)) {
                        checkMissing(element, by, seenBy.get(element), read.operation, verdict);
                    }
                });
                for (int element : elements) {
                    seenBy.merge(element, read.operation, (a, b) -> a.endNs() <= b.endNs() ? a : b);
                }
            }
        }

        private Set<Integer> checkElements(Read read, HistoryVerdict verdict) {
            Set<Integer> elements = new HashSet<>();
            for (int element : read.elements) {
                ClientOperation by = inserts.get(element);
                String what = "#" + read.operation.id() + " sees " + element + " in set " + key;
                if (!elements.add(element)) {
                    verdict.add(FoundAnomaly.of(AnomalyKind.DUPLICATE_ELEMENT, what + " twice", read.operation));
                } else if (by == null) {
                    verdict.add(FoundAnomaly.of(AnomalyKind.UNKNOWN_ELEMENT, what, read.operation));
                } else if (by.outcome() == OperationOutcome.FAILED) {
                    String failed = what + ", and #" + by.id() + " failed to insert it";
                    verdict.add(FoundAnomaly.of(AnomalyKind.G1A, failed, read.operation, by));
                } else if (read.operation.isBefore(by)) {
                    String later = what + " before #" + by.id() + " begins to insert it";
                    verdict.add(FoundAnomaly.of(AnomalyKind.FUTURE_READ, later, read.operation, by));
                }
            }
            return elements;
        }

        private void checkMissing(
                int element,
                ClientOperation by,
                ClientOperation seenBy,
                ClientOperation reader,
                HistoryVerdict verdict) {
            String what = "#" + reader.id() + " does not see " + element + " in set " + key + ", which #";
            if (by.isOk() && by.isBefore(reader)) {
                verdict.add(
                        FoundAnomaly.of(AnomalyKind.LOST_WRITE, what + by.id() + " had inserted before", by, reader));
            } else if (seenBy != null && seenBy.isBefore(reader)) {
                verdict.add(FoundAnomaly.of(
                        AnomalyKind.NON_MONOTONIC_READ, what + seenBy.id() + " had seen before", seenBy, reader));
            }
        }
    }
}
