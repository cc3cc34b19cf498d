package org.flotilladb.driver.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConstantMatchesTest {
    @ParameterizedTest
    @CsvSource(delimiter = ';', quoteCharacter = '^', textBlock = """
            false ; SELECT 'a like b' FROM t WHERE t.name NOT LIKE ? AND "Name" ILIKE 'a%'
            false ; SELECT 1 FROM t WHERE LOWER(t.name) LIKE LOWER(?) OR COALESCE(a, '') ~ 'x' OR (a || b) REGEXP ?
            false ; SELECT REGEXP_REPLACE(TRIM(name), ?, '') FROM t
            true  ; SELECT ? LIKE ?
            true  ; SELECT 1 FROM t WHERE a LIKE ? AND 'aaa' NOT REGEXP 'b'
            true  ; SELECT REPEAT('a', 60) || '!' !~ 'b'
            true  ; SELECT CAST(? AS VARCHAR) LIKE 'b'
            true  ; SELECT CASE WHEN TRUE THEN 'a' END LIKE 'b'
            true  ; SELECT regexp_like(REPEAT('a', 60), 'b', NULL) FROM t
            """)
    void matchWithoutColumnIsFound(boolean expected, String sql) {
        assertEquals(expected, ConstantMatches.mayBeIn(sql));
    }

    @Test
    void cancelledStatementsThatStillRunAreBounded() throws SQLException {
        SQLException refusal = assertThrows(SQLException.class, ConstantMatchesTest::runWithinCancelled);

        assertEquals("53300", refusal.getSQLState());
        assertTrue(ConstantMatches.run(() -> false, () -> true));
    }

    private static Boolean runWithinCancelled() throws SQLException {
        return ConstantMatches.run(() -> true, ConstantMatchesTest::runWithinCancelled);
    }
}
