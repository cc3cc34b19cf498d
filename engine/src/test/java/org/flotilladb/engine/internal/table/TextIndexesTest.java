package org.flotilladb.engine.internal.table;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.SQLException;
import java.util.Set;
import org.flotilladb.engine.Progress;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.TextOrderRecord;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Indexes on texts of a database with a collation can only be used by processes that order texts in the same way. */
class TextIndexesTest {
    private static final String DIFFERENCES =
            "SELECT FINDING, PRIMARY_KEY FROM FLOTILLA_CHECK() WHERE FINDING <> 'SUMMARY'";
    private static final String REBUILD = "CALL FLOTILLA_REBUILD_INDEXES()";
    private static final String OSLO = "SELECT ID FROM CITY WHERE NAME = 'oslo' ORDER BY ID";
    private static final int MANY_ROWS = 5000;

    private final SqlFixture fixture = new SqlFixture();
    private SqlSession session;

    @BeforeEach
    void open() throws SQLException {
        session = fixture.session("COLLATION=GERMAN");
        run(
                session,
                "CREATE TABLE CITY(ID INT PRIMARY KEY, NAME VARCHAR(50) UNIQUE, LAND VARCHAR(50), SIZE INT)",
                "CREATE INDEX CITY_LAND ON CITY(LAND)",
                "CREATE INDEX CITY_SIZE ON CITY(SIZE)",
                "CREATE TABLE PLAIN(ID INT PRIMARY KEY, NR INT UNIQUE)",
                "INSERT INTO PLAIN VALUES (1, 1)",
                "INSERT INTO CITY VALUES (1, 'oslo', 'N', 700), (2, 'malmö', 'S', 350), (3, NULL, 'S', NULL), (4, NULL, 'N', 1)");
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    private void record(TextOrderRecord rules) throws SQLException {
        byte[] key = recordKey();
        below(keys -> {
            if (rules == null) {
                keys.delete(key);
            } else {
                keys.put(key, rules.toBytes());
            }
            return 0;
        });
    }

    @Test
    void processWithOtherRulesIsRejectedUntilItRebuildsIndexes() throws SQLException {
        orderOtherwise();
        record(otherRules());
        SqlSession other = fixture.session();

        SQLException refused = fails(other, OSLO);
        assertEquals("55000", refused.getSQLState());
        assertTrue(refused.getMessage().contains("GERMAN in Java 99"), refused.getMessage());
        assertTrue(refused.getMessage().contains("CALL FLOTILLA_REBUILD_INDEXES()"), refused.getMessage());
        assertEquals(
                "55000",
                fails(other, "INSERT INTO CITY VALUES (5, 'oslo', 'N', 1)").getSQLState());
        assertEquals("55000", fails(other, "DELETE FROM CITY").getSQLState());
        check(other, "SELECT ID FROM PLAIN WHERE NR = 1", "1");

        check(other, REBUILD, "Rebuilt 2 indexes with 8 entries.");
        for (SqlSession each : new SqlSession[] {other, session, fixture.session()}) {
            check(each, OSLO, "1");
            check(each, "SELECT ID FROM CITY WHERE LAND = 'S' ORDER BY ID", "2;3");
            assertEquals(
                    "23505",
                    fails(each, "INSERT INTO CITY VALUES (5, 'oslo', 'N', 1)").getSQLState());
            check(each, DIFFERENCES, "");
        }
    }

    private static SessionLocal h2(SqlSession of) throws SQLException {
        return (SessionLocal) ((JdbcConnection) of.connection()).getSession();
    }

    private CatalogMirror mirror() throws SQLException {
        return CatalogMirror.of(h2(session));
    }

    private void below(AutonomousTransactions.Work work) throws SQLException {
        mirror().transactions().run(work);
    }

    private byte[] recordKey() throws SQLException {
        return CatalogKeys.keyRules(mirror().databaseId());
    }

    /** Changes all index entries to those of a process with another text order. */
    private void orderOtherwise() throws SQLException {
        for (EntryIndex index : TextEntries.indexes(h2(session))) {
            below(keys -> {
                KeyCursor entries = keys.scan(index.prefix(), KeyBytes.after(index.prefix()), false, 0);
                while (entries.next()) {
                    keys.delete(entries.key());
                    keys.put(new KeyBytes(entries.key()).add(7).toBytes(), entries.value());
                }
                return 0;
            });
        }
    }

    private static TextOrderRecord otherRules() {
        return new TextOrderRecord(0, "other", "GERMAN in Java 99", Set.of());
    }

    @Test
    void openSessionIsRejectedAfterRebuildByOtherProcess() throws SQLException {
        check(session, OSLO, "1");
        SqlSession other = fixture.session();
        query(other, REBUILD);
        TextOrderRecord rebuilt = TextOrderRecord.of(stored());
        record(new TextOrderRecord(rebuilt.generation(), "other", "GERMAN in Java 99", Set.of()));
        assertEquals("55000", fails(session, OSLO).getSQLState());
    }

    private byte[] stored() throws SQLException {
        KeyTransaction reader = mirror().transactions().reader();
        try {
            return reader.get(recordKey());
        } finally {
            reader.rollback();
        }
    }

    @Test
    void databaseWithoutRecordIsUsableIfItsEntriesMatch() throws SQLException {
        record(null);
        check(fixture.session(), OSLO, "1");
        assertNotNull(stored());

        orderOtherwise();
        record(null);
        assertEquals("55000", fails(fixture.session(), OSLO).getSQLState());
    }

    @Test
    void databaseOfOneProcessRebuildsItsIndexesWhenItIsOpened() throws SQLException {
        orderOtherwise();
        record(otherRules());
        SqlDatabase alone = fixture.onlyProcess();
        SqlSession opened = fixture.session(alone);
        check(opened, OSLO, "1");
        check(opened, DIFFERENCES, "");
    }

    @Test
    void rebuildKeepsRowsWhoseUniqueValuesHaveBecomeEqual() throws SQLException {
        EntryIndex names = TextEntries.indexes(h2(session)).stream()
                .filter(index -> index.getIndexType().isUnique())
                .findFirst()
                .orElseThrow();
        below(keys -> {
            KeyCursor entries = keys.scan(names.prefix(), KeyBytes.after(names.prefix()), false, 0);
            while (entries.next()) {
                keys.delete(entries.key());
            }
            return 0;
        });
        run(session, "INSERT INTO CITY VALUES (5, 'oslo', 'N', 1)");

        String report = query(session, REBUILD);
        assertTrue(report.contains("has 1 row with the values of other rows"), report);
        check(session, OSLO, "1;5");
        check(session, DIFFERENCES, "VALUE_TWICE,5");
        assertEquals(
                "23505",
                fails(session, "INSERT INTO CITY VALUES (6, 'oslo', 'N', 1)").getSQLState());
        run(session, "DELETE FROM CITY WHERE ID = 1");
        check(session, OSLO, "5");
        check(session, DIFFERENCES, "");
        assertEquals(
                "23505",
                fails(session, "INSERT INTO CITY VALUES (6, 'oslo', 'N', 1)").getSQLState());
        run(session, "UPDATE CITY SET NAME = 'bergen' WHERE ID = 5", "INSERT INTO CITY VALUES (6, 'oslo', 'N', 1)");
        check(session, OSLO, "6");
        check(session, DIFFERENCES, "");
    }

    @Test
    void transactionThatWroteBeforeARebuildIsRejected() throws SQLException {
        SqlSession writer = fixture.session();
        writer.setAutoCommit(false);
        run(writer, "INSERT INTO CITY VALUES (5, 'bergen', 'N', 1)");
        query(session, REBUILD);
        try {
            writer.commit();
            throw new AssertionError("the row has an entry in the old index only");
        } catch (SQLException e) {
            assertEquals("40001", e.getSQLState());
        }
        check(session, DIFFERENCES, "");
    }

    @Test
    void rebuildThatFailsLeavesTheOldEntries() throws SQLException {
        Progress.listen(text -> {
            if (text.contains("written so far")) {
                throw new IllegalStateException("stopped by the test");
            }
        });
        try {
            fails(session, REBUILD);
        } finally {
            Progress.listen(null);
        }
        check(session, OSLO, "1");
        check(session, DIFFERENCES, "");
        run(fixture.session(), "INSERT INTO CITY VALUES (5, 'bergen', 'N', 1)");
        check(session, REBUILD, "Rebuilt 2 indexes with 10 entries.");
        check(session, DIFFERENCES, "");
    }

    @Test
    void rebuildIsRejectedInATransactionThatHasWritten() throws SQLException {
        session.setAutoCommit(false);
        run(session, "INSERT INTO CITY VALUES (5, 'bergen', 'N', 1)");
        assertEquals("25001", fails(session, REBUILD).getSQLState());
        session.commit();
        query(session, REBUILD);
        session.commit();
        check(session, DIFFERENCES, "");
    }

    @Test
    void rebuiltIndexesOfLargeTablesCanBeChangedAndRebuiltAgain() throws SQLException {
        run(
                session,
                "INSERT INTO CITY SELECT X, 'city ' || X, 'land ' || MOD(X, 7), X FROM SYSTEM_RANGE(10, " + MANY_ROWS
                        + ")");
        for (int i = 0; i < 2; i++) {
            query(session, REBUILD);
            check(session, "SELECT ID FROM CITY WHERE NAME = 'city 4711'", "4711");
            run(session, "DROP INDEX CITY_LAND", "CREATE INDEX CITY_LAND ON CITY(LAND, SIZE)");
            check(session, "SELECT COUNT(*) FROM CITY WHERE LAND = 'land 3'", "713");
            check(session, DIFFERENCES, "");
        }
        run(session, "TRUNCATE TABLE CITY", "INSERT INTO CITY VALUES (1, 'oslo', 'N', 700)");
        check(session, OSLO, "1");
        check(fixture.session(), DIFFERENCES, "");
    }

    @Test
    void recordOfDroppedIndexesBindsNoProcess() throws SQLException {
        run(session, "DROP TABLE CITY");
        record(otherRules());
        SqlSession other = fixture.session();
        run(other, "CREATE TABLE CITY(ID INT PRIMARY KEY, NAME VARCHAR UNIQUE)", "INSERT INTO CITY VALUES (1, 'oslo')");
        check(other, OSLO, "1");
        check(fixture.session(), OSLO, "1");
    }

    @Test
    void rebuildIncludesColumnsThatIgnoreCaseAndNeedsAnAdministrator() throws SQLException {
        try (SqlFixture plain = new SqlFixture()) {
            SqlSession here = plain.session();
            run(
                    here,
                    "CREATE TABLE T(ID INT PRIMARY KEY, A VARCHAR_IGNORECASE UNIQUE, B VARCHAR UNIQUE)",
                    "INSERT INTO T VALUES (1, 'Ä', 'x'), (2, 'b', 'y')",
                    "CREATE USER BOB PASSWORD 'b'");
            check(here, REBUILD, "Rebuilt 1 index with 2 entries.");
            check(plain.session(), "SELECT ID FROM T WHERE A = 'ä'", "1");
            check(here, DIFFERENCES, "");
            SqlSession bob = plain.process().connect("BOB", "b".toCharArray(), SqlFixture.map());
            try {
                assertEquals("90040", Integer.toString(fails(bob, REBUILD).getErrorCode()));
            } finally {
                bob.close();
            }
        }
    }
}
