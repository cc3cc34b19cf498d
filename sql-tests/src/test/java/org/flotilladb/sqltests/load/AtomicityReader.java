package org.flotilladb.sqltests.load;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.concurrent.locks.LockSupport;

/**
 * Reads the first and the last row of a large transaction during its commit. Each read must see both rows or none. Runs
 * on its own thread.
 */
final class AtomicityReader {
    /** Without it, the reader would take a processor from the commit. */
    private static final long PAUSE_NS = 100_000_000;

    private final String url;
    private final int last;
    private final Thread thread = new Thread(this::read, "reader");
    private volatile boolean over;
    private int reads;
    private int torn;
    private int failures;
    private long slowestNs;

    AtomicityReader(String url, int last) {
        this.url = url;
        this.last = last;
    }

    void start() {
        thread.start();
    }

    /** Stops the reader. The methods below may be called afterwards. */
    void end() throws InterruptedException {
        over = true;
        thread.join();
    }

    private void read() {
        try (Connection connection = DriverManager.getConnection(url);
                PreparedStatement query = connection.prepareStatement("SELECT COUNT(*) FROM t WHERE id IN (1, ?)")) {
            query.setInt(1, last);
            while (!over) {
                long beginNs = System.nanoTime();
                readOnce(query);
                slowestNs = Math.max(slowestNs, System.nanoTime() - beginNs);
                LockSupport.parkNanos(PAUSE_NS);
            }
        } catch (SQLException e) {
            throw new IllegalStateException("the reader has no connection", e);
        }
    }

    private void readOnce(PreparedStatement query) {
        try (ResultSet result = query.executeQuery()) {
            result.next();
            reads++;
            torn += result.getInt(1) == 1 ? 1 : 0;
        } catch (SQLException e) {
            System.out.println("a read during the commit has failed: " + e.getSQLState() + " " + e.getMessage());
            failures++;
        }
    }

    int torn() {
        return torn;
    }

    @Override
    public String toString() {
        return reads + ", " + failures + " failed, the slowest " + slowestNs / 1_000_000 + " ms";
    }
}
