package org.flotilladb.sqltests.comparison;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.sqltests.comparison.QueryGrammar.Rows;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The same question in another form has the same answer. This needs no other database, so it also sees the faults of H2. */
@Tag("heavy")
@Timeout(3600)
class SameQuestionTest {
    private static final long SEED = Long.getLong("flotilla.seed", 1);
    private static final int STATEMENTS = Integer.getInteger("flotilla.statements", 1000);
    private static final int ROUNDS_IN_RUN = 25;

    /** Stands for a view, or for the table with its rows. */
    private static final String INNER = "<inner>";

    /** @param plain the form that leaves the database the fewest choices */
    private record Forms(List<String> plain, List<String> other) {
        Forms withoutParameters() {
            return new Forms(literal(plain), literal(other));
        }
    }

    @AfterEach
    void removeProbe() {
        ShortcutProbe.uninstall();
    }

    @Test
    void eachFormOfAQuestionHasTheSameAnswer() throws SQLException {
        Verdicts verdicts = new Verdicts();
        Map<Shortcut, Long> before =
                PlanComparisonTest.OF_SHORT_QUERIES.stream().collect(Collectors.toMap(each -> each, Shortcut::uses));
        for (long seed = SEED; verdicts.needMore(STATEMENTS); seed++) {
            Random random = JudgedDatabase.begin(seed);
            JudgedGrammar grammar = new JudgedGrammar(random, JudgedGrammar.tables(), false);
            try (JudgedDatabase db = new JudgedDatabase("jdbc:flotilla:mem:")) {
                db.define(JudgedGrammar.schema(random));
                for (int round = 0; round < ROUNDS_IN_RUN; round++) {
                    Rows view = grammar.cheapQuery(random.nextInt(2));
                    db.define(List.of("CREATE VIEW v" + round + " AS " + view.sql()));
                    for (Forms forms : List.of(
                            viewAndTable(random, "v" + round, view).withoutParameters(),
                            outerAndStoredCondition(grammar).withoutParameters(),
                            outerAndStoredCondition(grammar).withoutParameters(),
                            mergeAndItsSteps(grammar).withoutParameters(),
                            indexedAndPlainTable(grammar),
                            partsAndWhole(grammar).withoutParameters(),
                            parametersAndLiterals(grammar))) {
                        List<String> script = new ArrayList<>(forms.plain);
                        script.add("ROLLBACK");
                        script.addAll(forms.other);
                        verdicts.compare(seed, db, script, db.answer(forms.plain), db.answer(forms.other));
                    }
                }
                verdicts.count(db);
            }
        }
        verdicts.assertNoDifference();
        // The few statements of CI miss some.
        before.forEach((each, uses) -> assertTrue(STATEMENTS < 20_000 || each.uses() > uses, each + " is not reached"));
    }

    private static List<String> literal(List<String> script) {
        return script.stream().map(JudgedDatabase::withLiterals).toList();
    }

    private static Forms viewAndTable(Random random, String name, Rows view) {
        List<Rows> named = new ArrayList<>(JudgedGrammar.tables());
        named.add(new Rows(INNER, view.count(), view.cost()));
        List<String> outer;
        do {
            JudgedGrammar grammar = new JudgedGrammar(random, named, false);
            outer = grammar.oneIn(4)
                    ? List.of(grammar.change("t1"), "TABLE t1")
                    : List.of(grammar.cheapQuery(1).sql());
        } while (!outer.getFirst().contains(INNER));
        return new Forms(
                Stream.concat(
                                Stream.of("INSERT INTO kept TABLE " + name),
                                outer.stream().map(sql -> sql.replace(INNER, "kept")))
                        .toList(),
                outer.stream().map(sql -> sql.replace(INNER, name)).toList());
    }

    private static Forms outerAndStoredCondition(JudgedGrammar grammar) {
        String inner = grammar.cheapQuery(1).sql();
        String outer = grammar.oneOf(
                        "SELECT * FROM <inner> x WHERE ",
                        "SELECT * FROM t1 o JOIN <inner> x ON x.id = o.id WHERE ",
                        "SELECT * FROM t2 o LEFT JOIN <inner> x ON x.a = o.a AND ")
                + (grammar.oneIn(2) ? grammar.comparison("x") : grammar.condition("x", 0));
        return new Forms(
                List.of("INSERT INTO kept SELECT * FROM (" + inner + ")", outer.replace(INNER, "kept")),
                List.of(
                        grammar.oneIn(3)
                                ? "WITH w AS (" + inner + ") " + outer.replace(INNER, "w")
                                : outer.replace(INNER, "(" + inner + ")")));
    }

    /** A copy has no index, so its queries read all rows. */
    private static Forms indexedAndPlainTable(JudgedGrammar grammar) {
        String table = grammar.any(QueryGrammar.TABLES);
        String query = grammar.shortQuery(INNER);
        return new Forms(
                List.of(
                        "INSERT INTO kept TABLE " + table,
                        JudgedDatabase.withLiterals(
                                query.replace(INNER, "kept").replace(JoinGrammar.CLOSED, " OFFSET 0 ROWS"))),
                List.of(query.replace(INNER, table)));
    }

    private static Forms parametersAndLiterals(JudgedGrammar grammar) {
        String table = grammar.any(QueryGrammar.TABLES);
        List<String> script = switch (grammar.random.nextInt(6)) {
            case 0 -> List.of(grammar.cheapQuery(2).sql());
            case 1 -> List.of(grammar.oneIn(2) ? grammar.merge(table).sql() : grammar.change(table), "TABLE " + table);
            default -> List.of(grammar.withConstants());
        };
        return new Forms(literal(script), script);
    }

    private static Forms mergeAndItsSteps(JudgedGrammar grammar) {
        String table = grammar.any(QueryGrammar.TABLES);
        JudgedGrammar.Merge merge = grammar.merge(table);
        List<String> steps = new ArrayList<>(merge.steps());
        steps.add("TABLE " + table);
        return new Forms(steps, List.of(merge.sql(), "TABLE " + table));
    }

    /** For each row, a condition is true, false or unknown. */
    private static Forms partsAndWhole(JudgedGrammar grammar) {
        String whole = "SELECT * FROM "
                + grammar.oneOf(
                        grammar.any(QueryGrammar.TABLES) + " x",
                        "(" + grammar.cheapQuery(0).sql() + ") x",
                        "t1 o " + grammar.oneOf("", "LEFT ", "RIGHT ") + "JOIN t2 x ON "
                                + grammar.joinCondition("x", "id", "o"));
        String condition = grammar.cheapCondition();
        return new Forms(
                List.of(whole),
                Stream.of("%s", "NOT (%s)", "(%s) IS NULL")
                        .map(part -> whole + " WHERE " + part.formatted(condition))
                        .toList());
    }
}
