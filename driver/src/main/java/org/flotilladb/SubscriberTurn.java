package org.flotilladb;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.ChangeOffset;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The claim of one listener to a subscription. The database grants it for ten seconds, and stores the offset with each renewal. Used by
 * the listener's thread, and by another one that renews the claim while that is busy.
 */
final class SubscriberTurn {
    private static final Logger LOG = LoggerFactory.getLogger(Changes.class);

    private static final long RENEW_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long CHECK_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long BUSY_NS = TimeUnit.SECONDS.toNanos(3);

    private final Changes.Settings settings;
    private final String schema;
    private final String consumer = "process " + ProcessHandle.current().pid() + ", listener " + UUID.randomUUID();

    private boolean isHeld;
    private long claimedNs;

    /** Up to here some listener has handled the changes. Null before the first turn. */
    private ChangeOffset offset;

    private String error;
    private String storedError;

    interface Renewal extends AutoCloseable {
        @Override
        void close();
    }

    SubscriberTurn(Changes.Settings settings, String schema) {
        this.settings = settings;
        this.schema = schema;
    }

    /** Creates the subscription unless it exists. */
    void subscribe(Connection connection) throws SQLException {
        require(connection, settings.withReset, true);
    }

    private void require(Connection connection, boolean withReset, boolean tablesMustExist) throws SQLException {
        ChangePages.value(
                connection,
                "SELECT FLOTILLA_LISTEN(?, ?, ?, ?, ?)",
                settings.subscription,
                withReset,
                settings.withExistingRows,
                schema,
                ChangePages.argument(settings.tables, tablesMustExist));
    }

    /**
     * Returns the offset from which this listener continues, or null if another one has the turn. A subscription that is gone is created
     * again, with a RESET for whichever listener gets the turn.
     */
    synchronized ChangeOffset take(Connection connection) throws SQLException {
        try {
            return keep(connection) ? offset : null;
        } catch (SQLException e) {
            if (e.getErrorCode() == KeyHistory.NO_HISTORY_CODE) {
                isHeld = false;
                offset = null;
                require(connection, true, false);
            }
            throw e;
        }
    }

    /** Takes or renews the turn if that is due, and returns whether this listener has it. */
    private boolean keep(Connection connection) throws SQLException {
        if (!isHeld || System.nanoTime() - claimedNs >= RENEW_NS || !Objects.equals(error, storedError)) {
            store(connection);
        }
        return isHeld;
    }

    /** False if another listener has the turn, or has had it, or if the subscription was replaced. */
    synchronized boolean isStillAt(ChangeOffset expected, Connection connection) throws SQLException {
        return keep(connection) && expected.equals(offset);
    }

    synchronized void store(Connection connection) throws SQLException {
        long beganNs = System.nanoTime();
        String handled = offset == null ? null : offset.toString();
        String stored = ChangePages.value(
                connection, "SELECT FLOTILLA_CLAIM(?, ?, ?, ?)", settings.subscription, consumer, handled, error);
        boolean isNew = stored != null && !stored.equals(handled);
        isHeld = stored != null && !isNew;
        claimedNs = beganNs;
        storedError = error;
        if (isNew) {
            offset = null;
            checkTables(connection);
            offset = ChangeOffset.parse(stored);
            isHeld = true;
        }
    }

    /** The subscription may have been replaced by one for other tables, whose changes this listener would skip. */
    private void checkTables(Connection connection) throws SQLException {
        try {
            require(connection, true, false);
        } catch (SQLException e) {
            ChangePages.value(connection, "SELECT FLOTILLA_RELEASE(?, ?)", settings.subscription, consumer);
            throw e;
        }
    }

    /** Does nothing if a renewal has meanwhile found another offset, from which the listener must then continue. */
    synchronized void advance(ChangeOffset expected, ChangeOffset next) {
        if (expected.equals(offset)) {
            offset = next;
        }
    }

    /** @param failure null after a success */
    synchronized void report(String failure) {
        error = failure;
    }

    Renewal renewInBackground() {
        Workers timer = new Workers("flotilla-subscription-" + settings.subscription, 1);
        Renewal end = timer::finish;
        timer.repeat(CHECK_NS, () -> {
            renewIfBusy();
            return CHECK_NS;
        });
        return end;
    }

    private synchronized boolean isOverdue() {
        return isHeld && System.nanoTime() - claimedNs >= BUSY_NS;
    }

    /** The connection of the listener may be in a long query. */
    private void renewIfBusy() {
        if (isOverdue()) {
            try (Connection connection = settings.connector.open()) {
                connection.setAutoCommit(true);
                synchronized (this) {
                    if (isOverdue()) {
                        store(connection);
                    }
                }
            } catch (SQLException | RuntimeException e) {
                LOG.debug("Cannot renew the subscription {}", settings.subscription, e);
            }
        }
    }

    synchronized void release(Connection connection) {
        try {
            if (isHeld) {
                store(connection);
                ChangePages.value(connection, "SELECT FLOTILLA_RELEASE(?, ?)", settings.subscription, consumer);
            }
        } catch (SQLException e) {
            LOG.debug("Cannot release the subscription {}, which passes on in ten seconds", settings.subscription, e);
        }
        isHeld = false;
    }
}
