package org.flotilladb.sqltests.jdbc;

import static org.flotilladb.sqltests.jdbc.RemoteDatabase.rows;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.sqltests.InBothPlaces;
import org.flotilladb.sqltests.SqlPlace;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A statement of many rows in autocommit mode ends although another session changes one of them during each of its attempts. */
@InBothPlaces
@Timeout(60)
class ContendedStatementsTest {
    private static final int ROWS = 40;
    private static final int[] LEVELS = {
        Connection.TRANSACTION_READ_COMMITTED,
        Connection.TRANSACTION_REPEATABLE_READ,
        Connection.TRANSACTION_SERIALIZABLE
    };

    private final SqlPlace place;
    private Connection db;
    private Connection other;

    /** The writes of the other session that were committed. */
    private final AtomicInteger disturbances = new AtomicInteger();

    ContendedStatementsTest(SqlPlace place) {
        this.place = place;
    }

    @BeforeEach
    void open() throws SQLException {
        String url = place.url("contended");
        db = DriverManager.getConnection(url, "many", "secret");
        rows(db, "CREATE USER one PASSWORD 'secret' ADMIN");
        other = DriverManager.getConnection(url + ";LOCK_TIMEOUT=1", "one", "secret");
        rows(db, "CREATE TABLE t (id INT PRIMARY KEY, visits INT, quota INT); CREATE INDEX ON t (quota)");
        rows(db, "CREATE TABLE copied (id INT PRIMARY KEY, visits INT)");
    }

    @AfterEach
    void close() throws SQLException {
        ShortcutProbe.uninstall();
        other.close();
        db.close();
    }

    private void fill(int level) throws SQLException {
        ShortcutProbe.uninstall();
        db.setTransactionIsolation(level);
        rows(db, "DELETE FROM t; DELETE FROM copied; INSERT INTO t SELECT X, 0, 0 FROM SYSTEM_RANGE(1, " + ROWS + ")");
        disturbances.set(0);
    }

    /** Lets the other session write once for every few rows that the statement reads. It gives up on a locked row. */
    private void disturb(IntFunction<String> write) {
        AtomicInteger reads = new AtomicInteger();
        new ShortcutProbe() {
            @Override
            protected Restart readsRow(String user) {
                int count = user.equals("MANY") ? reads.incrementAndGet() : 1;
                if (count % 13 == 0) {
                    CompletableFuture.runAsync(() -> tryToWrite(write.apply(count / 13)))
                            .join();
                }
                return Restart.NONE;
            }
        }.install();
    }

    private void tryToWrite(String sql) {
        try {
            rows(other, sql);
            disturbances.incrementAndGet();
        } catch (SQLException e) {
            assertEquals("HYT00", e.getSQLState(), e::toString);
        }
    }

    private static String visit(int number) {
        return "UPDATE t SET visits = visits + 1 WHERE id = " + (1 + number * 7 % ROWS);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE t SET quota = quota + 1",
                "DELETE FROM copied; INSERT INTO copied VALUES (1, 1); UPDATE t SET quota = quota + 1",
                "UPDATE t SET quota = quota + 1 WHERE id IN (SELECT id FROM t WHERE visits >= 0)",
                "MERGE INTO t KEY (id) SELECT id, visits, quota + 1 FROM t",
                "MERGE INTO t USING SYSTEM_RANGE(1, 40) s ON id = s.X WHEN MATCHED THEN UPDATE SET quota = quota + 1"
            })
    void updateEndsAndLosesNoWrite(String sql) throws SQLException {
        for (int level : LEVELS) {
            fill(level);
            disturb(ContendedStatementsTest::visit);

            rows(db, sql);

            assertTrue(disturbances.get() > 0);
            assertEquals(List.of(disturbances + "|" + ROWS), rows(other, "SELECT SUM(visits), SUM(quota) FROM t"));
        }
    }

    @Test
    void deleteEnds() throws SQLException {
        for (int level : LEVELS) {
            fill(level);
            disturb(ContendedStatementsTest::visit);

            assertEquals(List.of("20"), rows(db, "DELETE FROM t WHERE MOD(id, 2) = 0"));
            assertEquals(List.of("20"), rows(other, "SELECT COUNT(*) FROM t"));
        }
    }

    @Test
    void serializableInsertLocksTheRowsThatItCopies() throws SQLException {
        fill(Connection.TRANSACTION_SERIALIZABLE);
        disturb(ContendedStatementsTest::visit);

        rows(db, "INSERT INTO copied SELECT id, visits FROM t");

        assertEquals(List.of(disturbances + "|" + ROWS), rows(other, "SELECT SUM(visits), COUNT(*) FROM copied"));
    }

    @Test
    void serializableStatementWithLocksStillNoticesNewRows() throws SQLException {
        fill(Connection.TRANSACTION_SERIALIZABLE);
        disturb(number -> number > 12 ? "CALL 1" : "INSERT INTO t SELECT -" + number + ", 0, COUNT(*) FROM copied");

        rows(db, "INSERT INTO copied SELECT id, visits FROM t");

        assertEquals(List.of(String.valueOf(ROWS + 12)), rows(other, "SELECT COUNT(*) FROM copied"));
    }

    @Test
    void updateEndsAlthoughEachAttemptMeetsANewRowThatChanges() throws SQLException {
        fill(Connection.TRANSACTION_READ_COMMITTED);
        disturb(number -> "UPDATE t SET visits = visits + 1 WHERE id = " + (99 + number) + "; INSERT INTO t VALUES ("
                + (100 + number) + ", 0, 0)");

        rows(db, "UPDATE t SET quota = quota + 1");

        assertEquals(List.of("1|1"), rows(other, "SELECT MIN(quota), MAX(quota) FROM t WHERE id <= " + ROWS));
    }

    @Test
    void batchOfUpdatesEnds() throws SQLException {
        for (int level : LEVELS) {
            fill(level);
            disturb(ContendedStatementsTest::visit);
            try (PreparedStatement update = db.prepareStatement("UPDATE t SET quota = quota + ?")) {
                for (int i = 1; i <= 2; i++) {
                    update.setInt(1, i);
                    update.addBatch();
                }
                assertArrayEquals(new int[] {ROWS, ROWS}, update.executeBatch());
            }
            assertEquals(List.of(disturbances + "|" + 3 * ROWS), rows(other, "SELECT SUM(visits), SUM(quota) FROM t"));
        }
    }
}
