package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Measures a queue table in a {@code file:} database with many finished jobs: as it is, after a restart, and after garbage collection. */
@Tag("figures")
@Timeout(3600)
class QueueFigures {
    private static final int JOBS =
            Integer.getInteger("flotilla.jobs", 140_000 * Integer.getInteger("flotilla.seconds", 10));
    private static final int JOBS_AT_ONCE = 500;
    private static final int MEASURED_JOBS = Math.min(1000, JOBS / 1000);
    private static final OperatingSystemMXBean SYSTEM =
            (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();

    private long lastId;

    @Test
    void measureQueue(@TempDir Path folder) throws Exception {
        String url = "jdbc:flotilla:file:" + folder;
        try (Connection db = DriverManager.getConnection(url);
                Statement sql = db.createStatement()) {
            sql.execute("CREATE TABLE job (id BIGINT PRIMARY KEY, payload VARCHAR)");
            for (; lastId < JOBS; lastId += JOBS_AT_ONCE) {
                sql.execute(
                        "INSERT INTO job SELECT X + " + lastId + ", 'job' FROM SYSTEM_RANGE(1, " + JOBS_AT_ONCE + ")");
                sql.execute("DELETE FROM job");
            }
            work(db, Connection.TRANSACTION_SERIALIZABLE, 10 * MEASURED_JOBS);
            report(db, "after " + JOBS + " jobs");
        }
        try (Connection db = DriverManager.getConnection(url);
                Statement sql = db.createStatement()) {
            report(db, "after a restart");
            sql.execute("CALL FLOTILLA_SET_PLACEMENT('retention_ms', 10000)");
            for (int round = 1; round <= 3; round++) {
                TimeUnit.SECONDS.sleep(15);
                report(db, "after " + 15 * round + " s of a short history");
            }
        }
        try (Connection db = DriverManager.getConnection(url)) {
            report(db, "after a further restart");
        }
    }

    private void report(Connection db, String state) throws SQLException {
        long beganNs = System.nanoTime();
        work(db, Connection.TRANSACTION_SERIALIZABLE, 1);
        long firstMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs);
        System.out.printf(
                "%s: the first job takes %d ms; further ones %d us of processor under SERIALIZABLE, %d us under READ COMMITTED%n",
                state,
                firstMs,
                work(db, Connection.TRANSACTION_SERIALIZABLE, MEASURED_JOBS),
                work(db, Connection.TRANSACTION_READ_COMMITTED, MEASURED_JOBS));
    }

    /** Returns the microseconds of processor time for each job. */
    private long work(Connection db, int isolation, int jobs) throws SQLException {
        db.setTransactionIsolation(isolation);
        db.setAutoCommit(false);
        long beganNs = SYSTEM.getProcessCpuTime();
        try (Statement sql = db.createStatement()) {
            for (int i = 0; i < jobs; i++) {
                sql.execute("INSERT INTO job VALUES (" + ++lastId + ", 'job')");
                db.commit();
                ResultSet next = sql.executeQuery("SELECT id FROM job ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED");
                assertTrue(next.next());
                assertEquals(lastId, next.getLong(1));
                sql.execute("DELETE FROM job WHERE id = " + lastId);
                db.commit();
            }
        }
        db.setAutoCommit(true);
        return TimeUnit.NANOSECONDS.toMicros(SYSTEM.getProcessCpuTime() - beganNs) / jobs;
    }
}
