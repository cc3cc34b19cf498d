package org.flotilladb.tools.history.check;

import java.util.List;
import org.flotilladb.tools.history.AnomalyKind;
import org.flotilladb.tools.history.ClientHistory;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.FoundAnomaly;
import org.flotilladb.tools.history.HistoryChecker;
import org.flotilladb.tools.history.HistoryStep;
import org.flotilladb.tools.history.HistoryVerdict;

/**
 * Checks {@link org.flotilladb.tools.history.WorkloadKind#CAUSAL_READS}. The reads of an operation are one query for the
 * counters of a group, in their order. No counter may be above the one before it, and {@link MonotonicReadsChecker} checks
 * each one.
 */
final class CausalReadsChecker implements HistoryChecker {

    @Override
    public HistoryVerdict check(ClientHistory history) {
        HistoryVerdict verdict = new MonotonicReadsChecker().check(history);
        for (ClientOperation each : history.operations()) {
            List<HistoryStep> reads =
                    each.steps().stream().filter(HistoryStep::isAnsweredRead).toList();
            for (int i = 1; each.isOk() && i < reads.size(); i++) {
                int before = StepReader.value(reads.get(i - 1), 0);
                int value = StepReader.value(reads.get(i), 0);
                if (value > before) {
                    String what = "#" + each.id() + " reads " + value + " in counter "
                            + reads.get(i).key() + ", and " + before + " in its predecessor";
                    verdict.add(FoundAnomaly.of(AnomalyKind.FRACTURED_READ, what, each));
                }
            }
        }
        return verdict;
    }
}
