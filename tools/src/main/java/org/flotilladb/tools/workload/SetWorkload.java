package org.flotilladb.tools.workload;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.flotilladb.tools.history.HistoryStep;

/**
 * Transactions that insert one or two elements into a set, or read the set. When a set is large, the next set replaces
 * it.
 */
final class SetWorkload implements HistoryWorkload {

    private static final int LARGEST = 300;

    private int next;

    @Override
    public List<Table> tables() {
        return List.of(new Table("history_sets", "id INT PRIMARY KEY, member_of INT NOT NULL"));
    }

    @Override
    public synchronized List<HistoryStep> next(SplittableRandom random) {
        if (random.nextInt(5) == 0) {
            return List.of(HistoryStep.unanswered(next / LARGEST));
        }
        List<HistoryStep> inserts = new ArrayList<>();
        for (int i = random.nextInt(1, 3); i > 0; i--) {
            inserts.add(HistoryStep.insert(next / LARGEST, next));
            next++;
        }
        return inserts;
    }

    @Override
    public synchronized List<List<HistoryStep>> last() {
        List<List<HistoryStep>> reads = new ArrayList<>();
        for (int set = 0; set <= next / LARGEST; set++) {
            reads.add(List.of(HistoryStep.unanswered(set)));
        }
        return reads;
    }

    @Override
    public void run(HistoryClient client, List<HistoryStep> plan, List<HistoryStep> done) throws SQLException {
        for (HistoryStep step : plan) {
            if (step.kind() == HistoryStep.Kind.INSERT) {
                int element = step.values()[0];
                client.update(
                        "INSERT INTO history_sets (id, member_of) VALUES (?, ?)", KeySpread.row(element), step.key());
                done.add(step);
            } else {
                int[] rows = client.numbers("SELECT id FROM history_sets WHERE member_of = ?", step.key());
                for (int i = 0; i < rows.length; i++) {
                    rows[i] = KeySpread.key(rows[i]);
                }
                done.add(step.answered(rows));
            }
        }
    }
}
