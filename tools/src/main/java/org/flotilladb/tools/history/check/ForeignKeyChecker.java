package org.flotilladb.tools.history.check;

import java.util.ArrayList;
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

/**
 * Checks {@link org.flotilladb.tools.history.WorkloadKind#FOREIGN_KEYS}. The key of a step is a parent. Operations delete it or insert a child.
 * The workload never recreates a parent and never deletes a child. So if the deletion of a parent was acknowledged, no insertion of a child
 * may be. A read returns the missing parents of all children, and must be empty.
 */
public final class ForeignKeyChecker implements HistoryChecker {

    @Override
    public HistoryVerdict check(ClientHistory history) {
        HistoryVerdict verdict = new HistoryVerdict();
        Map<Integer, ClientOperation> deletes = new TreeMap<>();
        Map<Integer, List<ClientOperation>> children = new TreeMap<>();
        for (ClientOperation each : history.operations()) {
            if (each.isOk()) {
                for (HistoryStep step : each.steps()) {
                    switch (step.kind()) {
                        case DELETE -> deletes.put(step.key(), each);
                        case INSERT ->
                            children.computeIfAbsent(step.key(), parent -> new ArrayList<>())
                                    .add(each);
                        default -> checkRead(each, step, verdict);
                    }
                }
            }
        }
        deletes.forEach((parent, delete) -> children.getOrDefault(parent, List.of())
                .forEach(insert -> {
                    String what = "#" + delete.id() + " deleted parent " + parent + ", and #" + insert.id()
                            + " inserted a child of it";
                    verdict.add(FoundAnomaly.of(AnomalyKind.ORPHAN, what, delete, insert));
                }));
        return verdict;
    }

    private static void checkRead(ClientOperation reader, HistoryStep read, HistoryVerdict verdict) {
        if (read.isAnsweredRead() && read.values().length > 0) {
            String what = "#" + reader.id() + " reads a child of parent " + read.values()[0] + ", which does not exist";
            verdict.add(FoundAnomaly.of(AnomalyKind.ORPHAN, what, reader));
        }
    }
}
