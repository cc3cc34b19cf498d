package org.flotilladb.engine.internal.h2;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.SQLException;
import java.util.Map;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.memory.CountingKeySpace;
import org.h2.command.query.Query;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A query of one row runs without the care for large results, and its views keep no result. */
class KeyLookupsTest {
    private static final SqlFixture FIXTURE = new SqlFixture();
    private static SqlSession session;

    @BeforeAll
    static void fill() throws SQLException {
        session = FIXTURE.session();
        run(
                session,
                "CREATE TABLE t (id INT PRIMARY KEY, code INT UNIQUE, n INT) AS SELECT x, x, 1 FROM SYSTEM_RANGE(1, 50)",
                "CREATE TABLE pair (a INT, b INT, PRIMARY KEY (a, b))",
                "CREATE VIEW v AS SELECT * FROM t",
                "CREATE VIEW on_v AS SELECT * FROM v",
                "CREATE VIEW summed AS SELECT id, (SELECT SUM(o.n) FROM t o WHERE o.n = t.n) AS total FROM t",
                "ANALYZE");
    }

    @AfterAll
    static void close() {
        FIXTURE.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            true  | t WHERE id = ?
            true  | t WHERE code = ? AND n = 1
            true  | pair WHERE a = ? AND b = ?
            true  | on_v WHERE id = ?
            false | t WHERE id > ?
            false | t WHERE id IN (?, ?)
            false | t WHERE n = ?
            false | t WHERE code IS NOT DISTINCT FROM ?
            false | pair WHERE a = ?
            false | pair WHERE (a, b) IN ((1, 2), (3, 4))
            false | v WHERE id IN (?, ?)
            false | t LEFT JOIN pair ON a = id WHERE id = ?
            false | t WHERE id = ? UNION ALL SELECT * FROM t
            """)
    void onlyOneValueOfAUniqueKeyMakesALookup(boolean expected, String source) throws SQLException {
        String sql = "SELECT * FROM " + source;
        boolean isLookup = session.prepare(sql, h2 -> {
            SessionLocal planner = (SessionLocal) ((JdbcConnection) h2).getSession();
            return KeyLookups.isLookup((Query) planner.prepare(sql));
        });
        assertEquals(expected, isLookup);
    }

    @Test
    void viewWithASubqueryKeepsItsResultAfterALookup() throws SQLException {
        CountingKeySpace counting = new CountingKeySpace(FIXTURE.cluster.process());
        try (SqlDatabase database = SqlDatabases.open(counting, "main", Map.of())) {
            SqlSession counted = FIXTURE.session(database);
            check(counted, "SELECT total FROM summed WHERE id = 1", "50");
            counting.take();
            check(counted, "SELECT SUM(total) FROM t LEFT JOIN summed s ON s.id = t.n", "2500");
            assertEquals(2, counting.take().get("scan"));
        }
    }
}
