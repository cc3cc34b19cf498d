package org.flotilladb.sqltests.isolation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.flotilladb.sqltests.InBothPlaces;
import org.flotilladb.sqltests.SqlPlace;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Foreign keys at each isolation level, with concurrent changes of parents and children in different Regions. */
@Timeout(300)
@InBothPlaces
class ForeignKeysTest {
    private static final long SEED = Long.getLong("flotilla.seed", 20261129L);
    private static final int THREADS = 4;
    private static final int ROUNDS = Integer.getInteger("flotilla.changes", 60);
    private static final int PARENTS = 4;

    private Connection connection;

    private final String url;

    ForeignKeysTest(SqlPlace place) {
        url = place.url("foreign");
    }

    @BeforeEach
    void open() throws SQLException {
        connection = DriverManager.getConnection(url);
        execute(
                "CREATE TABLE parent (id INT PRIMARY KEY, v INT NOT NULL)",
                "CREATE TABLE child (id INT PRIMARY KEY, parent INT REFERENCES parent (id))",
                "CREATE TABLE cascaded (id INT PRIMARY KEY, parent INT REFERENCES parent (id) ON DELETE CASCADE)",
                "CREATE TABLE emptied (id INT PRIMARY KEY, parent INT REFERENCES parent (id) ON DELETE SET NULL)",
                "CALL FLOTILLA_SPLIT('PARENT', 2)",
                "CALL FLOTILLA_SPLIT('CHILD', 1000)");
    }

    @AfterEach
    void close() throws SQLException {
        connection.close();
    }

    @ParameterizedTest
    @MethodSource
    @Tag("heavy")
    void concurrentParentAndChildChangesKeepForeignKey(String level, SessionScript script) throws Exception {
        List<String> reset = List.of("INSERT INTO parent VALUES (1, 0), (2, 0)");
        try (ScriptRun run = new ScriptRun(url, level, IsolationTest.FLOTILLA_WAITS, reset)) {
            String column = IsolationTest.LEVELS.get(level);
            IsolationTest.assertResults(level, script, run.run(script, column));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"READ COMMITTED", "REPEATABLE READ", "SNAPSHOT", "SERIALIZABLE"})
    @Tag("heavy")
    void concurrentSessionsLeaveNoOrphans(String level) throws Exception {
        System.out.println("seed " + SEED);
        AtomicReference<Throwable> failure = new AtomicReference<>();
        AtomicInteger deleted = new AtomicInteger();
        AtomicInteger inserted = new AtomicInteger();
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < THREADS; i++) {
            int me = i;
            Thread thread = new Thread(() -> {
                try (Connection own = DriverManager.getConnection(url)) {
                    work(own, level, new Random(SEED + me), me * ROUNDS, inserted, deleted);
                } catch (Throwable e) {
                    failure.compareAndSet(null, e);
                }
            });
            threads.add(thread);
            thread.start();
        }
        for (Thread thread : threads) {
            thread.join();
        }
        assertNull(failure.get(), () -> String.valueOf(failure.get()));
        for (String table : List.of("child", "cascaded", "emptied")) {
            assertEquals(
                    0,
                    count("SELECT COUNT(*) FROM " + table
                            + " WHERE parent IS NOT NULL AND parent NOT IN (SELECT id FROM parent)"),
                    table);
        }
        assertTrue(inserted.get() > 0 && deleted.get() > 0, inserted + " inserted, " + deleted + " deleted");
    }

    private static void work(
            Connection own, String level, Random random, int firstId, AtomicInteger inserted, AtomicInteger deleted)
            throws SQLException {
        try (Statement statement = own.createStatement()) {
            statement.execute("SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL " + level);
            for (int i = 0; i < ROUNDS; i++) {
                int parent = random.nextInt(PARENTS);
                String table = List.of("child", "cascaded", "emptied").get(random.nextInt(3));
                int kind = random.nextInt(6);
                own.setAutoCommit(random.nextBoolean());
                try {
                    int changed = statement.executeUpdate(
                            switch (kind) {
                                case 0 -> "DELETE FROM parent WHERE id = " + parent;
                                case 1 -> "DELETE FROM " + table + " WHERE parent = " + parent;
                                case 2, 3 -> "MERGE INTO parent VALUES (" + parent + ", " + i + ")";
                                default -> "INSERT INTO " + table + " VALUES (" + (firstId + i) + ", " + parent + ")";
                            });
                    if (!own.getAutoCommit()) {
                        own.commit();
                    }
                    if (kind == 0) {
                        deleted.addAndGet(changed);
                    } else if (kind > 3) {
                        inserted.addAndGet(changed);
                    }
                } catch (SQLException e) {
                    // HYT00: a statement that commits in two phases and one that locks its rows can wait for each
                    // other.
                    String state = e.getSQLState();
                    if (!state.startsWith("23") && !state.equals("40001") && !state.equals("HYT00")) {
                        throw e;
                    }
                    if (!own.getAutoCommit()) {
                        own.rollback();
                    }
                }
            }
        }
    }

    private void execute(String... statements) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }

    private long count(String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            rows.next();
            return rows.getLong(1);
        }
    }

    static Stream<Arguments> concurrentParentAndChildChangesKeepForeignKey() throws IOException {
        List<Arguments> cases = new ArrayList<>();
        for (String level : IsolationTest.LEVELS.keySet()) {
            for (SessionScript script : SessionScript.read("foreign-keys.txt")) {
                cases.add(Arguments.of(level, script));
            }
        }
        return cases.stream();
    }
}
