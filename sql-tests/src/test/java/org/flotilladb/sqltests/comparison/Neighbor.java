package org.flotilladb.sqltests.comparison;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.flotilladb.engine.ShortcutProbe;

/**
 * A second session, and all else that disturbs the statements of the application. No disturbance may change a result: the neighbor writes
 * only what no statement reads.
 */
final class Neighbor extends ShortcutProbe implements AutoCloseable {
    static final String USER = "NEIGHBOR";

    /** How long the neighbor keeps a lock while the statement runs. No result depends on this time. */
    private static final int HOLD_MS = 10;

    private final Connection connection;
    private final Random random;
    private final int maxRows;
    private final boolean plansSmallTables;
    private final ExecutorService thread = Executors.newSingleThreadExecutor();
    private final AtomicInteger rowsRead = new AtomicInteger();
    private volatile int disturbedRow;
    private volatile boolean exhaustsLocks;
    private volatile Callable<Restart> disturbance;

    Neighbor(Connection connection, Random random, int maxRows, boolean plansSmallTables) throws SQLException {
        this.plansSmallTables = plansSmallTables;
        this.connection = connection;
        this.random = random;
        this.maxRows = maxRows;
        connection.setAutoCommit(false);
        install();
    }

    @Override
    protected int maxRows() {
        return maxRows;
    }

    @Override
    protected boolean plansSmallTables() {
        return plansSmallTables;
    }

    @Override
    protected boolean exhaustsLocks() {
        return exhaustsLocks;
    }

    void exhaustLocks(boolean exhausts) {
        exhaustsLocks = exhausts;
    }

    @Override
    protected Restart readsRow(String user) {
        if (user.equals(USER) || rowsRead.incrementAndGet() != disturbedRow) {
            return Restart.NONE;
        }
        return result(thread.submit(disturbance));
    }

    /** Returns how many rows the application has read since the last call of {@link #disturb} began. */
    int rowsRead() {
        return rowsRead.get();
    }

    /**
     * Runs a statement of the application. Most of them meet a restart, a commit, a lock or a query at one of their rows.
     *
     * @param table the table that the statement writes or probably reads
     * @param writes false if a commit of the neighbor would be an error of the application's transaction
     */
    <T> T disturb(String table, boolean writes, Callable<T> statement) throws Exception {
        int kind = random.nextInt(writes ? 12 : 8);
        int id = 1 + random.nextInt(6);
        String view = "v" + (1 + random.nextInt(4));
        rowsRead.set(0);
        disturbedRow = 1 + random.nextInt(1 << Math.max(0, random.nextInt(9) - 2));
        disturbance = () -> switch (kind) {
            case 0, 1, 2 -> Restart.LARGE_RESULT;
            case 3, 4 -> Restart.CONFLICT;
            case 5 -> thenCommit(() -> read("SELECT * FROM " + view));
            case 8, 9, 10 -> thenCommit(() -> touch(table, id));
            default -> Restart.NONE;
        };
        try {
            return kind == 11 && touch(table, id) ? whileLocked(statement) : statement.call();
        } finally {
            disturbedRow = 0;
            connection.commit();
        }
    }

    private Restart thenCommit(Callable<?> step) throws Exception {
        step.call();
        connection.commit();
        return Restart.NONE;
    }

    private <T> T whileLocked(Callable<T> statement) throws Exception {
        disturbedRow = 0;
        Future<T> running = thread.submit(statement);
        try {
            return running.get(HOLD_MS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException waits) {
            connection.commit();
            return running.get();
        }
    }

    /** Changes a row, unless the application has locked it. */
    private boolean touch(String table, int id) throws SQLException {
        if (!read("SELECT 1 FROM " + table + " WHERE id = " + id + " FOR UPDATE SKIP LOCKED")) {
            return false;
        }
        try (Statement statement = connection.createStatement()) {
            return statement.executeUpdate("UPDATE " + table + " SET touched = touched + 1 WHERE id = " + id) > 0;
        }
    }

    private boolean read(String query) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            return rows.next();
        }
    }

    /** Runs statements of the application during one long statement that reads the view {@code total} again and again. */
    void besideLongStatement(Callable<?> statements) throws Exception {
        try (Statement statement = connection.createStatement()) {
            Future<?> running =
                    thread.submit(() -> statement.executeUpdate("UPDATE noise SET a = 0 WHERE EXISTS (SELECT 1 FROM"
                            + " SYSTEM_RANGE(1, 1000000000000) WHERE -X - noise.a > (SELECT a FROM total))"));
            try {
                statements.call();
            } finally {
                while (!running.isDone()) {
                    statement.cancel();
                    Thread.yield();
                }
                connection.rollback();
            }
        }
    }

    private static <T> T result(Future<T> future) {
        try {
            return future.get();
        } catch (InterruptedException | ExecutionException e) {
            throw new AssertionError("the neighbor has failed", e);
        }
    }

    @Override
    public void close() throws SQLException {
        uninstall();
        thread.shutdown();
        connection.close();
    }
}
