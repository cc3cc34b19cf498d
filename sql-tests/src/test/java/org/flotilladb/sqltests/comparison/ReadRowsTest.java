package org.flotilladb.sqltests.comparison;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.ShortcutProbe.Restart;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** No plan reads much more than that of H2. The tables are large enough for the planner's real costs. */
@Tag("heavy")
@Timeout(3600)
class ReadRowsTest {
    private static final long SEED = Long.getLong("flotilla.seed", 1);
    private static final int STATEMENTS = Integer.getInteger("flotilla.statements", 3000) / 10;
    private static final int STATEMENTS_IN_RUN = 300;
    private static final int ROWS = 8000;
    private static final int FACTOR = 3;

    /** About a millisecond, below which the planner does not compare plans. */
    private static final int SLACK = 2000;

    /** A plan that counts on an early end, at a limit or an empty input, can lose against the luck of H2. */
    private static final int UNLUCKY_ONE_IN = 500;

    /** A statement for which H2's plan reads more is not compared. */
    private static final int MAX_OF_H2 = 5 * ROWS;

    /** Counts the rows and entries that a statement reads, and cancels it at a limit. */
    private static final class Counter extends ShortcutProbe {
        private final Thread owner = Thread.currentThread();
        private Statement running;
        private long count;
        private long limit;

        @Override
        protected Restart readsRow(String user) {
            readsEntry();
            return Restart.NONE;
        }

        @Override
        protected void readsEntry() {
            if (owner.equals(Thread.currentThread()) && running != null && ++count == limit) {
                try {
                    running.cancel();
                } catch (SQLException e) {
                    throw new AssertionError(e);
                }
            }
        }

        /** Returns the limit if the statement fails, or is a join without rows. */
        long of(Connection connection, String sql, int[] values, long maxCount) throws SQLException {
            count = 0;
            limit = maxCount;
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                for (int i = 0; i < statement.getParameterMetaData().getParameterCount(); i++) {
                    statement.setInt(i + 1, values[i]);
                }
                // H2 may join the kept rows of two views for minutes without reading any.
                statement.setQueryTimeout(maxCount == MAX_OF_H2 ? 1 : 60);
                running = statement;
                // A join ends at its first empty input, which no estimate can foresee.
                boolean isEmpty =
                        statement.execute() && !statement.getResultSet().next();
                return isEmpty && sql.matches(".* (JOIN|FROM [^ ]+ x\\d+,) .*") ? limit : count;
            } catch (SQLException e) {
                return limit;
            } finally {
                running = null;
                connection.rollback();
            }
        }
    }

    @AfterEach
    void removeProbe() {
        ShortcutProbe.uninstall();
    }

    @Test
    void noPlanReadsThreeTimesAsMuchAsThatOfH2() throws SQLException {
        Counter counter = new Counter();
        counter.install();
        List<String> worse = new ArrayList<>();
        int better = 0;
        for (long seed = SEED; seed < SEED + Math.max(1, STATEMENTS / STATEMENTS_IN_RUN); seed++) {
            Random random = new Random(seed * 0x9E3779B97F4A7C15L);
            JoinGrammar grammar = new JoinGrammar(random);
            String url = "jdbc:flotilla:mem:read" + seed;
            try (Connection ours = DriverManager.getConnection(url);
                    Connection h2 = DriverManager.getConnection(url + ";H2_PLANS=TRUE")) {
                for (String sql : grammar.largeSchema(ROWS)) {
                    ComparedRun.execute(ours, sql);
                }
                ours.setAutoCommit(false);
                h2.setAutoCommit(false);
                for (int i = 0; i < STATEMENTS_IN_RUN; i++) {
                    String sql = grammar.statement();
                    int[] values = random.ints(99, 0, 5).toArray();
                    long ofH2 = counter.of(h2, sql, values, MAX_OF_H2);
                    long allowed = FACTOR * ofH2 + SLACK;
                    long own = ofH2 < MAX_OF_H2 ? counter.of(ours, sql, values, allowed + 1) : ofH2;
                    better += FACTOR * own < ofH2 ? 1 : 0;
                    if (own > allowed) {
                        worse.add("seed %d, %d rows in H2: %s %s"
                                .formatted(seed, ofH2, sql, Arrays.toString(Arrays.copyOf(values, 9))));
                    }
                }
            }
        }
        assertTrue(worse.size() <= STATEMENTS / UNLUCKY_ONE_IN, String.join("\n", worse));
        assertTrue(better > STATEMENTS / 100, "only " + better + " plans are much better");
    }
}
