package org.flotilladb.server.cli.transfer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ExportCommandTest extends TransferFixture {

    private void assertRoundTrip(String extension, String context) throws SQLException {
        Path file = directory.resolve("t." + extension);
        execute("DROP TABLE IF EXISTS copy; CREATE TABLE copy AS SELECT * FROM t WITH NO DATA");
        succeeds("export", file);
        succeeds("import", file, "--table", "copy");
        assertEquals(rows("SELECT COUNT(*) FROM t"), rows("SELECT COUNT(*) FROM copy"), context);
        assertEquals(List.of(), rows("SELECT * FROM t EXCEPT SELECT * FROM copy"), context);
        assertEquals(List.of(), rows("SELECT * FROM copy EXCEPT SELECT * FROM t"), context);
    }

    @ParameterizedTest
    @ValueSource(strings = {"csv", "jsonl.gz"})
    void importReadsBackEachType(String extension) throws Exception {
        execute("""
                CREATE TABLE t (i BIGINT, n NUMERIC(30, 3), r REAL, d DOUBLE, f DECFLOAT, b BOOLEAN, dt DATE, tm TIME(9),
                    ts TIMESTAMP(9), tz TIMESTAMP WITH TIME ZONE, tt TIME WITH TIME ZONE, u UUID, e ENUM('a', '-b'), j JSON,
                    x VARBINARY, bl BLOB, cl CLOB, c CHAR(3), iv INTERVAL DAY, a VARCHAR ARRAY, aa VARBINARY ARRAY ARRAY,
                    g GEOMETRY);
                INSERT INTO t VALUES (-9223372036854775808, -1.234, 0.1, 4.9E-324, 1E400, TRUE, DATE '-0001-02-03',
                    TIME '01:02:03.123456789', TIMESTAMP '2024-03-10 02:30:00.000000001',
                    TIMESTAMP WITH TIME ZONE '2024-01-01 00:00:00-03:30', TIME WITH TIME ZONE '10:00:00+02', RANDOM_UUID(),
                    '-b', JSON '{"a":[1,"x"]}', X'', X'00ff', '=' || REPEAT('"x', 3000), 'a', INTERVAL '-2' DAY,
                    ARRAY['a,"b', NULL, ''], ARRAY[ARRAY[X'01'], NULL], 'POINT (1 2)');
                INSERT INTO t (d, j, cl, a) VALUES (CAST('NaN' AS DOUBLE), JSON '"text"', '', ARRAY[]);
                INSERT INTO t DEFAULT VALUES""");
        assertRoundTrip(extension, extension);
    }

    /** A type, and an expression for its values from the random numbers A and B. */
    private static final List<String> RANDOM_VALUES = List.of(
            "TINYINT: A % 128",
            "SMALLINT: A % 32768",
            "INTEGER: A % 2147483648",
            "BIGINT: A",
            "BOOLEAN: A > 0",
            "NUMERIC(24, 3): A / 1000.0",
            "NUMERIC(6, 3): A % 1000000 / 1000.0",
            "DECFLOAT: A || 'E' || (B % 500)",
            "REAL: A * POWER(10, B % 19)",
            "DOUBLE PRECISION: A * POWER(10, B % 280)",
            "DATE: DATEADD(DAY, A % 4000000, DATE '2000-01-01')",
            "TIME(9): DATEADD(NANOSECOND, ABS(A % 86400000000000), TIME '00:00:00')",
            "TIME(9) WITH TIME ZONE: DATEADD(NANOSECOND, ABS(A % 86400000000000), TIME WITH TIME ZONE '00:00:00Z')"
                    + " AT TIME ZONE (INTERVAL '1' SECOND * (B % 64800))",
            "TIMESTAMP(9): DATEADD(YEAR, B % 12000, DATEADD(NANOSECOND, A, TIMESTAMP '2000-01-01 00:00:00'))",
            "TIMESTAMP(9) WITH TIME ZONE: DATEADD(NANOSECOND, A, TIMESTAMP WITH TIME ZONE '2000-01-01 00:00:00Z')"
                    + " AT TIME ZONE (INTERVAL '1' SECOND * (B % 64800))",
            "INTERVAL YEAR(9) TO MONTH: INTERVAL '1' MONTH * (A % 100000)",
            "INTERVAL DAY(9) TO SECOND(9): INTERVAL '0.000000001' SECOND * (A % 100000000000000000)",
            "CHAR(30): ' ' || A",
            "VARCHAR: A || ',' || B",
            "VARCHAR_IGNORECASE: '=' || A",
            "CLOB: '\"' || A",
            "BINARY(8): A",
            "VARBINARY: CAST(A AS VARCHAR)",
            "BLOB: CAST(A AS VARCHAR)",
            "UUID: HASH('MD5', CAST(A AS VARCHAR))",
            "ENUM('a', '-b', 'c d'): ABS(A % 3) + 1",
            "GEOMETRY: 'POINT (' || (A / 7e0) || ' ' || B || ')'",
            "JSON: CASE ABS(B % 4) WHEN 0 THEN CAST(A AS JSON) WHEN 1 THEN CAST('' || A AS JSON) WHEN 2 THEN"
                    + " JSON_ARRAY(A, NULL NULL ON NULL) ELSE JSON_OBJECT('a': A) END");

    @ParameterizedTest
    @ValueSource(strings = {"csv", "jsonl"})
    void importReadsBackRandomValuesOfAllTypesAlsoInArraysAndRows(String extension) throws Exception {
        long seed = Long.getLong("flotilla.seed", 1);
        Random random = new Random(seed);
        List<String> columns = new ArrayList<>();
        for (String each : RANDOM_VALUES) {
            String type = each.substring(0, each.indexOf(": "));
            String value = "CAST(" + each.substring(type.length() + 2) + " AS " + type + ")";
            String other = value.replaceAll("\\b([AB])\\b", "(N.$1 / 3)");
            columns.add(value);
            if (!type.endsWith("LOB")) {
                columns.add("ARRAY[" + value + ", NULL, " + other + "]");
                columns.add("ARRAY[ARRAY[" + value + "], ARRAY[" + other + "], NULL]");
            }
            // H2 cannot create a column for a row with an array of intervals.
            if (!type.endsWith("LOB") && !type.startsWith("INTERVAL")) {
                columns.add("ROW(" + value + ", ARRAY[" + other + "])");
            }
        }
        columns.add("ARRAY[ROW(A, 'x'), ROW(NULL, '1'), NULL]");
        String numbers = Stream.generate(
                        () -> "(" + (random.nextLong() >> random.nextInt(60)) + ", " + random.nextInt() + ")")
                .limit(20)
                .collect(Collectors.joining(", "));
        execute(IntStream.range(0, columns.size())
                .mapToObj(i -> columns.get(i) + " c" + i)
                .collect(Collectors.joining(
                        ", ", "CREATE TABLE t AS SELECT ", " FROM (VALUES " + numbers + ") n(a, b)")));
        assertRoundTrip(extension, extension + ", seed " + seed);
        // Times with different offsets may be equal, but their texts are not.
        assertEquals(rows("SELECT * FROM t"), rows("SELECT * FROM copy"), "seed " + seed);
    }

    @Test
    void importReadsBackRandomTexts() throws Exception {
        long seed = Long.getLong("flotilla.seed", 1);
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        List<String> parts =
                List.of(",", ";", "|", "\t", "\"", "'", "\n", "\r", " ", "=", "-", "@", "\\N", "1", "é", "😀");
        int columns = 1 + random.nextInt(3);
        execute(IntStream.range(0, columns)
                .mapToObj(i -> "c" + i + " VARCHAR")
                .collect(Collectors.joining(", ", "CREATE TABLE t (", ")")));
        try (PreparedStatement insert =
                database.prepareStatement("INSERT INTO t VALUES (?" + ", ?".repeat(columns - 1) + ")")) {
            for (int row = 0; row < 300; row++) {
                for (int i = 1; i <= columns; i++) {
                    String text = random.ints(random.nextInt(5), 0, parts.size())
                            .mapToObj(parts::get)
                            .collect(Collectors.joining());
                    insert.setString(i, random.nextInt(4) == 0 ? null : text);
                }
                insert.addBatch();
            }
            insert.executeBatch();
        }
        for (String extension : List.of("csv", "tsv", "jsonl")) {
            assertRoundTrip(extension, extension + ", seed " + seed);
        }
    }

    @Test
    void exportKeepsFormulasAsText() throws Exception {
        Path file = directory.resolve("out.csv");
        String query = "SELECT '=1+1' AS \"@a\", -1 AS b, '' AS c, NULL AS d";
        succeeds("export", file, "--query", query);
        assertEquals("\"'@a\",B,C,D\n\"'=1+1\",-1,\"\",\n", Files.readString(file));
        succeeds("export", file, "--query", query, "--verbatim", "--overwrite");
        assertEquals("@a,B,C,D\n=1+1,-1,\"\",\n", Files.readString(file));
    }

    @Test
    void failedExportKeepsTheOldFile() throws Exception {
        Path file = file("out.csv", "old");
        assertContains(run("export", file, "--query", "SELECT 1").err(), "add --overwrite");
        assertEquals(
                1,
                run("export", file, "--overwrite", "--query", "SELECT 1 / (5 - x) FROM SYSTEM_RANGE(1, 9)")
                        .code());
        assertEquals("old", Files.readString(file));
        try (Stream<Path> files = Files.list(directory)) {
            assertEquals(List.of(file), files.toList());
        }
    }

    @Test
    void tableWithoutRowsAndItsSynonymHaveAllColumns() throws Exception {
        execute("CREATE TABLE t (id INT, tenant VARCHAR INVISIBLE, gone INT); ALTER TABLE t DROP COLUMN gone;"
                + " CREATE SYNONYM other FOR t");
        succeeds("export", directory.resolve("other.csv"));
        assertEquals("ID,TENANT\n", Files.readString(directory.resolve("other.csv")));
        for (String name : List.of("t.csv", "t.jsonl")) {
            succeeds("export", directory.resolve(name));
            succeeds("import", directory.resolve(name));
        }
    }

    @Test
    void jsonNullIsNotWrittenAsNullUnlessTheUserAcceptsIt() throws Exception {
        execute("CREATE TABLE t (j JSON); INSERT INTO t VALUES JSON 'null', NULL");
        Path file = directory.resolve("t.jsonl");
        assertContains(run("export", file).err(), "use CSV, or add --accept-losses");
        succeeds("export", file, "--accept-losses");
        assertRoundTrip("csv", "csv");
    }
}
