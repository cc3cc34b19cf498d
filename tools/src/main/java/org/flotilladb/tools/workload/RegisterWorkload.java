package org.flotilladb.tools.workload;

import java.sql.SQLException;
import java.util.List;
import java.util.SplittableRandom;
import org.flotilladb.tools.history.HistoryStep;

/**
 * Single statements that read and write registers. After a number of operations the next register replaces a register,
 * because the checker needs more memory for each write with an unknown outcome.
 */
final class RegisterWorkload extends ValueWorkload {

    private static final int LONGEST = 400;
    private static final int CREATED = 4000;
    /** The number of rows of an INSERT, a divisor of {@link #CREATED}. */
    private static final int INSERTED_ROWS = 100;

    private final int active;
    private int next;

    /** @param active the number of registers in use: the more clients share one, the more orders the checker must try */
    RegisterWorkload(int active) {
        this.active = active;
    }

    @Override
    public boolean isAutoCommit() {
        return true;
    }

    @Override
    public void fill(HistoryClient client) throws SQLException {
        String insert = INSERT + ", (?, ?)".repeat(INSERTED_ROWS - 1);
        Object[] rows = new Object[INSERTED_ROWS * 2];
        for (int key = 0; key < CREATED; key++) {
            int place = key % INSERTED_ROWS * 2;
            rows[place] = KeySpread.row(key);
            rows[place + 1] = 0;
            if (place + 2 == rows.length) {
                client.update(insert, rows);
            }
        }
    }

    @Override
    public synchronized List<HistoryStep> next(SplittableRandom random) {
        next++;
        int generation = next / (LONGEST * active);
        int key = generation * active + random.nextInt(active);
        if (key >= CREATED) {
            throw new IllegalStateException("there are registers for " + CREATED / active * LONGEST * active
                    + " operations only; reduce --operations");
        }
        // Few different values, so that some compare-and-set operations find the expected value.
        return List.of(
                switch (random.nextInt(5)) {
                    case 0 -> HistoryStep.write(key, random.nextInt(5));
                    case 1 -> HistoryStep.cas(key, random.nextInt(5), random.nextInt(5));
                    default -> HistoryStep.unanswered(key);
                });
    }

    @Override
    public void run(HistoryClient client, List<HistoryStep> plan, List<HistoryStep> done) throws SQLException {
        HistoryStep step = plan.get(0);
        int row = KeySpread.row(step.key());
        switch (step.kind()) {
            case READ -> done.add(step.answered(client.numbers(HistoryClient.textFor(step.key(), SELECT), row)));
            case WRITE -> {
                client.update(UPDATE, step.values()[0], row);
                done.add(step);
            }
            default -> {
                int count = client.update(UPDATE + " AND val = ?", step.values()[1], row, step.values()[0]);
                done.add(count == 1 ? step : step.mismatched());
            }
        }
    }
}
