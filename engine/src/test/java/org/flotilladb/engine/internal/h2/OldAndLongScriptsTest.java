package org.flotilladb.engine.internal.h2;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import org.h2.message.DbException;
import org.junit.jupiter.api.Test;

class OldAndLongScriptsTest {
    @Test
    void onlyTypesWithoutLimitsBecomeDecfloat() throws Exception {
        String script = """
                CREATE TABLE T(NUMBER DECIMAL, A INT, DEC NUMBER NOT NULL, B DECIMAL(65535, 32767), C DECIMAL(5), D VARCHAR DEFAULT 'a DECIMAL');
                CREATE FORCE VIEW V AS SELECT A, NUMBER, A AS NUMBER, CAST(A AS NUMERIC), (SELECT A AS YEAR), CAST((A) AS YEAR) FROM T""";
        List<String> corrected = new ArrayList<>();
        LegacyScript.correct(
                new ScriptStatements(new StringReader(script))::next, true, (sql, hasRows) -> corrected.add(sql));
        assertEquals("""
                CREATE TABLE T(NUMBER DECFLOAT, A INT, DEC DECFLOAT NOT NULL, B DECFLOAT, C DECIMAL(5), D VARCHAR DEFAULT 'a DECIMAL');
                CREATE FORCE VIEW V AS SELECT A, NUMBER, A AS NUMBER, CAST(A AS DECFLOAT), (SELECT A AS YEAR), CAST((A) AS SMALLINT) FROM T""", String.join(";", corrected));
    }

    @Test
    void openQuoteEndsAtTheLimitWithItsLine() {
        ScriptStatements script =
                new ScriptStatements(new StringReader("SELECT 1;\n".repeat(500) + "SELECT '" + "x;".repeat(500)), 100);
        for (int i = 0; i < 500; i++) {
            assertEquals("SELECT 1", script.next().strip());
        }
        String message = assertThrows(DbException.class, script::next).getMessage();
        assertTrue(message.contains("after the semicolon in line 500 is too long"), message);
    }
}
