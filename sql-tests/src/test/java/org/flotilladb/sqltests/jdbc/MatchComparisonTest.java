package org.flotilladb.sqltests.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.flotilladb.sqltests.SqlPlace;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Flotilla computes LIKE and regular expressions itself, so that it can cancel them. The results and errors are those of H2. */
@Tag("heavy")
class MatchComparisonTest {
    private static final List<String> EXPRESSIONS = List.of(
            "t LIKE p",
            "t NOT ILIKE p",
            "t LIKE p ESCAPE 'b'",
            "t LIKE p ESCAPE f",
            "t LIKE '%a_%b'",
            "CASE t WHEN LIKE p THEN 1 WHEN REGEXP r THEN 2 END",
            "t REGEXP r",
            "t !~* r",
            "REGEXP_LIKE(t, r)",
            "REGEXP_LIKE(t, r, f)",
            "REGEXP_SUBSTR(t, r)",
            "REGEXP_SUBSTR(t, r, n, m)",
            "REGEXP_SUBSTR(t, r, 1, n, f, m)",
            "REGEXP_REPLACE(t, r, s)",
            "REGEXP_REPLACE(t, r, s, f)",
            "REGEXP_REPLACE(t, r, s, n, m)",
            "REGEXP_REPLACE(t, r, s, 1, m, f)");

    @ParameterizedTest
    @ValueSource(strings = {"MODE=REGULAR", "MODE=PostgreSQL", "MODE=Oracle", "COLLATION=ENGLISH STRENGTH PRIMARY"})
    void matchesHaveTheResultsOfH2(String setting) throws SQLException {
        Random random = new Random(1);
        try (Connection h2 = DriverManager.getConnection("jdbc:h2:mem:");
                Connection flotilla = DriverManager.getConnection(SqlPlace.CLIENT.url("matches"))) {
            assertSame(h2, flotilla, "SET " + setting.replace('=', ' '));
            assertSame(
                    h2,
                    flotilla,
                    "CREATE TABLE x (id INT PRIMARY KEY, t VARCHAR, p VARCHAR, r VARCHAR, s VARCHAR, f VARCHAR, n INT, m INT)");
            for (int id = 0; id < 40; id++) {
                assertSame(
                        h2,
                        flotilla,
                        "INSERT INTO x VALUES ("
                                + String.join(
                                        ", ",
                                        "" + id,
                                        text(random, 6, "a", "a", "b", "A", "\u00e4", "%"),
                                        text(random, 5, "%", "%", "%", "_", "a", "b", "\\%"),
                                        text(random, 2, "a", "(a|b)", "(b)?", ".*", "A+", "a", "("),
                                        text(random, 2, "x", "$1", "\\1", "$", "\\", "y"),
                                        text(random, 1, "i", "i", "g", "c"),
                                        "" + random.nextInt(4),
                                        "" + (random.nextInt(4) - 1))
                                + ")");
                for (String expression : EXPRESSIONS) {
                    assertSame(h2, flotilla, "SELECT " + expression + " FROM x WHERE id = " + id);
                }
            }
            assertSame(h2, flotilla, "SELECT a.t LIKE b.p FROM x a, x b ORDER BY a.id, b.id");
            assertSame(
                    h2,
                    flotilla,
                    "SELECT REGEXP_LIKE(t, 'a'), COUNT(*) FROM x GROUP BY REGEXP_LIKE(t, 'a') ORDER BY 2, 1");
        }
    }

    private static String text(Random random, int maxParts, String... parts) {
        return random.nextInt(15) == 0
                ? "NULL"
                : random.ints(random.nextInt(maxParts + 1), 0, parts.length)
                        .mapToObj(i -> parts[i])
                        .collect(Collectors.joining("", "'", "'"));
    }

    private static void assertSame(Connection h2, Connection flotilla, String sql) {
        assertEquals(outcome(h2, sql), outcome(flotilla, sql), sql);
    }

    private static Object outcome(Connection db, String sql) {
        try {
            return RemoteDatabase.rows(db, sql);
        } catch (SQLException e) {
            return e.getErrorCode();
        }
    }
}
