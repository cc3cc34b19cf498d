package org.flotilladb.engine.internal.h2;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Random;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.h2.api.Trigger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a statement sees while its triggers and functions run statements of their own. */
public class NestedStatementsTest {
    private static final String STAFF =
            "SELECT COALESCE(LISTAGG(CONCAT(id, ':', boss, ':', pay), ' ') WITHIN GROUP (ORDER BY id), '') FROM staff";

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

    /** The statement reaches a row after a cascade or a function has written it. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            MERGE INTO staff USING (VALUES 1, 2) s(i) ON id = i WHEN MATCHED THEN DELETE | 3::30
            MERGE INTO staff USING (VALUES 1, 2) s(i) ON id = i WHEN MATCHED AND i = 1 THEN DELETE WHEN MATCHED THEN UPDATE SET pay = 21 | 2::21 3:2:30
            MERGE INTO staff USING (VALUES 1, 2) s(i) ON id = i WHEN MATCHED THEN UPDATE SET id = id + 10 | 3:12:30 11::10 12:11:20
            UPDATE staff SET pay = pay + try_to(CONCAT('UPDATE staff SET pay = pay + 100 WHERE id = ', (id + 1))) | 1::11 2:1:121 3:2:131
            DELETE FROM staff WHERE id > 1 AND try_to(CONCAT('UPDATE staff SET pay = pay + 1 WHERE id < ', id)) = 1 | 1::12
            DELETE FROM staff WHERE id > 1 AND try_to(CONCAT('DELETE FROM staff WHERE id = ', (id - 1))) = 1 | ``
            """)
    void statementWritesTheRowThatItsCascadesAndFunctionsHaveLeft(String sql, String rows) throws SQLException {
        for (boolean autoCommit : new boolean[] {true, false}) {
            createStaff(autoCommit);
            run(session, sql, "COMMIT");
            check(session, STAFF, rows);
            check(session, "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE DAMAGE IS NOT NULL", "");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void updateFailsInsteadOfUndoingTheWriteOfItsFunction(boolean autoCommit) throws SQLException {
        createStaff(autoCommit);
        SQLException refused = assertThrows(
                SQLException.class,
                () -> run(
                        session,
                        "UPDATE staff SET pay = pay + try_to('UPDATE staff SET pay = 0 WHERE id = ' || (id - 1))"));
        assertEquals("27000", refused.getSQLState());
        check(session, STAFF, "1::10 2:1:20 3:2:30");
    }

    @Test
    void writesWithinWritesKeepIndexesAndForeignKeysRight() throws SQLException {
        long seed = Long.getLong("flotilla.seed", 1);
        Random random = new Random(seed);
        for (int i = 0; i < Integer.getInteger("flotilla.queries", 60); i++) {
            createStaff(random.nextBoolean());
            String sql = randomWrite(random, "try_to('" + randomWrite(random, "1") + "')");
            try {
                run(session, sql);
            } catch (SQLException e) {
                assertTrue(e.getSQLState().startsWith("2"), "seed " + seed + ": " + e);
            }
            run(session, "COMMIT");
            check(
                    session,
                    "SELECT $$seed " + seed + ": " + sql
                            + ": $$ || MESSAGE FROM FLOTILLA_CHECK() WHERE DAMAGE IS NOT NULL",
                    "");
        }
    }

    private static String randomWrite(Random random, String one) {
        int id = 1 + random.nextInt(3);
        String set = List.of("pay = pay + ", "id = id + 3 + ", "boss = ").get(random.nextInt(3)) + one;
        String merge = "MERGE INTO staff USING (VALUES 1, 2, 3) s(i) ON id = i WHEN MATCHED AND i = " + id;
        List<String> writes = List.of(
                "UPDATE staff SET " + set + " WHERE id >= " + id,
                "DELETE FROM staff WHERE id <> " + id + " AND id > " + one + " - 1",
                "MERGE INTO staff KEY (id) VALUES (" + id + ", NULL, 40), (4, 3, 50 + " + one + ")",
                merge + " THEN DELETE WHEN MATCHED THEN UPDATE SET " + set,
                merge + " AND " + one + " = 1 THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (i, 1, i)");
        return writes.get(random.nextInt(writes.size()));
    }

    private void createStaff(boolean autoCommit) throws SQLException {
        session.setAutoCommit(true);
        run(
                session,
                "DROP TABLE IF EXISTS staff",
                "CREATE TABLE staff(id INT PRIMARY KEY, boss INT REFERENCES staff ON DELETE SET NULL ON UPDATE CASCADE, pay INT UNIQUE)",
                "INSERT INTO staff VALUES (1, NULL, 10), (2, 1, 20), (3, 2, 30)");
        session.setAutoCommit(autoCommit);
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
