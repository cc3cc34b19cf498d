package org.flotilladb.engine.internal.result;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.h2.jdbc.JdbcResultSet;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A result in temporary files has the rows that H2 returns from the heap. */
class LargeResultsTest {
    private static final SqlFixture SMALL_HEAP = new SqlFixture();
    private static final SqlFixture LARGE_HEAP = new SqlFixture();
    private static SqlSession spilling;
    private static SqlSession onHeap;

    @BeforeAll
    static void fill() throws SQLException {
        SqlSession first = SMALL_HEAP.session();
        onHeap = LARGE_HEAP.session();
        for (SqlSession each : new SqlSession[] {first, onHeap}) {
            run(
                    each,
                    "CREATE TABLE T(ID INT PRIMARY KEY, G INT, X VARCHAR_IGNORECASE, N NUMERIC(5, 2), E ENUM('z', 'a'), C CLOB)",
                    "CREATE INDEX ON T(G)",
                    "INSERT INTO T SELECT X, NULLIF(MOD(X * 7, 40), 3), CHAR(65 + MOD(X, 2) * 32 + MOD(X, 13)), X / 4.0, MOD(X, 2) + 1,"
                            + " 'c' || X FROM SYSTEM_RANGE(1, 300)");
        }
        run(first, "SET MAX_MEMORY_ROWS 3");
        spilling = SMALL_HEAP.session();
    }

    @AfterAll
    static void close() {
        SMALL_HEAP.close();
        LARGE_HEAP.close();
    }

    private static boolean isOnDisk(SqlSession session, String sql) throws SQLException {
        return session.execute(sql, h2 -> {
            try (PreparedStatement statement = h2.prepareStatement(sql)) {
                return ((JdbcResultSet) statement.executeQuery()).getResult().needToClose();
            }
        });
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT *, ARRAY[E, NULL], ROW(E, C), ROWNUM() FROM T",
                "SELECT ID, C FROM T ORDER BY X DESC, G NULLS LAST",
                "SELECT ID FROM T ORDER BY G OFFSET 7 ROWS",
                "SELECT ID FROM T ORDER BY G DESC, N OFFSET 5 ROWS FETCH FIRST 200 ROWS ONLY",
                "SELECT G FROM T ORDER BY G FETCH FIRST 150 ROWS WITH TIES",
                "SELECT N + 1 FROM T ORDER BY N DESC LIMIT 2",
                "SELECT DISTINCT X, E FROM T",
                "SELECT DISTINCT G FROM T WHERE N > 1 ORDER BY G DESC",
                "SELECT DISTINCT ON (X) X, N FROM T ORDER BY N DESC",
                "SELECT G, LISTAGG(N) FROM T GROUP BY G HAVING COUNT(*) > 1 ORDER BY 2",
                "SELECT ID FROM T UNION ALL SELECT N FROM T ORDER BY 1",
                "SELECT G FROM T UNION (SELECT ID FROM T EXCEPT SELECT G FROM T) UNION VALUES 1000",
                "WITH RECURSIVE R(I, D) AS (VALUES (0, 0) UNION ALL SELECT ID, D + 1 FROM R, T WHERE I = D AND D < 2) SELECT * FROM R",
                "SELECT A.ID, B.X FROM (SELECT * FROM T) A LEFT JOIN T B ON B.ID = A.G WHERE A.G IN (SELECT G FROM T) ORDER BY 2, 1"
            })
    void resultOnDiskHasTheSameRows(String sql) throws SQLException {
        assertEquals(query(onHeap, sql), query(spilling, sql));
        assertTrue(isOnDisk(spilling, sql));
        assertFalse(isOnDisk(onHeap, sql));
    }

    @Test
    void resultOnDiskScrollsAndOutlivesItsTransaction() throws SQLException {
        String sql = "SELECT ID FROM T ORDER BY N DESC";
        try (ResultSet rows = spilling.execute(sql, h2 -> {
            PreparedStatement statement =
                    h2.prepareStatement(sql, ResultSet.TYPE_SCROLL_INSENSITIVE, ResultSet.CONCUR_READ_ONLY);
            statement.setMaxRows(250);
            return statement.executeQuery();
        })) {
            check(spilling, "SELECT COUNT(*) FROM (SELECT * FROM T)", "300");
            assertTrue(rows.last());
            assertEquals(51, rows.getInt(1));
            assertTrue(rows.absolute(2));
            assertEquals(299, rows.getInt(1));
        }
    }

    @Test
    void queryRunsAgainAfterAnError() throws SQLException {
        String sql = "SELECT DISTINCT 1000 / (ID - @ZERO) FROM T ORDER BY 1 DESC";
        run(spilling, "SET @ZERO 290");
        assertEquals("22012", fails(spilling, sql).getSQLState());
        run(spilling, "SET @ZERO 0");
        run(onHeap, "SET @ZERO 0");
        assertEquals(query(onHeap, sql), query(spilling, sql));
    }

    @Test
    void queryWithEffectsRunsOnce() throws SQLException {
        run(spilling, "SET @N 0");
        query(spilling, "SELECT SET(@N, @N + 1) FROM T");
        check(spilling, "SELECT @N", "300");
    }
}
