package org.flotilladb.engine.internal.migration;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.MirrorObjects;
import org.flotilladb.engine.internal.Outcomes;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.internal.StoredCatalog;
import org.flotilladb.engine.internal.catalog.TableLock;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.keyspace.KeySpaceException;

/** A database with two processes, one of which runs the migrations. Each has a neighbor: a session with an open transaction. */
final class MigratedDatabase implements AutoCloseable {
    /** What happens to a statement that would succeed. */
    enum Mishap {
        NONE,
        /** The neighbor ends only after the statement. */
        TIMEOUT,
        /** The statement is cancelled if it waits for a neighbor in its process. */
        CANCELLATION,
        /** Its first commit fails as after the crash of a leader. */
        LOST_LOCK,
        /** Its first commit fails with an error that ends the statement. */
        FAILED_COMMIT
    }

    /**
     * The transaction beside a statement.
     *
     * @param first the statements before it; empty without a neighbor
     * @param last those after it
     */
    record Neighbor(boolean isInSameProcess, boolean usesForUpdate, List<String> first, List<String> last) {}

    private final SqlFixture sql = new SqlFixture();
    private final boolean runsJobs;
    private final FlotillaDatabase process;
    private final SqlSession migration;
    private final SqlSession inSameProcess;
    private final SqlSession inOtherProcess;

    /** @param runsJobs whether each table counts as large */
    MigratedDatabase(boolean runsJobs) throws SQLException {
        this.runsJobs = runsJobs;
        sql.cluster.letFencesHeedLocks();
        process = (FlotillaDatabase) sql.process();
        migration = sql.session(process);
        inSameProcess = sql.session(process);
        inOtherProcess = sql.session();
    }

    @Override
    public String toString() {
        return runsJobs ? "as a job" : "as a small statement";
    }

    String outcome(boolean ofMigratingProcess, String statement) {
        return outcome(ofMigratingProcess ? migration : inOtherProcess, statement);
    }

    private static String outcome(SqlSession session, String statement) {
        MigrationGrammar.resetTicks();
        return Outcomes.of(() -> session.execute(statement, h2 -> Outcomes.rows(h2, statement)));
    }

    /**
     * Runs a statement. If it fails only because of the mishap, it runs again. The neighbor commits in the end, at its first attempt unless
     * the statement has changed the catalog.
     *
     * @param changes whether the statement is valid and changes the catalog
     * @return the outcome of the statement
     */
    String migrate(String statement, boolean changes, Neighbor neighbor, Mishap mishap) throws SQLException {
        SqlSession other = neighbor.isInSameProcess ? inSameProcess : inOtherProcess;
        other.setAutoCommit(false);
        run(other, neighbor.first.toArray(String[]::new));
        ShortcutProbe probe = new ShortcutProbe() {
            @Override
            protected int maxRowsWithoutJob() {
                return runsJobs ? 0 : Integer.MAX_VALUE;
            }
        };
        probe.install();
        try {
            return besideNeighbor(statement, changes, neighbor, other, changes ? mishap : Mishap.NONE);
        } finally {
            ShortcutProbe.uninstall();
        }
    }

    private String besideNeighbor(String statement, boolean changes, Neighbor neighbor, SqlSession other, Mishap mishap)
            throws SQLException {
        // A job waits for a minute at least, and commits on a thread of its own.
        boolean timesOut = mishap == Mishap.TIMEOUT && !runsJobs;
        run(migration, "SET LOCK_TIMEOUT " + (timesOut ? 1 : 60_000));
        List<TableLock> locks = Stream.of("T", "U")
                .map(name -> process.tableResources()
                        .lock(new StoredCatalog(sql).parameterOf(name).table()))
                .toList();
        CompletableFuture<String> running = CompletableFuture.supplyAsync(
                () -> withMishap(statement, mishap), task -> new Thread(task, "migration").start());
        boolean waits = !timesOut && isWaiting(running, locks);
        assertFalse(waits && !changes, "the statement waits although it changes nothing");
        if (mishap == Mishap.CANCELLATION && locks.stream().anyMatch(TableLock::isClaimed)) {
            migration.cancel();
            waits = false;
        }
        boolean isAborted = !waits && Outcomes.isError(running.join()) && changes;
        if (!waits && (isAborted || !changes)) {
            MirrorObjects.assertFresh(sql, migration, other);
        }
        SQLException ofNeighbor = end(other, neighbor.last);
        String outcome = running.join();
        if (ofNeighbor != null) {
            assertEquals("40001", ofNeighbor.getSQLState(), ofNeighbor.getMessage());
            assertTrue(changes, "the neighbor has failed although the statement changes nothing");
            // FOR UPDATE protects only its own table. The checks of that table read TENANTS, which is also a parent.
            assertTrue(
                    !neighbor.usesForUpdate || ofNeighbor.getMessage().contains("the definition of TENANTS"),
                    "the neighbor has failed despite FOR UPDATE: " + ofNeighbor.getMessage());
            other.setAutoCommit(false);
            run(other, neighbor.first.toArray(String[]::new));
            assertNull(end(other, neighbor.last));
        }
        MirrorObjects.assertFresh(sql, migration, inSameProcess, inOtherProcess);
        if (mishap == Mishap.NONE || !Outcomes.isError(outcome)) {
            return outcome;
        }
        assertTrue(
                List.of("error HYT00", "error 57014", "error 55000", "error 40001")
                        .contains(outcome),
                outcome);
        run(migration, "SET LOCK_TIMEOUT 60000");
        return outcome(migration, statement);
    }

    private String withMishap(String statement, Mishap mishap) {
        Thread thread = Thread.currentThread();
        AtomicBoolean isDue = new AtomicBoolean(mishap == Mishap.LOST_LOCK || mishap == Mishap.FAILED_COMMIT);
        sql.cluster.beforeEachCatalogChange(() -> {
            if (Thread.currentThread().equals(thread) && isDue.getAndSet(false)) {
                throw new KeySpaceException(
                        mishap == Mishap.LOST_LOCK ? FailureKind.CONFLICT : FailureKind.REFUSED, "a mishap");
            }
        });
        return outcome(migration, statement);
    }

    /** Returns when the statement has ended, or waits for a row or a table. */
    private boolean isWaiting(CompletableFuture<String> running, List<TableLock> locks) {

        while (!running.isDone()) {
            if (sql.cluster.isRowAwaited() || locks.stream().anyMatch(TableLock::isClaimed)) {
                return true;
            }
            LockSupport.parkNanos(200_000);
        }
        return false;
    }

    /** Returns null if the transaction has committed. */
    private static SQLException end(SqlSession neighbor, List<String> statements) throws SQLException {
        try {
            run(neighbor, statements.toArray(String[]::new));
            neighbor.commit();
            return null;
        } catch (SQLException e) {
            return e;
        } finally {
            neighbor.rollback();
            neighbor.setAutoCommit(true);
        }
    }

    /** USING may leave rows without a parent. The caller has compared these rows with those of H2. */
    void assertIntact() throws SQLException {
        check(
                inOtherProcess,
                "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE FINDING NOT IN ('SUMMARY', 'PARENT_MISSING')",
                "");
    }

    @Override
    public void close() {
        sql.close();
    }
}
