package org.flotilladb.postgres.catalog;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.postgres.wire.PgException;
import org.h2.jdbc.JdbcStatement;
import org.jspecify.annotations.Nullable;

/** Limits the time and memory of the catalog's queries at one port. Safe for use by many threads. */
public final class CatalogLimits {
    private static final int MAX_RUNNING = 2;
    private static final long MAX_WAIT_SECONDS = 30;
    private static final int MAX_RUN_SECONDS = 10;
    private static final ScopedValue<JdbcStatement> QUERY = ScopedValue.newInstance();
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
    long execute(PreparedStatement query) throws SQLException {
        awaitTurn();
        try {
            long thread = Thread.currentThread().getId();
            long beforeBytes = threads.getThreadAllocatedBytes(thread);
            long startNs = System.nanoTime();
            AtomicReference<@Nullable PgException> excess = new AtomicReference<>();
            Workers.Task watch = timers.repeat(CHECK_NS, () -> {
                if (threads.getThreadAllocatedBytes(thread) - beforeBytes > MAX_ALLOCATED_BYTES) {
                    excess.set(
                            new PgException("53200", "a query of the catalog needs too much memory: add conditions"));
                } else if (System.nanoTime() - startNs > TimeUnit.SECONDS.toNanos(MAX_RUN_SECONDS)) {
                    excess.set(new PgException(
                            "57014",
                            "a query of the catalog takes more than " + MAX_RUN_SECONDS + " s: add conditions"));
                }
                if (excess.get() != null) {
                    cancel(query);
                }
                return CHECK_NS;
            });
            try {
                return ScopedValue.where(QUERY, (JdbcStatement) query).call(() -> {
                    query.execute();
                    // H2 never forgets a cancellation, so the statement must not be used again.
                    checkNotCancelled();
                    return threads.getThreadAllocatedBytes(thread) - beforeBytes;
                });
            } catch (SQLException e) {
                throw Objects.requireNonNullElse(excess.get(), e);
            } finally {
                watch.cancel();
            }
        } finally {
            running.release();
        }
    }

    /** For a function that may take long. */
    static void checkNotCancelled() throws PgException {
        if (QUERY.isBound() && QUERY.get().isCancelled()) {
            throw new PgException("57014", "canceling statement due to user request or statement_timeout");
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
