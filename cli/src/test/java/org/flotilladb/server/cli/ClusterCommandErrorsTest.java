package org.flotilladb.server.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Errors of the command {@code cluster}. All tests use one database with four Stores and do not change it. */
class ClusterCommandErrorsTest {
    private static final String URL = "jdbc:flotilla:mem:cluster-refusals;NODES=4";
    private static Connection open;

    @BeforeAll
    static void open() throws SQLException {
        open = DriverManager.getConnection(URL);
    }

    @AfterAll
    static void close() throws SQLException {
        open.close();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "1 | cancel 12345678 | operator 12345678 is not running",
                "1 | drain nowhere | There is no Store 'nowhere'",
                "1 | gone memory:1 | If it is lost, repeat this in",
                "1 | set replicas many | replicas is a whole number, not 'many'.",
                "1 | set replicas 10 | Replicas must be 1 to 9, not 10.",
                "1 | set colour red | There is no placement setting 'colour'; there are allow_java, balance,",
                "1 | set balance maybe | balance is true or false, not 'maybe'.",
                "1 | transfer-leader 4711 memory:1 | There is no Region 4711.",
                "1 | move-peer 1 memory:1 memory:1 | must have a peer on Store",
                "1 | check 4711 | There is no Region 4711",
                "1 | merge 1 4711 | There is no Region 4711",
                "1 | merge 4711 1 | There is no Region 4711",
                "1 | merge 1 1 | are not adjacent",
                "2 | merge 1 | TARGET",
                "1 | split 4711 7a | There is no Region 4711",
                "1 | split 1 xyz | 'xyz' is not a valid key",
                "2 | split one 7a | 'one'",
                "2 | sail | there is no command 'sail'",
                "2 | drain | STORE",
            })
    void invalidCommandPrintsOneMessage(int code, String command, String words) {
        CapturedMain run = CapturedMain.run(("cluster " + URL + " " + command).split(" "));
        assertEquals(code, run.code(), run.out() + run.err());
        assertEquals("", run.out());
        assertTrue(run.err().startsWith("flotilla: "), run.err());
        assertEquals(1, run.err().lines().count(), run.err());
        assertTrue(run.err().contains(words), run.err());
    }
}
