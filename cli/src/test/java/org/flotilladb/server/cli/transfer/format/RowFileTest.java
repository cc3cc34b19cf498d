package org.flotilladb.server.cli.transfer.format;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.zip.GZIPOutputStream;
import org.flotilladb.server.cli.common.CliException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RowFileTest {
    @TempDir
    Path directory;

    private List<List<String>> read(String name, byte[] bytes) throws IOException {
        Path path = Files.write(directory.resolve(name), bytes);
        List<List<String>> rows = new ArrayList<>();
        try (SourceFile file = SourceFile.of(path.toString());
                RowSource in = new RowFile(file, new ReadOptions()).open()) {
            for (SourceRow row = in.next(); row != null; row = in.next()) {
                if (row.problem() != null) {
                    throw new CliException("line " + row.line() + ": " + row.problem());
                }
                rows.add(Arrays.asList(row.values()).subList(0, in.names().size()));
            }
            rows.add(0, in.names());
        }
        return rows;
    }

    private void assertRejected(String name, String bytes, String message) {
        String actual = assertThrows(CliException.class, () -> read(name, bytes.getBytes(StandardCharsets.ISO_8859_1)))
                .getMessage();
        assertTrue(actual.contains(message), actual);
    }

    private static <T> T any(Random random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    @Test
    void tableIsTheSameHoweverItWasSaved() throws IOException {
        long seed = Long.getLong("flotilla.seed", 1);
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        List<String> values = List.of("1", "2,5", "Größe", "a;b", "x|y", "say \"hi\"", "two\nlines", "5 €", "a b");
        for (int round = 0; round < 300; round++) {
            List<List<String>> table = new ArrayList<>();
            table.add(List.of("id", "name", "price", "day").subList(0, 2 + random.nextInt(3)));
            for (int rows = 1 + random.nextInt(6); rows > 0; rows--) {
                table.add(table.get(0).stream().map(name -> any(random, values)).toList());
            }
            String text = saved(table, random);
            assertEquals(table, read("t.csv", encoded(text, random)), "seed " + seed + ":\n" + text);
        }
    }

    private static String saved(List<List<String>> table, Random random) {
        String separator = any(random, List.of(",", ";", "\t", "|"));
        String lineEnd = any(random, List.of("\n", "\r\n", "\r"));
        String gap = separator + (random.nextInt(4) == 0 && !separator.equals("\t") ? " " : "");
        String padding = separator.repeat(table.get(0).size() - 1);
        boolean quotesAll = random.nextBoolean();
        List<String> lines = new ArrayList<>(any(
                random,
                List.of(
                        List.of(),
                        List.of("sep=" + separator),
                        List.of("Report", ""),
                        List.of("Report" + padding, padding))));
        for (List<String> row : table) {
            lines.add(row.stream()
                    .map(value -> quotesAll || value.contains(separator) || value.matches("(?s).*[\"\n].*")
                            ? '"' + value.replace("\"", "\"\"") + '"'
                            : value)
                    .collect(Collectors.joining(gap)));
            if (random.nextInt(5) == 0) {
                lines.add(any(random, List.of("", "  ", padding)));
            }
        }
        return String.join(lineEnd, lines) + any(random, List.of("", lineEnd));
    }

    private static byte[] encoded(String text, Random random) throws IOException {
        String charset = any(random, List.of("UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE"));
        byte[] bytes = (charset.equals("UTF-8") && random.nextBoolean() ? text : '\ufeff' + text).getBytes(charset);
        if (random.nextInt(4) > 0) {
            return bytes;
        }
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(compressed)) {
            out.write(bytes);
        }
        return compressed.toByteArray();
    }

    @Test
    void rowWithARemarkIsNotTakenAsTheHeader() {
        for (String rows : List.of("a,,late\nb,,\n", "a,late,paid\nb,,\n", ",,\na,,late\nb,,\n", "a,,late\nb,,ill\n")) {
            assertRejected("t.csv", "name,,\n" + rows, "add --skip 0");
        }
    }

    @Test
    void valueMayEndWithCarriageReturn() throws IOException {
        assertEquals(
                List.of(List.of("a", "b"), List.of("1", "x\r"), List.of("2", "y")),
                read("t.csv", "a,b\n1,\"x\r\"\n2,y\n".getBytes(StandardCharsets.UTF_8)));
    }

    @Test
    void jsonIsTheSameInLinesAndInAnArray() throws IOException {
        for (String text : List.of("{\"a\":1}\r\r{\"a\":2}", "[{\"a\":1},\n{\"a\":2}]", "{\n\"a\":1}\n{\n\"a\":2}")) {
            assertEquals(
                    List.of(List.of("a"), List.of("1"), List.of("2")),
                    read("t", text.getBytes(StandardCharsets.UTF_8)));
        }
    }

    @Test
    void messagesNameTheCauseAndTheLine() {
        assertRejected("t.csv", "a,b\n1,2\n3,\"x\n4,5\n", "line 3, field 2: the quote is never closed");
        assertRejected("t.csv", "a,b\n1,2\n3,\"x\"y\n", "line 3, field 2: text follows the closing quote");
        assertRejected("t.csv", "a,b\n1,2\n1,2\n3,4,5\n", "line 4: the row has 3 fields, but the header has 2");
        assertRejected("t.csv", "a,b\n1,2,3\n4,5,6\n\n7,8,9\n", "line 2: the row has 3 fields");
        assertRejected("t.csv", " \n", "the file is empty");
        assertRejected("t.xlsx", "PK\3\4", "is cut off or damaged");
        assertRejected("t.parquet", "PAR1\u0015", "does not read or write Parquet");
        assertRejected("t.jsonl", "{\"a\":1,\"a\":2}", "the key 'a' occurs twice");
    }

    @Test
    void rowsBeyondTheLimitsAreRejected() {
        assertRejected("t.csv", "a\n\"" + "x".repeat(SourceRow.MAX_HEAP_CHARS + 1), "the quote is never closed");
        assertRejected("t.csv", "a,".repeat(SourceRow.MAX_COLUMNS + 1), "limit of 16384 columns");
    }
}
