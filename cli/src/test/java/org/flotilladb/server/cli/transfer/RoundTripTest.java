package org.flotilladb.server.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.flotilladb.server.cli.transfer.format.SourceRow;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The invariant: what the export of a table has written, the import reads back into a table of the same definition, value for value. */
class RoundTripTest extends TransferFixture {
    private static final List<String> FORMATS = List.of("csv", "tsv", "jsonl", "csv.gz");
    private static final List<String> TYPES =
            List.of("VARCHAR", "CLOB", "BLOB", "VARBINARY", "JSON", "VARCHAR ARRAY", "NUMERIC(9, 3)");
    private static final List<String> NAMES = List.of("a", "a b", "x;y", "1", "=", "ä\"");
    private static final List<String> PARTS = List.of(
            ",",
            ";",
            "|",
            "\t",
            "\"",
            "'",
            "'".repeat(99),
            "\n",
            "\r",
            " ",
            "=",
            "\\N",
            "1",
            "é",
            "😀",
            "\0",
            "a;b\n",
            "}");

    @Test
    void smallTablesComeBack() throws Exception {
        check(6, 2_000);
    }

    @Test
    @Tag("heavy")
    void tablesWithLongValuesComeBack() throws Exception {
        check(Integer.getInteger("flotilla.rounds", 8), SourceRow.MAX_HEAP_CHARS);
    }

    private void check(int rounds, int maxChars) throws Exception {
        long first = Long.getLong("flotilla.seed", 1);
        for (long seed = first; seed < first + rounds; seed++) {
            Random random = new Random(seed);
            List<String> types = random.ints(1 + random.nextInt(4), 0, TYPES.size())
                    .mapToObj(TYPES::get)
                    .toList();
            List<String> names = new ArrayList<>();
            List<String> definitions = new ArrayList<>();
            for (String type : types) {
                names.add('"' + (any(random, NAMES) + names.size()).replace("\"", "\"\"") + '"');
                definitions.add(names.getLast() + " " + type + (random.nextInt(3) == 0 ? " INVISIBLE" : ""));
            }
            String stored = String.join(", ", names);
            if (random.nextBoolean()) {
                definitions.add(
                        "g VARCHAR AS (CASE WHEN " + any(random, names) + " IS NULL THEN '1,5' ELSE '2,5' END)");
                names.add("g");
            }
            String definition = " (" + String.join(", ", definitions) + ");";
            execute("DROP ALL OBJECTS; CREATE TABLE t" + definition + "CREATE TABLE copy" + definition);
            fill(random, stored, types, maxChars);
            Path file = directory.resolve("t." + any(random, FORMATS));
            String context = "-Dflotilla.seed=" + seed + ", " + file.getFileName() + definition;
            assertEquals(0, run("export", file, "--overwrite").code(), context);
            assertEquals("", run("import", file, "--table", "copy").err(), context);
            assertTrue(contents("t", names, types).equals(contents("copy", names, types)), context);
        }
    }

    private void fill(Random random, String columns, List<String> types, int maxChars) throws SQLException {
        String values = types.stream()
                .map(type -> type.equals("JSON") ? "JSON_OBJECT('a': ?)" : "?")
                .collect(Collectors.joining(", "));
        try (PreparedStatement insert =
                database.prepareStatement("INSERT INTO t (" + columns + ") VALUES (" + values + ")")) {
            for (int rows = random.nextInt(5); rows > 0; rows--) {
                for (int i = 0; i < types.size(); i++) {
                    // Only large objects may exceed the size of a row.
                    String text = text(random, types.get(i).endsWith("LOB") ? 2 * maxChars : maxChars / 5);
                    insert.setObject(
                            i + 1,
                            switch (random.nextInt(6) == 0 ? "NULL" : types.get(i)) {
                                case "NULL" -> null;
                                case "BLOB", "VARBINARY" -> text.getBytes(UTF_8);
                                case "VARCHAR ARRAY" -> new String[] {text, null};
                                case "NUMERIC(9, 3)" -> random.nextInt(1000, 9999) / 1000.0;
                                default -> text;
                            });
                }
                insert.execute();
            }
        }
    }

    private static String text(Random random, int maxChars) {
        String part = random.ints(random.nextInt(6), 0, PARTS.size())
                .mapToObj(PARTS::get)
                .collect(Collectors.joining());
        return part.isEmpty() || random.nextInt(3) == 0
                ? part
                : part.repeat(1 + random.nextInt(maxChars) / part.length());
    }

    private static <T> T any(Random random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private List<String> contents(String table, List<String> names, List<String> types) throws SQLException {
        return rows(IntStream.range(0, names.size())
                .mapToObj(i -> i < types.size() && types.get(i).matches("BLOB|VARBINARY")
                        ? "RAWTOHEX(CAST(" + names.get(i) + " AS VARBINARY))"
                        : names.get(i) + " IS NULL, " + names.get(i))
                .collect(Collectors.joining(", ", "SELECT ", " FROM " + table + " ORDER BY _ROWID_")));
    }

    @Test
    @Tag("heavy")
    void longValueMakesANewColumnALargeObjectAndReachesTheFileOfErrors() throws Exception {
        String text = "=" + "x".repeat(SourceRow.MAX_HEAP_CHARS);
        Path file = file("t.csv", "id,v\n1,\"'" + text + "\"\n");
        assertContains(succeeds("import", file, "--primary-key", "id").out(), "CLOB");
        assertTrue(rows("SELECT v FROM t").equals(List.of(text)));
        Path errors = directory.resolve("errors.csv");
        assertEquals(3, run("import", file, "--errors", errors.toString()).code());
        assertTrue(Files.readString(errors).endsWith(",1,\"'" + text + "\"\n"));
    }
}
