package org.flotilladb.tools.workload;

import java.sql.SQLException;
import java.util.List;
import java.util.SplittableRandom;
import org.flotilladb.tools.history.HistoryStep;

/** About four clients insert the same value with different ids. A unique index permits only one of them. */
final class UniqueKeyWorkload implements HistoryWorkload {

    private static final int CONTENDERS = 4;

    private int next;

    @Override
    public List<Table> tables() {
        return List.of(new Table("history_unique", "id INT PRIMARY KEY, val INT NOT NULL UNIQUE"));
    }

    @Override
    public synchronized List<HistoryStep> next(SplittableRandom random) {
        int id = next++;
        return List.of(HistoryStep.insert(id / CONTENDERS, id));
    }

    @Override
    public List<List<HistoryStep>> last() {
        return List.of(List.of(HistoryStep.unanswered(0)));
    }

    @Override
    public void run(HistoryClient client, List<HistoryStep> plan, List<HistoryStep> done) throws SQLException {
        for (HistoryStep step : plan) {
            if (step.kind() == HistoryStep.Kind.INSERT) {
                client.update(
                        "INSERT INTO history_unique (id, val) VALUES (?, ?)",
                        KeySpread.row(step.values()[0]),
                        step.key());
                done.add(step);
            } else {
                // The condition on the id makes the query read the rows and not only the unique index.
                done.add(step.answered(client.numbers("SELECT val FROM history_unique WHERE id >= 0")));
            }
        }
    }
}
