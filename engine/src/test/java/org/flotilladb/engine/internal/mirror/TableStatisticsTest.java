package org.flotilladb.engine.internal.mirror;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.junit.jupiter.api.Test;

/** The planner's statistics are shared: each process uses those that the others have written. */
class TableStatisticsTest {
    private static final String JOIN = "SELECT COUNT(*) FROM big b JOIN small s ON s.pid = b.id WHERE b.v <> ''";
    private static final String SMALL_FIRST = "FROM \"PUBLIC\".\"SMALL\"";

    private final SqlFixture sql = new SqlFixture();

    @Test
    void newProcessPlansWithStatisticsOfOthers() throws SQLException {
        try (sql) {
            SqlDatabase writer = sql.process();
            fill(sql.session(writer));
            runJob(writer);

            SqlSession reader = sql.session(sql.process());

            assertEquals("6000", estimate(reader, "BIG"));
            assertEquals("10", estimate(reader, "SMALL"));
            assertEquals("100;100;1", selectivities(reader, "BIG"));
            assertSmallFirst(reader);
        }
    }

    private static void fill(SqlSession session) throws SQLException {
        run(
                session,
                "CREATE TABLE big(id INT PRIMARY KEY, v VARCHAR, few INT)",
                "INSERT INTO big SELECT x, 'v' || x, MOD(x, 10) FROM SYSTEM_RANGE(1, 6000)",
                "CREATE TABLE small(pid INT)",
                "CREATE INDEX i ON small(pid)",
                "INSERT INTO small SELECT x FROM SYSTEM_RANGE(1, 10)");
    }

    private static void runJob(SqlDatabase database) {
        ((FlotillaDatabase) database).statistics().run();
    }

    private static String estimate(SqlSession session, String table) throws SQLException {
        return query(
                session, "SELECT ROW_COUNT_ESTIMATE FROM INFORMATION_SCHEMA.TABLES WHERE TABLE_NAME = '" + table + "'");
    }

    private static String selectivities(SqlSession session, String table) throws SQLException {
        return query(
                session,
                "SELECT SELECTIVITY FROM INFORMATION_SCHEMA.COLUMNS WHERE TABLE_NAME = '" + table
                        + "' ORDER BY ORDINAL_POSITION");
    }

    private static void assertSmallFirst(SqlSession session) throws SQLException {
        String plan = query(session, "EXPLAIN " + JOIN);
        assertTrue(plan.contains(SMALL_FIRST), plan);
    }

    @Test
    void databaseWithoutStatisticsIsAnalyzed() throws SQLException {
        try (sql) {
            fill(sql.session(sql.process()));
            SqlDatabase later = sql.process();
            SqlSession session = sql.session(later);
            assertEquals("1000", estimate(session, "BIG"));

            runJob(later);

            assertEquals("6000", estimate(session, "BIG"));
            assertEquals("10", estimate(session, "SMALL"));
            assertSmallFirst(session);
        }
    }

    @Test
    void analyzeStatementUpdatesAllProcesses() throws SQLException {
        try (sql) {
            SqlSession writer = sql.session();
            run(writer, "CREATE TABLE t(id INT PRIMARY KEY, v INT)");
            SqlSession other = sql.session();
            run(writer, "INSERT INTO t SELECT x, MOD(x, 20) FROM SYSTEM_RANGE(1, 2000)");
            assertEquals("1000", estimate(other, "T"));

            run(other, "ANALYZE");

            assertEquals("2000", estimate(other, "T"));
            assertEquals("100;1", selectivities(other, "T"));
            SqlSession third = sql.session();
            assertEquals("2000", estimate(third, "T"));
            assertEquals("100;1", selectivities(third, "T"));
            assertEquals("2000", estimate(writer, "T"));
        }
    }

    @Test
    void preparedStatementIsPlannedAgainAfterTableGrowth() throws SQLException {
        try (sql) {
            SqlDatabase database = sql.process();
            SqlSession session = sql.session(database);
            run(
                    session,
                    "CREATE TABLE big(id INT PRIMARY KEY, v VARCHAR)",
                    "CREATE TABLE small(pid INT)",
                    "CREATE INDEX i ON small(pid)",
                    "INSERT INTO small SELECT x FROM SYSTEM_RANGE(1, 10)");
            String explain = "EXPLAIN " + JOIN;
            PreparedStatement prepared = session.execute(explain, h2 -> h2.prepareStatement(explain));
            run(session, "INSERT INTO big SELECT x, 'v' FROM SYSTEM_RANGE(1, 6000)");

            runJob(database);

            String plan = session.execute(explain, h2 -> {
                try (ResultSet rows = prepared.executeQuery()) {
                    rows.next();
                    return rows.getString(1);
                }
            });
            assertTrue(plan.contains(SMALL_FIRST), plan);
            prepared.close();
        }
    }

    @Test
    void rolledBackRowsDoNotCount() throws SQLException {
        try (sql) {
            SqlSession session = sql.session();
            run(session, "CREATE TABLE t(id INT PRIMARY KEY)", "INSERT INTO t SELECT x FROM SYSTEM_RANGE(1, 100)");
            session.setAutoCommit(false);
            run(session, "INSERT INTO t SELECT x FROM SYSTEM_RANGE(101, 300)");
            assertEquals("300", estimate(session, "T"));
            session.rollback();
            session.setAutoCommit(true);
            assertEquals("100", estimate(session, "T"));
        }
    }

    @Test
    void truncatedTableIsEmptyInStatisticsOfAllProcesses() throws SQLException {
        try (sql) {
            SqlDatabase database = sql.process();
            SqlSession session = sql.session(database);
            for (int rows : new int[] {500, 3000}) {
                run(
                        session,
                        "CREATE TABLE t(id INT PRIMARY KEY)",
                        "INSERT INTO t SELECT x FROM SYSTEM_RANGE(1, " + rows + ")");
                runJob(database);
                run(session, "TRUNCATE TABLE t");
                assertEquals("0", estimate(session, "T"));
                runJob(database);
                SqlSession other = sql.session();
                assertEquals("0", estimate(other, "T"));
                run(session, "DROP TABLE t");
            }
        }
    }

    @Test
    void droppedTablesLeaveNoStatistics() throws SQLException {
        try (sql) {
            SqlDatabase database = sql.process();
            SqlSession session = sql.session(database);
            fill(session);
            runJob(database);
            run(session, "DROP TABLE big", "DROP TABLE small");
            runJob(database);

            byte[] prefix = CatalogKeys.allStatistics(((FlotillaDatabase) database).id());
            KeyTransaction reader = ((FlotillaDatabase) database).transactions().reader();
            boolean found =
                    reader.scan(prefix, KeyBytes.after(prefix), false, 0).next();
            reader.rollback();
            assertEquals(false, found);
        }
    }

    @Test
    void scriptRecreatesTablesWithStatistics() throws SQLException {
        try (sql) {
            SqlDatabase database = sql.process();
            SqlSession session = sql.session(database);
            fill(session);
            runJob(database);
            String script = query(session, "SCRIPT NODATA TABLE big");
            assertTrue(script.contains("SELECTIVITY"), script);
            run(session, "ALTER TABLE big ADD COLUMN more INT", "DROP TABLE small");
            check(session, "SELECT COUNT(*), COUNT(more) FROM big", "6000,0");
            assertEquals("6000", estimate(session, "BIG"));
        }
    }
}
