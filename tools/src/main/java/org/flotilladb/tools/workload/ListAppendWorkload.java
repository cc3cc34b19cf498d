package org.flotilladb.tools.workload;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.flotilladb.tools.history.HistoryStep;

/**
 * Transactions that read 1 to 4 lists and append to them. When a list is long, the next list replaces it. Consecutive
 * lists are in different parts of the table.
 */
final class ListAppendWorkload implements HistoryWorkload {

    private static final int ACTIVE = 12;
    private static final int LONGEST = 40;

    private final int[] active = new int[ACTIVE];
    private final int[] appended = new int[ACTIVE];
    private int nextList;
    private int nextElement;
    private final int mostSteps;

    ListAppendWorkload(int mostSteps) {
        this.mostSteps = mostSteps;
        for (int i = 0; i < ACTIVE; i++) {
            active[i] = nextList++;
        }
    }

    @Override
    public List<Table> tables() {
        return List.of(new Table("history_lists", "id INT PRIMARY KEY, elements VARCHAR(8000) NOT NULL"));
    }

    @Override
    public synchronized List<HistoryStep> next(SplittableRandom random) {
        TreeSet<Integer> places = new TreeSet<>();
        for (int i = random.nextInt(1, 5); i > 0; i--) {
            places.add(random.nextInt(ACTIVE));
        }
        List<Integer> chosen = List.copyOf(places);
        List<HistoryStep> plan = new ArrayList<>();
        for (int i = random.nextInt(1, mostSteps + 1); i > 0; i--) {
            int place = chosen.get(random.nextInt(chosen.size()));
            plan.add(random.nextBoolean() ? HistoryStep.unanswered(active[place]) : append(place));
        }
        return plan;
    }

    private HistoryStep append(int place) {
        HistoryStep step = HistoryStep.append(active[place], ++nextElement);
        if (++appended[place] == LONGEST) {
            active[place] = nextList++;
            appended[place] = 0;
        }
        return step;
    }

    @Override
    public synchronized List<List<HistoryStep>> last() {
        List<List<HistoryStep>> reads = new ArrayList<>();
        for (int list = 0; list < nextList; list++) {
            if (list % 50 == 0) {
                reads.add(new ArrayList<>());
            }
            reads.get(reads.size() - 1).add(HistoryStep.unanswered(list));
        }
        return reads;
    }

    @Override
    public void run(HistoryClient client, List<HistoryStep> plan, List<HistoryStep> done) throws SQLException {
        for (HistoryStep step : plan) {
            int row = KeySpread.row(step.key());
            if (step.kind() == HistoryStep.Kind.READ) {
                String select = HistoryClient.textFor(step.key(), "SELECT elements FROM history_lists WHERE id = ?");
                done.add(step.answered(parse(client.query(select, row))));
            } else {
                String element = String.valueOf(step.values()[0]);
                int count = client.update(
                        "UPDATE history_lists SET elements = elements || CAST(? AS VARCHAR(20)) WHERE id = ?",
                        " " + element,
                        row);
                if (count == 0) {
                    client.update("INSERT INTO history_lists (id, elements) VALUES (?, ?)", row, element);
                }
                done.add(step);
            }
        }
    }

    private static int[] parse(List<String> rows) {
        if (rows.isEmpty()) {
            return new int[0];
        }
        return Stream.of(rows.get(0).split(" ")).mapToInt(Integer::parseInt).toArray();
    }
}
