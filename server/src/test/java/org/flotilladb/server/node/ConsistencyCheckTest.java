package org.flotilladb.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.flotilladb.engine.keyspace.TransactionMode;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests FLOTILLA_CHECK() on Stores with rows and indexes in several Regions. The tests damage data through the key
 * space.
 */
@Timeout(300)
@Tag("heavy")
class ConsistencyCheckTest {
    private static final String SUMMARY = "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE FINDING = 'SUMMARY'";
    private static final String DAMAGE =
            "SELECT FINDING, TABLE_NAME, INDEX_NAME, PRIMARY_KEY FROM FLOTILLA_CHECK() WHERE DAMAGE";

    private KeySpace keySpace;
    private SqlDatabase database;
    private SqlSession session;

    @AfterEach
    void close() {
        session.close();
        database.close();
        keySpace.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void checkFindsDamagedKeys(int nodes) throws SQLException {
        open(nodes);
        List<byte[]> lost = added("INSERT INTO SHIPS VALUES (3001, 'lost')");
        List<byte[]> extra = added("INSERT INTO SHIPS VALUES (3002, 'extra')");
        List<byte[]> changed = added("INSERT INTO SHIPS VALUES (3003, 'old')");
        List<byte[]> other = added("INSERT INTO SHIPS VALUES (3004, 'new')");
        List<byte[]> parent = added("INSERT INTO SHIPS VALUES (3005, 'parent')");
        run(session, "INSERT INTO CALLS VALUES (3005, 3005)");
        assertEquals(2, parent.size());
        assertEquals("", query(DAMAGE));
        below(keys -> {
            keys.delete(lost.get(0));
            keys.delete(extra.get(1));
            keys.put(changed.get(1), keys.get(other.get(1)));
            keys.delete(parent.get(0));
            keys.delete(parent.get(1));
        });
        assertEquals(
                "PARENT_MISSING PUBLIC.CALLS null 3005; "
                        + "ROW_MISPLACED PUBLIC.SHIPS null 3004; ENTRY_WITHOUT_ROW PUBLIC.SHIPS SHIPS_NAME 3002; "
                        + "ENTRY_WITHOUT_ROW PUBLIC.SHIPS SHIPS_NAME 3004; ENTRY_MISSING PUBLIC.SHIPS SHIPS_NAME 3001; "
                        + "ENTRY_MISSING PUBLIC.SHIPS SHIPS_NAME 3004",
                query(DAMAGE));
    }

    /** Rows and index entries are in different Regions. The check reads one after the other while clients write. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void checkIgnoresConcurrentWrites(int nodes) throws Exception {
        open(nodes);
        AtomicBoolean done = new AtomicBoolean();
        AtomicInteger writes = new AtomicInteger();
        AtomicReference<Throwable> failure = new AtomicReference<>();
        Thread writer = new Thread(() -> {
            try (SqlSession mine = connect()) {
                for (int i = 1; !done.get(); i = i % 1900 + 1) {
                    run(
                            mine,
                            "UPDATE SHIPS SET NAME = NAME || 'x' WHERE ID IN (" + i + ", " + (2001 - i) + ")",
                            "DELETE FROM CALLS WHERE ID = " + i,
                            "INSERT INTO SHIPS VALUES (" + -i + ", 'M')",
                            "INSERT INTO CALLS VALUES (" + i + ", " + -i + ")",
                            "UPDATE CALLS SET SHIP = " + i + " WHERE ID = " + i,
                            "DELETE FROM SHIPS WHERE ID = " + -i);
                    writes.incrementAndGet();
                }
            } catch (Throwable e) {
                failure.set(e);
            }
        });
        writer.start();
        int before = writes.get();
        for (int i = 0; i < 10 || (writes.get() < before + 20 && writer.isAlive()); i++) {
            assertEquals("", query(DAMAGE));
        }
        done.set(true);
        writer.join();
        assertNull(failure.get());
        assertTrue(writes.get() > 0);
        assertEquals("2 tables, 4,000 rows, 4,000 index entries: no differences.", query(SUMMARY));
    }

    private void open(int nodes) throws SQLException {
        keySpace = new EmbeddedNodes().openMemory("check", nodes, 0);
        database = SqlDatabases.open(keySpace, "main", Map.of());
        session = connect();
        run(
                session,
                "CREATE TABLE SHIPS(ID INT PRIMARY KEY, NAME VARCHAR)",
                "CREATE INDEX SHIPS_NAME ON SHIPS(NAME)",
                "CREATE TABLE CALLS(ID INT PRIMARY KEY, SHIP INT REFERENCES SHIPS(ID))",
                "INSERT INTO SHIPS SELECT X, 'N' || X FROM SYSTEM_RANGE(1, 2000) X",
                "INSERT INTO CALLS SELECT X, X FROM SYSTEM_RANGE(1, 2000) X",
                "CALL FLOTILLA_SPLIT('SHIPS', 500, 1500)",
                "CALL FLOTILLA_SPLIT('CALLS', 700)");
        assertEquals("3", query("SELECT COUNT(*) FROM FLOTILLA_REGIONS('SHIPS')"));
        assertEquals("2 tables, 4,000 rows, 4,000 index entries: no differences.", query(SUMMARY));
    }

    private SqlSession connect() throws SQLException {
        return database.connect("SA", new char[0], Map.of("LOCK_TIMEOUT", "60000"));
    }

    private static void run(SqlSession on, String... statements) throws SQLException {
        for (String sql : statements) {
            on.execute(sql, h2 -> {
                try (Statement statement = h2.createStatement()) {
                    return statement.execute(sql);
                }
            });
        }
    }

    private String query(String sql) throws SQLException {
        return session.execute(sql, h2 -> {
            try (Statement statement = h2.createStatement();
                    ResultSet rows = statement.executeQuery(sql)) {
                List<String> lines = new ArrayList<>();
                while (rows.next()) {
                    StringBuilder line = new StringBuilder();
                    for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
                        line.append(i == 1 ? "" : " ").append(rows.getString(i));
                    }
                    lines.add(line.toString());
                }
                return String.join("; ", lines);
            }
        });
    }

    private void below(Consumer<KeyTransaction> work) {
        KeyTransaction transaction =
                keySpace.begin(new TransactionMode(TransactionMode.Isolation.SNAPSHOT, false, 1000));
        work.accept(transaction);
        transaction.commit();
    }

    private TreeMap<byte[], byte[]> tables() {
        TreeMap<byte[], byte[]> all = new TreeMap<>(Arrays::compareUnsigned);
        below(keys -> {
            KeyCursor cursor = keys.scan(new byte[] {'t'}, new byte[] {'u'}, false, 0);
            while (cursor.next()) {
                all.put(cursor.key(), cursor.value());
            }
        });
        return all;
    }

    /** Returns the keys that a statement adds, in order: index entries come before rows. */
    private List<byte[]> added(String sql) throws SQLException {
        TreeMap<byte[], byte[]> before = tables();
        run(session, sql);
        TreeMap<byte[], byte[]> after = tables();
        after.keySet().removeAll(before.keySet());
        return new ArrayList<>(after.keySet());
    }
}
