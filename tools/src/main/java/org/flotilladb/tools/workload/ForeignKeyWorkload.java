package org.flotilladb.tools.workload;

import java.sql.SQLException;
import java.util.List;
import java.util.SplittableRandom;
import org.flotilladb.tools.history.HistoryStep;

/**
 * Concurrent operations on the same parent: most insert a child, one deletes the parent. Others search for children
 * without a parent.
 */
final class ForeignKeyWorkload implements HistoryWorkload {

    private static final int PARENTS = 20_000;
    private static final int OPERATIONS = 8;

    private int next;

    @Override
    public List<Table> tables() {
        return List.of(
                new Table("history_parents", "id INT PRIMARY KEY"),
                new Table(
                        "history_children",
                        "id INT PRIMARY KEY, parent INT NOT NULL, FOREIGN KEY (parent) REFERENCES history_parents (id)"));
    }

    @Override
    public void fill(HistoryClient client) throws SQLException {
        client.connection().setAutoCommit(false);
        for (int parent = 0; parent < PARENTS; parent++) {
            client.update("INSERT INTO history_parents (id) VALUES (?)", KeySpread.row(parent));
            if (parent % 500 == 499) {
                client.connection().commit();
            }
        }
        client.connection().setAutoCommit(true);
    }

    @Override
    public synchronized List<HistoryStep> next(SplittableRandom random) {
        int id = next++;
        int parent = id / OPERATIONS;
        if (parent >= PARENTS) {
            throw new IllegalStateException(
                    "there are parents for " + PARENTS * OPERATIONS + " operations only; reduce --operations");
        }
        return List.of(
                switch (random.nextInt(20)) {
                    case 0, 1, 2, 3 -> HistoryStep.delete(parent);
                    case 4 -> HistoryStep.unanswered(0);
                    default -> HistoryStep.insert(parent, id);
                });
    }

    @Override
    public List<List<HistoryStep>> last() {
        return List.of(List.of(HistoryStep.unanswered(0)));
    }

    @Override
    public void run(HistoryClient client, List<HistoryStep> plan, List<HistoryStep> done) throws SQLException {
        for (HistoryStep step : plan) {
            int parent = KeySpread.row(step.key());
            switch (step.kind()) {
                case DELETE -> {
                    int count = client.update("DELETE FROM history_parents WHERE id = ?", parent);
                    if (count == 1) {
                        done.add(step);
                    }
                }
                case INSERT -> {
                    client.update(
                            "INSERT INTO history_children (id, parent) VALUES (?, ?)",
                            KeySpread.row(step.values()[0]),
                            parent);
                    done.add(step);
                }
                default ->
                    done.add(step.answered(client.numbers("SELECT c.parent FROM history_children c LEFT JOIN"
                            + " history_parents p ON p.id = c.parent WHERE p.id IS NULL")));
            }
        }
    }
}
