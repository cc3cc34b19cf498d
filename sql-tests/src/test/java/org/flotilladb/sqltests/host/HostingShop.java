package org.flotilladb.sqltests.host;

import com.zaxxer.hikari.HikariDataSource;
import java.io.File;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.flotilladb.Changes;
import org.flotilladb.base.threads.Mishaps;

/**
 * An application with a pool, a contended lock, a listener, a subscription and a schedule. It knows what the database has promised it, and
 * keeps that without allocations, so that a full heap cannot falsify it.
 */
final class HostingShop implements AutoCloseable {
    private static final int SELLERS = 2;
    private static final int MAX_SALES = 200_000;
    private static final int ACKNOWLEDGED = 1;
    private static final int LISTENED = 2;
    private static final int SUBSCRIBED = 4;
    private static final long PAUSE_NS = 30_000_000;

    private final int number;
    private final Duration pace;
    private final HikariDataSource pool = new HikariDataSource();
    private final List<Changes.Registration> listeners = new ArrayList<>();
    private final List<Thread> sellers = new ArrayList<>();

    /** The sum of the constants above for each sale. */
    private final AtomicIntegerArray sales = new AtomicIntegerArray(MAX_SALES);

    /** For each seller, its last acknowledged sale. */
    private final AtomicIntegerArray lastSales = new AtomicIntegerArray(SELLERS);

    private volatile Throwable unchecked;
    private volatile Throwable lastFailure;
    private volatile boolean closed;

    /** @param pace the pause of a seller between two sales, and of a listener between two reads */
    HostingShop(String url, int number, Duration pace) throws SQLException {
        this.number = number;
        this.pace = pace;
        pool.setJdbcUrl(url);
        // It has room for the connections that it loses.
        pool.setMaximumPoolSize(100);
        pool.setMinimumIdle(0);
        pool.setConnectionTimeout(3000);
        pool.setInitializationFailTimeout(120_000);
        run("CREATE TABLE IF NOT EXISTS sale (shop INT, id INT, PRIMARY KEY (shop, id));"
                + "CREATE TABLE IF NOT EXISTS till (id INT PRIMARY KEY, sales INT) AS VALUES (1, 0);"
                + "CREATE TABLE IF NOT EXISTS litter (shop INT);"
                + "CALL FLOTILLA_SCHEDULE('sweep', '1s', 'DELETE FROM litter')");
        listeners.add(changes().listen(batch -> heard(batch, LISTENED)));
        listeners.add(changes().subscription("shop" + number).listen(batch -> heard(batch, SUBSCRIBED)));
        for (int i = 0; i < SELLERS; i++) {
            int seller = i;
            sellers.add(new Thread(() -> sellUntilClosed(seller), "seller"));
            sellers.get(i).start();
        }
    }

    private Changes changes() {
        return Changes.of(pool).tables("sale").interval(pace);
    }

    private void heard(Changes.Batch batch, int how) {
        for (Changes.Change change : batch) {
            if (change.kind() == Changes.Kind.RESET) {
                // A cache would load all rows again.
                for (int id = 0; id < MAX_SALES; id++) {
                    mark(id, (sales.get(id) & ACKNOWLEDGED) * how);
                }
            } else if (change.getLong("SHOP") == number) {
                mark(change.getLong("ID").intValue(), how);
            }
        }
    }

    private synchronized void mark(int id, int how) {
        sales.set(id, sales.get(id) | how);
    }

    private void sellUntilClosed(int seller) {
        for (int id = SELLERS + seller; !closed && id < MAX_SALES; id += SELLERS) {
            try {
                LockSupport.parkNanos(pace.toNanos());
                sell(id);
                lastSales.set(seller, id);
            } catch (Throwable e) {
                // As in a web server, only this request fails.
                lastFailure = e;
                // Try-with-resources throws this one if the JVM has reused its OutOfMemoryError.
                if (e instanceof RuntimeException && !(e instanceof IllegalArgumentException)) {
                    unchecked = e;
                }
            }
        }
    }

    private void sell(int id) throws SQLException {
        Connection connection = pool.getConnection();
        Connection physical = null;
        boolean isCommitted = false;
        try {
            physical = connection.unwrap(Connection.class);
            connection.setAutoCommit(false);
            Statement statement = connection.createStatement();
            ResultSet till = statement.executeQuery("SELECT sales FROM till WHERE id = 1 FOR UPDATE");
            till.next();
            statement.execute("UPDATE till SET sales = " + (till.getInt(1) + 1) + " WHERE id = 1");
            statement.execute("INSERT INTO sale VALUES (" + number + ", " + id + ")");
            connection.commit();
            mark(id, ACKNOWLEDGED);
            isCommitted = true;
        } finally {
            // HikariCP loses a connection, with its open transaction, if it lacks the memory to take it back.
            if (physical != null && !isCommitted) {
                physical.close();
            }
            giveBack(connection, isCommitted);
        }
    }

    private void giveBack(Connection connection, boolean isClean) throws SQLException {
        while (true) {
            try {
                if (isClean) {
                    connection.close();
                } else {
                    pool.evictConnection(connection);
                }
                return;
            } catch (OutOfMemoryError e) {
                LockSupport.parkNanos(PAUSE_NS);
            }
        }
    }

    /** Returns the first value of the last result, or null. */
    String run(String sql) throws SQLException {
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement()) {
            ResultSet rows = statement.execute(sql) ? statement.getResultSet() : null;
            return rows != null && rows.next() ? rows.getString(1) : null;
        }
    }

    /** Waits until everything works again. Returns an empty text, or what still does not work at the limit. */
    String awaitRecovery(Duration limit) {
        long deadlineNs = System.nanoTime() + limit.toNanos();
        int[] before = {lastSales.get(0), lastSales.get(1)};
        boolean hasLittered = false;
        String problem;
        do {
            try {
                hasLittered = hasLittered || run("INSERT INTO litter VALUES " + number) == null;
                problem = problem(before);
            } catch (SQLException | OutOfMemoryError e) {
                problem = e.toString();
            }
            LockSupport.parkNanos(problem.isEmpty() ? 0 : 100_000_000);
        } while (!problem.isEmpty() && System.nanoTime() - deadlineNs < 0 && Mishaps.needOfNewJvm() == null);
        return problem;
    }

    private String problem(int[] before) throws SQLException {
        if (unchecked != null) {
            throw new AssertionError("a call has thrown no SQLException", unchecked);
        }
        if (lastSales.get(0) == before[0] || lastSales.get(1) == before[1]) {
            return "a seller commits nothing: " + lastFailure;
        }
        for (int id = 0; id <= Math.max(before[0], before[1]); id++) {
            if ((sales.get(id) & ACKNOWLEDGED) != 0 && sales.get(id) != ACKNOWLEDGED + LISTENED + SUBSCRIBED) {
                int missing = (sales.get(id) & LISTENED) == 0 ? LISTENED : SUBSCRIBED;
                long later = IntStream.range(id, MAX_SALES)
                        .filter(each -> (sales.get(each) & missing) != 0)
                        .count();
                return "the sale " + id + " has not reached the " + (missing == LISTENED ? "listener" : "subscription")
                        + ", which has heard " + later + " later ones";
            }
        }
        try (Connection connection = pool.getConnection()) {
            checkSales(connection);
        }
        return run("SELECT 1 FROM litter WHERE shop = " + number) == null ? "" : "the schedule does not run";
    }

    /** Throws unless a database has each acknowledged sale, and as many sales as its till has counted under the lock. */
    void checkSales(Connection connection) throws SQLException {
        List<Integer> missing = new ArrayList<>();
        for (int id = 0; id < MAX_SALES; id++) {
            if ((sales.get(id) & ACKNOWLEDGED) != 0) {
                missing.add(id);
            }
        }
        try (Statement statement = connection.createStatement()) {
            ResultSet rows = statement.executeQuery("SELECT id FROM sale WHERE shop = " + number + " ORDER BY id");
            int found = 0;
            while (rows.next()) {
                found += found < missing.size() && missing.get(found) == rows.getInt(1) ? 1 : 0;
            }
            rows = statement.executeQuery("SELECT sales - (SELECT COUNT(*) FROM sale) FROM till");
            if (found < missing.size() || !rows.next() || rows.getInt(1) != 0) {
                throw new AssertionError(
                        found < missing.size() ? "the sale " + missing.get(found) + " is lost" : "the till is wrong");
            }
        }
    }

    /** Commits until the place has a new file. Returns false at the limit. */
    boolean awaitNewBackupFile(Path place, Duration limit) {
        long deadlineNs = System.nanoTime() + limit.toNanos();
        Set<File> before = files(place.toFile()).collect(Collectors.toSet());
        while (files(place.toFile()).allMatch(before::contains)) {
            if (System.nanoTime() - deadlineNs > 0) {
                return false;
            }
            try {
                run("INSERT INTO litter VALUES -1");
            } catch (SQLException e) {
                // A node may still be restarting.
            }
            LockSupport.parkNanos(100_000_000);
        }
        return true;
    }

    String backupStatus() {
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT STATE, MESSAGE FROM FLOTILLA_BACKUP_STATUS()")) {
            return row.next() ? row.getString(1) + " " + row.getString(2) : "no status";
        } catch (SQLException e) {
            return e.getMessage();
        }
    }

    private static Stream<File> files(File folder) {
        File[] inside = folder.listFiles();
        return inside == null
                ? Stream.of(folder).filter(file -> file.getName().endsWith(".changes"))
                : Stream.of(inside).flatMap(HostingShop::files);
    }

    void stopSelling() throws InterruptedException {
        closed = true;
        for (Thread seller : sellers) {
            seller.join();
        }
    }

    @Override
    public void close() {
        closed = true;
        listeners.forEach(Changes.Registration::close);
        pool.close();
    }
}
