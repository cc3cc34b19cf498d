package org.flotilladb.engine.internal.table;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.sql.SQLException;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.internal.StoredCatalog;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** New rows get unused numbers in a table whose rows have numbers that its counter has not allocated. */
class RowNumbersTest {
    private static final long DATABASE = 1;

    private final SqlFixture sql = new SqlFixture();
    private final AutonomousTransactions stored = new AutonomousTransactions(sql.cluster.process());
    private SqlSession session;

    @BeforeEach
    void open() throws SQLException {
        session = sql.session();
    }

    @AfterEach
    void close() throws SQLException {
        try (sql) {
            check(session, "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE FINDING <> 'SUMMARY'", "");
        }
    }

    private void createTableWithKeysAtBothEnds(int padding) throws SQLException {
        run(
                session,
                "CREATE TABLE t(id BIGINT PRIMARY KEY, v INT, pad VARCHAR)",
                "CREATE INDEX t_v ON t(v)",
                "INSERT INTO t SELECT X, 0, REPEAT('x', " + padding + ") FROM SYSTEM_RANGE(-100, 300)",
                "INSERT INTO t(id, v) SELECT " + Long.MAX_VALUE + " - X, 0 FROM SYSTEM_RANGE(0, 100)",
                "INSERT INTO t(id, v) SELECT " + Long.MIN_VALUE + " + X, 0 FROM SYSTEM_RANGE(0, 100)");
    }

    private byte[] counterKey() {
        return CatalogKeys.rowNumbers(
                DATABASE, new StoredCatalog(sql).parameterOf("T").table());
    }

    /** A transaction, because autocommit would repeat the statement with other numbers. */
    private static void insertsRows(SqlSession writer) throws SQLException {
        long before = Long.parseLong(query(writer, "SELECT COUNT(*) FROM t"));
        writer.setAutoCommit(false);
        run(writer, "INSERT INTO t(v) SELECT X FROM SYSTEM_RANGE(1, 300)");
        writer.commit();
        writer.setAutoCommit(true);
        check(writer, "SELECT COUNT(*) FROM t", String.valueOf(before + 300));
    }

    /** Wide rows make the table large. */
    @ParameterizedTest
    @CsvSource({
        "DROP COLUMN id, 1",
        "DROP COLUMN id, 5000",
        "DROP PRIMARY KEY; ALTER TABLE t ALTER COLUMN id SET DEFAULT 0, 1",
        "DROP PRIMARY KEY; ALTER TABLE t ALTER COLUMN id SET DEFAULT 0, 5000",
        "ALTER COLUMN id VARCHAR DEFAULT RANDOM_UUID(), 1",
        "ALTER COLUMN id VARCHAR DEFAULT RANDOM_UUID(), 5000"
    })
    void counterContinuesAmongUnusedNumbersAfterTheKeyIsGone(String change, int padding) throws SQLException {
        createTableWithKeysAtBothEnds(padding);

        run(session, ("ALTER TABLE t " + change).split(";"));

        long next = stored.advance(counterKey(), 1, 0);
        check(session, "SELECT COUNT(*) FROM t WHERE _ROWID_ BETWEEN " + next + " AND " + next + " + 1000000", "0");
        insertsRows(session);
        insertsRows(sql.session());
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1, 257, -50, Long.MAX_VALUE - 200, Long.MAX_VALUE, Long.MIN_VALUE})
    void counterThatPointsAtRowsSkipsThem(long counter) throws SQLException {
        createTableWithKeysAtBothEnds(1);
        run(session, "ALTER TABLE t DROP COLUMN id");
        byte[] key = counterKey();
        stored.run(transaction -> {
            transaction.put(key, StoredNumber.toBytes(counter));
            return 0;
        });

        insertsRows(sql.session());
        insertsRows(session);

        assertEquals(600, run(session, "UPDATE t SET v = -v WHERE v > 0"));
    }

    @Test
    void processDropsTheBlockThatItTookBeforeTheTableHadAKey() throws SQLException {
        SqlSession other = sql.session();
        run(other, "CREATE TABLE t(id INT NOT NULL DEFAULT 0, v INT)", "INSERT INTO t(v) VALUES (0)", "DELETE FROM t");
        run(
                session,
                "ALTER TABLE t ADD PRIMARY KEY (id)",
                "INSERT INTO t SELECT X, 0 FROM SYSTEM_RANGE(1, 100)",
                "ALTER TABLE t DROP PRIMARY KEY");

        insertsRows(other);
    }

    @Test
    void numbersContinueAfterExplicitOnesAsInH2() throws SQLException {
        run(session, "CREATE TABLE t(v INT)");
        session.setAutoCommit(false);
        run(
                session,
                "INSERT INTO t(_ROWID_, v) VALUES (1, 1)",
                "INSERT INTO t VALUES (2)",
                "INSERT INTO t(_ROWID_, v) VALUES (3, 3), (5, 5), (-7, -7)",
                "INSERT INTO t VALUES (6)",
                "INSERT INTO t(_ROWID_, v) VALUES (5000, 5000)",
                "INSERT INTO t VALUES (5001)");
        session.commit();

        check(session, "SELECT v FROM t WHERE v = _ROWID_", "-7;1;2;3;5;6;5000;5001");
    }

    @Test
    void explicitNumbersOfAnotherProcessFailOneTransactionAtMost() throws SQLException {
        run(session, "CREATE TABLE t(v INT)", "INSERT INTO t VALUES (0)");
        run(sql.session(), "INSERT INTO t(_ROWID_, v) SELECT X, 0 FROM SYSTEM_RANGE(2, 200)");
        session.setAutoCommit(false);
        run(session, "INSERT INTO t VALUES (0)");

        assertEquals("40001", assertThrows(SQLException.class, session::commit).getSQLState());

        insertsRows(session);
    }
}
