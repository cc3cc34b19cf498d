package org.flotilladb.tools.workload;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.flotilladb.tools.history.HistoryStep;

/** Transactions that increment one or two counters, and transactions that read some. */
final class MonotonicReadsWorkload extends ValueWorkload {

    private static final int COUNTERS = 8;

    @Override
    public void fill(HistoryClient client) throws SQLException {
        fill(client, COUNTERS, 0);
    }

    @Override
    public List<HistoryStep> next(SplittableRandom random) {
        boolean read = random.nextBoolean();
        int first = random.nextInt(COUNTERS);
        List<HistoryStep> plan = new ArrayList<>();
        for (int i = random.nextInt(1, 3); i > 0; i--) {
            int key = (first + i) % COUNTERS;
            plan.add(read ? HistoryStep.unanswered(key) : HistoryStep.increment(key));
        }
        return plan;
    }

    @Override
    public List<List<HistoryStep>> last() {
        return List.of(readAll(COUNTERS));
    }

    @Override
    public void run(HistoryClient client, List<HistoryStep> plan, List<HistoryStep> done) throws SQLException {
        for (HistoryStep step : plan) {
            int row = KeySpread.row(step.key());
            if (step.kind() == HistoryStep.Kind.READ) {
                done.add(step.answered(client.numbers(SELECT, row)));
            } else {
                client.update("UPDATE history_values SET val = val + 1 WHERE id = ?", row);
                done.add(step);
            }
        }
    }
}
