package org.flotilladb;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The claim of one listener to a subscription. The database grants it for ten seconds, and stores the position with each renewal. Used by
 * the listener's thread, and by another one that renews the claim while that is busy.
 */
final class SubscriberTurn {
    private static final Logger LOG = LoggerFactory.getLogger(Changes.class);

    private static final long RENEW_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long BUSY_NS = TimeUnit.SECONDS.toNanos(3);

    private final ChangeFeed.Settings settings;
    private final String consumer = "process " + ProcessHandle.current().pid() + ", listener " + UUID.randomUUID();

    private boolean isHeld;
    private long claimedNs;

    /** Up to here some listener has handled the changes. Null before the first turn. */
    private String position;

    private String error;
    private String storedError;

    interface Renewal extends AutoCloseable {
        @Override
        void close();
    }

    SubscriberTurn(ChangeFeed.Settings settings) {
        this.settings = settings;
    }

    synchronized void subscribe(Connection connection, Object tables) throws SQLException {
        require(connection, tables);
        isHeld = false;
        position = null;
    }

    private void require(Connection connection, Object tables) throws SQLException {
        ChangeBatches.value(connection, "SELECT FLOTILLA_SUBSCRIBE(?, ?)", settings.subscription(), tables);
    }

    /** Takes or renews the turn if that is due, and returns whether this listener has it. */
    synchronized boolean keep(Connection connection) throws SQLException {
        if (!isHeld || System.nanoTime() - claimedNs >= RENEW_NS || !Objects.equals(error, storedError)) {
            store(connection);
        }
        return isHeld;
    }

    /** False if another listener has the turn, or has had it and has handled more. */
    synchronized boolean isStillAt(String expected, Connection connection) throws SQLException {
        return keep(connection) && expected.equals(position);
    }

    synchronized void store(Connection connection) throws SQLException {
        long beganNs = System.nanoTime();
        String stored = ChangeBatches.value(
                connection, "SELECT FLOTILLA_CLAIM(?, ?, ?, ?)", settings.subscription(), consumer, position, error);
        isHeld = stored != null;
        claimedNs = beganNs;
        storedError = error;
        if (isHeld && !stored.equals(position)) {
            checkTables(connection);
        }
        handled(stored);
    }

    /** The subscription may have been replaced by one for other tables, whose changes this listener would skip. */
    private void checkTables(Connection connection) throws SQLException {
        isHeld = false;
        try {
            require(connection, settings.tables().toArray(String[]::new));
        } catch (SQLException e) {
            position = null;
            ChangeBatches.value(connection, "SELECT FLOTILLA_RELEASE(?, ?)", settings.subscription(), consumer);
            throw e;
        }
        isHeld = true;
    }

    synchronized String position() {
        return position;
    }

    synchronized void handled(String upTo) {
        if (upTo != null && (position == null || upTo.compareTo(position) > 0)) {
            position = upTo;
        }
    }

    /** @param failure null after a success */
    synchronized void report(String failure) {
        error = failure;
    }

    Renewal renewInBackground() {
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(work -> {
            Thread thread = new Thread(work, "flotilla-subscription-" + settings.subscription());
            thread.setDaemon(true);
            return thread;
        });
        var unused = timer.scheduleWithFixedDelay(this::renewIfBusy, 1, 1, TimeUnit.SECONDS);
        return timer::shutdown;
    }

    private synchronized boolean isOverdue() {
        return isHeld && System.nanoTime() - claimedNs >= BUSY_NS;
    }

    /** The connection of the listener may be in a long query. */
    private void renewIfBusy() {
        if (isOverdue()) {
            try (Connection connection = settings.connector().open()) {
                connection.setAutoCommit(true);
                synchronized (this) {
                    if (isOverdue()) {
                        store(connection);
                    }
                }
            } catch (SQLException | RuntimeException e) {
                LOG.debug("Cannot renew the subscription {}", settings.subscription(), e);
            }
        }
    }

    synchronized void release(Connection connection) {
        try {
            if (isHeld) {
                store(connection);
                ChangeBatches.value(connection, "SELECT FLOTILLA_RELEASE(?, ?)", settings.subscription(), consumer);
            }
        } catch (SQLException e) {
            LOG.debug("Cannot release the subscription {}, which passes on in ten seconds", settings.subscription(), e);
        }
        isHeld = false;
    }
}
