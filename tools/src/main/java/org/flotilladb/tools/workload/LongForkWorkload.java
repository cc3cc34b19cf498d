package org.flotilladb.tools.workload;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.flotilladb.tools.history.HistoryStep;

/** Transactions insert each key of a group once, while others read the group. */
final class LongForkWorkload extends ValueWorkload {

    private static final int GROUP = 3;
    /** The approximate number of reads of a group between its first write and the first write of the next group. */
    private static final int OPERATIONS = 20;

    private int planned;
    private int written;

    @Override
    public Map<String, Integer> parameters() {
        return Map.of("group", GROUP);
    }

    @Override
    public synchronized List<HistoryStep> next(SplittableRandom random) {
        int group = planned++ / OPERATIONS;
        if (written < (group + 1) * GROUP && random.nextInt(OPERATIONS / GROUP) == 0) {
            return List.of(HistoryStep.write(written++, 1));
        }
        int seen = Math.max(0, written - 1) / GROUP;
        List<HistoryStep> reads = new ArrayList<>();
        int first = random.nextInt(GROUP);
        for (int i = 0; i < GROUP; i++) {
            // Each reader has its own order; one order for all could hide a fork.
            reads.add(HistoryStep.unanswered(seen * GROUP + (first + i) % GROUP));
        }
        return reads;
    }

    @Override
    public void run(HistoryClient client, List<HistoryStep> plan, List<HistoryStep> done) throws SQLException {
        for (HistoryStep step : plan) {
            if (step.kind() == HistoryStep.Kind.WRITE) {
                client.update(INSERT, KeySpread.row(step.key()), step.values()[0]);
                done.add(step);
            } else {
                done.add(step.answered(client.numbers(SELECT, KeySpread.row(step.key()))));
            }
        }
    }
}
