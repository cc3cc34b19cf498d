package org.flotilladb.engine.internal;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.flotilladb.engine.SqlSession;
import org.h2.api.Trigger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a statement sees while its triggers and functions run statements of their own. */
public class NestedStatementsTest {
    private final SqlFixture fixture = new SqlFixture();
    private SqlSession session;

    /** Records each row, with the number of earlier records. It reads that number only after its own write. */
    public static final class Recorder implements Trigger {
        @Override
        public void fire(Connection connection, Object[] oldRow, Object[] newRow) throws SQLException {
            try (Statement query = connection.createStatement();
                    Statement write = connection.createStatement();
                    ResultSet earlier = query.executeQuery("SELECT n FROM counter WHERE id = 1")) {
                write.execute("UPDATE counter SET n = n + 1");
                earlier.next();
                write.execute("INSERT INTO audit VALUES " + earlier.getInt(1));
            }
        }
    }

    public static int countLines(Connection connection) throws SQLException {
        try (Statement query = connection.createStatement();
                ResultSet rows = query.executeQuery("SELECT COUNT(*) FROM lines")) {
            rows.next();
            return rows.getInt(1);
        }
    }

    public static int tryTo(Connection connection, String sql) {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
            return 1;
        } catch (SQLException e) {
            return 0;
        }
    }

    @BeforeEach
    void createTables() throws SQLException {
        session = fixture.session();
        run(
                session,
                "CREATE TABLE audit(n INT)",
                "CREATE TABLE counter(id INT PRIMARY KEY, n INT) AS VALUES (1, 0)",
                "CREATE TABLE lines(id INT PRIMARY KEY, order_no INT)",
                "CREATE TABLE incoming(id INT PRIMARY KEY, order_no INT) AS VALUES (1, 70), (2, 70), (3, 80), (4, 80)",
                "CREATE ALIAS count_lines FOR '" + getClass().getName() + ".countLines'",
                "CREATE ALIAS try_to FOR '" + getClass().getName() + ".tryTo'");
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    private void addTrigger() throws SQLException {
        run(session, "CREATE TRIGGER noted AFTER INSERT ON lines FOR EACH ROW CALL '" + Recorder.class.getName() + "'");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "INSERT INTO lines SELECT * FROM incoming i WHERE NOT EXISTS (SELECT 1 FROM lines l WHERE l.order_no = i.order_no)",
                "INSERT INTO lines SELECT * FROM incoming i WHERE NOT EXISTS (SELECT 1 FROM audit WHERE n < i.id)",
                "INSERT INTO lines SELECT * FROM incoming WHERE count_lines() = 0",
                "MERGE INTO lines l USING incoming i ON l.order_no = i.order_no WHEN NOT MATCHED THEN INSERT VALUES (i.id, i.order_no)",
                "SELECT * FROM FINAL TABLE (INSERT INTO lines SELECT * FROM incoming WHERE order_no NOT IN (SELECT order_no FROM lines))"
            })
    void statementSeesNeitherItsOwnRowsNorThoseOfItsTriggers(String sql) throws SQLException {
        addTrigger();
        for (boolean autoCommit : new boolean[] {true, false}) {
            session.setAutoCommit(autoCommit);
            run(session, "DELETE FROM lines", "DELETE FROM audit", "UPDATE counter SET n = 0", sql);
            check(session, "SELECT COUNT(*) FROM lines", "4");
        }
    }

    @Test
    void queryInTriggerIsComputedWhenItIsExecuted() throws SQLException {
        addTrigger();
        run(session, "INSERT INTO lines VALUES (9, 9)", "INSERT INTO lines SELECT * FROM incoming");
        check(session, "SELECT LISTAGG(n, ' ') WITHIN GROUP (ORDER BY n) FROM audit", "0 1 2 3 4");
    }

    @Test
    void constraintsSeeEarlierRowsOfTheirStatement() throws SQLException {
        run(session, "CREATE TABLE tree(id INT PRIMARY KEY, parent INT REFERENCES tree)");
        run(session, "INSERT INTO tree SELECT id, NULLIF(id - 1, 0) FROM incoming ORDER BY id");
        check(session, "SELECT COUNT(*) FROM tree", "4");
    }

    @Test
    void statementContinuesAfterErrorThatItsFunctionHasCaught() throws SQLException {
        run(
                session,
                "INSERT INTO lines VALUES (8, try_to('INSERT INTO counter VALUES (1, 1)')), (9, (SELECT COUNT(*) FROM lines))");
        check(session, "SELECT SUM(order_no) FROM lines", "0");
    }

    @Test
    void computedDdlIsAllOrNothing() throws SQLException {
        fails(session, "EXECUTE IMMEDIATE 'ALTER TABLE incoming ADD ' || 'x INT DEFAULT 1 UNIQUE'");
        run(session, "EXECUTE IMMEDIATE 'ALTER TABLE incoming ADD ' || 'x INT DEFAULT 2'");
        check(fixture.session(fixture.process()), "SELECT SUM(x) FROM incoming", "8");
    }

    @Test
    void listenerOfStatementsCannotBeReplaced() {
        SQLException refused = fails(session, "SET DATABASE_EVENT_LISTENER ''");
        assertTrue(refused.getMessage().contains("Flotilla needs its own listener"), refused::getMessage);
    }
}
