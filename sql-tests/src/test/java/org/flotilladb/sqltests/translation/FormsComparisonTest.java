package org.flotilladb.sqltests.translation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.TokenList;
import org.h2.message.DbException;
import org.h2.util.json.JSONArray;
import org.h2.util.json.JSONObject;
import org.h2.util.json.JSONStringSource;
import org.h2.util.json.JSONValue;
import org.h2.util.json.JSONValueTarget;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;

/** Generated statements with the translated forms. {@code .ci/campaign standard} starts PostgreSQL for them. */
@Tag("heavy")
@Timeout(3600)
class FormsComparisonTest {
    private static final long SEED = Long.getLong("flotilla.seed", 1);
    private static final int STATEMENTS = Integer.getInteger("flotilla.statements", 1500);
    private static final int STATEMENTS_IN_RUN = 300;
    private static final String URL = "jdbc:flotilla:mem:;DEFAULT_NULL_ORDERING=HIGH";

    @AfterEach
    void removeProbe() {
        ShortcutProbe.uninstall();
    }

    @Test
    @EnabledIfEnvironmentVariable(named = "FLOTILLA_POSTGRES_URL", matches = ".+")
    void resultsAreThoseOfPostgres() throws SQLException {
        compare(System.getenv("FLOTILLA_POSTGRES_URL"));
    }

    @Test
    void indexesOnExpressionsChangeNoResult() throws SQLException {
        compare(URL + ";H2_PLANS=TRUE");
    }

    private static void compare(String judgeUrl) throws SQLException {
        new ShortcutProbe() {
            @Override
            protected boolean plansSmallTables() {
                return true;
            }
        }.install();
        long searchesBefore = Shortcut.INDEXED_EXPRESSION.uses();
        int errors = 0;
        for (long seed = SEED; seed <= SEED + (STATEMENTS - 1) / STATEMENTS_IN_RUN; seed++) {
            try (Connection judge = DriverManager.getConnection(judgeUrl);
                    Connection ours = DriverManager.getConnection(URL + (seed % 2 == 0 ? ";MODE=PostgreSQL" : ""))) {
                errors += compare(seed, judge, ours);
            }
        }
        assertTrue(errors < STATEMENTS / 4, errors + " statements fail");
        assertTrue(Shortcut.INDEXED_EXPRESSION.uses() - searchesBefore > STATEMENTS / 100);
    }

    /** Returns how many statements both have rejected. */
    private static int compare(long seed, Connection judge, Connection ours) throws SQLException {
        boolean isPostgres = judge.getMetaData().getDatabaseProductName().equals("PostgreSQL");
        if (isPostgres) {
            // The tables end with the session, and no table of the server is touched.
            Answers.of(judge, "SET search_path = pg_temp");
        }
        FormsGrammar grammar = new FormsGrammar(
                new Random(seed * 0x9E3779B97F4A7C15L),
                !isPostgres || judge.getMetaData().getDatabaseMajorVersion() >= 17);
        List<String> schema = grammar.schema();
        for (String sql : schema) {
            Answers.of(judge, sql);
            Answers.of(ours, sql);
        }
        ours.setAutoCommit(seed % 3 != 0);
        int errors = 0;
        for (int i = 0; i < STATEMENTS_IN_RUN; i++) {
            String sql = grammar.statement();
            // PostgreSQL's JSON_VALUE returns t for true, unlike the standard and its own operator.
            String expected = answer(
                    judge,
                    isPostgres
                            ? sql.replaceAll("JSON_VALUE\\(doc, '[^']*'\\)", "REGEXP_REPLACE($0, '^t\\$', 'true')")
                            : sql);
            String place = "seed " + seed + ", " + schema + ": " + sql;
            assertEquals(expected, answer(ours, sql), place);
            assertEquals(answer(judge, "TABLE t"), answer(ours, "TABLE t"), place);
            errors += expected.startsWith("error") ? 1 : 0;
        }
        return errors;
    }

    /** The two write JSON with other blanks, and {@code jsonb} sorts the members. A statement may violate several rules. */
    private static String answer(Connection db, String sql) {
        try {
            return Answers.rows(db, sql).stream()
                    .map(row -> row.replaceAll("([:,]) ", "$1"))
                    .map(FormsComparisonTest::withSortedMembers)
                    .sorted()
                    .toList()
                    .toString();
        } catch (SQLException e) {
            return "error " + (e.getSQLState().startsWith("2") ? "in the data" : e.getSQLState());
        }
    }

    private static String withSortedMembers(String row) {
        StringJoiner values = new StringJoiner(" ");
        for (String value : row.split(" ", -1)) {
            values.add(
                    value.startsWith("{") || value.startsWith("[")
                            ? sorted(JSONStringSource.parse(value, new JSONValueTarget()))
                            : value);
        }
        return values.toString();
    }

    private static String sorted(JSONValue value) {
        return switch (value) {
            case JSONObject object ->
                Arrays.stream(object.getMembers())
                        .map(each -> each.getKey() + ":" + sorted(each.getValue()))
                        .sorted()
                        .collect(Collectors.joining(",", "{", "}"));
            case JSONArray array ->
                Arrays.stream(array.getArray())
                        .map(FormsComparisonTest::sorted)
                        .toList()
                        .toString();
            default -> value.toString();
        };
    }

    @Test
    void damagedStatementsFailWithoutAnInternalError() throws Exception {
        Random random = new Random(SEED);
        FormsGrammar grammar = new FormsGrammar(random, true);
        List<String> stories = PostgresFormsTest.lines().stream()
                .filter(line -> !line.startsWith("#") && !line.isEmpty())
                .map(line -> line.split(" =>", -1)[0])
                .toList();
        try (Connection db = DriverManager.getConnection(URL)) {
            for (String sql : grammar.schema()) {
                Answers.of(db, sql);
            }
            for (int i = 0; i < 4 * STATEMENTS; i++) {
                List<String> tokens = tokensOf(
                        i % 2 == 0
                                ? grammar.statement()
                                : stories.get(random.nextInt(stories.size())).replaceAll("users|jobs|docs|pages", "t"));
                List<String> others = tokensOf(stories.get(random.nextInt(stories.size())));
                int at = random.nextInt(tokens.size());
                switch (random.nextInt(4)) {
                    case 0 -> tokens.remove(at);
                    case 1 -> tokens.add(at, others.get(random.nextInt(others.size())));
                    case 2 -> tokens.set(at, others.get(random.nextInt(others.size())));
                    default -> tokens.subList(at + 1, tokens.size()).clear();
                }
                String sql = String.join(" ", tokens);
                try {
                    db.prepareStatement(sql).close();
                } catch (SQLException e) {
                    boolean isOurs = Stream.iterate((Throwable) e, Objects::nonNull, Throwable::getCause)
                            .anyMatch(each -> each instanceof RuntimeException
                                    && !(each instanceof DbException)
                                    && Arrays.stream(each.getStackTrace())
                                            .noneMatch(frame ->
                                                    frame.getClassName().startsWith("org.h2.command.")));
                    assertFalse(isOurs, sql + ": " + e);
                } catch (RuntimeException e) {
                    throw new AssertionError(sql, e);
                }
            }
        }
    }

    private static List<String> tokensOf(String sql) {
        List<String> tokens = new ArrayList<>();
        TokenList.read(sql.replaceAll("\\{(\\d+|'[^']*')}", "?"), false).forEach(token -> tokens.add(token.text()));
        return tokens;
    }
}
