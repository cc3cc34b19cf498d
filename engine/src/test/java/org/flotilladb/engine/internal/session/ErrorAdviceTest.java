package org.flotilladb.engine.internal.session;

import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.SQLException;
import java.sql.SQLSyntaxErrorException;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The additions to H2's error messages. */
class ErrorAdviceTest {
    private final SqlFixture fixture = new SqlFixture();
    private SqlSession session;

    @BeforeEach
    void create() throws SQLException {
        session = fixture.session();
        run(
                session,
                "CREATE TABLE BOATS(ID INT PRIMARY KEY, NAME VARCHAR(20), N NUMERIC(5,2) CHECK (N > 0))",
                "INSERT INTO BOATS VALUES (1, 'Zoë', 1)",
                "CREATE TABLE SEEN(\"YEAR\" INT, \"MASS_(G)\" INT, \"ORDER\" INT, \"CM/S\" INT, KIND INT)");
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "SELEC * FROM BOATS                        | (did you mean SELECT?)",
                "SELECT * FORM BOATS                       | (did you mean FROM?)",
                "SELECT NAME FORM BOATS                    | (did you mean FROM?)",
                "SELECT * FROM BOAT                        | Table \"BOAT\" not found (did you mean BOATS?)",
                "SELECT B.NMAE FROM BOATS B                | (did you mean NAME?)",
                "SELECT ID FROM BOATS WHERE NAME = \"Zoë\" | single quotes enclose text: 'Zoë'",
                "CREATE TABLE order(ID INT)                | ORDER is a reserved word: write it in double quotes (\"ORDER\")",
                "CREATE TABLE X(key INT)                   | by the setting NON_KEYWORDS=KEY",
                "SELECT year, kind FROM SEEN               | in double quotes: \"YEAR\"",
                "SELECT \"year\" FROM SEEN                 | in double quotes: \"YEAR\"",
                "SELECT * FROM SEEN WHERE year > 1         | in double quotes: \"YEAR\"",
                "SELECT order FROM SEEN                    | \"ORDER\"",
                "SELECT mass_(g) FROM SEEN                 | in double quotes: \"MASS_(G)\"",
                "SELECT cm/s FROM SEEN                     | in double quotes: \"CM/S\"",
                "SELECT \"kind\" FROM SEEN                 | (did you mean KIND?)",
                "UPDATE BOATS SET NAME = REPEAT(NAME, 9)   | 'ZoëZoë",
                "INSERT INTO BOATS VALUES (2, 'x', -1)     | N > 0",
            })
    void messageContainsAdvice(String sql, String advice) {
        String message = fails(session, sql).getMessage();
        assertTrue(message.contains(advice), message);
    }

    @Test
    void errorKeepsClassStateAndCode() {
        SQLException e = fails(session, "SELECT * FORM BOATS");
        assertTrue(e instanceof SQLSyntaxErrorException);
        assertEquals("42000", e.getSQLState());
        assertEquals(42000, e.getErrorCode());
    }

    @Test
    void longStatementIsQuotedAroundErrorOnly() {
        String sql = "/* " + "comment ".repeat(300) + "*/ SELECT * FORM BOATS /* " + "more ".repeat(300) + "*/";
        String message = fails(session, sql).getMessage();
        String quoted = message.substring(0, message.indexOf("; SQL statement:"));
        assertTrue(quoted.length() < 350, quoted);
        assertTrue(quoted.contains("SELECT * [*]FORM BOATS"), quoted);
    }

    @Test
    void messagesNameTablesAsInSql() {
        String message = fails(
                        session,
                        "MERGE INTO BOATS USING (VALUES (1, 5), (1, 6)) S(A, B) ON ID = A WHEN MATCHED THEN UPDATE SET N = B")
                .getMessage();
        assertTrue(message.contains("PUBLIC.BOATS") && !message.contains("RegionTable"), message);
    }
}
