package org.flotilladb.server.cli.dump.syntax;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class DumpReaderTest {
    private static final int MAX_ROW_BYTES = 4096;
    private static final long SEED = Long.getLong("seed", 20_260_101);
    private static final List<String> PIECES = List.of(
            "'",
            "\"",
            "`",
            "\\",
            "\\N",
            "\\.",
            "\\u",
            "\n",
            "\r",
            "\t",
            ";",
            ",",
            "(",
            ")",
            "[",
            "]",
            "--",
            "/*",
            "*/",
            "/*!4",
            "$$",
            "$a$",
            "E'",
            "x'",
            "b'",
            "0x",
            "1e",
            ".",
            "é",
            "😀",
            " ",
            "::",
            "-",
            "#",
            "@",
            "=",
            "SET ",
            "INSERT INTO t VALUES (",
            "COPY t FROM stdin;\n",
            "DELIMITER ",
            "CREATE TRIGGER ",
            "BEGIN ",
            "END",
            "replace(",
            "unistr(",
            "char(",
            "NULL");

    @ParameterizedTest
    @EnumSource(DumpDialect.class)
    void readerReturnsRandomTextsUnchanged(DumpDialect dialect) throws IOException {
        Random random = new Random(SEED);
        for (int i = 0; i < 200; i++) {
            String text = randomText(random);
            String escaped = text.replace("\\", "\\\\").replace("\n", "\\n").replace("\r", "\\r");
            String literal = (dialect == DumpDialect.MYSQL ? escaped.replace("'", "\\'") : text.replace("'", "''"));
            assertEquals(List.of(text), values("INSERT INTO t VALUES ('" + literal + "');", dialect), "seed " + SEED);
            if (dialect == DumpDialect.POSTGRESQL) {
                String copy = "COPY t FROM stdin;\n" + escaped.replace("\t", "\\t") + "\n\\.\n";
                assertEquals(List.of(text), values(copy, dialect), "seed " + SEED);
            }
        }
    }

    @ParameterizedTest
    @EnumSource(DumpDialect.class)
    void readerReadsOrRejectsRandomInput(DumpDialect dialect) {
        Random random = new Random(SEED);
        for (int i = 0; i < 1000; i++) {
            String dump = randomText(random) + (random.nextBoolean() ? ");" : "");
            try {
                values(dump, dialect);
            } catch (DumpException e) {
                assertTrue(e.line() >= 1, "seed " + SEED + ": " + dump);
            } catch (IOException | RuntimeException e) {
                throw new AssertionError("seed " + SEED + ": " + dump, e);
            }
        }
    }

    @Test
    void readerDecodesEscapesOfEachDialect() throws IOException {
        assertEquals(
                List.of("A\né😀'", "a';$$", "a\\n"),
                values(
                        "INSERT INTO t VALUES (E'\\101\\n\\xc3\\xa9\\ud83d\\ude00\\'', $q$a';$$$q$, 'a\\n'::text);",
                        DumpDialect.POSTGRESQL));
        assertEquals(
                List.of("\0\032\\%", "a\"", "5", "b"),
                values("INSERT INTO t VALUES ('\\0\\Z\\%', \"a\\\"\", b'101', _binary 'b');", DumpDialect.MYSQL));
        assertEquals(
                List.of("a\r\n\\", "\n\\u000a", "10.5", "-Infinity"),
                values(
                        "INSERT INTO t VALUES (replace(replace('a\\r\\n\\','\\r',char(13)),'\\n',char(10)),"
                                + " unistr('\\u000a\\\\u000a'), 10.499999999999999999, -9.0e+999);",
                        DumpDialect.SQLITE));
    }

    @Test
    void readerUsesEncodingThatDumpNames() throws IOException {
        byte[] dump = "SET NAMES latin1; INSERT INTO t VALUES ('é\u0080');".getBytes(ISO_8859_1);
        assertEquals(List.of("é€"), values(dump, DumpDialect.MYSQL));
    }

    @Test
    void readerLimitsRowsButNotStatements() throws IOException {
        String rows = "INSERT INTO t VALUES " + "('row'),".repeat(20_000) + "('last');";
        assertEquals(20_001, values(rows, DumpDialect.MYSQL).size());
        String large = "\nINSERT INTO t VALUES ('" + "x".repeat(MAX_ROW_BYTES + 1) + "');";
        assertEquals(
                2,
                assertThrows(DumpException.class, () -> values(large, DumpDialect.MYSQL))
                        .line());
    }

    @Test
    void readerRejectsDumpThatIsCutOffAnywhere() {
        assertEachCutIsRejected(
                DumpDialect.POSTGRESQL,
                "-- PostgreSQL database dump\n",
                "COPY t FROM stdin;\n1\ta\n\\.\nSELECT 1;\n-- PostgreSQL database dump complete");
        assertEachCutIsRejected(
                DumpDialect.MYSQL,
                "-- MySQL dump 10.13\n",
                "/*!40101 SET NAMES utf8 */;\nINSERT INTO `t` VALUES (1,'a'),(2,'b');\n-- Dump completed");
        assertEachCutIsRejected(DumpDialect.SQLITE, "BEGIN TRANSACTION;\n", "INSERT INTO t VALUES(1,'a');\nCOMMIT;");
    }

    private static void assertEachCutIsRejected(DumpDialect dialect, String header, String rest) {
        for (int length = 0; length < rest.length(); length++) {
            String dump = header + rest.substring(0, length);
            DumpException e = assertThrows(DumpException.class, () -> values(dump, dialect), dump);
            assertTrue(e.getMessage().startsWith("the dump is cut off"), dump + ": " + e.getMessage());
        }
    }

    private static String randomText(Random random) {
        StringBuilder text = new StringBuilder();
        for (int count = random.nextInt(12); count > 0; count--) {
            text.append(PIECES.get(random.nextInt(PIECES.size())));
        }
        return text.toString();
    }

    private static List<String> values(String dump, DumpDialect dialect) throws IOException {
        return values(dump.getBytes(UTF_8), dialect);
    }

    private static List<String> values(byte[] dump, DumpDialect dialect) throws IOException {
        DumpReader reader = new DumpReader(new ByteArrayInputStream(dump), dialect, MAX_ROW_BYTES);
        List<String> values = new ArrayList<>();
        while (reader.next() != null) {
            for (List<DumpValue> row = reader.nextRow(); row != null; row = reader.nextRow()) {
                row.forEach(value -> values.add(value.text()));
            }
        }
        return values;
    }
}
