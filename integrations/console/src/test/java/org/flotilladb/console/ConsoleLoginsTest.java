package org.flotilladb.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The connections behind the page, and their limits. */
class ConsoleLoginsTest {
    private final ConsoleLogins logins =
            new ConsoleLogins((database, login) -> DriverManager.getConnection("jdbc:flotilla:mem:logins", login));

    private EditorState shown = new EditorState("", "", false);

    @AfterEach
    void close() {
        logins.close();
    }

    /** Like the page, which sends the state of the last answer. */
    @SuppressWarnings("unchecked")
    private List<Map<String, Object>> run(ConsoleLogin login, String sql) throws SQLException {
        Map<String, Object> answer = login.editor("a").run(sql, shown);
        shown = new EditorState(
                (String) answer.get("session"), (String) answer.get("schema"), (Boolean) answer.get("inTransaction"));
        return (List<Map<String, Object>>) answer.get("results");
    }

    private void waitUntilEditorsClose() {
        logins.closeIdle(System.nanoTime() + 2 * ConsoleLogin.IDLE_EDITOR_NS);
    }

    @Test
    void editorRunsStatementsUntilOneFails() throws SQLException {
        var results = run(logins.logIn("", "", ""), "SELECT ';', NULL, X'ff'; -- ;\n; SELECT 1 / 0; SELECT 3");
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
                "SELECT * FROM SYSTEM_RANGE(1, 1000000); SELECT CAST(REPEAT('x', 20000) AS CLOB) FROM SYSTEM_RANGE(1, 500)");
        assertEquals(EditorConnection.MAX_ROWS, ((List<?>) results.get(0).get("rows")).size());
        results.forEach(result -> assertEquals(true, result.get("hasMore")));
        assertEquals(true, results.get(1).get("hasCutValues"));
        assertTrue(
                JsonEncoder.of(results).length() < ResultReader.MAX_RESPONSE_CHARS + 2 * ResultReader.MAX_CELL_CHARS);
        assertThrows(RefusedRequest.class, () -> run(login, "SELECT 1;".repeat(EditorConnection.MAX_STATEMENTS + 1)));
    }

    @Test
    void idleTransactionIsRolledBackAndItsRestDoesNotRun() throws SQLException {
        ConsoleLogin login = logins.logIn("", "", "");
        String begin = "CREATE TABLE t (id INT PRIMARY KEY); BEGIN; INSERT INTO t VALUES (1)";
        run(login, begin);
        assertTrue(shown.inTransaction());
        waitUntilEditorsClose();
        assertEquals("08003", run(login, "INSERT INTO t VALUES (2)").get(0).get("state"));
        assertEquals(List.of(), run(login, "SELECT * FROM t").get(0).get("rows"));
    }

    @Test
    void nextConnectionContinuesInTheSchemaUnlessThatIsGone() throws SQLException {
        ConsoleLogin login = logins.logIn("", "", "");
        run(login, "CREATE TABLE t1 AS SELECT 1 n; CREATE SCHEMA test; SET SCHEMA test; CREATE TABLE t1 AS SELECT 2 n");
        waitUntilEditorsClose();
        assertEquals(1L, run(login, "DELETE FROM t1").get(0).get("count"));
        assertEquals("TEST", shown.schema());

        waitUntilEditorsClose();
        login.editor("other").run("DROP SCHEMA test CASCADE", new EditorState("", "", false));
        assertEquals("08003", run(login, "DELETE FROM t1").get(0).get("state"));
        assertEquals("[[1]]", run(login, "TABLE t1").get(0).get("rows").toString());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SET @most = 1",
                "SELECT @most := 1",
                "SET TIME ZONE '+05:00'",
                "SET AUTOCOMMIT FALSE",
                "SET SCHEMA_SEARCH_PATH INFORMATION_SCHEMA",
                "CREATE LOCAL TEMPORARY TABLE scratch (n INT)"
            })
    void nothingRunsOnceASettingOfTheConnectionIsGone(String setting) throws SQLException {
        ConsoleLogin login = logins.logIn("", "", "");
        assertNull(run(login, "CREATE TABLE t AS SELECT 1 n; " + setting).get(1).get("error"));
        assertNull(run(login, "TABLE t").get(0).get("error"));
        waitUntilEditorsClose();
        assertEquals("08003", run(login, "DELETE FROM t").get(0).get("state"));
        assertEquals("[[1]]", run(login, "TABLE t").get(0).get("rows").toString());
    }

    @Test
    void onlyAStatementThatChangesRowsHasACount() throws SQLException {
        var results = run(logins.logIn("", "", ""), "CREATE TABLE t (n INT); /* none */ UPDATE t SET n = 1");
        assertNull(results.get(0).get("count"));
        assertEquals(0L, results.get(1).get("count"));
    }

    @Test
    void viewsKnowAnyName() throws SQLException {
        ConsoleLogin login = logins.logIn("", "", "");
        run(login, "CREATE SCHEMA \"a.b\"; CREATE TABLE \"a.b\".\"USER\" (plain INT, \"VALUE\" INT, \"TOP\" INT)");
        var quoted = (Set<?>) login.monitor().query("columns", "").get("quotedNames");
        assertTrue(
                quoted.containsAll(Set.of("a.b", "USER", "VALUE", "TOP")) && !quoted.contains("PLAIN"),
                quoted::toString);
        assertEquals(
                1,
                ((List<?>) login.monitor().query("regionsOfTable", "a.b.USER").get("rows")).size());
    }

    @Test
    void viewsReconnectAfterTheirSessionIsEnded() throws SQLException {
        ConsoleLogin login = logins.logIn("", "", "");
        var ended = run(login, "SELECT FLOTILLA_TERMINATE(SESSION_ID) FROM FLOTILLA.SESSIONS WHERE NOT IS_CURRENT");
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
