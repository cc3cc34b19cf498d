package org.flotilladb.engine.internal.session;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.h2.api.ErrorCode;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.h2.message.DbException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A statement that exhausts the heap has SQLState 53200, however H2 reports the OutOfMemoryError. */
public class OutOfMemoryTest {
    private static final int MAX_WRAPPERS = 50;

    private final SqlFixture fixture = new SqlFixture();
    private SqlSession here;
    private SqlSession idle;

    @BeforeEach
    void open() throws SQLException {
        var process = fixture.process();
        here = fixture.session(process);
        idle = fixture.session(process);
        run(
                here,
                "CREATE TABLE T(ID INT PRIMARY KEY)",
                "INSERT INTO T VALUES (1)",
                "CREATE TABLE TEXTS(V VARCHAR)",
                "CREATE ALIAS EXHAUST FOR '" + OutOfMemoryTest.class.getName() + ".exhaust'");
        check(idle, "SELECT ID FROM T", "1");
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    /** Called from SQL. Fails in one of the ways in which H2 reports an OutOfMemoryError. */
    public static int exhaust(String way) {
        switch (way) {
            case "H2" -> throw DbException.get(ErrorCode.OUT_OF_MEMORY);
            case "WRAPPED" -> {
                Throwable cause = new OutOfMemoryError("in a test");
                for (int i = 0; i < MAX_WRAPPERS; i++) {
                    cause = new IllegalStateException(cause);
                }
                throw (IllegalStateException) cause;
            }
            case "SUPPRESSED" -> {
                IllegalStateException e = new IllegalStateException("in a test");
                e.addSuppressed(new OutOfMemoryError("in a test"));
                throw e;
            }
            default -> throw new OutOfMemoryError("in a test");
        }
    }

    /** Called from SQL. */
    public static int commitAndExhaust(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("INSERT INTO T VALUES (2)");
        }
        connection.commit();
        return exhaust("DIRECT");
    }

    /** Called from SQL. The heap is still full when the statement cleans up. */
    public static int exhaustAtEnd(Connection connection) {
        RunningCommand.of((SessionLocal) ((JdbcConnection) connection).getSession())
                .alsoOnEnd(() -> exhaust("DIRECT"));
        return 1;
    }

    @Test
    void statementThatCannotCleanUpLeavesNothingInItsThread() throws SQLException {
        run(here, "CREATE ALIAS AT_END FOR '" + OutOfMemoryTest.class.getName() + ".exhaustAtEnd'");
        try {
            run(here, "SELECT AT_END()");
        } catch (SQLException | OutOfMemoryError expected) {
            // H2 does this to each session of a database that it closes.
            here.cancel();
        }

        check(fixture.session(), "SELECT COUNT(X) FROM (SELECT DISTINCT X + 1 X FROM SYSTEM_RANGE(1, 1000))", "1000");
    }

    @Test
    void statementThatHasCommittedIsNotReportedAsRolledBack() throws SQLException {
        run(here, "CREATE ALIAS LATE FOR '" + OutOfMemoryTest.class.getName() + ".commitAndExhaust'");
        assertEquals("08007", fails(here, "CALL LATE()").getSQLState());
        check(idle, "SELECT MAX(ID) FROM T", "2");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "SELECT EXHAUST('%s') FROM T",
                "UPDATE T SET ID = EXHAUST('%s')",
                "INSERT INTO T VALUES (EXHAUST('%s'))",
                "CREATE TABLE U AS SELECT EXHAUST('%s') AS V FROM T",
                "ALTER TABLE T ADD COLUMN V INT DEFAULT EXHAUST('%s')",
                "ALTER TABLE T ADD COLUMN V INT DEFAULT EXHAUST('%s') NOT NULL",
                "ALTER TABLE T ADD CHECK (EXHAUST('%s') = ID)",
                "CREATE TABLE IF NOT EXISTS U AS SELECT EXHAUST('%s') AS V FROM T",
                "EXECUTE IMMEDIATE 'UPDATE T SET ID = EXHAUST(''%s'')'",
            })
    void outOfMemoryErrorIsReportedHoweverItIsWrapped(String sql) throws SQLException {
        for (String way : new String[] {"H2", "DIRECT", "WRAPPED", "SUPPRESSED"}) {
            for (boolean autoCommit : new boolean[] {true, false}) {
                here.setAutoCommit(autoCommit);
                String statement = sql.formatted(way);
                SQLException e = fails(here, statement);
                assertEquals("53200", e.getSQLState(), statement + ": " + e);
                assertTrue(e.getMessage().contains("-Xmx"), e.getMessage());
                here.setAutoCommit(true);
                check(here, "SELECT * FROM T", "1");
                check(idle, "SELECT * FROM T", "1");
            }
        }
    }
}
