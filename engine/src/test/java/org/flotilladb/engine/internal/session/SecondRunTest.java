package org.flotilladb.engine.internal.session;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Optional;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.h2.api.Trigger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A statement runs a second time only if nothing of the first run remains, and a batch runs as one only if it can do so. */
class SecondRunTest {
    private SqlFixture fixture;
    private SqlSession session;

    /** A trigger whose effects the engine cannot know. */
    public static final class Opaque implements Trigger {
        @Override
        public void fire(Connection connection, Object[] oldRow, Object[] newRow) {}
    }

    @BeforeEach
    void open() throws SQLException {
        fixture = new SqlFixture();
        session = fixture.session();
        run(
                session,
                "CREATE TABLE t (id INT PRIMARY KEY, n INT) AS SELECT x, 0 FROM SYSTEM_RANGE(1, 3)",
                "CREATE TABLE child (id INT REFERENCES t ON DELETE CASCADE)",
                "CREATE ALIAS opaque FOR 'java.lang.Integer.reverse'",
                "CREATE ALIAS pure DETERMINISTIC FOR 'java.lang.Integer.signum'",
                "CREATE SEQUENCE s",
                "SET @n = 0");
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    void statementFindsItsVariablesUnchangedAfterAConflict() throws SQLException {
        fixture.cluster.failNextCommit(FailureKind.CONFLICT);
        run(session, "UPDATE t SET n = SET(@n, @n + 1) + 0 * SET(@new, COALESCE(@new, 0) + 1)");
        check(session, "SELECT n, @n, @new FROM t", "1,3,3;2,3,3;3,3,3");
    }

    @Test
    void defaultFindsItsVariableUnchangedAfterAConflict() throws SQLException {
        run(session, "CREATE TABLE lines (id INT PRIMARY KEY, line INT DEFAULT SET(@n, @n + 1))");
        fixture.cluster.failNextCommit(FailureKind.CONFLICT);
        run(session, "INSERT INTO lines (id) VALUES 7");
        check(session, "SELECT line, @n FROM lines", "1,1");
    }

    @Test
    void statementThatRunsAgainOnANewerCatalogStaysInTheTransactionOfBegin() throws SQLException {
        run(session, "BEGIN", "SELECT * FROM t", "SAVEPOINT keeps_catalog");
        run(fixture.session(), "ALTER TABLE t ADD added INT");
        run(session, "UPDATE t SET n = 1", "ROLLBACK");
        check(session, "SELECT SUM(n) FROM t", "0");
    }

    @ParameterizedTest
    @CsvSource({"SELECT * FROM t", "SET @n = 1"})
    void savepointAsTextOutlastsAChangeOfAnotherTable(String first) throws SQLException {
        run(session, "SET AUTOCOMMIT OFF", first, "SAVEPOINT early");
        run(fixture.session(), "CREATE TABLE added (id INT)");
        run(session, "UPDATE t SET n = 1", "ROLLBACK TO SAVEPOINT early");
        check(session, "SELECT SUM(n) FROM t", "0");
    }

    @Test
    void duplicateAssignsItsVariableOnce() throws SQLException {
        assertEquals(
                "23505",
                fails(session, "INSERT INTO t VALUES (1, SET(@n, @n + 1))").getSQLState());
        check(session, "SELECT @n", "1");
    }

    @Test
    void statementFindsTheEarlierValueOfItsSequenceAfterADuplicate() throws SQLException {
        check(session, "SELECT NEXT VALUE FOR s", "1");
        String sql = "INSERT INTO t VALUES (CURRENT VALUE FOR s + ?, NEXT VALUE FOR s)";
        assertEquals(Optional.empty(), together(sql, 10, -1));
        check(session, "SELECT CURRENT VALUE FOR s", "1");
    }

    @ParameterizedTest
    @CsvSource({"ON", "OFF"})
    void duplicateLeavesTheLastIdentity(String autocommit) throws SQLException {
        SqlSession mysql = fixture.session("MODE=MySQL");
        run(
                mysql,
                "CREATE TABLE u (id INT AUTO_INCREMENT PRIMARY KEY, name INT UNIQUE)",
                "SET AUTOCOMMIT " + autocommit);
        run(mysql, "INSERT INTO u (name) VALUES 7", "COMMIT");
        assertEquals("23505", fails(mysql, "INSERT INTO u (name) VALUES 7").getSQLState());
        check(mysql, "SELECT LAST_INSERT_ID()", "1");
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            ; UPDATE t SET n = n + 1 WHERE id = ?; true
            ; UPDATE t SET n = pure(id) WHERE id = ?; true
            ; UPDATE t SET n = opaque(id) WHERE id = ?; false
            ; INSERT INTO t (id, n) VALUES (? + 9, SET(@n, @n + 1)); false
            CREATE TRIGGER g AFTER INSERT ON t; UPDATE t SET n = n + 1 WHERE id = ?; true
            CREATE TRIGGER g AFTER INSERT ON t; INSERT INTO t (id) VALUES (? + 9); false
            CREATE TRIGGER g AFTER UPDATE ON t; INSERT INTO t (id) VALUES (? + 9); true
            CREATE TRIGGER g AFTER UPDATE ON t; UPDATE t SET n = n + 1 WHERE id = ?; false
            CREATE TRIGGER g AFTER DELETE ON child; UPDATE t SET n = n + 1 WHERE id = ?; true
            CREATE TRIGGER g AFTER DELETE ON child; DELETE FROM t WHERE id = ?; false
            ALTER TABLE t ADD CHECK (opaque(n) <> 7); UPDATE t SET n = n + 1 WHERE id = ?; false
            ALTER TABLE t ADD CHECK (opaque(n) <> 7); DELETE FROM t WHERE id = ?; true
            ALTER TABLE t ADD CHECK (n < 9 + (SELECT COUNT(*) FROM child)); UPDATE t SET n = 1 WHERE id = ?; false
            ALTER TABLE t ADD g INT AS pure(n); UPDATE t SET n = n + 1 WHERE id = ?; true
            ALTER TABLE t ALTER n SET ON UPDATE opaque(1); UPDATE t SET id = id + 9 WHERE id = ?; false
            ALTER TABLE t ALTER n SET DEFAULT opaque(1); INSERT INTO t (id) VALUES (? + 9); false
            ALTER TABLE t ADD d checked; UPDATE t SET d = 1 WHERE id = ?; false
            """)
    void batchRunsAsOneUnlessItReachesCode(String definition, String sql, boolean runsAsOne) throws SQLException {
        run(session, "CREATE DOMAIN inner_domain INT CHECK (opaque(VALUE) <> 7)", "CREATE DOMAIN checked inner_domain");
        // The session knows the statement before the definition changes.
        session.prepare(sql, h2 -> null);
        if (definition != null) {
            String call = " FOR EACH ROW CALL '" + Opaque.class.getName() + "'";
            run(session, definition + (definition.startsWith("CREATE TRIGGER") ? call : ""));
        }
        assertEquals(runsAsOne, together(sql, 1, 2).isPresent());
    }

    private Optional<Integer> together(String sql, int... values) throws SQLException {
        return session.executeTogether(sql, values.length, h2 -> {
            try (PreparedStatement statement = h2.prepareStatement(sql)) {
                for (int value : values) {
                    statement.setInt(1, value);
                    statement.executeUpdate();
                }
            }
            return values.length;
        });
    }
}
