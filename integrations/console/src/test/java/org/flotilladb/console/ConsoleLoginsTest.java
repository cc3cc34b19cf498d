package org.flotilladb.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The connections behind the page, and their limits. */
class ConsoleLoginsTest {
    private final ConsoleLogins logins =
            new ConsoleLogins((database, login) -> DriverManager.getConnection("jdbc:flotilla:mem:logins", login));

    @AfterEach
    void close() {
        logins.close();
    }

    @SuppressWarnings("unchecked")
    private static List<Map<String, Object>> run(ConsoleLogin login, String sql, boolean inTransaction)
            throws SQLException {
        return (List<Map<String, Object>>)
                login.editor("a").run(sql, inTransaction).get("results");
    }

    @Test
    void editorRunsStatementsUntilOneFails() throws SQLException {
        var results = run(logins.logIn("", "", ""), "SELECT ';', NULL, X'ff'; -- ;\n; SELECT 1 / 0; SELECT 3", false);
        assertEquals("[[;, null, ff]]", results.get(0).get("rows").toString());
        assertEquals("22012", results.get(1).get("state"));
        assertEquals(2, results.size());
    }

    @Test
    void missingDatabaseIsExplained() {
        try (ConsoleLogins toMissing = new ConsoleLogins(
                (database, login) -> DriverManager.getConnection("jdbc:flotilla:mem:missing;IFEXISTS=TRUE"))) {
            SQLException e = assertThrows(SQLException.class, () -> toMissing.logIn("missing", "", ""));
            assertTrue(e.getMessage().contains("./flotilla shell"), e.getMessage());
        }
    }

    @Test
    void editorLimitsRowsValuesAndResponses() throws SQLException {
        ConsoleLogin login = logins.logIn("", "", "");
        var results = run(
                login,
                "SELECT * FROM SYSTEM_RANGE(1, 1000000); SELECT CAST(REPEAT('x', 20000) AS CLOB) FROM SYSTEM_RANGE(1, 500)",
                false);
        assertEquals(EditorConnection.MAX_ROWS, ((List<?>) results.get(0).get("rows")).size());
        results.forEach(result -> assertEquals(true, result.get("hasMore")));
        assertEquals(true, results.get(1).get("hasCutValues"));
        assertTrue(
                JsonEncoder.of(results).length() < ResultReader.MAX_RESPONSE_CHARS + 2 * ResultReader.MAX_CELL_CHARS);
        assertThrows(
                RefusedRequest.class, () -> run(login, "SELECT 1;".repeat(EditorConnection.MAX_STATEMENTS + 1), false));
    }

    @Test
    void idleTransactionIsRolledBackAndItsRestDoesNotRun() throws SQLException {
        ConsoleLogin login = logins.logIn("", "", "");
        String begin = "CREATE TABLE t (id INT PRIMARY KEY); BEGIN; INSERT INTO t VALUES (1)";
        assertEquals(true, login.editor("a").run(begin, false).get("inTransaction"));
        logins.closeIdle(System.nanoTime() + 2 * ConsoleLogin.IDLE_EDITOR_NS);
        assertEquals(
                "08003", run(login, "INSERT INTO t VALUES (2)", true).get(0).get("state"));
        assertEquals(List.of(), run(login, "SELECT * FROM t", false).get(0).get("rows"));
    }

    @Test
    void viewsReconnectAfterTheirSessionIsEnded() throws SQLException {
        ConsoleLogin login = logins.logIn("", "", "");
        var ended =
                run(login, "SELECT FLOTILLA_TERMINATE(SESSION_ID) FROM FLOTILLA.SESSIONS WHERE NOT IS_CURRENT", false);
        assertEquals("[[TRUE]]", ended.get(0).get("rows").toString());
        assertEquals(1, ((List<?>) login.monitor().query("instances", "").get("rows")).size());
        assertEquals("", login.monitor().health().get("problem"));
    }

    @Test
    void loginsAndEditorsAreLimited() throws SQLException {
        ConsoleLogin first = logins.logIn("", "SA", "");
        for (int i = 0; i < ConsoleLogin.MAX_EDITORS; i++) {
            first.editor("tab" + i);
        }
        assertEquals(429, assertThrows(RefusedRequest.class, () -> first.editor("more")).status);
        for (int i = 1; i < ConsoleLogins.MAX_LOGINS; i++) {
            logins.logIn("", "SA", "");
        }
        ConsoleLogin last = logins.logIn("", "SA", "");
        assertThrows(RefusedRequest.class, () -> logins.find(first.key));
        assertSame(last, logins.find(last.key));
        logins.closeIdle(System.nanoTime() + 2 * ConsoleLogins.IDLE_LOGIN_NS);
        assertThrows(RefusedRequest.class, () -> logins.find(last.key));
    }

    @Test
    void nameOfDatabaseCannotAddSettingsToTheUrl() {
        for (String name : List.of("main;INIT=x", "main?init=x", "a/b")) {
            assertEquals(400, assertThrows(RefusedRequest.class, () -> logins.logIn(name, "", "")).status);
        }
    }
}
