package org.flotilladb.server.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Scripts as people save and run them. The exit code 0 means that all of a script has run, and all its output is written. */
class ShellScriptsTest {
    private static final String URL = "jdbc:flotilla:mem:scripts";

    @TempDir
    private Path folder;

    private Connection keptOpen;

    @BeforeEach
    void open() throws SQLException {
        keptOpen = DriverManager.getConnection(URL);
        shell("-c", "CREATE TABLE t (a INT)");
    }

    @AfterEach
    void close() throws SQLException {
        keptOpen.close();
    }

    private static CapturedMain shell(String... options) {
        return CapturedMain.run(
                Stream.concat(Stream.of("shell", URL, "-t"), Stream.of(options)).toArray(String[]::new));
    }

    private String file(String name, byte[] bytes) throws IOException {
        Files.createDirectories(folder.resolve(name).getParent());
        return Files.write(folder.resolve(name), bytes).toString();
    }

    private String file(String name, String text) throws IOException {
        return file(name, text.getBytes(UTF_8));
    }

    private static byte[] gzip(byte[] bytes) throws IOException {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(compressed)) {
            out.write(bytes);
        }
        return compressed.toByteArray();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            /* the rows of import/*.csv */ | the comment
            SELECT 'it's';                 | the quote
            SELECT "a;                     | the quote
            SELECT $$ a;                   | the block
            """)
    void openEndIsAnErrorWithItsLine(String line, String what) throws IOException {
        String script =
                file("open.sql", "INSERT INTO t VALUES 1;\n-- it's fine\n" + line + "\nINSERT INTO t VALUES 2;\n");
        CapturedMain run = shell("-1", "-f", script, "-c", "SELECT '*/'");
        assertEquals(1, run.code());
        assertTrue(run.err().startsWith("Error: " + script + ": " + what + " that begins in line 3 is not"), run.err());
        assertEquals("0\n", shell("-c", "SELECT COUNT(*) FROM t").out());
    }

    @Test
    void scriptIsTheSameHoweverItWasSaved() throws IOException {
        for (String lineEnd : List.of("\n", "\r\n", "\r")) {
            String text = String.join(lineEnd, "-- Größe", "\\set n 7", "SELECT 'é', :n", "\\g", "", "SELECT nothing;");
            for (String encoding : List.of("UTF-8", "UTF-16", "x-UTF-16LE-BOM", "X-UTF-32LE-BOM")) {
                byte[] bytes = text.getBytes(Charset.forName(encoding));
                for (CapturedMain run : List.of(
                        shell("-f", file("plain.sql", bytes)),
                        CapturedMain.runWithInput(gzip(bytes), "shell", URL, "-t"))) {
                    assertEquals("é\t7\n", run.out(), run::toString);
                    assertTrue(run.err().contains(", line 6: Column"), run::toString);
                }
            }
        }
    }

    @Test
    void doubtfulOrDamagedBytesRunNothing() throws IOException {
        byte[] russian = "INSERT INTO t VALUES 1;\nSELECT 'Привет';".getBytes(Charset.forName("windows-1251"));
        String script = file("russian.sql", russian);
        assertTrue(shell("-f", script).err().contains("line 2 is not in UTF-8; name its encoding with --encoding"));
        assertEquals(2, shell("-c", "INSERT INTO t VALUES LENGTH('\ufffd')").code());
        byte[] whole = gzip("INSERT INTO t VALUES 1;".getBytes(UTF_8));
        String cut = file("cut.sql.gz", Arrays.copyOf(whole, whole.length - 4));
        assertTrue(shell("-c", "INSERT INTO t VALUES 1", "-f", cut).err().contains("is cut off or damaged"));
        assertEquals("0\n", shell("-c", "SELECT COUNT(*) FROM t").out());

        assertEquals(
                "Привет\n", shell("--encoding", "windows-1251", "-f", script).out());
        CapturedMain piped = CapturedMain.runWithInput("SELECT 'é';".getBytes(ISO_8859_1), "shell", URL);
        assertEquals(1, piped.code());
        assertTrue(piped.err().startsWith("flotilla: standard input: line 1 is not in UTF-8; name its"), piped.err());
    }

    @Test
    void filesAndCommandsRunInOrderUntilAnError() throws IOException {
        file("sub/part.sql", "SELECT 2");
        String all = file("sub/all.sql", "SELECT 1;\n\\ir part.sql\n");
        String wrong = file("wrong.sql", "SELECT nothing");
        assertEquals(
                "1\n2\n3\n",
                shell("-f", all, "-c", "SELECT 3", "-f", wrong, "-f", all).out());
        CapturedMain continued = shell("--continue-on-error", "-f", wrong, "-f", all);
        assertEquals("1\n2\n1", continued.out() + continued.code());
        assertEquals(new CapturedMain(0, "", ""), shell("-c", "\\q", "-f", all));
        String joined = file("joined.sql", "\ufeffSELECT 4;\n\ufeffSELECT 5;\n\\q\nSELECT 6;");
        assertEquals(new CapturedMain(0, "4\n5\n1\n2\n", ""), shell("-f", joined, "-f", all));
    }

    @Test
    void gxExpandsOneResultAndDfListsFunctions() {
        assertTrue(shell("-c", "SELECT 1 a \\gx\nSELECT 2 b").out().matches("(?s).*A \\| 1\n2\n"));
        assertEquals(
                "PUBLIC\tREVERSED\tfunction\tINTEGER\tINTEGER\n",
                shell("-c", "CREATE ALIAS reversed FOR 'java.lang.Integer.reverse'", "-c", "\\df rev*")
                        .out());
    }

    @Test
    void reportOfCopyIsNoPartOfTheRows() throws IOException {
        String rows = file("t.csv", "a\n5\n");
        CapturedMain run =
                shell("-c", "\\copy t FROM '" + rows + "'", "-c", "\\copy t TO '" + rows + "2.csv'", "-c", "TABLE t");
        assertEquals("5\n", run.out());
        assertTrue(run.err().contains("Imported 1 row"), run.err());
    }

    @Test
    void failedOutputFailsEachCommandAndItsTransaction() {
        PrintStream before = System.out;
        for (String[] command : List.of(
                new String[] {"shell", URL, "-1", "-c", "INSERT INTO t VALUES 1; TABLE t"},
                new String[] {"status", URL},
                new String[] {"completion"})) {
            PrintStream full = new PrintStream(OutputStream.nullOutputStream(), true, UTF_8);
            full.close();
            ByteArrayOutputStream err = new ByteArrayOutputStream();
            System.setOut(full);
            try {
                assertEquals(1, Main.run(full, new PrintStream(err, true, UTF_8), command), command[0]);
            } finally {
                System.setOut(before);
            }
            assertTrue(err.toString(UTF_8).contains("the output is incomplete"), command[0]);
        }
        assertEquals("0\n", shell("-c", "SELECT COUNT(*) FROM t").out());
    }

    @Test
    void planNamesAFilterOnlyIfTheStoresHaveRunIt() {
        String plan = CapturedMain.run(
                        "shell",
                        "jdbc:flotilla:mem:;NODES=3",
                        "-c",
                        "CREATE TABLE t (id INT PRIMARY KEY, k INT) AS SELECT X, MOD(X, 10) FROM SYSTEM_RANGE(1, 1000);"
                                + " EXPLAIN ANALYZE SELECT * FROM t WHERE k = 1")
                .out();
        assertEquals(plan.contains("scanCount: 101 "), plan.contains("(filtered at the Stores)"), plan);
    }
}
