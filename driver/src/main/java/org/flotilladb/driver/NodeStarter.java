package org.flotilladb.driver;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.base.threads.Workers;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the node of a DataSource by a first connection on another thread. The other instances need the node, and a platform sends no
 * requests before its probes answer. Safe for use by many threads.
 */
public final class NodeStarter implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeStarter.class);

    private static final long RETRY_PAUSE_MS = 5000;
    private static final long MAX_CLOSE_MS = 10_000;

    private final DataSource source;

    /** Null before the start. Guarded by this. */
    private Workers thread;

    private volatile boolean closed;

    public NodeStarter(DataSource source) {
        this.source = source;
    }

    /** Whether a URL runs a node in this process. */
    public static boolean isForNode(String url) {
        return url != null && url.startsWith(JdbcUrl.PREFIX + JdbcUrl.Kind.NODE.form);
    }

    /** Returns at once. Only the first call has an effect. */
    public synchronized void start() {
        if (thread == null && !closed) {
            thread = Workers.loop("flotilla-node-start", this::connectUntilClosed);
        }
    }

    private void connectUntilClosed() {
        try {
            while (!closed && needsAnotherAttempt()) {
                TimeUnit.MILLISECONDS.sleep(RETRY_PAUSE_MS);
            }
        } catch (InterruptedException e) {
            // The application ends.
        }
    }

    private boolean needsAnotherAttempt() {
        try (Connection connection = source.getConnection()) {
            // A proxy may connect only at the first use.
            connection.getMetaData();
            return false;
        } catch (SQLException | RuntimeException e) {
            // The other instances may start later. A wrong password stays wrong.
            boolean mayPass = Mishaps.errorOf(e) != null
                    || (e instanceof SQLException failure && "08001".equals(failure.getSQLState()));
            if (!closed) {
                LOG.warn(
                        "Cannot start the node with the application{}: {}",
                        mayPass ? ", and trying again" : "",
                        e.getMessage());
            }
            return mayPass;
        }
    }

    /** Ends a start that still waits for the cluster. A node that has started keeps running. */
    @Override
    public synchronized void close() {
        closed = true;
        if (thread != null) {
            thread.close();
            thread.awaitEnd(MAX_CLOSE_MS);
        }
    }
}
