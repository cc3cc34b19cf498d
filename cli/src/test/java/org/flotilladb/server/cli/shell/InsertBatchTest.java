package org.flotilladb.server.cli.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.Reader;
import java.io.StringReader;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.h2.api.Trigger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

public class InsertBatchTest {
    private static final String URL = "jdbc:flotilla:mem:insert-batch";
    private static final String INSERT = "INSERT INTO t (v) VALUES (1);\n";

    private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
    private Connection connection;
    private int commitCount;
    /** The SQLState with which each commit fails, or null. */
    private String commitFailure;

    /** A trigger without an effect. */
    public static final class IdleTrigger implements Trigger {
        @Override
        public void fire(Connection connection, Object[] oldRow, Object[] newRow) {}
    }

    @BeforeEach
    void createTable() throws Exception {
        connection = DriverManager.getConnection(URL);
        assertTrue(run("CREATE TABLE t (id INT GENERATED ALWAYS AS IDENTITY, v INT NOT NULL)"));
    }

    @AfterEach
    void dropTable() throws Exception {
        assertTrue(run("DROP TABLE t"));
        connection.close();
    }

    @Test
    void consecutiveInsertsShareTransactionsOfLimitedSize() throws Exception {
        assertTrue(run(INSERT.repeat(1010)));
        assertEquals(2, commitCount);
        assertEquals("1010 1010", committedCountAndLastId());
    }

    @Test
    void failedInsertNamesItsLineAndKeepsEarlierRows() throws Exception {
        assertFalse(run(INSERT.repeat(5) + "INSERT INTO t (v) VALUES (2), (NULL);\n" + INSERT.repeat(5)));
        assertEquals("Error: x.sql, line 6: NULL not allowed for column \"V\" [23502]\n", printed.toString(UTF_8));
        assertEquals("5 5", committedCountAndLastId());
        assertTrue(connection.getAutoCommit());
    }

    @Test
    void transactionOfScriptIsNotCommitted() throws Exception {
        assertTrue(run("BEGIN;" + INSERT.repeat(10) + "ROLLBACK;"));
        assertEquals("0 0", committedCountAndLastId());
    }

    @Test
    void insertsRunOneByOneInDatabaseWithTrigger() throws Exception {
        String trigger = "CREATE TRIGGER x AFTER INSERT ON t FOR EACH ROW CALL '" + IdleTrigger.class.getName() + "';";
        assertTrue(run(trigger + INSERT.repeat(10)), printed.toString(UTF_8));
        assertEquals(0, commitCount);
    }

    @Test
    void batchRunsAgainAfterConflictButNotAfterUnknownOutcome() throws Exception {
        commitFailure = "40001";
        assertTrue(run(INSERT.repeat(5)));
        assertTrue(committedCountAndLastId().startsWith("5 "));
        commitFailure = "08007";
        assertFalse(run(INSERT.repeat(5)));
        assertEquals("Error: x.sql, lines 1 to 5: commit failed [08007]\n", printed.toString(UTF_8));
        assertTrue(committedCountAndLastId().startsWith("5 "));
    }

    @Test
    void batchCommitsBeforeShellWaitsForInput() throws Exception {
        List<String> seenWhileWaiting = new ArrayList<>();
        String sent = INSERT.repeat(5) + "-- more follows";
        Reader pipe = new StringReader(sent) {
            private int position;

            @Override
            public boolean ready() {
                return position < sent.length();
            }

            @Override
            public int read() throws IOException {
                if (position++ == sent.length()) {
                    seenWhileWaiting.add(committedCountAndLastId());
                }
                return super.read();
            }
        };
        assertTrue(run(pipe));
        assertEquals(List.of("5 5"), seenWhileWaiting);
    }

    @Test
    void batchAcceptsOnlyInsertsOfLiterals() {
        assertTrue(
                InsertBatch.accepts("/* a */ insert into \"t(\" (a) values (1e5, 'f(x)', X'00', DATE '2024-01-01')"));
        assertFalse(InsertBatch.accepts("INSERT INTO t VALUES (NOW())"));
        assertFalse(InsertBatch.accepts("INSERT INTO t VALUES (\"f\"())"));
        assertFalse(InsertBatch.accepts("INSERT INTO t SELECT 1"));
        assertFalse(InsertBatch.accepts("INSERT INTO t VALUES (1) ON CONFLICT DO NOTHING"));
    }

    private boolean run(String script) throws IOException {
        return run(new StringReader(script));
    }

    private boolean run(Reader script) throws IOException {
        Connection counting = (Connection) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("commit")) {
                        commitCount++;
                        if (commitFailure != null) {
                            connection.rollback();
                            throw new SQLException("commit failed", commitFailure);
                        }
                    }
                    return method.invoke(connection, arguments);
                });
        PrintStream out = new PrintStream(printed, true, UTF_8);
        return ShellFixture.session(counting, out, out, null).runScript(script, "x.sql");
    }

    private static String committedCountAndLastId() throws IOException {
        try (Connection other = DriverManager.getConnection(URL);
                Statement statement = other.createStatement();
                ResultSet result = statement.executeQuery("SELECT COUNT(*), MAX(id) FROM t")) {
            result.next();
            return result.getInt(1) + " " + result.getInt(2);
        } catch (SQLException e) {
            throw new IOException(e);
        }
    }
}
