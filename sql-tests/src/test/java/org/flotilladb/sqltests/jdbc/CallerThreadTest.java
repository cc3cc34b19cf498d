package org.flotilladb.sqltests.jdbc;

import static org.flotilladb.sqltests.jdbc.RemoteDatabase.rows;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import org.h2.api.Trigger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A statement runs on the thread of its caller, and waits only for locks, whatever matches it has. */
class CallerThreadTest {
    private static final String URL = "jdbc:flotilla:mem:caller;LOCK_TIMEOUT=60000";
    private static final Set<Thread> THREADS = ConcurrentHashMap.newKeySet();

    private static volatile CountDownLatch calls = new CountDownLatch(0);

    /** A trigger and a function that note their thread. */
    public static final class Noting implements Trigger {
        @Override
        public void fire(Connection connection, Object[] before, Object[] after) {
            noted("");
        }

        public static String noted(String text) {
            THREADS.add(Thread.currentThread());
            calls.countDown();
            return text;
        }
    }

    private static Connection withRoutes() throws SQLException {
        Connection db = DriverManager.getConnection(URL);
        rows(db, "CREATE TABLE route (pattern VARCHAR PRIMARY KEY, hits INT) AS VALUES ('/a%', 0)");
        rows(db, "CREATE TRIGGER noting BEFORE UPDATE ON route CALL '" + Noting.class.getName() + "'");
        rows(db, "CREATE ALIAS noted DETERMINISTIC FOR '" + Noting.class.getName() + ".noted'");
        return db;
    }

    private static int hit(Connection db, String condition) throws SQLException {
        try (PreparedStatement update = db.prepareStatement("UPDATE route SET hits = hits + 1 WHERE " + condition)) {
            update.setString(1, "/ab");
            return update.executeUpdate();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"? LIKE pattern", "? LIKE noted('/a%')", "REGEXP_LIKE(noted(?), 'a') AND noted('a') ~ 'a'"})
    void triggersAndFunctionsRunOnTheThreadOfTheCaller(String condition) throws SQLException {
        try (Connection db = withRoutes()) {
            THREADS.clear();
            assertEquals(1, hit(db, condition));
            assertEquals(Set.of(Thread.currentThread()), THREADS);
        }
    }

    @Test
    void statementsThatWaitForALockDoNotKeepItsHolderFromMatching() throws Exception {
        try (Connection holder = withRoutes()) {
            holder.setAutoCommit(false);
            hit(holder, "? LIKE pattern");
            int count = Math.max(4, Runtime.getRuntime().availableProcessors()) + 1;
            calls = new CountDownLatch(count);
            List<FutureTask<Integer>> waiters = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                waiters.add(new FutureTask<>(CallerThreadTest::hitInTransaction));
                new Thread(waiters.get(i)).start();
            }
            calls.await();

            assertEquals(1, hit(holder, "? LIKE '/a%'"));

            holder.commit();
            for (FutureTask<Integer> waiter : waiters) {
                assertEquals(1, waiter.get());
            }
        }
    }

    private static int hitInTransaction() throws SQLException {
        try (Connection db = DriverManager.getConnection(URL)) {
            db.setAutoCommit(false);
            int count = hit(db, "? LIKE noted(pattern)");
            db.commit();
            return count;
        }
    }
}
