package org.flotilladb.engine.internal.txn;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The behavior of H2 on which Flotilla's transactions rely: the end of transactions, the rollback of statements, and
 * savepoints.
 */
public class TransactionHookTest {
    private SqlFixture fixture;
    private SqlSession session;
    private SqlSession other;

    @BeforeEach
    void open() throws SQLException {
        fixture = new SqlFixture();
        var database = fixture.process();
        session = fixture.session(database);
        other = fixture.session(database);
        run(session, "CREATE TABLE T(ID INT PRIMARY KEY, V VARCHAR(20) UNIQUE)");
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    void rowsAreInsertedReadUpdatedAndDeleted() throws SQLException {
        assertEquals(2, run(session, "INSERT INTO T VALUES (1, 'a'), (2, 'b')"));
        check(other, "SELECT * FROM T ORDER BY ID", "1,a;2,b");
        assertEquals(1, run(session, "UPDATE T SET V = 'c' WHERE ID = 2"));
        check(other, "SELECT ID FROM T WHERE V = 'c'", "2");
        check(other, "SELECT ID FROM T WHERE V = 'b'", "");
        assertEquals(1, run(session, "DELETE FROM T WHERE ID = 1"));
        check(other, "SELECT COUNT(*), MIN(ID), MAX(V) FROM T", "1,2,c");
    }

    @Test
    void commitMakesRowsVisibleAndRollbackRemovesThem() throws SQLException {
        session.setAutoCommit(false);
        run(session, "INSERT INTO T VALUES (1, 'a')");
        check(other, "SELECT * FROM T", "");
        check(session, "SELECT * FROM T", "1,a");
        session.commit();
        check(other, "SELECT * FROM T", "1,a");
        run(session, "UPDATE T SET V = 'x'", "INSERT INTO T VALUES (2, 'b')");
        session.rollback();
        check(session, "SELECT * FROM T", "1,a");
        check(other, "SELECT * FROM T", "1,a");
    }

    @Test
    void failedStatementLeavesTransactionUnchanged() throws SQLException {
        session.setAutoCommit(false);
        run(session, "INSERT INTO T VALUES (1, 'a')");
        assertEquals(
                "23505",
                fails(session, "INSERT INTO T VALUES (2, 'b'), (3, 'c'), (1, 'd')")
                        .getSQLState());
        assertEquals(
                "23505",
                fails(session, "INSERT INTO T VALUES (4, 'e'), (5, 'a')").getSQLState());
        check(session, "SELECT * FROM T", "1,a");
        check(session, "SELECT ID FROM T WHERE V IN ('b', 'c', 'd', 'e')", "");
        run(session, "INSERT INTO T VALUES (2, 'b')");
        session.commit();
        check(other, "SELECT * FROM T ORDER BY ID", "1,a;2,b");
    }

    @Test
    void failedStatementIsRolledBackUnderAutocommit() throws SQLException {
        assertEquals(
                "23505",
                fails(session, "INSERT INTO T VALUES (1, 'a'), (2, 'a')").getSQLState());
        check(session, "SELECT * FROM T", "");
        check(other, "SELECT * FROM T", "");
    }

    @Test
    void savepointsCanBeNestedAndReleased() throws SQLException {
        session.setAutoCommit(false);
        Connection h2 = session.connection();
        run(session, "INSERT INTO T VALUES (1, 'a')");
        Savepoint first = h2.setSavepoint();
        run(session, "INSERT INTO T VALUES (2, 'b')");
        Savepoint second = h2.setSavepoint("SECOND");
        run(session, "INSERT INTO T VALUES (3, 'c')", "DELETE FROM T WHERE ID = 1");
        check(session, "SELECT ID FROM T ORDER BY ID", "2;3");
        h2.rollback(second);
        check(session, "SELECT ID FROM T ORDER BY ID", "1;2");
        run(session, "INSERT INTO T VALUES (4, 'd')");
        h2.rollback(first);
        run(session, "INSERT INTO T VALUES (5, 'e')");
        check(session, "SELECT ID FROM T ORDER BY ID", "1;5");
        session.commit();
        check(other, "SELECT ID FROM T ORDER BY ID", "1;5");
    }

    @Test
    void rollbackToSavepointBeforeFirstWriteRemovesAllWrites() throws SQLException {
        session.setAutoCommit(false);
        run(session, "SAVEPOINT A", "INSERT INTO T VALUES (1, 'a')", "ROLLBACK TO SAVEPOINT A");
        check(session, "SELECT * FROM T", "");
        session.commit();
        check(other, "SELECT * FROM T", "");
    }

    @Test
    void commitAfterRollbackToSavepointKeepsTheRollback() throws SQLException {
        session.setAutoCommit(false);
        run(session, "INSERT INTO T VALUES (1, 'a')", "SAVEPOINT A", "INSERT INTO T VALUES (2, 'b')");
        run(session, "ROLLBACK TO SAVEPOINT A", "COMMIT");
        check(other, "SELECT * FROM T", "1,a");
    }

    @Test
    void statementsInOneStringAreCommittedIndividually() throws SQLException {
        session.setAutoCommit(false);
        run(session, "INSERT INTO T VALUES (1, 'a'); COMMIT; INSERT INTO T VALUES (2, 'b'); ROLLBACK");
        check(other, "SELECT ID FROM T", "1");
        run(session, "INSERT INTO T VALUES (3, 'c'); ROLLBACK; INSERT INTO T VALUES (4, 'd'); COMMIT");
        check(other, "SELECT ID FROM T ORDER BY ID", "1;4");
    }

    @Test
    void executeImmediateCommits() throws SQLException {
        session.setAutoCommit(false);
        run(session, "INSERT INTO T VALUES (1, 'a')", "EXECUTE IMMEDIATE 'COMMIT'", "INSERT INTO T VALUES (2, 'b')");
        session.rollback();
        check(other, "SELECT ID FROM T", "1");
    }

    /** Called from SQL. */
    public static int insertAndCommit(Connection connection, int id) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("INSERT INTO T VALUES (" + id + ", 'f" + id + "')");
        }
        connection.commit();
        return id;
    }

    @Test
    void functionCanCommit() throws SQLException {
        run(
                session,
                "CREATE ALIAS INSERT_AND_COMMIT FOR '" + TransactionHookTest.class.getName() + ".insertAndCommit'");
        session.setAutoCommit(false);
        run(session, "INSERT INTO T VALUES (1, 'a')");
        query(session, "CALL INSERT_AND_COMMIT(7)");
        run(session, "INSERT INTO T VALUES (2, 'b')");
        session.rollback();
        check(other, "SELECT ID FROM T ORDER BY ID", "1;7");
    }

    private static SqlSession beside;

    /** Called from SQL. Another session writes, and then this one reads. */
    public static int readWhileOthersWrite(Connection connection) throws SQLException {
        if (beside != null) {
            SqlSession writer = beside;
            beside = null;
            run(writer, "UPDATE T SET V = 'others' WHERE ID = 1");
        }
        try (Statement statement = connection.createStatement()) {
            statement.executeQuery("SELECT COUNT(*) FROM T").close();
        }
        return 0;
    }

    /** The row that the statement read first is older than the commit of the other session. */
    @Test
    void statementWithReadingFunctionCausesNoLostUpdate() throws SQLException {
        run(
                session,
                "CREATE ALIAS READING FOR '" + TransactionHookTest.class.getName() + ".readWhileOthersWrite'",
                "INSERT INTO T VALUES (1, 'a')");
        beside = other;
        assertEquals(1, run(session, "UPDATE T SET V = V || READING() WHERE ID = 1"));
        check(other, "SELECT V FROM T", "others0");
    }

    /** A trigger that writes a second row. */
    public static final class Copy implements org.h2.api.Trigger {
        @Override
        public void fire(Connection connection, Object[] oldRow, Object[] newRow) throws SQLException {
            try (PreparedStatement insert = connection.prepareStatement("INSERT INTO LOG VALUES (?)")) {
                insert.setObject(1, newRow[0]);
                insert.execute();
            }
            if (newRow[1].equals("bad")) {
                throw new SQLException("refused by the trigger");
            }
        }
    }

    @Test
    void triggerWritesAreRolledBackWithStatement() throws SQLException {
        run(
                session,
                "CREATE TABLE LOG(ID INT)",
                "CREATE TRIGGER COPY AFTER INSERT ON T FOR EACH ROW CALL '" + Copy.class.getName() + "'");
        session.setAutoCommit(false);
        run(session, "INSERT INTO T VALUES (1, 'a')");
        fails(session, "INSERT INTO T VALUES (2, 'b'), (3, 'bad')");
        check(session, "SELECT * FROM LOG", "1");
        session.commit();
        check(other, "SELECT * FROM LOG", "1");
        check(other, "SELECT ID FROM T", "1");
    }

    @Test
    void batchKeepsSuccessfulStatements() throws SQLException {
        session.setAutoCommit(false);
        session.execute("INSERT INTO T VALUES (?, ?)", h2 -> {
            try (PreparedStatement insert = h2.prepareStatement("INSERT INTO T VALUES (?, ?)")) {
                for (int i = 0; i < 100; i++) {
                    insert.setInt(1, i % 60);
                    insert.setString(2, "v" + i);
                    insert.addBatch();
                }
                assertThrows(SQLException.class, insert::executeBatch);
            }
            return null;
        });
        session.commit();
        check(other, "SELECT COUNT(*), MAX(ID) FROM T", "60,59");
        check(other, "SELECT COUNT(*) FROM T WHERE V >= ''", "60");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE T SET V = V WHERE ID = ?",
                "DELETE FROM T WHERE ID = ?",
                "INSERT INTO T VALUES (10 + ?, NULL)"
            })
    void conflictAtTheEndOfABatchRollsBackItsTransaction(String sql) throws SQLException {
        run(session, "INSERT INTO T VALUES (1, 'a'), (2, 'b')");
        session.setAutoCommit(false);
        run(session, "INSERT INTO T VALUES (3, 'c')");
        SqlSession.SqlWork<int[]> items = h2 -> {
            try (PreparedStatement statement = h2.prepareStatement(sql)) {
                for (int id = 1; id <= 2; id++) {
                    statement.setInt(1, id);
                    statement.addBatch();
                }
                return statement.executeBatch();
            }
        };
        fixture.cluster.failNextLock(FailureKind.CONFLICT);
        SQLException e = assertThrows(SQLException.class, () -> session.executeTogether(sql, 2, items));
        assertEquals("40001", e.getSQLState());
        session.commit();
        check(other, "SELECT ID FROM T ORDER BY ID", "1;2");
    }

    @Test
    void ddlCommitsOpenTransaction() throws SQLException {
        session.setAutoCommit(false);
        run(session, "INSERT INTO T VALUES (1, 'a')", "CREATE TABLE U(A INT)", "INSERT INTO T VALUES (2, 'b')");
        session.rollback();
        check(other, "SELECT ID FROM T", "1");
        check(other, "SELECT * FROM U", "");
    }

    @Test
    void closingSessionRollsBack() throws SQLException {
        session.setAutoCommit(false);
        run(session, "INSERT INTO T VALUES (1, 'a')");
        session.close();
        check(other, "SELECT * FROM T", "");
    }

    @Test
    void enablingAutocommitCommits() throws SQLException {
        session.setAutoCommit(false);
        run(session, "INSERT INTO T VALUES (1, 'a')");
        session.setAutoCommit(true);
        check(other, "SELECT ID FROM T", "1");
    }

    @Test
    void sessionIsUsableAfterConflictAtCommit() throws SQLException {
        session.setAutoCommit(false);
        run(session, "INSERT INTO T VALUES (1, 'a')");
        Connection h2 = session.connection();
        Savepoint savepoint = h2.setSavepoint();
        fixture.cluster.failNextCommit(FailureKind.CONFLICT);
        SQLException e = assertThrows(SQLException.class, session::commit);
        assertEquals("40001", e.getSQLState());
        assertThrows(SQLException.class, () -> h2.rollback(savepoint));
        check(session, "SELECT * FROM T", "");
        run(session, "INSERT INTO T VALUES (2, 'b')");
        session.commit();
        check(other, "SELECT ID FROM T", "2");
    }

    @Test
    void singleStatementIsRetriedAfterConflict() throws SQLException {
        fixture.cluster.failNextCommit(FailureKind.CONFLICT);
        run(session, "INSERT INTO T VALUES (1, 'a')");
        check(other, "SELECT ID FROM T", "1");
    }

    @Test
    void unknownOutcomeIsReportedWithoutRetry() throws SQLException {
        fixture.cluster.failAfterNextCommit(FailureKind.UNKNOWN_OUTCOME);
        assertEquals("08007", fails(session, "INSERT INTO T VALUES (1, 'a')").getSQLState());
        check(other, "SELECT ID FROM T", "1");
        check(session, "SELECT ID FROM T", "1");
        session.setAutoCommit(false);
        run(session, "INSERT INTO T VALUES (2, 'b')");
        fixture.cluster.failAfterNextCommit(FailureKind.UNKNOWN_OUTCOME);
        assertEquals("08007", assertThrows(SQLException.class, session::commit).getSQLState());
    }

    @Test
    void statementWhoseDatabaseClosesFailsWithAnSqlState() throws SQLException {
        SqlDatabase closing = fixture.process();
        SqlSession running = fixture.session(closing);
        SQLException e = assertThrows(
                SQLException.class,
                () -> running.execute("SELECT 1", h2 -> {
                    closing.close();
                    throw new IllegalStateException("no transaction");
                }));
        assertEquals("08007", e.getSQLState());
    }

    @Test
    void everyErrorKindHasItsSqlState() throws SQLException {
        for (FailureKind kind : FailureKind.values()) {
            if (kind == FailureKind.CONFLICT || kind == FailureKind.STALE_SCHEMA || kind == FailureKind.UNCONFIRMED) {
                continue;
            }
            fixture.cluster.failNextCommit(kind);
            SQLException e = fails(session, "INSERT INTO T VALUES (1, 'a')");
            String expected = switch (kind) {
                case LOCK_TIMEOUT -> "HYT00";
                case UNAVAILABLE -> "08006";
                case UNKNOWN_OUTCOME -> "08007";
                case TOO_LARGE -> "54000";
                case FULL -> "53100";
                case CLOSED -> "08003";
                case REFUSED -> "55000";
                case NOT_AUTHENTICATED -> "28000";
                case NO_HISTORY -> "55000";
                case READ_AGAIN, LOCK_LOST, TOO_OLD -> "40001";
                case CANCELLED -> "57014";
                default -> "HY000";
            };
            assertEquals(expected, e.getSQLState(), kind.name());
            assertTrue(e.getMessage().contains("planned by the test"), e.getMessage());
        }
        check(session, "SELECT * FROM T", "");
    }

    @Test
    void failedDataChangeQueryIsRolledBack() throws SQLException {
        session.setAutoCommit(false);
        run(session, "INSERT INTO T VALUES (1, 'a')");
        assertThrows(
                SQLException.class,
                () -> query(session, "SELECT ID FROM FINAL TABLE (INSERT INTO T VALUES (2, 'b'), (1, 'c'))"));
        check(session, "SELECT ID FROM T", "1");
        check(session, "SELECT ID FROM FINAL TABLE (INSERT INTO T VALUES (3, 'c'))", "3");
        session.commit();
        check(other, "SELECT ID FROM T ORDER BY ID", "1;3");
    }

    @Test
    void failedDataChangeQueryIsRolledBackUnderAutocommit() throws SQLException {
        run(session, "INSERT INTO T VALUES (1, 'a'), (2, 'b')");
        for (String change : new String[] {"SET ID = 7", "SET V = 'x'"}) {
            SQLException e = assertThrows(
                    SQLException.class, () -> query(session, "SELECT ID FROM FINAL TABLE (UPDATE T " + change + ")"));
            assertEquals("23505", e.getSQLState());
            check(other, "SELECT * FROM T ORDER BY ID", "1,a;2,b");
            check(other, "SELECT ID FROM T WHERE V = 'b'", "2");
        }
        fixture.cluster.failNextCommit(FailureKind.CONFLICT);
        check(session, "SELECT ID FROM FINAL TABLE (UPDATE T SET V = V || V WHERE ID = 1)", "1");
        check(other, "SELECT V FROM T WHERE ID = 1", "aa");
        assertTrue(session.getAutoCommit());
    }

    @Test
    void writersOfOneRowWaitForEachOther() throws Exception {
        run(session, "INSERT INTO T VALUES (1, 'a')");
        session.setAutoCommit(false);
        other.setAutoCommit(false);
        run(session, "UPDATE T SET V = V || 'x' WHERE ID = 1");
        Thread writer = new Thread(() -> {
            try {
                run(other, "UPDATE T SET V = V || 'y' WHERE ID = 1");
                other.commit();
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        });
        writer.start();
        session.commit();
        writer.join();
        check(session, "SELECT V FROM T", "axy");
    }

    @Test
    void selectForUpdateBlocksOtherWriters() throws SQLException {
        run(session, "INSERT INTO T VALUES (1, 'a'), (2, 'b')");
        session.setAutoCommit(false);
        other.setAutoCommit(false);
        query(session, "SELECT * FROM T WHERE ID = 1 FOR UPDATE");
        run(other, "SET LOCK_TIMEOUT 1");
        assertEquals("HYT00", fails(other, "UPDATE T SET V = 'z' WHERE ID = 1").getSQLState());
        check(other, "SELECT ID FROM T FOR UPDATE SKIP LOCKED", "2");
        assertThrows(SQLException.class, () -> query(other, "SELECT ID FROM T WHERE ID = 1 FOR UPDATE NOWAIT"));
        session.rollback();
        check(other, "SELECT ID FROM T WHERE ID = 1 FOR UPDATE NOWAIT", "1");
    }

    @Test
    void snapshotReadsOneTimestampAndRejectsLostUpdates() throws SQLException {
        run(session, "INSERT INTO T VALUES (1, 'a')");
        session.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
        session.setAutoCommit(false);
        check(session, "SELECT V FROM T", "a");
        run(other, "UPDATE T SET V = 'b'");
        check(session, "SELECT V FROM T", "a");
        assertEquals("40001", fails(session, "UPDATE T SET V = 'c'").getSQLState());
        session.rollback();
        check(session, "SELECT V FROM T", "b");
    }
}
