package org.flotilladb.engine.internal.activity;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StatementShapesTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            SELECT a1, "it's 5" FROM t2 WHERE b = 'it''s' /* 7 */ AND c > 1.5e-3 -- x | SELECT a1, "it's 5" FROM t2 WHERE b = ? AND c > ?
            SELECT X'ff', N'ä', $$a'b$$, 0x1F, .5, ?3, $1, größe FROM t              | SELECT ?, ?, ?, ?, ?, ?, ?, größe FROM t
            SELECT 1 WHERE id in (1, -2,3) AND d = DATE'2020-01-01'                  | SELECT ? WHERE id in (?, ...) AND d = DATE?
            INSERT INTO t VALUES (1, 'a'), (2, NULL),(3, 'c')                        | INSERT INTO t VALUES (?, ?), ...
            SELECT 1 FROM users WHERE password = 'x'                                 | SELECT ? FROM users WHERE password = ?
            SELECT 'not closed                                                       | SELECT ?
            """)
    void shapeHasNoValues(String sql, String shape) {
        assertEquals(shape, StatementShapes.of(sql, false));
    }

    @Test
    void passwordIsHiddenInAnyForm() {
        for (String password :
                List.of(" 'secret'", "'secret'", " secret", " \"secret\"", " $$secret$$", "\n/* c */ U&'secret'")) {
            assertFalse(
                    StatementShapes.of("CREATE USER u PASSWORD" + password + " ADMIN", true)
                            .contains("secret"),
                    password);
        }
    }

    @Test
    void longListsHaveTheShapeOfShortOnes() {
        assertEquals(
                "INSERT INTO t VALUES (?, ?), ...",
                StatementShapes.of("INSERT INTO t VALUES (1, 'a')" + ", (22, 'bbb')".repeat(100_000), false));
        assertEquals(
                StatementShapes.MAX_CHARS,
                StatementShapes.of("SELECT " + "a + ".repeat(100_000), false).length());
    }

    @Test
    void planKeepsItsCommentsWithoutValues() {
        assertEquals(
                "SELECT A\nFROM T\n  /* I1: B = ? */\nWHERE B = ?",
                StatementShapes.ofPlan(
                        "SELECT A\nFROM T\n  /* I1: B = 'x ++/ y' */\n  /* scanCount: 3 */\nWHERE B = 'x */ y'"));
    }

    @Test
    void planHasNoValuesInTheNamesOfComputedColumns() {
        assertEquals(
                "SELECT D.\"N || ?\", D.\"?\", D.\"\"\"PIN + ?\"\" * ?\", D.\"my name\"",
                StatementShapes.ofPlan(
                        "SELECT D.\"N || 'a\"\"b'\", D.\"4711\", D.\"\"\"PIN + 12\"\" * 3\", D.\"my name\""));
    }

    @Test
    void noTextShowsItsLiterals() {
        Random random = new Random(1);
        List<String> parts = List.of(
                "a",
                "1",
                " ",
                "(",
                ")",
                ",",
                "?",
                "IN",
                "\"n'\"",
                "/*'*/",
                "--'\n",
                " 'secret'",
                " $$secret$$",
                " 'a''secret'");
        for (int i = 0; i < 2000; i++) {
            String sql = random.ints(12, 0, parts.size()).mapToObj(parts::get).collect(Collectors.joining());
            assertFalse(StatementShapes.of(sql, random.nextBoolean()).contains("secret"), sql);
        }
    }
}
