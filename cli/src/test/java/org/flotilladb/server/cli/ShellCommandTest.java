package org.flotilladb.server.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ShellCommandTest {

    private static final String MEMORY = "jdbc:h2:mem:";

    @Test
    void shellRunsCommandsInOrder() {
        CapturedMain run = CapturedMain.run(
                "shell", MEMORY, "-c", "SELECT 1 AS a -- one", "-c", "SELECT 2 AS b;", "-c", "SELECT 3 AS c");
        assertEquals("A\n1\nB\n2\nC\n3\n", run.out());
    }

    @Test
    void shellPrintsHeaderTabsAndNull() {
        CapturedMain run =
                CapturedMain.run("shell", MEMORY, "-c", "SELECT 1 AS a, NULL AS b, 'é' AS c; SELECT X'00ff' AS d");
        assertEquals("A\tB\tC\n1\tNULL\té\nD\n00ff\n", run.out());
        assertEquals("", run.err());
        assertEquals(0, run.code());
    }

    @Test
    void shellEscapesTabsAndLineBreaks() {
        CapturedMain run = CapturedMain.run("shell", MEMORY, "-c", "SELECT U&'a\\0009b\\000ac\\\\d' AS v");
        assertEquals("V\na\\tb\\nc\\\\d\n", run.out());
    }

    @Test
    void shellStopsStandardInputAtFirstError() {
        String script = """
                CREATE TABLE t (v VARCHAR);
                INSERT INTO t VALUES ('Łódź;'), -- two
                    ('b');
                SELECT * FROM t ORDER BY v;
                SELECT * FROM missing;
                SELECT 'never';
                """;
        CapturedMain run = CapturedMain.runWithInput(script, "shell", MEMORY);
        assertEquals("V\nb\nŁódź;\n", run.out());
        assertEquals("Error: standard input, line 5: Table \"MISSING\" not found [42S02]\n", run.err());
        assertEquals(1, run.code());
    }

    @Test
    void shellRunsAllStatementsOfFile(@TempDir Path folder) throws Exception {
        Path file = Files.writeString(folder.resolve("x.sql"), "SELECT 1 AS x;\n/* ; */ SELECT '$' AS y");
        CapturedMain run = CapturedMain.run("shell", MEMORY, "-f", file.toString());
        assertEquals("X\n1\nY\n$\n", run.out());
        assertEquals(0, run.code());
    }

    @Test
    void dashAsFileIsStandardInput() {
        assertEquals(
                new CapturedMain(0, "1\n2\n", ""),
                CapturedMain.runWithInput("SELECT 2", "shell", MEMORY, "-t", "-c", "SELECT 1", "-f", "-"));
    }

    @Test
    void shellAcceptsByteOrderMark(@TempDir Path folder) throws Exception {
        Path file = Files.writeString(folder.resolve("x.sql"), "\uFEFFSELECT 1 AS x;");
        assertEquals(
                "X\n1\n",
                CapturedMain.run("shell", MEMORY, "-f", file.toString()).out());
    }

    @Test
    void missingFileCreatesNoDatabase(@TempDir Path folder) {
        String url = "jdbc:flotilla:file:" + folder.resolve("db");
        CapturedMain absent = CapturedMain.run(
                "shell", url, "-f", folder.resolve("absent.sql").toString());
        assertEquals("flotilla: there is no file " + folder.resolve("absent.sql") + "\n", absent.err());
        CapturedMain directory = CapturedMain.run("shell", url, "-f", folder.toString());
        assertEquals("flotilla: " + folder + " is a directory; name one file\n", directory.err());
        assertFalse(Files.exists(folder.resolve("db")));
    }

    @Test
    void scriptThatForgetsItsCommitGetsAWarning() {
        String script = "CREATE TABLE t (id INT); SET AUTOCOMMIT OFF; INSERT INTO t VALUES 1;";
        assertEquals(
                new CapturedMain(
                        0, "", "Warning: the script has ended without COMMIT, so its last changes are rolled back\n"),
                CapturedMain.run("shell", "jdbc:flotilla:mem:", "-c", script));
        assertEquals(
                new CapturedMain(0, "ID\n1\n", ""),
                CapturedMain.run("shell", "jdbc:flotilla:mem:", "-c", script + "COMMIT; TABLE t"));
    }

    @Test
    void headerCanBeOmitted() {
        assertEquals(
                "1\t2\n1,2\nA,B\n1,2\n",
                CapturedMain.run("shell", MEMORY, "-t", "-c", "SELECT 1 a, 2 b;\n.mode csv\n\\g\n.headers on\n\\g")
                        .out());
    }

    @Test
    void continueOnErrorRunsTheRestAndFails() {
        String inserts = "INSERT INTO t VALUES 1; INSERT INTO t VALUES 1; INSERT INTO t VALUES 2;".repeat(2);
        CapturedMain run = CapturedMain.run(
                "shell",
                "jdbc:flotilla:mem:",
                "--continue-on-error",
                "-c",
                "CREATE TABLE t (id INT PRIMARY KEY)",
                "-c",
                inserts,
                "-c",
                "TABLE t");
        assertEquals("ID\n1\n2\n", run.out());
        assertEquals(4, run.err().lines().count());
        assertEquals(1, run.code());
    }

    @ParameterizedTest
    @ValueSource(strings = {"SELECT 1/0", "CREATE TABLE u (id INT)", "COMMIT", "SET AUTOCOMMIT TRUE", "\\c", "\\nope"})
    void singleTransactionKeepsAllChangesOrNone(String failure) throws Exception {
        String url = "jdbc:flotilla:mem:single-transaction";
        try (Connection connection = DriverManager.getConnection(url)) {
            connection.createStatement().execute("DROP ALL OBJECTS; CREATE TABLE t (id INT)");
            String inserts = "INSERT INTO t VALUES 1;".repeat(5);
            assertEquals(
                    1,
                    CapturedMain.run("shell", url, "-1", "-c", inserts, "-c", failure)
                            .code());
            assertEquals(0, CapturedMain.run("shell", url, "-1", "-c", inserts).code());
            assertEquals(
                    "N\n5\n",
                    CapturedMain.run("shell", url, "-c", "SELECT COUNT(*) n FROM t")
                            .out());
        }
    }

    @Test
    void contradictoryOptionsAreUsageErrors() {
        assertEquals(
                2,
                CapturedMain.run("shell", MEMORY, "-1", "--continue-on-error").code());
        assertEquals(
                2, CapturedMain.run("shell", MEMORY, "-1", "--dialect", "mysql").code());
        assertEquals(2, CapturedMain.run("shell", MEMORY, "--format", "xml").code());
    }

    @Test
    void variablesStayTextAndLeaveOtherColons() {
        CapturedMain run = CapturedMain.run(
                "shell",
                MEMORY,
                "--set",
                "v=a';\"b",
                "--set",
                "int=7",
                "-c",
                "SELECT :'v' AS :\"v\", ':v' s, :int::int n");
        assertEquals(new CapturedMain(0, "a';\"b\tS\tN\na';\"b\t:v\t7\n", ""), run);
    }

    @Test
    void fileThatIncludesItselfRunsOnce(@TempDir Path folder) throws Exception {
        Path file = folder.resolve("my script.sql");
        Files.writeString(file, "\uFEFF\\echo once\r\n-- again\r\n\\i " + file + "\r\n");
        String error = "Error: " + file + ", line 3: " + file + " includes itself, so it would never end\n";
        assertEquals(new CapturedMain(1, "once\n", error), CapturedMain.run("shell", MEMORY, "-f", file.toString()));
        assertEquals(new CapturedMain(1, "once\n", error), CapturedMain.run("shell", MEMORY, "-c", "\\i " + file));
    }

    @Test
    void completionScriptHasCommandsOptionsAndFormats() {
        String script = CapturedMain.run("completion").out();
        assertTrue(Stream.of("restore", "--single-transaction", "\"markdown\"", "ZSH_VERSION")
                .allMatch(script::contains));
    }

    @Test
    void emptyResultPrintsHeader() {
        assertEquals(
                "X\n",
                CapturedMain.run("shell", MEMORY, "-c", "SELECT 1 AS x WHERE FALSE")
                        .out());
    }
}
