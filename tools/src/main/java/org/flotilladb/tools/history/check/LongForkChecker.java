package org.flotilladb.tools.history.check;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.flotilladb.tools.history.AnomalyKind;
import org.flotilladb.tools.history.ClientHistory;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.FoundAnomaly;
import org.flotilladb.tools.history.HistoryChecker;
import org.flotilladb.tools.history.HistoryStep;
import org.flotilladb.tools.history.HistoryVerdict;
import org.flotilladb.tools.history.OperationOutcome;

/**
 * Checks {@link org.flotilladb.tools.history.WorkloadKind#LONG_FORK}. Each key is written once. A read returns a group of {@code group} adjacent keys.
 * Of any two reads of a group, one must have seen all writes that the other one has seen. A read must also see the writes that were
 * acknowledged before it began.
 */
public final class LongForkChecker implements HistoryChecker {

    @Override
    public HistoryVerdict check(ClientHistory history) {
        int group = history.parameter("group");
        HistoryVerdict verdict = new HistoryVerdict();
        Map<Integer, ClientOperation> writers = new HashMap<>();
        Map<Integer, List<ClientOperation>> readers = new TreeMap<>();
        for (ClientOperation each : history.operations()) {
            for (HistoryStep step : each.steps()) {
                if (step.kind() == HistoryStep.Kind.WRITE) {
                    writers.put(step.key(), each);
                }
            }
            if (each.isOk()
                    && !StepReader.has(each, HistoryStep.Kind.WRITE)
                    && !each.steps().isEmpty()) {
                int number = Math.floorDiv(each.steps().get(0).key(), group);
                readers.computeIfAbsent(number, any -> new ArrayList<>()).add(each);
            }
        }
        readers.values().forEach(group1 -> checkGroup(group1, writers, verdict));
        return verdict;
    }

    private static void checkGroup(
            List<ClientOperation> readers, Map<Integer, ClientOperation> writers, HistoryVerdict verdict) {
        for (int i = 0; i < readers.size(); i++) {
            checkReader(readers.get(i), writers, verdict);
            for (int j = 0; j < i; j++) {
                checkPair(readers.get(j), readers.get(i), verdict);
            }
        }
    }

    private static void checkReader(
            ClientOperation reader, Map<Integer, ClientOperation> writers, HistoryVerdict verdict) {
        for (HistoryStep step : reader.steps()) {
            ClientOperation writer = writers.get(step.key());
            boolean seen = step.values().length > 0;
            String both = writer == null ? "" : "key " + step.key() + ", which #" + writer.id() + " wrote";
            if (seen && writer == null) {
                verdict.add(FoundAnomaly.of(
                        AnomalyKind.UNKNOWN_ELEMENT, "#" + reader.id() + " sees key " + step.key(), reader));
            } else if (seen && writer.outcome() == OperationOutcome.FAILED) {
                verdict.add(FoundAnomaly.of(
                        AnomalyKind.G1A, "#" + reader.id() + " sees " + both + " and failed to", reader, writer));
            } else if (seen && reader.isBefore(writer)) {
                verdict.add(FoundAnomaly.of(
                        AnomalyKind.FUTURE_READ, "#" + reader.id() + " sees " + both + " later", reader, writer));
            } else if (!seen && writer != null && writer.isOk() && writer.isBefore(reader)) {
                verdict.add(FoundAnomaly.of(
                        AnomalyKind.LOST_WRITE,
                        "#" + reader.id() + " does not see " + both + " before",
                        writer,
                        reader));
            }
        }
    }

    private static void checkPair(ClientOperation one, ClientOperation other, HistoryVerdict verdict) {
        Map<Integer, Boolean> seenByOne = new HashMap<>();
        one.steps().forEach(step -> seenByOne.put(step.key(), step.values().length > 0));
        int onlyOne = -1;
        int onlyOther = -1;
        for (HistoryStep step : other.steps()) {
            boolean seenByOther = step.values().length > 0;
            Boolean seen = seenByOne.get(step.key());
            if (seen != null && seen && !seenByOther) {
                onlyOne = step.key();
            } else if (seen != null && !seen && seenByOther) {
                onlyOther = step.key();
            }
        }
        if (onlyOne >= 0 && onlyOther >= 0) {
            verdict.add(FoundAnomaly.of(
                    AnomalyKind.LONG_FORK,
                    "#" + one.id() + " sees key " + onlyOne + " but not key " + onlyOther + ", and #" + other.id()
                            + " sees the opposite",
                    one,
                    other));
        }
    }
}
