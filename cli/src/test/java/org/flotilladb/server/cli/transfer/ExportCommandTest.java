package org.flotilladb.server.cli.transfer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.PreparedStatement;
import java.sql.SQLException;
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
}
