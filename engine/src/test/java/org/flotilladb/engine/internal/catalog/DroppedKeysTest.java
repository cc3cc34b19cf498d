package org.flotilladb.engine.internal.catalog;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.SQLException;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Large tables and indexes are dropped with a few writes. A drop never affects keys that are still in use. */
class DroppedKeysTest {
    private static final int ROWS = 3 * KeyRangeRemoval.FEW_KEYS;
    /** The writes of the catalog, and of the fence against concurrent writers. */
    private static final int FEW_WRITES = 40;

    private static final String LEFT = "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE FINDING <> 'SUMMARY'";

    private final SqlFixture fixture = new SqlFixture();
    private SqlSession session;

    @BeforeEach
    void open() throws SQLException {
        session = fixture.session();
        run(
                session,
                "CREATE SCHEMA S",
                "CREATE TABLE S.T(ID INT PRIMARY KEY, V INT, W VARCHAR UNIQUE)",
                "CREATE INDEX S.T_V ON S.T(V)",
                "INSERT INTO S.T SELECT X, X, X FROM SYSTEM_RANGE(1, " + ROWS + ")");
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    @ParameterizedTest
    @CsvSource({"DROP TABLE S.T", "DROP SCHEMA S CASCADE", "DROP INDEX S.T_V", "TRUNCATE TABLE S.T"})
    void largeTableIsDroppedWithFewWritesAndReadableInOlderSnapshots(String definition) throws SQLException {
        SqlSession reader = fixture.session();
        reader.setAutoCommit(false);
        reader.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
        check(reader, "SELECT COUNT(*) FROM S.T", "" + ROWS);
        long before = fixture.cluster.writes();
        run(session, definition);
        long written = fixture.cluster.writes() - before;
        assertTrue(written <= FEW_WRITES, definition + " has written " + written + " keys");
        check(reader, "SELECT COUNT(*) FROM S.T WHERE V > 0", "" + ROWS);
        reader.commit();
        check(session, LEFT, "");
        assertTrue(fixture.cluster.removeDropped() >= ROWS, "the keys can be removed");
        check(session, LEFT, "");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "DROP INDEX S.T_V | 3000",
                "TRUNCATE TABLE S.T | 0",
                "ALTER TABLE S.T ADD COLUMN U INT DEFAULT 7 | 3000",
                "ALTER TABLE S.T ALTER COLUMN V BIGINT | 3000",
                "ALTER TABLE S.T DROP PRIMARY KEY | 3000"
            })
    void keysCreatedAfterDropAreNotRemoved(String definition, String rows) throws SQLException {
        SqlSession other = fixture.session();
        check(other, "SELECT COUNT(*) FROM S.T", "" + ROWS);
        run(session, definition, "DROP INDEX IF EXISTS S.T_V", "CREATE INDEX S.T_V ON S.T(V)");
        run(other, "INSERT INTO S.T(ID, V, W) VALUES (-1, -1, 'new')");
        fixture.cluster.removeDropped();
        int all = Integer.parseInt(rows) + 1;
        for (SqlSession each : new SqlSession[] {session, other, fixture.session()}) {
            check(each, "SELECT COUNT(*) FROM S.T", "" + all);
            check(each, "SELECT ID FROM S.T WHERE V = -1", "-1");
            check(each, LEFT, "");
        }
    }

    @Test
    void smallTableIsTruncatedRowByRow() throws SQLException {
        run(session, "CREATE TABLE SMALL(ID INT PRIMARY KEY)", "INSERT INTO SMALL VALUES (1), (2), (3)");
        assertEquals(3, run(session, "TRUNCATE TABLE SMALL"));
        run(session, "DROP TABLE SMALL");
        assertEquals(0, fixture.cluster.removeDropped());
    }

    /** The key range is dropped without a count. The rows of open transactions are included. */
    @Test
    void truncateOfLargeTableReturnsNumberOfRows() throws SQLException {
        assertEquals(ROWS, run(session, "TRUNCATE TABLE S.T"));
        session.setAutoCommit(false);
        run(
                session,
                "INSERT INTO S.T SELECT X, X, X FROM SYSTEM_RANGE(1, " + ROWS + ")",
                "DELETE FROM S.T WHERE ID < 3");
        assertEquals(ROWS - 2, run(session, "TRUNCATE TABLE S.T"));
        session.setAutoCommit(true);
        assertEquals(0, run(session, "TRUNCATE TABLE S.T"));
    }

    @Test
    void truncateRestartsIdentityOfLargeTable() throws SQLException {
        run(
                session,
                "CREATE TABLE N(ID INT GENERATED ALWAYS AS IDENTITY PRIMARY KEY, V INT)",
                "INSERT INTO N(V) SELECT X FROM SYSTEM_RANGE(1, " + ROWS + ")",
                "TRUNCATE TABLE N RESTART IDENTITY",
                "INSERT INTO N(V) VALUES (5)");
        fixture.cluster.removeDropped();
        check(session, "SELECT * FROM N", "1,5");
        check(fixture.session(), "SELECT * FROM N", "1,5");
    }

    /** A transaction relies on its row locks until the commit, also if it writes other tables. */
    @ParameterizedTest
    @CsvSource({"DROP TABLE S.T", "TRUNCATE TABLE S.T", "ALTER TABLE S.T ADD COLUMN U INT DEFAULT 7"})
    void commitFailsAfterTableOfLockedRowWasDropped(String definition) throws SQLException {
        run(session, "CREATE TABLE S.ORDERS(ID INT PRIMARY KEY, T INT)");
        SqlSession locker = fixture.session();
        locker.setAutoCommit(false);
        check(locker, "SELECT V FROM S.T WHERE ID = 5 FOR UPDATE", "5");
        run(session, definition);
        run(locker, "INSERT INTO S.ORDERS VALUES (1, 5)");
        assertEquals("40001", assertThrows(SQLException.class, locker::commit).getSQLState());
        check(session, "SELECT COUNT(*) FROM S.ORDERS", "0");
    }

    @Test
    void largeTableWithAddedPrimaryKeyIsReusableAfterTruncate() throws SQLException {
        SqlSession other = fixture.session();
        run(
                session,
                "CREATE TABLE N(ID INT NOT NULL, V INT)",
                "INSERT INTO N SELECT X, X FROM SYSTEM_RANGE(1, " + ROWS + ")",
                "ALTER TABLE N ADD PRIMARY KEY (ID)");
        check(other, "SELECT V FROM N WHERE ID = 7", "7");
        run(session, "TRUNCATE TABLE N", "INSERT INTO N VALUES (7, 1)");
        run(other, "INSERT INTO N VALUES (8, 2)");
        assertEquals(
                "23505", SqlFixture.fails(other, "INSERT INTO N VALUES (7, 3)").getSQLState());
        fixture.cluster.removeDropped();
        for (SqlSession each : new SqlSession[] {session, other, fixture.session()}) {
            check(each, "SELECT * FROM N ORDER BY ID", "7,1;8,2");
            check(each, LEFT, "");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "DROP TABLE S.T",
        "TRUNCATE TABLE S.T",
        "DROP INDEX S.T_V",
        "ALTER TABLE S.T DROP COLUMN V",
        "ALTER TABLE S.T DROP PRIMARY KEY"
    })
    void earlierWriteCannotCommitIntoDroppedTable(String definition) throws SQLException {
        SqlSession writer = fixture.session();
        writer.setAutoCommit(false);
        run(writer, "INSERT INTO S.T VALUES (-1, -1, 'new')");
        run(session, definition);
        assertEquals("40001", assertThrows(SQLException.class, writer::commit).getSQLState());
        fixture.cluster.removeDropped();
        check(session, LEFT, "");
    }

    @Test
    void rolledBackWriteDoesNotConflictWithDrop() throws SQLException {
        run(session, "CREATE TABLE S.U(ID INT PRIMARY KEY)");
        SqlSession writer = fixture.session();
        writer.setAutoCommit(false);
        run(writer, "INSERT INTO S.U VALUES (1)", "SAVEPOINT P", "INSERT INTO S.T VALUES (-1, -1, 'new')");
        run(writer, "ROLLBACK TO SAVEPOINT P");
        run(session, "TRUNCATE TABLE S.T");
        run(writer, "INSERT INTO S.U VALUES (2)");
        writer.commit();
        check(session, "SELECT COUNT(*) FROM S.U", "2");
        check(session, "SELECT COUNT(*) FROM S.T", "0");
    }

    @Test
    void failedDdlDropsNoKeys() throws SQLException {
        run(session, "INSERT INTO S.T VALUES (" + (ROWS + 1) + ", 0, 'no number')");
        assertEquals(
                "22018",
                SqlFixture.fails(session, "ALTER TABLE S.T ALTER COLUMN W INT").getSQLState());
        assertEquals(0, fixture.cluster.removeDropped());
        for (SqlSession each : new SqlSession[] {session, fixture.session()}) {
            check(each, "SELECT COUNT(*), COUNT(W) FROM S.T", (ROWS + 1) + "," + (ROWS + 1));
            check(each, LEFT, "");
        }
    }
}
