package org.flotilladb.tools.workload;

import java.sql.SQLException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.flotilladb.tools.history.HistoryStep;

/**
 * Groups of counters, with one counter in each part of the table. A counter rises only with its predecessor, or after a
 * transaction has read a higher predecessor. So a query that reads the parts at different moments, or a part of a
 * transaction, can find a counter above its predecessor.
 */
final class CausalReadsWorkload extends ValueWorkload {

    private static final int GROUPS = 8;
    private static final int SIZE = KeySpread.PARTS;
    private static final String INCREMENT = "UPDATE history_values SET val = val + 1 WHERE id = ?";

    @Override
    public void fill(HistoryClient client) throws SQLException {
        fill(client, GROUPS * SIZE, 0);
    }

    @Override
    public List<HistoryStep> next(SplittableRandom random) {
        int group = random.nextInt(GROUPS);
        int draw = random.nextInt(32);
        if (draw == 0) {
            return steps(group, HistoryStep::increment);
        }
        // The followers are tried more often, so that the counters of a group are nearly always equal.
        return draw < 10
                ? List.of(HistoryStep.increment(group * SIZE + (draw == 1 ? 0 : random.nextInt(1, SIZE))))
                : steps(group, HistoryStep::unanswered);
    }

    private static List<HistoryStep> steps(int group, IntFunction<HistoryStep> step) {
        return IntStream.range(group * SIZE, (group + 1) * SIZE).mapToObj(step).toList();
    }

    @Override
    public List<List<HistoryStep>> last() {
        return IntStream.range(0, GROUPS)
                .mapToObj(group -> steps(group, HistoryStep::unanswered))
                .toList();
    }

    @Override
    public void run(HistoryClient client, List<HistoryStep> plan, List<HistoryStep> done) throws SQLException {
        HistoryStep first = plan.get(0);
        if (first.kind() == HistoryStep.Kind.READ) {
            int[] values = read(client, first.key() / SIZE, plan);
            for (int i = 0; i < SIZE; i++) {
                done.add(plan.get(i).answered(values[i]));
            }
        } else if (first.key() % SIZE == 0) {
            for (HistoryStep step : plan) {
                client.update(INCREMENT, KeySpread.row(step.key()));
                done.add(step);
            }
        } else {
            int predecessor = client.numbers(SELECT, KeySpread.row(first.key() - 1))[0];
            if (client.update(INCREMENT + " AND val < ?", KeySpread.row(first.key()), predecessor) == 1) {
                done.add(first);
            }
        }
    }

    /** Reads a group by its keys, from the last part to the first, or with a scan of all parts. */
    private static int[] read(HistoryClient client, int group, List<HistoryStep> plan) throws SQLException {
        if (group == 0) {
            return client.numbers("SELECT val FROM history_values WHERE MOD(id, 1000000) = 0 ORDER BY id");
        }
        String select = "SELECT id, val FROM history_values WHERE id = ?";
        String query = group % 2 == 0
                ? "SELECT id, val FROM history_values WHERE id IN (?, ?, ?, ?)"
                : String.join(" UNION ALL ", select, select, select, select);
        Object[] rows = IntStream.range(0, SIZE)
                .mapToObj(i -> KeySpread.row(plan.get(SIZE - 1 - i).key()))
                .toArray();
        return client.numbers(HistoryClient.textFor(group, "SELECT val FROM (" + query + ") found ORDER BY id"), rows);
    }
}
