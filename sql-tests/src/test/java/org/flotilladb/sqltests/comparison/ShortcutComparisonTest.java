package org.flotilladb.sqltests.comparison;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.sqltests.comparison.ComparedPlace.Nodes;
import org.flotilladb.sqltests.comparison.ComparedRun.Totals;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** No shortcut changes a result: generated statements with views, WITH and subqueries behave as on H2, wherever they run. */
@Tag("heavy")
@Timeout(3 * 3600)
class ShortcutComparisonTest {
    private static final long SEED = Long.getLong("flotilla.seed", 20261230L);
    private static final int STATEMENTS = Integer.getInteger("flotilla.statements", 1000);
    private static final long MAX_STATEMENTS = Math.max(18_000, 3L * STATEMENTS);

    /** A round has about 25 statements. With shorter runs, a few statements reach each place. */
    private static final int ROUNDS = STATEMENTS < 3000 ? 10 : 30;

    /** The campaign requires 100 uses of each shortcut. A short run would need several times its statements for that. */
    private static final int MIN_USES = Math.clamp(STATEMENTS / 2000, 1, 100);

    private static final int MAX_FAILURES = 3;
    private static final int RUNS_IN_REPORT = 14;

    /** A client has the most shortcuts. */
    private static final List<ComparedPlace> PLACES = List.of(
            ComparedPlace.MEMORY,
            ComparedPlace.CLIENT,
            ComparedPlace.FILE,
            ComparedPlace.CLIENT,
            ComparedPlace.SESSION_AT_NODE,
            ComparedPlace.CLIENT,
            ComparedPlace.REPLICA);

    /** When H2 has mended this and the next fault, temporary tables need no early snapshot, no ForwardReads and no isolation of their own. */
    @Test
    void h2SnapshotKeepsRowsAfterARollbackToASavepoint() throws SQLException {
        try (Connection h2 = DriverManager.getConnection("jdbc:h2:mem:")) {
            ComparedRun.execute(h2, "CREATE LOCAL TEMPORARY TABLE own (id INT)");
            h2.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            h2.setAutoCommit(false);
            for (String sql : List.of(
                    "SAVEPOINT p", "INSERT INTO own VALUES 5", "SELECT * FROM own", "ROLLBACK TO SAVEPOINT p")) {
                ComparedRun.execute(h2, sql);
            }
            assertEquals(List.of("5"), ComparedRun.execute(h2, "SELECT id FROM own"));
        }
    }

    @Test
    void h2SnapshotKeepsDeletedRowsInDescendingOrder() throws SQLException {
        try (Connection h2 = DriverManager.getConnection("jdbc:h2:mem:")) {
            ComparedRun.execute(h2, "CREATE LOCAL TEMPORARY TABLE own (id INT PRIMARY KEY) AS VALUES 1, 2");
            h2.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            h2.setAutoCommit(false);
            ComparedRun.execute(h2, "SELECT * FROM own");
            ComparedRun.execute(h2, "DELETE FROM own WHERE id = 1");
            assertEquals(List.of("2", "1"), ComparedRun.execute(h2, "SELECT id FROM own ORDER BY id DESC"));
        }
    }

    /** Which shortcut a statement takes also depends on leases and races. So the test goes on, within a limit, while one is rare. */
    @Test
    void statementsWithEachShortcutBehaveAsOnH2(@TempDir Path folder) throws Exception {
        Totals totals = new Totals();
        List<String> failures = new ArrayList<>();
        try (Nodes nodes = new Nodes(folder)) {
            for (long seed = SEED; failures.size() < MAX_FAILURES && needsMore(totals, seed - SEED); seed++) {
                ComparedPlace place = PLACES.get(Math.floorMod(seed, PLACES.size()));
                try (ComparedRun run = new ComparedRun(seed, place, nodes, totals)) {
                    try {
                        run.run(ROUNDS);
                    } catch (AssertionError | Exception e) {
                        failures.add("seed " + seed + ": " + e + "\n  " + run.describe());
                        System.out.println(failures.get(failures.size() - 1));
                    }
                }
                // A campaign goes on for an hour, so it tells its failures at once, and how far it is.
                if ((seed - SEED + 1) % RUNS_IN_REPORT == 0) {
                    System.out.println(totals.statements + " statements so far, " + failures.size() + " failed runs");
                }
            }
        }
        System.out.println(totals.statements + " statements, " + totals.errors + " errors as on H2, "
                + totals.repeatedInThePast + " repeated in the past, " + totals.checkedCommits + " commits checked, "
                + totals.statementsWith);
        assertTrue(failures.isEmpty(), () -> String.join("\n\n", failures));
        assertEquals(List.of(), rare(totals), "too few statements have used these shortcuts: extend the grammar");
        assertTrue(totals.repeatedInThePast > totals.statements / 500, "too few queries were repeated in the past");
        assertTrue(totals.checkedCommits > totals.statements / 10, "too few commits were checked");
        assertTrue(totals.errors < totals.statements / 5, "too many statements fail on H2, too");
    }

    private static boolean needsMore(Totals totals, long runs) {
        return runs < PLACES.size()
                || totals.statements < STATEMENTS
                || (totals.statements < MAX_STATEMENTS && !rare(totals).isEmpty());
    }

    private static List<Shortcut> rare(Totals totals) {
        return Stream.of(Shortcut.values())
                // PlanComparisonTest and FormsComparisonTest require these. To wait for them here would take most of
                // the time.
                .filter(shortcut -> shortcut != Shortcut.PLANNED_JOIN
                        && shortcut != Shortcut.INDEXED_EXPRESSION
                        && !PlanComparisonTest.OF_SHORT_QUERIES.contains(shortcut))
                .filter(shortcut -> totals.statementsWith.getOrDefault(shortcut, 0) < MIN_USES)
                .toList();
    }
}
