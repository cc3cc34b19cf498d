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
 * Checks {@link org.flotilladb.tools.history.WorkloadKind#WRITE_SKEW}. The keys {@code 2n} and {@code 2n + 1} are a pair whose values begin at 0. Only
 * one operation may read both values as 0 and write one of them.
 */
public final class WriteSkewChecker implements HistoryChecker {

    @Override
    public HistoryVerdict check(ClientHistory history) {
        HistoryVerdict verdict = new HistoryVerdict();
        Map<Integer, List<ClientOperation>> writers = new TreeMap<>();
        for (ClientOperation each : history.operations()) {
            if (each.isOk() && StepReader.has(each, HistoryStep.Kind.WRITE) && readBothAsZero(each)) {
                writers.computeIfAbsent(written(each) / 2, pair -> new ArrayList<>())
                        .add(each);
            }
        }
        writers.forEach((pair, found) -> {
            for (int i = 1; i < found.size(); i++) {
                report(pair, found.get(0), found.get(i), verdict);
            }
        });
        return verdict;
    }

    private static boolean readBothAsZero(ClientOperation operation) {
        return operation.steps().stream()
                        .filter(HistoryStep::isAnsweredRead)
                        .filter(step -> StepReader.value(step, 0) == 0)
                        .count()
                == 2;
    }

    private static int written(ClientOperation operation) {
        return operation.steps().stream()
                .filter(step -> step.kind() == HistoryStep.Kind.WRITE)
                .findFirst()
                .orElseThrow()
                .key();
    }

    private static void report(int pair, ClientOperation one, ClientOperation other, HistoryVerdict verdict) {
        boolean same = written(one) == written(other);
        verdict.add(FoundAnomaly.of(
                same ? AnomalyKind.LOST_UPDATE : AnomalyKind.WRITE_SKEW,
                "#" + one.id() + " and #" + other.id() + " both read the values of pair " + pair
                        + " as 0, and wrote the keys " + written(one) + " and " + written(other),
                one,
                other));
    }
}
