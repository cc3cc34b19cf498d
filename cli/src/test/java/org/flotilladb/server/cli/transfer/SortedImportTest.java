package org.flotilladb.server.cli.transfer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.flotilladb.base.Optimization;
import org.flotilladb.engine.DatabaseJobs;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.OwnedJob;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.server.cli.CapturedMain;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An import that encodes its rows itself has the rows, the messages and the error file of one that uses INSERT. */
class SortedImportTest extends TransferFixture {
    private static final JobInserts.Insert INSERT = JobInserts.Insert.of("INSERT INTO t (id, n)", 2);

    /** @param texts the last one is not accepted, by the import or by the table */
    private record Type(String sql, List<String> texts) {}

    private static final List<Type> TYPES = List.of(
            new Type("TINYINT", List.of("-128", "0", "12.0", "128")),
            new Type("INT", List.of("7", "-2147483648", "x")),
            new Type("NUMERIC(6, 2)", List.of("1.5", "-9999.99", "0", "1.230", "1.234")),
            new Type("DECFLOAT(9)", List.of("1.50", "NaN", "-1e300", "1.2345678901")),
            new Type("REAL", List.of("0.1", "-0", "-inf", "1e60")),
            new Type("DOUBLE", List.of("0.1", "NaN", "1e-300", "x")),
            new Type("BOOLEAN", List.of("true", "off", "maybe")),
            new Type("CHAR(3)", List.of("a", "\"b \"", "\"\"", "abcd")),
            new Type("VARCHAR(5)", List.of("ä😀", "\"a,\nb\"", "\"\"", "abcdef")),
            new Type("VARCHAR_IGNORECASE(5)", List.of("Ab", "abcdef")),
            new Type("BINARY(2)", List.of("01", "0102", "010203")),
            new Type("VARBINARY(2)", List.of("ff", "010203")),
            new Type("DATE", List.of("2024-02-29", "20240131", "2023-02-29")),
            new Type("TIME(3)", List.of("13:45:00.5", "25:00:00")),
            new Type("TIME WITH TIME ZONE", List.of("13:45:00+02", "13:45:00", "x")),
            new Type("TIMESTAMP(0)", List.of("2024-03-31 02:30:00", "2024-01-31", "2024-01-31 00:00:00.5")),
            new Type("TIMESTAMP WITH TIME ZONE", List.of("2024-03-31 02:30:00", "2024-01-31T10:00:00+05:30", "x")),
            new Type("INTERVAL DAY", List.of("3", "x")),
            new Type("UUID", List.of("0190a6f2-7c3b-7def-8000-00000000002a", "x")),
            new Type("ENUM('new', 'paid')", List.of("new", "PAID", "lost")),
            new Type("JSON", List.of("\"{ \"\"a\"\": [1, 2.0] }\"", "null", "{")),
            new Type("INT ARRAY[2]", List.of("\"[1, 2]\"", "\"[1, 2, 3]\"")),
            new Type("CLOB(3)", List.of("a", "abcd")));

    private final long seed = Long.getLong("flotilla.seed", 1);
    private final Random random = new Random(seed);
    private String order = "_ROWID_";

    @AfterEach
    void restoreDefaults() throws SQLException {
        Optimization.SORTED_RUNS.setOff(false);
        ShortcutProbe.uninstall();
        execute("SET MODE REGULAR");
    }

    private static void sortSmallFiles() {
        new ShortcutProbe() {
            @Override
            protected int maxRows() {
                return 10;
            }
        }.install();
    }

    private <T> T anyOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private void assertBothWaysAgree(String setUp, String csv, boolean collectsErrors) throws Exception {
        Path file = file("t.csv", csv);
        assertEquals(
                outcome(true, setUp, file, collectsErrors),
                outcome(false, setUp, file, collectsErrors),
                "seed " + seed + ": " + setUp);
    }

    private List<String> outcome(boolean byInsert, String setUp, Path file, boolean collectsErrors)
            throws IOException, SQLException {
        Path errors = directory.resolve("errors.csv");
        Files.deleteIfExists(errors);
        execute("DROP ALL OBJECTS; " + setUp);
        Optimization.SORTED_RUNS.setOff(byInsert);
        CapturedMain result = collectsErrors
                ? run("import", file, "--restart", "--errors", errors.toString())
                : run("import", file, "--restart");
        List<String> outcome = new ArrayList<>(List.of(result.code() + " " + result.err()));
        outcome.add(Files.exists(errors) ? Files.readString(errors) : "");
        outcome.addAll(rows("SELECT * FROM t ORDER BY " + order));
        assertIndexesAreRight();
        return outcome;
    }

    private void assertIndexesAreRight() throws SQLException {
        assertContains(String.join("\n", rows("SELECT * FROM FLOTILLA_CHECK()")), "no differences");
    }

    @Test
    void generatedTablesGetTheRowsAndErrorsOfInsert() throws Exception {
        for (int round = 0; round < Integer.getInteger("flotilla.runs", 40); round++) {
            List<Type> types = List.of(TYPES.get(round % TYPES.size()), anyOf(TYPES));
            String setUp = "CREATE TABLE t (id "
                    + anyOf(List.of("INT", "BIGINT PRIMARY KEY", "INT GENERATED ALWAYS AS IDENTITY PRIMARY KEY"))
                    + ", dropped INT, a " + types.get(0).sql + anyOf(List.of("", " NOT NULL"))
                    + ", omitted " + anyOf(List.of("INT", "NUMERIC(3, 1) DEFAULT 7 NOT NULL", "INT DEFAULT 3 + 4"))
                    + ", b " + types.get(1).sql + ");"
                    + anyOf(List.of("", "ALTER TABLE t DROP COLUMN dropped;"))
                    + anyOf(List.of(
                            "",
                            "",
                            "CREATE INDEX ON t (omitted);",
                            "CREATE UNIQUE INDEX ON t (id, omitted);",
                            "CREATE INDEX ON t (id DESC, omitted);"));
            boolean hasFaults = random.nextInt(3) == 0;
            StringBuilder csv = new StringBuilder("id,a,b\n");
            for (int id = -2; id < 9; id++) {
                csv.append(hasFaults && random.nextInt(20) == 0 ? 1 : id);
                for (Type type : types) {
                    List<String> texts = type.texts.subList(0, type.texts.size() - (hasFaults ? 0 : 1));
                    csv.append(',').append(random.nextInt(30) == 0 ? "" : anyOf(texts));
                }
                csv.append('\n');
            }
            assertBothWaysAgree(setUp, csv.toString(), random.nextBoolean());
        }
    }

    @Test
    void generatedFilesInAnotherOrderGetTheRowsAndErrorsOfInsert() throws Exception {
        sortSmallFiles();
        for (int round = 0; round < Integer.getInteger("flotilla.runs", 24); round++) {
            Type type = TYPES.get(round % TYPES.size());
            List<String> ids = IntStream.range(-5, 15).mapToObj(String::valueOf).collect(Collectors.toList());
            ids.add(anyOf(List.of("+20", "9223372036854775807", "-9223372036854775808", "20.0", "007", "x", "")));
            Collections.shuffle(ids, random);
            String csv = ids.stream()
                    .map(id -> anyOf(type.texts.subList(0, type.texts.size() - 1)) + "," + id + "\n")
                    .collect(Collectors.joining("", "a,id\n", ""));
            assertBothWaysAgree("CREATE TABLE t (id BIGINT PRIMARY KEY, a " + type.sql + ")", csv, true);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ffffffff-0000-0000-0000-000000000000",
                "FFFFFFFF-0000-0000-8000-00000000000A",
                "00000001-0000-0000-0000-000000000001",
                "00000001000000000000000000000001",
                "1-0-0-0-1",
                ""
            })
    void uuidsInAnotherOrderGetTheRowsAndErrorsOfInsert(String odd) throws Exception {
        sortSmallFiles();
        order = "id";
        String csv = Stream.concat(
                        Stream.generate(() -> new UUID(random.nextLong(), random.nextLong()))
                                .limit(20),
                        Stream.of(new UUID(1L << 32, 1)))
                .map(id -> id + ",1\n")
                .collect(Collectors.joining("", "id,n\n" + odd + ",0\n", ""));
        assertBothWaysAgree("CREATE TABLE t (id UUID PRIMARY KEY, n INT)", csv, true);
    }

    @Test
    void fileIsSortedByItsUuids() throws Exception {
        sortSmallFiles();
        execute("CREATE TABLE t (id UUID PRIMARY KEY)");
        String csv = Stream.generate(() -> new UUID(random.nextLong(), random.nextLong()) + "\n")
                .limit(6000)
                .collect(Collectors.joining("", "id\n", ""));

        succeeds("import", file("t.csv", csv));

        assertEquals(rows("SELECT id FROM t ORDER BY id"), rows("SELECT id FROM t ORDER BY _ROWID_"));
        assertEquals(List.of("6000"), rows("SELECT COUNT(*) FROM t"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "CREATE TABLE t (id INT DEFAULT 1 PRIMARY KEY, n INT)",
                "CREATE TABLE t (id INT DEFAULT 1 UNIQUE, n INT)"
            })
    void constantKeyIsADuplicate(String setUp) throws Exception {
        assertBothWaysAgree(setUp, "n\n1\n2\n", true);
        assertEquals(List.of("1|1"), rows("SELECT * FROM t"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"ä\"", "null", "\"\\ud800\"", "{\"a\": [1]}", "1.50"})
    void valuesOfJsonKeepTheirKindsInAnotherOrder(String value) throws Exception {
        sortSmallFiles();
        Path file = file(
                "t.jsonl",
                IntStream.range(0, 20)
                        .mapToObj(i -> "{\"id\": %d%s}\n"
                                .formatted(20 - i, i < 3 ? "" : ", \"j\": %1$s, \"s\": %1$s".formatted(value)))
                        .collect(Collectors.joining()));
        String setUp = "CREATE TABLE t (id INT PRIMARY KEY, j JSON, s VARCHAR)";
        assertEquals(outcome(true, setUp, file, false), outcome(false, setUp, file, false));
    }

    @Test
    void fileInAnotherOrderNeedsNoRightToRead() throws Exception {
        sortSmallFiles();
        execute("CREATE TABLE t (id INT PRIMARY KEY); CREATE USER ann PASSWORD 'a'; GRANT INSERT ON t TO ann");
        url += ";USER=ann;PASSWORD=a";
        succeeds(
                "import",
                file(
                        "t.csv",
                        IntStream.range(0, 20).mapToObj(i -> -i + "\n").collect(Collectors.joining("", "id\n", ""))));
        assertEquals(List.of("20"), rows("SELECT COUNT(*) FROM t"));
    }

    @Test
    void fileInAnotherOrderIsSortedAndContinuesAfterACorrection() throws Exception {
        int count = 60_000;
        execute("CREATE TABLE t (id INT PRIMARY KEY, n INT, note VARCHAR)");
        String csv = IntStream.range(0, count)
                .map(i -> (int) (i * 7919L % count))
                .mapToObj(id -> id + "," + (id == 55_000 ? "wrong" : id) + "," + "x".repeat(60) + "\n")
                .collect(Collectors.joining("", "id,n,note\n", ""));
        long line = csv.substring(0, csv.indexOf("wrong")).lines().count();
        importFails(file("t.csv", csv), "line " + line + ", column N");
        assertEquals(List.of("TRUE"), rows("SELECT COUNT(*) = MAX(id) + 1 AND COUNT(*) > 50000 FROM t"));
        importFails(file("t.csv", csv.replace("\n7919,7919,", "\n7919,1,")), "these rows of the file have changed");
        Path moved = file("moved.csv", csv.replace("wrong", "55000"));
        assertContains(succeeds("import", moved, "--table", "t").out(), "Continuing job");
        assertEquals(List.of(String.valueOf(count)), rows("SELECT COUNT(*) FROM t WHERE id = n"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"Oracle", "MySQL"})
    void modesKeepTheirConversions(String mode) throws Exception {
        assertBothWaysAgree(
                "SET MODE " + mode
                        + "; CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, a VARCHAR, b CHAR(3))"
                                .replace(" AUTO_INCREMENT", mode.equals("MySQL") ? " AUTO_INCREMENT" : ""),
                "id,a,b\n1,\"\",\"a \"\n5,b,\"\"\n",
                false);
    }

    @Test
    void runsAndInsertsTakeTurnsInALargeFile() throws Exception {
        String text = "x".repeat(3000);
        IntFunction<String> line = i -> switch (i) {
            case 300 -> "300,not a number,\n";
            case 2000 -> "1999,1,duplicate\n";
            case 5500 -> "5500,,null\n";
            default -> i + "," + i + "," + text + "\n";
        };
        assertBothWaysAgree(
                "CREATE TABLE t (id INT PRIMARY KEY, n INT NOT NULL, note VARCHAR); INSERT INTO t VALUES (3000, 0, 'there')",
                IntStream.range(0, 7000).mapToObj(line).collect(Collectors.joining("", "id,n,note\n", "")),
                true);
        assertEquals(List.of("6997"), rows("SELECT COUNT(*) FROM t"));
    }

    @Test
    void largeFirstRowSaysNothingAboutTheOthers() throws Exception {
        assertBothWaysAgree(
                "CREATE TABLE t (id INT PRIMARY KEY, note VARCHAR)",
                IntStream.range(1, 9000)
                        .mapToObj(id -> id + ",a\n")
                        .collect(Collectors.joining("", "id,note\n0," + "x".repeat(1_500_000) + "\n", "")),
                false);
    }

    @Test
    void dumpKeepsItsRowsInRunsAndBesideThem() throws Exception {
        int count = 3 * 4000;
        String rows = IntStream.range(0, count)
                .mapToObj(i -> i + "\t2024-01-31 10:00:00\t" + (i % 7 == 0 ? "\\N" : "1.50") + "\n")
                .collect(Collectors.joining());
        String table = "CREATE TABLE %1$s (id integer PRIMARY KEY, at timestamp, n numeric(4, 2));\n%2$s"
                + "COPY %1$s (id, at, n) FROM stdin;\n" + rows + "\\.\n";
        Path dump = file(
                "dump.sql",
                table.formatted("unused", "")
                        + table.formatted("used", "INSERT INTO used VALUES (5000, NULL, 1);\n")
                                .replace("\n5000\t2024", "\n-1\t2024"));
        CapturedMain result = CapturedMain.run("shell", url, "--dialect", "postgresql", "-f", dump.toString());
        assertEquals(0, result.code(), result.toString());
        String summary = "SELECT COUNT(*), COUNT(DISTINCT at), SUM(n) FROM ";
        assertEquals(List.of("12000|1|15427.50"), rows(summary + "unused"));
        assertEquals(List.of("12001|1|15428.50"), rows(summary + "used"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "CREATE INDEX ON t (n)",
                "ALTER TABLE t ADD UNIQUE (n)",
                "ALTER TABLE t ADD CHECK (n > 0)",
                "ALTER TABLE t ADD FOREIGN KEY (id) REFERENCES p",
                "ALTER TABLE t ADD COLUMN twice INT AS (2 * n)",
                "ALTER TABLE t ADD COLUMN drawn DOUBLE DEFAULT RAND()",
                "CREATE DOMAIN d INT CHECK (VALUE > 0); ALTER TABLE t ALTER COLUMN n SET DATA TYPE d",
                "ALTER TABLE t ALTER COLUMN n SET NOT NULL",
                "ALTER TABLE t ALTER COLUMN n SET DATA TYPE BIGINT",
                "ALTER TABLE t ADD COLUMN more INT DEFAULT 1",
                "ALTER TABLE t DROP PRIMARY KEY"
            })
    void encodedRowsAreRefusedAfterAChangeOfTheirTable(String change) throws Exception {
        execute("CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE t (id INT PRIMARY KEY, n INT);"
                + " CREATE TABLE child (t INT REFERENCES t)");
        JobInserts inserts = database.unwrap(JobInserts.class);
        JobInserts.Encoder encoder = inserts.encoder(INSERT);
        assertNotNull(encoder);
        assertNull(encoder.encode(new Object[] {null, 1L}));
        try (OwnedJob job = database.unwrap(DatabaseJobs.class).start(JobKind.IMPORT, "test")) {
            assertTrue(commitRun(encoder, job, 1L));
            assertFalse(commitRun(encoder, job, 1L));
            execute("INSERT INTO p VALUES (1); DROP TABLE child; " + change);
            assertFalse(commitRun(encoder, job, 2L));
            assertEquals(1, job.checkpoint()[0]);
            job.finish();
        }
        assertEquals(List.of("1|1"), rows("SELECT id, n FROM t"));
    }

    private boolean commitRun(JobInserts.Encoder encoder, OwnedJob job, Long id) throws SQLException {
        return database.unwrap(JobInserts.class)
                .commitRun(
                        INSERT, encoder, List.of(encoder.encode(new Object[] {id, id})), job, new byte[] {id.byteValue()
                        });
    }
}
