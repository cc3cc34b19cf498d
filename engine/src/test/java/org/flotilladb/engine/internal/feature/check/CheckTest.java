package org.flotilladb.engine.internal.feature.check;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.flotilladb.engine.Progress;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.RowCodec;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.table.EntryIndex;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.ClusterAdmin.LeftLock;
import org.flotilladb.engine.keyspace.ClusterAdmin.LockOwner;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.flotilladb.engine.keyspace.TransactionMode;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.h2.value.Value;
import org.h2.value.ValueInteger;
import org.h2.value.ValueVarchar;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** FLOTILLA_CHECK() finds changes that were made directly in the key space, and reports no other differences. */
class CheckTest {
    private static final String FOUND =
            "SELECT FINDING, TABLE_NAME, INDEX_NAME, PRIMARY_KEY FROM FLOTILLA_CHECK() WHERE FINDING <> 'SUMMARY'";
    private static final String SUMMARY = "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE FINDING = 'SUMMARY'";

    private final SqlFixture fixture = new SqlFixture();
    private SqlSession session;

    @BeforeEach
    void open() throws SQLException {
        session = fixture.session();
        run(
                session,
                "CREATE TABLE SHIPS(ID INT PRIMARY KEY, NAME VARCHAR, CREW INT)",
                "CREATE INDEX SHIPS_CREW ON SHIPS(CREW)",
                "CREATE UNIQUE INDEX SHIPS_NAME ON SHIPS(NAME)",
                "CREATE TABLE PORTS(CODE VARCHAR, NR INT, PRIMARY KEY(CODE, NR))",
                "CREATE TABLE CALLS(SHIP INT, CODE VARCHAR, NR INT,"
                        + " CONSTRAINT CALLS_SHIP FOREIGN KEY(SHIP) REFERENCES SHIPS(ID),"
                        + " CONSTRAINT CALLS_PORT FOREIGN KEY(CODE, NR) REFERENCES PORTS(CODE, NR))",
                "INSERT INTO SHIPS VALUES (1, 'Ada', 3), (2, 'Bo', 3), (3, NULL, 5), (4, NULL, 5)",
                "INSERT INTO PORTS VALUES ('HH', 1), ('HH', 2)",
                "INSERT INTO CALLS VALUES (1, 'HH', 1), (2, 'HH', 2), (NULL, 'XX', NULL), (1, 'HH', 2)");
        check(session, FOUND, "");
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    void checkSummarizesConsistentDatabase() throws SQLException {
        check(session, SUMMARY, "3 tables, 10 rows, 18 index entries: no differences.");
        check(
                session,
                "SELECT MESSAGE, DAMAGE, TABLE_NAME FROM FLOTILLA_CHECK('ships')",
                "1 table, 4 rows, 8 index entries: no differences.,null,null");
        assertEquals(
                "42S02", fails(session, "SELECT * FROM FLOTILLA_CHECK('NONE')").getSQLState());
    }

    private SessionLocal h2() throws SQLException {
        return (SessionLocal) ((JdbcConnection) session.connection()).getSession();
    }

    private KeySpaceTable table(String name) throws SQLException {
        return KeySpaceTable.all(h2()).stream()
                .filter(table -> table.getName().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private static EntryIndex index(KeySpaceTable table, String name) {
        return (EntryIndex) table.getIndexes().stream()
                .filter(index -> index.getName().equals(name))
                .findFirst()
                .orElseThrow();
    }

    /** Changes keys directly, without SQL. */
    private void below(Consumer<KeyTransaction> change) {
        try (KeySpace keySpace = fixture.cluster.process()) {
            KeyTransaction transaction =
                    keySpace.begin(new TransactionMode(TransactionMode.Isolation.SNAPSHOT, false, 1000));
            change.accept(transaction);
            transaction.commit();
        }
    }

    private static org.h2.result.Row row(long number, Value... values) {
        org.h2.result.Row row = org.h2.result.Row.get(values, 0);
        row.setKey(number);
        return row;
    }

    private static org.h2.result.Row ship(int id, String name, int crew) {
        return row(id, ValueInteger.get(id), ValueVarchar.get(name), ValueInteger.get(crew));
    }

    private static void put(KeyTransaction to, KeySpaceTable table, org.h2.result.Row row) {
        to.put(table.rowKey(row.getKey()), RowCodec.encode(row.getValueList()));
    }

    @Test
    void checkAcceptsAllKindsOfTables() throws SQLException {
        run(
                session,
                "CREATE TABLE A(X VARCHAR_IGNORECASE, Y DECIMAL(10, 2), Z TIMESTAMP WITH TIME ZONE, B BLOB, E ENUM('a', 'b'),"
                        + " R INT ARRAY, UNIQUE(X, Y))",
                "CREATE INDEX A_Z ON A(Z DESC NULLS LAST, E)",
                "INSERT INTO A VALUES ('x', 1.5, TIMESTAMP WITH TIME ZONE '2026-12-18 01:02:03+01', X'00ff', 'a', ARRAY[1, NULL]),"
                        + " ('Y', NULL, NULL, NULL, NULL, NULL), ('y', NULL, NULL, NULL, 'b', ARRAY[])",
                "UPDATE A SET Y = 7 WHERE X = 'x'",
                "ALTER TABLE A ADD COLUMN N INT DEFAULT 3",
                "CREATE INDEX A_N ON A(N, X)",
                "CREATE TABLE NARROW(ID BIGINT PRIMARY KEY, M INT, UNIQUE(ID, M))",
                "CREATE TABLE WIDE(ID INT, M BIGINT, UP INT, PRIMARY KEY(M, ID), FOREIGN KEY(ID, M) REFERENCES NARROW(ID, M),"
                        + " UNIQUE(ID), FOREIGN KEY(UP) REFERENCES WIDE(ID))",
                "INSERT INTO NARROW VALUES (1, 2), (-3, 4)",
                "INSERT INTO WIDE VALUES (1, 2, 1), (-3, 4, 1)",
                "DELETE FROM A WHERE X = 'Y' AND E IS NULL",
                "CREATE TABLE GONE(ID INT PRIMARY KEY, M INT UNIQUE)",
                "INSERT INTO GONE VALUES (1, 1)",
                "DROP TABLE GONE",
                "DROP INDEX SHIPS_CREW");
        check(session, FOUND, "");
    }

    @Test
    void checkFindsMissingIndexEntry() throws SQLException {
        KeySpaceTable ships = table("SHIPS");
        byte[] key = index(ships, "SHIPS_CREW").entryKey(h2(), ship(2, "Bo", 3));
        below(keys -> keys.delete(key));
        check(session, FOUND, "ENTRY_MISSING,PUBLIC.SHIPS,SHIPS_CREW,2");
        check(
                session,
                "SELECT DAMAGE, HEX_KEY, MESSAGE FROM FLOTILLA_CHECK() WHERE DAMAGE",
                "TRUE," + HexFormat.of().formatHex(key) + ",The row has no entry in the index for CREW = 3.");
        check(session, SUMMARY, "3 tables, 10 rows, 17 index entries: 1 difference.");
        check(session, "SELECT COUNT(*) FROM FLOTILLA_CHECK('PORTS') WHERE DAMAGE", "0");
    }

    @Test
    void checkFindsIndexEntryWithoutRow() throws SQLException {
        EntryIndex crew = index(table("SHIPS"), "SHIPS_CREW");
        EntryIndex name = index(table("SHIPS"), "SHIPS_NAME");
        SessionLocal h2 = h2();
        below(keys -> {
            keys.put(crew.entryKey(h2, ship(9, "", 3)), EntryIndex.entryValue(ship(9, "", 3)));
            keys.put(name.entryKey(h2, ship(1, "Eve", 3)), EntryIndex.entryValue(ship(1, "Eve", 3)));
            keys.put(name.entryKey(h2, ship(1, "Eva", 3)), new byte[] {5});
        });
        check(
                session,
                FOUND,
                "ENTRY_WITHOUT_ROW,PUBLIC.SHIPS,SHIPS_CREW,9;ENTRY_WITHOUT_ROW,PUBLIC.SHIPS,SHIPS_NAME,null;"
                        + "ENTRY_WITHOUT_ROW,PUBLIC.SHIPS,SHIPS_NAME,1");
    }

    @Test
    void checkFindsRowChangedWithoutItsIndexes() throws SQLException {
        KeySpaceTable ships = table("SHIPS");
        below(keys -> put(keys, ships, ship(2, "Bo", 4)));
        check(
                session,
                "SELECT FINDING, INDEX_NAME, PRIMARY_KEY, MESSAGE FROM FLOTILLA_CHECK() WHERE DAMAGE",
                "ENTRY_WITHOUT_ROW,SHIPS_CREW,2,The index has an entry for this row with other values than CREW = 4.;"
                        + "ENTRY_MISSING,SHIPS_CREW,2,The row has no entry in the index for CREW = 4.");
    }

    @Test
    void checkFindsDuplicateValue() throws SQLException {
        KeySpaceTable ships = table("SHIPS");
        byte[] crew = index(ships, "SHIPS_CREW").entryKey(h2(), ship(7, "Ada", 3));
        below(keys -> {
            put(keys, ships, ship(7, "Ada", 3));
            keys.put(crew, EntryIndex.entryValue(ship(7, "Ada", 3)));
        });
        check(
                session,
                "SELECT FINDING, PRIMARY_KEY, MESSAGE FROM FLOTILLA_CHECK() WHERE DAMAGE",
                "VALUE_TWICE,7,The row 1 has the same unique values: NAME = 'Ada'.");
    }

    @Test
    void checkFindsMissingParent() throws SQLException {
        KeySpaceTable ships = table("SHIPS");
        SessionLocal h2 = h2();
        below(keys -> {
            keys.delete(ships.rowKey(2));
            for (EntryIndex index : List.of(index(ships, "SHIPS_CREW"), index(ships, "SHIPS_NAME"))) {
                keys.delete(index.entryKey(h2, ship(2, "Bo", 3)));
            }
        });
        String orphan = query(session, "SELECT _ROWID_ FROM CALLS WHERE SHIP = 2");
        check(
                session,
                "SELECT FINDING, TABLE_NAME, PRIMARY_KEY, MESSAGE FROM FLOTILLA_CHECK() WHERE DAMAGE",
                "PARENT_MISSING,PUBLIC.CALLS,_ROWID_ " + orphan
                        + ",The row refers to a missing row of PUBLIC.SHIPS with SHIP = 2 (foreign key CALLS_SHIP).");
    }

    @Test
    void checkComparesAllColumnsOfForeignKey() throws SQLException {
        run(
                session,
                "CREATE TABLE P(A INT PRIMARY KEY, B INT, UNIQUE(A, B))",
                "CREATE TABLE C(ID INT PRIMARY KEY, A INT, B INT, FOREIGN KEY(A, B) REFERENCES P(A, B))",
                "INSERT INTO P VALUES (1, 1), (2, 2)",
                "INSERT INTO C VALUES (1, 1, 1), (2, 2, 2)");
        check(session, FOUND, "");
        run(session, "SET REFERENTIAL_INTEGRITY FALSE", "INSERT INTO C VALUES (3, 1, 2)");
        check(session, FOUND, "PARENT_MISSING,PUBLIC.C,null,3");
    }

    @Test
    void checkDoesNotRoundAValueToFindItsParent() throws SQLException {
        run(
                session,
                "CREATE TABLE P(A INT PRIMARY KEY) AS VALUES 1",
                "CREATE TABLE C(ID INT PRIMARY KEY, A NUMERIC(3, 1) REFERENCES P)",
                "SET REFERENTIAL_INTEGRITY FALSE",
                "INSERT INTO C VALUES (1, 1.0), (2, 1.2)");
        check(session, FOUND, "PARENT_MISSING,PUBLIC.C,null,2");
    }

    @Test
    void checkReportsUnreadableRowsOnce() throws SQLException {
        KeySpaceTable ports = table("PORTS");
        KeySpaceTable ships = table("SHIPS");
        byte[] whole = RowCodec.encode(ship(3, "C", 5).getValueList());
        below(keys -> {
            keys.put(ships.rowKey(3), java.util.Arrays.copyOf(whole, whole.length - 1));
            keys.put(
                    ships.rowKey(4),
                    new byte[] {1, 3, Value.VARBINARY, (byte) 0xff, (byte) 0xff, (byte) 0xff, (byte) 0xff, 7});
            keys.put(new KeyBytes(ports.rowsPrefix()).add(0xff).toBytes(), new byte[0]);
            keys.put(ships.rowKey(5), RowCodec.encode(ship(1, "Ada", 3).getValueList()));
        });
        assertEquals(
                "ROW_UNREADABLE,PUBLIC.PORTS,null,null;"
                        + "ROW_UNREADABLE,PUBLIC.SHIPS,null,3;ROW_UNREADABLE,PUBLIC.SHIPS,null,4;ROW_MISPLACED,PUBLIC.SHIPS,null,1;"
                        + "ENTRY_MISSING,PUBLIC.SHIPS,SHIPS_CREW,1;VALUE_TWICE,PUBLIC.SHIPS,SHIPS_NAME,1",
                query(session, FOUND));
    }

    @Test
    void checkReportsOrphanedKeysAsWarnings() throws SQLException {
        long database = CatalogMirror.of(h2()).databaseId();
        KeySpaceTable ships = table("SHIPS");
        below(keys -> {
            for (int i = 0; i < 3; i++) {
                keys.put(
                        new KeyBytes(CatalogKeys.rows(database, 4000))
                                .addSigned(i)
                                .toBytes(),
                        new byte[1]);
                keys.put(
                        new KeyBytes(CatalogKeys.index(database, 4000, 1, 0))
                                .add(i)
                                .toBytes(),
                        new byte[1]);
            }
            keys.put(
                    new KeyBytes(CatalogKeys.index(database, ships.physicalId(), 3999, 0))
                            .add(1)
                            .toBytes(),
                    new byte[1]);
        });
        check(
                session,
                "SELECT FINDING, DAMAGE, TABLE_NAME, MESSAGE FROM FLOTILLA_CHECK() WHERE FINDING <> 'SUMMARY'",
                "KEYS_LEFT,FALSE,PUBLIC.SHIPS,1 key of PUBLIC.SHIPS index number 3999 is orphaned: the catalog has no such table or index.;"
                        + "KEYS_LEFT,FALSE,null,6 keys of table number 4000 are orphaned: the catalog has no such table or index.");
        check(session, SUMMARY, "3 tables, 10 rows, 18 index entries: no differences, 2 warnings.");
    }

    @Test
    void checkReportsOrphanedLocksByKey() throws SQLException {
        KeySpaceTable ships = table("SHIPS");
        KeySpaceTable ports = table("PORTS");
        for (int i = 1; i <= 5; i++) {
            fixture.cluster.leaveLock(new LeftLock(
                    ships.rowKey(i), ports.rowKey(1), 77, i == 1 ? 59_000 : 4_000_000, LockOwner.values()[i % 3]));
        }
        check(
                session,
                "SELECT FINDING, DAMAGE, TABLE_NAME, MESSAGE FROM FLOTILLA_CHECK('SHIPS') LIMIT 1",
                "LOCK_LEFT,FALSE,PUBLIC.SHIPS,Orphaned lock on PUBLIC.SHIPS row 2: transaction 77 began 4,000 s ago and"
                        + " has lost its client. Its primary key is on PUBLIC.PORTS row 1.");
        check(session, "SELECT COUNT(*) FROM FLOTILLA_CHECK() WHERE FINDING = 'LOCK_LEFT'", "4");
        check(session, "SELECT COUNT(*) FROM FLOTILLA_CHECK('PORTS') WHERE FINDING = 'LOCK_LEFT'", "0");
    }

    @Test
    void checkListsSomeAndCountsAllDifferences() throws SQLException {
        run(session, "CREATE TABLE MANY(ID INT PRIMARY KEY, N INT)", "CREATE INDEX MANY_N ON MANY(N)");
        run(session, "INSERT INTO MANY SELECT X, X FROM SYSTEM_RANGE(1, 3000)");
        KeySpaceTable many = table("MANY");
        below(keys -> {
            for (int i = 1; i <= 3000; i++) {
                put(keys, many, row(i, ValueInteger.get(i), ValueInteger.get(i % 2 == 0 ? i : -i)));
            }
        });
        check(
                session,
                "SELECT FINDING, COUNT(*) FROM FLOTILLA_CHECK() WHERE DAMAGE GROUP BY FINDING ORDER BY 1",
                "ENTRY_MISSING,51;ENTRY_WITHOUT_ROW,51");
        check(
                session,
                "SELECT FINDING, INDEX_NAME, MESSAGE FROM FLOTILLA_CHECK('MANY') WHERE MESSAGE LIKE '%more'",
                "ENTRY_MISSING,MANY_N,... and 1,450 more;ENTRY_WITHOUT_ROW,MANY_N,... and 1,450 more");
        check(
                session,
                "SELECT MESSAGE FROM FLOTILLA_CHECK('MANY') WHERE FINDING = 'SUMMARY'",
                "1 table, 3,000 rows, 3,000 index entries: 3,000 differences.");
    }

    @Test
    void checkReportsProgress() throws SQLException {
        run(session, "INSERT INTO PORTS SELECT 'P', X FROM SYSTEM_RANGE(1, 3000)");
        List<String> heard = new ArrayList<>();
        Progress.listen(heard::add);
        try {
            check(session, SUMMARY, "3 tables, 3,010 rows, 3,018 index entries: no differences.");
        } finally {
            Progress.listen(null);
        }
        assertTrue(heard.stream().anyMatch(line -> line.startsWith("PUBLIC.PORTS: ")), heard.toString());
        int before = heard.size();
        query(session, SUMMARY);
        assertEquals(before, heard.size());
    }

    /** The whole check reads at one timestamp. Otherwise it would compare rows and entries of different moments. */
    @Test
    void checkIgnoresConcurrentWrites() throws Exception {
        SqlDatabase process = fixture.process();
        AtomicBoolean done = new AtomicBoolean();
        AtomicReference<Throwable> failure = new AtomicReference<>();
        Thread writer = new Thread(() -> {
            try {
                SqlSession other = fixture.session(process);
                for (int i = 100; !done.get(); i++) {
                    run(
                            other,
                            "INSERT INTO SHIPS VALUES (" + i + ", 'N" + i + "', " + i + ")",
                            "INSERT INTO CALLS VALUES (" + i + ", 'HH', 1)",
                            "UPDATE SHIPS SET CREW = CREW + 1 WHERE ID < 10",
                            "DELETE FROM CALLS WHERE SHIP = " + (i - 3),
                            "DELETE FROM SHIPS WHERE ID = " + (i - 3));
                }
            } catch (Throwable e) {
                failure.set(e);
            }
        });
        writer.start();
        long commits = fixture.cluster.commits();
        for (int i = 0; i < 30 || fixture.cluster.commits() < commits + 50 && writer.isAlive(); i++) {
            check(session, FOUND, "");
        }
        done.set(true);
        writer.join();
        assertNull(failure.get());
    }
}
