package org.flotilladb.sqltests.comparison;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.sqltests.comparison.QueryGrammar.Rows;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;

/**
 * Generated statements of standard SQL have the results that PostgreSQL gives them. {@code .ci/campaign standard} starts its server.
 * docs/internals/testing.md lists the accepted differences.
 */
@Tag("heavy")
@Timeout(3600)
@EnabledIfEnvironmentVariable(named = "FLOTILLA_POSTGRES_URL", matches = ".+")
class PostgresComparisonTest {
    private static final long SEED = Long.getLong("flotilla.seed", 1);
    private static final int STATEMENTS = Integer.getInteger("flotilla.statements", 3000);
    private static final int QUESTIONS_IN_RUN = 300;
    private static final int VIEWS = 4;

    @AfterEach
    void removeProbe() {
        ShortcutProbe.uninstall();
    }

    @Test
    void standardStatementsHaveTheResultsOfPostgres() throws SQLException {
        Verdicts verdicts = new Verdicts();
        for (long seed = SEED; verdicts.needMore(STATEMENTS); seed++) {
            try (JudgedDatabase postgres = new JudgedDatabase(System.getenv("FLOTILLA_POSTGRES_URL"));
                    JudgedDatabase ours = new JudgedDatabase("jdbc:flotilla:mem:;DEFAULT_NULL_ORDERING=HIGH")) {
                // The tables end with the session, and no table of the server is touched.
                postgres.define(List.of("SET search_path = pg_temp", "SET jit = off"));
                compare(seed, postgres, ours, verdicts);
                verdicts.count(ours);
            }
        }
        verdicts.assertNoDifference();
    }

    private static void compare(long seed, JudgedDatabase postgres, JudgedDatabase ours, Verdicts verdicts)
            throws SQLException {
        Random random = JudgedDatabase.begin(seed);
        List<String> schema = JudgedGrammar.schema(random);
        List<Rows> named = new ArrayList<>(JudgedGrammar.tables());
        for (int i = 0; i < VIEWS; i++) {
            Rows view = new JudgedGrammar(random, named, true).cheapQuery(i % 2);
            schema.add("CREATE VIEW v" + i + " AS " + view.sql());
            named.add(new Rows("v" + i, view.count(), view.cost()));
        }
        postgres.define(schema);
        ours.define(schema);
        for (int i = 0; i < QUESTIONS_IN_RUN; i++) {
            JudgedGrammar grammar =
                    new JudgedGrammar(random, random.nextBoolean() ? named : JudgedGrammar.tables(), true);
            List<String> script = question(grammar);
            List<String> literal =
                    script.stream().map(JudgedDatabase::withLiterals).toList();
            List<String> asked = random.nextBoolean() ? script : literal;
            verdicts.compare(seed, ours, asked, postgres.answer(literal), ours.answer(asked));
        }
    }

    private static List<String> question(JudgedGrammar grammar) {
        String table = grammar.any(QueryGrammar.TABLES);
        return switch (grammar.random.nextInt(10)) {
            case 0 -> List.of(grammar.merge(table).sql(), "TABLE " + table);
            case 1 -> List.of(grammar.change(table), "TABLE " + table);
            case 2 -> List.of(grammar.withConstants());
            case 3, 4 -> List.of("SELECT x.id, " + grammar.cheapCondition() + " FROM " + table + " x");
            default -> List.of(grammar.cheapQuery(grammar.random.nextInt(3)).sql());
        };
    }
}
