package org.flotilladb.postgres.catalog;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.postgres.wire.PgException;

/** Limits the time and memory of the catalog's queries at one port. Safe for use by many threads. */
public final class CatalogLimits {
    private static final int MAX_RUNNING = 2;
    private static final long MAX_WAIT_SECONDS = 30;
    private static final int MAX_RUN_SECONDS = 10;
    private static final long CHECK_NS = 10_000_000;

    /** The JVM tells what a thread has allocated, but not what it still holds. */
    private static final long MAX_ALLOCATED_BYTES =
            Math.min(512 << 20, Runtime.getRuntime().maxMemory() / 8);

    private final Semaphore running = new Semaphore(MAX_RUNNING, true);
    private final ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    /** Those of the port. */
    public final Workers timers;

    public CatalogLimits(Workers timers) {
        this.timers = timers;
    }

    /** Runs the query, and returns an upper limit for the memory of its result. */
    public long execute(PreparedStatement query) throws SQLException {
        awaitTurn();
        try {
            long thread = Thread.currentThread().getId();
            long beforeBytes = threads.getThreadAllocatedBytes(thread);
            AtomicBoolean isTooLarge = new AtomicBoolean();
            Workers.Task watch = timers.repeat(CHECK_NS, () -> {
                if (threads.getThreadAllocatedBytes(thread) - beforeBytes > MAX_ALLOCATED_BYTES) {
                    isTooLarge.set(true);
                    cancel(query);
                }
                return CHECK_NS;
            });
            try {
                query.setQueryTimeout(MAX_RUN_SECONDS);
                query.execute();
                return threads.getThreadAllocatedBytes(thread) - beforeBytes;
            } catch (SQLException e) {
                throw isTooLarge.get()
                        ? new PgException("53200", "a query of the catalog needs too much memory: add conditions")
                        : e;
            } finally {
                watch.cancel();
            }
        } finally {
            running.release();
        }
    }

    private void awaitTurn() throws PgException {
        try {
            if (running.tryAcquire(MAX_WAIT_SECONDS, TimeUnit.SECONDS)) {
                return;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw new PgException("53000", "too many queries of the catalog run at the moment: try again");
    }

    private static void cancel(Statement query) {
        try {
            query.cancel();
        } catch (SQLException e) {
            // The query has ended, and was closed.
        }
    }
}
