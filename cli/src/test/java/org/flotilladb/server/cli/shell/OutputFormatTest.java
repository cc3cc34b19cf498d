package org.flotilladb.server.cli.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.util.EnumSet;
import java.util.Set;
import java.util.stream.Stream;
import org.flotilladb.server.cli.Main;
import org.flotilladb.server.cli.shell.output.OutputFormat;
import org.flotilladb.server.cli.shell.output.ResultDisplay;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class OutputFormatTest {
    private static final String H2 = "jdbc:h2:mem:";

    private static String shown(int columns, String script) throws Exception {
        return ShellFixture.run(H2, columns, script);
    }

    @Test
    void tableAlignsNumbersAndWideCharactersAndKeepsNullApart() throws Exception {
        assertEquals("""
                N   | CITY | T
                ----+------+-------
                  1 | 東京 | "NULL"
                250 | Łódź | NULL
                (2 rows)
                """, shown(80, "SELECT * FROM (VALUES (1, '東京', 'NULL'), (250, 'Łódź', NULL)) v (n, city, t)"));
    }

    @Test
    void tableWrapsValuesToFitTheScreen() throws Exception {
        assertEquals(
                """
                T                 | N
                ------------------+-----------------
                one two three    +| 1234567890123456
                four\\n           +|
                東京東京東京東京 +|
                東京              |
                (1 row)
                """, shown(37, "SELECT 'one two three four' || CHAR(10) || REPEAT('東京', 5) t, 1234567890123456 n"));
    }

    @Test
    void tableWithTooManyColumnsIsVertical() throws Exception {
        String vertical = """
                -[ RECORD 1 ]---------------------
                A  | xxxxxxxxxxxxxxxxxxxxxxxxxxxxx
                   | x
                BB | yyyyyyyyyyyyyyyyyyyy
                (1 row)
                """;
        assertEquals(vertical, shown(35, "SELECT REPEAT('x', 30) a, REPEAT('y', 20) bb"));
    }

    @Test
    void expandedReturnsToThePreviousFormat() throws Exception {
        assertEquals("-[ RECORD 1 ]\nA | 1\nA\n1\n", shown(0, ".mode csv\n\\x\nSELECT 1 a;\n\\x\n\\g"));
    }

    @Test
    void binaryValuesAreHexadecimalExceptUuids() throws Exception {
        String uuid = "bee7acde-5cbf-46c1-8ec3-9e96e5088ee5";
        assertTrue(shown(80, "SELECT UUID '" + uuid + "' AS u, X'00ff' AS b").contains(uuid + " | 00ff\n"));
    }

    @Test
    void emptyTableHasHeader() throws Exception {
        assertEquals("A | BB\n--+---\n(0 rows)\n", shown(80, "SELECT 1 AS a, 2 AS bb WHERE FALSE"));
    }

    @Test
    void emptyResultNamesItsColumnsAlsoIfTheyDoNotFit() throws Exception {
        assertEquals("FIRST\nSECOND\n(0 rows)\n", shown(10, "SELECT 1 AS first, 2 AS \"SECOND\" WHERE FALSE"));
    }

    @Test
    void tableShowsWhereTheElementsOfAnArrayEnd() throws Exception {
        assertTrue(shown(80, "SELECT ARRAY['a, b', 'null', NULL] AS a").contains("\n[\"a, b\",\"null\",null]\n"));
    }

    @Test
    void headerIsRepeatedOnlyIfLaterRowsAreWider() throws Exception {
        assertEquals(
                2 + 2000 + 1,
                shown(80, "SELECT x FROM SYSTEM_RANGE(1, 2000)").lines().count());
        assertEquals(
                4 + 2000 + 1,
                shown(80, "SELECT x FROM SYSTEM_RANGE(8500, 10499)").lines().count());
    }

    @Test
    void tableCutsLongLobsAndSaysSo() throws Exception {
        String table = shown(200, "SELECT CAST(REPEAT('x', 100000) AS CLOB) c");
        assertTrue(table.length() < 12_000 && table.contains("(cut;"), table);
    }

    @ParameterizedTest
    @EnumSource
    void noFormatSendsControlCharactersToTheTerminal(OutputFormat format) throws Exception {
        String text = "\\001b[2J\\009b\\202e";
        String screen =
                shown(80, ".mode " + format + "\nSELECT U&'" + text + "' AS U&\"" + text + "\"; SELECT \"\033\"");
        assertTrue(screen.contains("\\u009b"), screen);
        assertFalse(screen.chars().anyMatch(c -> c == 0x1b || c == 0x9b || c == 0x202e), screen);
    }

    @Test
    void formatsForProgramsKeepTextAndTypes() throws Exception {
        String rows =
                "SELECT * FROM (VALUES (1.50, 'a|\"*b*' || CHAR(10), TRUE), (NULL, '', NULL)) v (n, my_text, b);\n";
        assertEquals(
                """
                N,MY_TEXT,B
                1.50,"a|""*b*
                ",true
                ,"",
                [
                {"N":1.50,"MY_TEXT":"a|\\"*b*\\n","B":true},
                {"N":null,"MY_TEXT":"","B":null}
                ]
                []
                | N | MY_TEXT | B |
                | ---: | --- | --- |
                | 1.50 | a\\|"\\*b\\*<br> | TRUE |
                | *NULL* |  | *NULL* |

                """,
                shown(
                        0,
                        ".mode csv\n" + rows + ".mode json\n" + rows + "SELECT 1 WHERE FALSE;\n.mode markdown\n"
                                + rows));
    }

    @Test
    void errorPointsToItsPlaceOnlyAtATerminal() throws Exception {
        String script = "SELECT 1;\n-- note\nSELECT '[*]\\\"',\n\t'東京' frm x y";
        assertTrue(shown(80, script)
                .endsWith("Error: Syntax error [42000]\nLINE 4:  '東京' frm x y\n" + " ".repeat(20) + "^\n"));
        assertEquals(3, shown(0, script).lines().count());
    }

    @Test
    void errorInLongLineShowsThePartAroundIt() throws Exception {
        assertEquals("""
                Error: Column "NOPE" not found [42S22]
                LINE 1: ... 1, 1, 1, nope, 2, 2, 2, ...
                                     ^
                """, shown(40, "SELECT " + "1, ".repeat(30) + "nope" + ", 2".repeat(30)));
    }

    @Test
    void planIsATreeOnlyInTables() throws Exception {
        String explain = "EXPLAIN ANALYZE SELECT a.id FROM t a LEFT JOIN \"a view\" v ON v.id = a.id"
                + " WHERE a.n > (SELECT MIN(n) FROM t) ORDER BY 1;\n";
        String setup = """
                CREATE TABLE t (id INT CONSTRAINT pk PRIMARY KEY, n INT) AS VALUES (1, 1), (2, 2);
                CREATE VIEW "a view" AS SELECT id FROM t GROUP BY id;
                """;
        assertEquals("""
                SELECT  (time: T ms)
                │  WHERE A.N > (subquery)
                │  ORDER BY 1
                │  index sorted
                ├─ PUBLIC.T A  (rows: 2)
                │     index PRIMARY_KEY_5
                ├─ LEFT JOIN PUBLIC."a view" V  (rows: at most 1)
                │  └─ SELECT
                │     │  WHERE ID IS NOT DISTINCT FROM ?1
                │     │  GROUP BY ID
                │     │  group sorted
                │     └─ PUBLIC.T  (rows: 1 in the last run)
                │           index PRIMARY_KEY_5: ID IS NOT DISTINCT FROM ?1
                └─ subquery SELECT
                   └─ PUBLIC.T  (rows: 2 in the last run)
                         full scan
                """, shown(0, setup + ".mode table\n" + explain));
        assertTrue(shown(0, setup + explain).startsWith("PLAN\nSELECT\\n"));
    }

    @Test
    void planNamesItsTargetAndClaimsNoExactRowsAfterALimit() throws Exception {
        assertEquals("""
                INSERT INTO PUBLIC.T
                └─ PUBLIC.T
                      full scan
                SELECT DISTINCT  (time: T ms)
                │  FETCH FIRST 2 ROWS ONLY
                └─ PUBLIC.T  (rows: at most 2)
                      full scan
                """, shown(0, """
                CREATE TABLE t (n INT) AS VALUES 1, 2, 3;
                .mode table
                EXPLAIN INSERT INTO t SELECT n FROM t;
                EXPLAIN ANALYZE SELECT DISTINCT n FROM t LIMIT 2;
                """));
    }

    @Test
    void planNamesTheKindOfReadAndStaysTextIfItIsAmbiguous() throws Exception {
        String plan = """
                SELECT "N" FROM "T" /* PUBLIC.I (at a timestamp, by the leader a:1; not local, because it's (too) old) \
                (filtered at the Stores): N = ')' */ /* scanCount: 1200 */ WHERE "N" = '%s'""";
        assertEquals("""
                SELECT
                │  WHERE N = 'x'
                └─ T  (rows: 1,199)
                      index I: N = ')'
                      read: at a timestamp, by the leader a:1; not local, because it's (too) old; filtered at the Stores
                """, shownPlan(plan.formatted("x")));
        assertEquals(plan.formatted("*/") + "\n", shownPlan(plan.formatted("*/")));
    }

    private static String shownPlan(String plan) throws Exception {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(printed, true, UTF_8);
        try (Connection connection = DriverManager.getConnection(H2);
                PreparedStatement query = connection.prepareStatement("SELECT CAST(? AS VARCHAR) AS plan");
                ResultDisplay display = new ResultDisplay(out, out, ShellFixture.screen(200), () -> false)) {
            query.setString(1, plan);
            display.showPlan(query.executeQuery(), false, 0);
        }
        return printed.toString(UTF_8);
    }

    @Test
    @Tag("slow")
    void millionRowsStreamInEachFormatWithSmallHeap(@TempDir Path folder) throws Exception {
        // AUTO is one of TABLE and VERTICAL.
        Set<OutputFormat> formats = EnumSet.complementOf(EnumSet.of(OutputFormat.AUTO));
        StringBuilder script = new StringBuilder();
        for (OutputFormat format : formats) {
            script.append("""
                    .mode %s
                    \\o %s
                    SELECT X, REPEAT('row ', 10) || X AS t FROM SYSTEM_RANGE(1, 1000000);
                    """.formatted(format, folder.resolve(format.name())));
        }
        File log = folder.resolve("log").toFile();
        Process shell = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx128m",
                        "-XX:ActiveProcessorCount=" + Runtime.getRuntime().availableProcessors(),
                        "-XX:+UseSerialGC",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Main.class.getName(),
                        "shell",
                        "jdbc:flotilla:mem:million",
                        "-c",
                        script.toString())
                .redirectErrorStream(true)
                .redirectOutput(log)
                .start();
        try {
            assertEquals(0, shell.waitFor(), Files.readString(log.toPath()));
        } finally {
            shell.destroy();
        }
        for (OutputFormat format : formats) {
            try (Stream<String> lines = Files.lines(folder.resolve(format.name()))) {
                assertEquals(
                        1_000_000, lines.filter(line -> line.contains("row ")).count(), format.name());
            }
        }
    }
}
