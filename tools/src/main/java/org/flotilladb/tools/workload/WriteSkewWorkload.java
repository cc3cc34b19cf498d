package org.flotilladb.tools.workload;

import java.sql.SQLException;
import java.util.List;
import java.util.SplittableRandom;
import org.flotilladb.tools.history.HistoryStep;

/** Clients concurrently read a pair of rows that do not exist. A client that finds neither row inserts one of them. */
final class WriteSkewWorkload extends ValueWorkload {

    /** The number of operations on a pair. */
    private static final int OPERATIONS = 8;

    private int planned;

    @Override
    public synchronized List<HistoryStep> next(SplittableRandom random) {
        int pair = planned++ / OPERATIONS;
        return List.of(
                HistoryStep.unanswered(2 * pair),
                HistoryStep.unanswered(2 * pair + 1),
                HistoryStep.write(2 * pair + random.nextInt(2), planned));
    }

    @Override
    public void run(HistoryClient client, List<HistoryStep> plan, List<HistoryStep> done) throws SQLException {
        boolean empty = true;
        for (HistoryStep step : plan) {
            if (step.kind() == HistoryStep.Kind.READ) {
                int[] value = client.numbers(SELECT, KeySpread.row(step.key()));
                empty &= value.length == 0;
                done.add(step.answered(value));
            } else if (empty) {
                client.update(INSERT, KeySpread.row(step.key()), step.values()[0]);
                done.add(step);
            }
        }
    }
}
