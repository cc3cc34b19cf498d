package org.flotilladb.engine.internal.h2;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Map;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.memory.CountingKeySpace;
import org.h2.api.Trigger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** H2 reuses the result of a subquery within a statement, but not between statements. */
class SubqueryTest {
    private static final String QUERY = "SELECT COUNT(*) FROM t WHERE n IN (SELECT n FROM u)";

    private SqlFixture fixture;
    private SqlSession session;

    @BeforeEach
    void open() throws SQLException {
        fixture = new SqlFixture();
        session = fixture.session();
        run(
                session,
                "CREATE TABLE t (id INT PRIMARY KEY, n INT)",
                "CREATE TABLE u (id INT PRIMARY KEY, n INT)",
                "INSERT INTO t SELECT x, x FROM SYSTEM_RANGE(1, 10)",
                "INSERT INTO u SELECT x, x FROM SYSTEM_RANGE(1, 5)");
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "INSERT INTO u SELECT id + 10, n FROM t WHERE n < (SELECT SUM(n) FROM t)",
                "INSERT INTO u SELECT id + 10, n FROM t WHERE id + 10 NOT IN (SELECT id FROM u)",
                "INSERT INTO u SELECT t.id + 10, d.n FROM t LEFT JOIN (SELECT SUM(n) AS n FROM u) d ON TRUE",
                "SELECT n FROM t WHERE id IN (SELECT n FROM t)",
                "SELECT n FROM t WHERE n + 0 > (SELECT AVG(n) FROM v)",
                "SELECT n FROM v WHERE n + 0 > (SELECT AVG(n) FROM on_v)",
                "WITH w AS (SELECT * FROM t) SELECT n FROM w WHERE n + 0 > (SELECT AVG(n) FROM w)",
                "SELECT t.n FROM t LEFT JOIN (SELECT AVG(n) AS n FROM v) d ON TRUE",
                "UPDATE t SET n = 0 WHERE n + 0 > (SELECT AVG(n) FROM on_v)",
                "UPDATE of_u SET n = 0 WHERE n + 0 < (SELECT AVG(n) FROM v)",
                "INSERT INTO u SELECT id + 10, n FROM v WHERE n + 0 > (SELECT AVG(n) FROM v)",
                "SELECT n FROM t WHERE id > (SELECT MIN(n) FROM u)",
                "MERGE INTO u USING t ON u.id = t.id WHEN NOT MATCHED THEN INSERT VALUES (t.id, (SELECT SUM(n) FROM u))"
            })
    void statementRunsUncorrelatedSubqueryOnce(String sql) throws SQLException {
        run(
                session,
                "INSERT INTO t SELECT x, x FROM SYSTEM_RANGE(11, 100)",
                "CREATE VIEW v AS SELECT * FROM t",
                "CREATE VIEW on_v AS SELECT * FROM v",
                "CREATE VIEW of_u AS SELECT x AS id, x AS n FROM SYSTEM_RANGE(1, 40) LEFT JOIN u ON u.id = x",
                "CREATE TRIGGER writes INSTEAD OF UPDATE ON of_u FOR EACH ROW CALL '" + Resetting.class.getName()
                        + "'");
        CountingKeySpace counting = new CountingKeySpace(fixture.cluster.process());
        try (SqlDatabase database = SqlDatabases.open(counting, "main", Map.of())) {
            SqlSession counted = fixture.session(database);
            counting.take();
            run(counted, sql);
            Map<String, Integer> requests = counting.take();
            assertTrue(requests.get("scan") < 10, requests::toString);
        }
    }

    @Test
    void subquerySeesEarlierWrites() throws SQLException {
        check(session, QUERY, "5");
        run(session, "INSERT INTO u VALUES (6, 6)");
        check(session, QUERY, "6");
        run(session, "SET AUTOCOMMIT OFF", "DELETE FROM u WHERE id <= 2");
        check(session, QUERY, "4");
        run(session, "INSERT INTO u VALUES (1, 1)");
        check(session, QUERY, "5");
        run(session, "ROLLBACK");
        check(session, QUERY, "6");
        run(session, "COMMIT", "SET AUTOCOMMIT ON");
    }

    @Test
    void preparedStatementSeesCommitsOfOtherSessions() throws SQLException {
        SqlSession other = fixture.session();
        PreparedStatement[] prepared = new PreparedStatement[1];
        session.execute(QUERY, h2 -> prepared[0] = h2.prepareStatement(QUERY));
        for (int expected = 5; expected < 9; expected++) {
            int count = session.execute(QUERY, h2 -> {
                try (ResultSet rows = prepared[0].executeQuery()) {
                    rows.next();
                    return rows.getInt(1);
                }
            });
            assertEquals(expected, count);
            run(other, "INSERT INTO u VALUES (" + (expected + 1) + ", " + (expected + 1) + ")");
        }
        prepared[0] = null;
    }

    @Test
    void subqueryOnWrittenTableUsesRowsBeforeStatement() throws SQLException {
        run(session, "UPDATE t SET n = n + 1 WHERE n IN (SELECT n FROM t WHERE n < 4)");
        check(session, "SELECT LISTAGG(n, ' ') WITHIN GROUP (ORDER BY id) FROM t", "2 3 4 4 5 6 7 8 9 10");
        run(session, "DELETE FROM t WHERE n = (SELECT MAX(n) FROM t)");
        check(session, "SELECT COUNT(*), MAX(n) FROM t", "9,9");
        run(session, "INSERT INTO t SELECT id + 100, (SELECT COUNT(*) FROM t) FROM t");
        check(session, "SELECT COUNT(*), MIN(n), MAX(n) FROM t WHERE id > 100", "9,9,9");
    }

    /** A trigger that writes {@code u} for each row. */
    public static final class Resetting implements Trigger {
        @Override
        public void fire(Connection connection, Object[] oldRow, Object[] newRow) throws SQLException {
            try (PreparedStatement update = connection.prepareStatement("UPDATE u SET n = n + 1 WHERE id = 1")) {
                update.execute();
            }
        }
    }

    /** A trigger that counts the rows of {@code u} with the same statement for each row, and then inserts one. */
    public static final class Counting implements Trigger {
        @Override
        public void fire(Connection connection, Object[] oldRow, Object[] newRow) throws SQLException {
            try (PreparedStatement insert = connection.prepareStatement(
                            "INSERT INTO u SELECT COUNT(*) + 1, 0 FROM u WHERE id <= (SELECT MAX(id) FROM u)");
                    PreparedStatement count =
                            connection.prepareStatement("SELECT COUNT(*) FROM u WHERE id <= (SELECT MAX(id) FROM u)")) {
                insert.execute();
                try (ResultSet rows = count.executeQuery()) {
                    rows.next();
                    newRow[1] = rows.getInt(1);
                }
            }
        }
    }

    @Test
    void triggerSeesItsWritesForEarlierRows() throws SQLException {
        run(
                session,
                "CREATE TRIGGER counts BEFORE INSERT ON t FOR EACH ROW CALL '" + Counting.class.getName() + "'",
                "INSERT INTO t SELECT x, 0 FROM SYSTEM_RANGE(21, 23)");
        check(session, "SELECT n FROM t WHERE id > 20 ORDER BY id", "6;7;8");
    }
}
