package org.flotilladb.sqltests.comparison;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.ShortcutProbe;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** No plan changes a result: generated joins return on Flotilla, which plans them as if their tables were large, what they return on H2. */
@Tag("heavy")
@Timeout(3600)
class PlanComparisonTest {
    private static final long SEED = Long.getLong("flotilla.seed", 1);
    private static final int STATEMENTS = Integer.getInteger("flotilla.statements", 3000);
    private static final int STATEMENTS_IN_RUN = 100;
    /** The value of a parameter that stands for NULL. */
    private static final int NULL = 5;

    /** The shortcuts that the statements of {@link ShortcutComparisonTest} reach too rarely. */
    static final List<Shortcut> OF_SHORT_QUERIES = List.of(
            Shortcut.UNION_OF_SEARCHES,
            Shortcut.BOUND_OF_BRANCHES,
            Shortcut.LIST_OF_KEYS,
            Shortcut.SEMI_JOIN,
            Shortcut.PROBED_IN,
            Shortcut.ENDS_OF_RANGE,
            Shortcut.GROUPED_PAGE,
            Shortcut.ENTERED_VIEW,
            Shortcut.LIMIT_IN_VIEW,
            Shortcut.LIMIT_IN_UNION,
            Shortcut.NUMBERED_PAGE,
            Shortcut.UNUSED_JOIN,
            Shortcut.SHARED_VIEW);

    private static final List<Shortcut> OF_PLANS = Stream.concat(
                    OF_SHORT_QUERIES.stream(),
                    Stream.of(
                            Shortcut.PLANNED_INDEX,
                            Shortcut.PLANNED_JOIN,
                            Shortcut.HASHED_TABLE,
                            Shortcut.HASHED_VIEW,
                            Shortcut.HASHED_ROW_NUMBERS,
                            Shortcut.HASHED_GROUPS,
                            Shortcut.KEPT_SUBQUERY))
            .toList();

    @AfterEach
    void removeProbe() {
        ShortcutProbe.uninstall();
    }

    @Test
    void joinsReturnTheRowsOfH2() throws SQLException {
        Map<Shortcut, Long> before = OF_PLANS.stream().collect(Collectors.toMap(each -> each, Shortcut::uses));
        int errors = 0;
        for (long seed = SEED; seed < SEED + STATEMENTS / STATEMENTS_IN_RUN; seed++) {
            errors += compare(seed, "jdbc:flotilla:mem:plans" + seed);
        }
        OF_PLANS.forEach(each -> assertTrue(each.uses() - before.get(each) > STATEMENTS / 100, each + " is rare"));
        assertTrue(errors < STATEMENTS / 10, errors + " statements fail on H2");
    }

    @Test
    @Tag("slow")
    void clientAndReplicaReturnTheRowsOfH2(@TempDir Path folder) throws SQLException {
        try (ComparedPlace.Nodes nodes = new ComparedPlace.Nodes(folder)) {
            for (long seed = SEED; seed < SEED + STATEMENTS / STATEMENTS_IN_RUN / 5; seed++) {
                compare(seed, (seed % 2 == 0 ? ComparedPlace.CLIENT : ComparedPlace.REPLICA).url(nodes, seed));
            }
        }
    }

    /** Returns how many statements fail on H2. */
    private static int compare(long seed, String url) throws SQLException {
        Random random = new Random(seed * 0x9E3779B97F4A7C15L);
        int threshold = 1 + random.nextInt(6);
        new ShortcutProbe() {
            @Override
            protected int maxRows() {
                return threshold;
            }

            @Override
            protected boolean plansSmallTables() {
                return true;
            }
        }.install();
        JoinGrammar grammar = new JoinGrammar(random);
        List<String> schema = new ArrayList<>(grammar.schema());
        if (random.nextInt(4) == 0) {
            schema.add(0, "SET COLLATION GERMAN STRENGTH " + (random.nextBoolean() ? "PRIMARY" : "TERTIARY"));
        }
        int errors = 0;
        try (Connection h2 = DriverManager.getConnection("jdbc:h2:mem:" + ComparedRun.REFERENCE);
                Connection ours = DriverManager.getConnection(url)) {
            for (Connection each : List.of(h2, ours)) {
                for (String sql : schema) {
                    ComparedRun.execute(each, sql);
                }
                each.setAutoCommit(false);
            }
            for (String sql : grammar.indexesOfKeys()) {
                ComparedRun.execute(ours, sql);
            }
            for (int i = 0; i < STATEMENTS_IN_RUN; i++) {
                String sql = grammar.statement();
                int[][] values = {
                    random.ints(99, 0, NULL + 1).toArray(),
                    random.ints(99, 0, NULL + 1).toArray()
                };
                List<String> expected = new ArrayList<>();
                for (int[] each : values) {
                    expected.addAll(run(h2, sql.replace(JoinGrammar.CLOSED, " OFFSET 0 ROWS"), each));
                }
                boolean fails = expected.stream().anyMatch(each -> each.startsWith("error"));
                errors += fails ? 1 : 0;
                // Another plan may not reach the row for which H2 fails.
                if (!fails) {
                    assertEquals(
                            expected,
                            run(ours, sql, values),
                            "seed " + seed + ": " + sql + " " + Arrays.deepToString(values) + "\n"
                                    + String.join(";\n", schema));
                }
            }
        }
        return errors;
    }

    /** Runs one prepared statement for each set of values, and takes its changes back. */
    private static List<String> run(Connection connection, String sql, int[]... values) throws SQLException {
        List<String> outcome = new ArrayList<>();
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int[] each : values) {
                for (int i = 0; i < statement.getParameterMetaData().getParameterCount(); i++) {
                    statement.setObject(i + 1, each[i] == NULL ? null : each[i]);
                }
                boolean isQuery = statement.execute();
                List<String> rows = ComparedRun.result(statement);
                outcome.addAll(
                        sql.contains(" LIMIT 5") ? rows : rows.stream().sorted().toList());
                for (int table = 0; !isQuery && table < JoinGrammar.TABLES; table++) {
                    outcome.addAll(ComparedRun.execute(connection, "SELECT id, a, b FROM t" + table + " ORDER BY id"));
                }
                connection.rollback();
            }
        } catch (SQLException e) {
            connection.rollback();
            outcome.add("error " + e.getMessage());
        }
        return outcome;
    }
}
