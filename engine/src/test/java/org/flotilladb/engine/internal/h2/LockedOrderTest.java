package org.flotilladb.engine.internal.h2;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicReference;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A locking query locks its rows in any statement. Without a limit it is sorted by the values that they have then. */
public class LockedOrderTest {
    private static final AtomicReference<SqlSession> OTHER = new AtomicReference<>();

    /** Lets another session change the first row after the query has read it, as if the query had waited for its lock. */
    public static boolean outbid(int price) throws SQLException {
        SqlSession other = OTHER.getAndSet(null);
        if (other != null) {
            run(other, "UPDATE bids SET price = 99 WHERE price = " + price);
        }
        return true;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "INSERT INTO ranking %s FOR UPDATE",
                "INSERT INTO ranking %s FETCH FIRST 100 PERCENT ROWS ONLY FOR UPDATE",
                "INSERT INTO ranking SELECT * FROM (%s FOR UPDATE)",
                "INSERT INTO ranking SELECT * FROM UNNEST(ARRAY(%s FOR UPDATE))",
                "SELECT * FROM FINAL TABLE (INSERT INTO ranking %s FOR UPDATE)",
                "SET @prices = ARRAY(%s FOR UPDATE); INSERT INTO ranking SELECT * FROM UNNEST(CAST(@prices AS INT ARRAY))",
                "INSERT INTO ranking WITH RECURSIVE r(a) AS (SELECT ARRAY(%s FOR UPDATE) UNION ALL SELECT a FROM r WHERE FALSE)"
                        + " SELECT a[x] FROM r, SYSTEM_RANGE(1, 3)",
                "MERGE INTO ranking KEY (price) %s FOR UPDATE",
                "MERGE INTO ranking USING (%s FOR UPDATE) b ON ranking.price = b.price WHEN NOT MATCHED THEN INSERT VALUES (b.price)",
                "DROP TABLE ranking; CREATE TABLE ranking AS %s FOR UPDATE"
            })
    void rowThatHasChangedBeforeItsLockHasItsNewPlace(String copy) throws SQLException {
        try (SqlFixture fixture = new SqlFixture()) {
            SqlSession session = fixture.session();
            run(
                    session,
                    "CREATE TABLE bids (id INT PRIMARY KEY, price INT) AS VALUES (1, 10), (2, 20), (3, 30)",
                    "CREATE INDEX ON bids (price)",
                    "CREATE TABLE ranking (price INT)",
                    "CREATE ALIAS outbid FOR '" + getClass().getName() + ".outbid'",
                    "SET AUTOCOMMIT OFF");
            OTHER.set(fixture.session());
            run(session, copy.formatted("SELECT price FROM bids WHERE outbid(price) ORDER BY price"));
            check(session, "SELECT price FROM ranking ORDER BY _ROWID_", "20;30;99");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SET @a = 1; INSERT INTO booked %s",
                "INSERT INTO booked %s; SET @a = 1",
                "EXECUTE IMMEDIATE 'INSERT INTO booked %s'",
                "SET @a = (%s)"
            })
    void lockingQueryInAutocommitModeMeetsTheLockOfAnotherSession(String text) throws SQLException {
        try (SqlFixture fixture = new SqlFixture()) {
            SqlSession session = fixture.session();
            run(session, "CREATE TABLE rooms (id INT PRIMARY KEY) AS SELECT 1", "CREATE TABLE booked (id INT)");
            run(fixture.session(), "SET AUTOCOMMIT OFF", "DELETE FROM rooms");
            assertEquals(
                    "HYT00",
                    fails(session, text.formatted("SELECT id FROM rooms FOR UPDATE NOWAIT"))
                            .getSQLState());
        }
    }
}
