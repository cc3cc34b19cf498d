package org.flotilladb;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.flotilladb.Changes.Batch;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The thread of one listener. It reads the changes after its position, delivers them, and repeats what has failed. */
final class ChangeFeed implements Changes.Registration {
    private static final Logger LOG = LoggerFactory.getLogger(Changes.class);

    private static final long FIRST_RETRY_MS = 100;
    private static final long MAX_RETRY_MS = 5000;
    private static final long STANDBY_MS = 1000;
    private static final long MAX_CLOSE_MS = 10_000;

    /** The subscription and the first moment may be null. */
    record Settings(
            Changes.Connector connector, List<String> tables, String subscription, String from, Duration interval) {}

    private final Settings settings;
    private final Changes.Listener listener;
    private final String name;
    private final Thread thread;
    private final CountDownLatch closed = new CountDownLatch(1);

    /** Null without a subscription. */
    private final SubscriberTurn turn;

    private volatile String position;

    /** Both are null after a failure. */
    private Connection connection;

    private ChangeBatches batches;

    /** Changes are lost, and the listener has not yet got its RESET. */
    private boolean hasGap;

    private long retryMs;
    private String lastFailure;

    private ChangeFeed(Settings settings, Changes.Listener listener) {
        this.settings = settings;
        this.listener = listener;
        this.name = settings.subscription() != null
                ? settings.subscription()
                : settings.tables().toString();
        this.turn = settings.subscription() == null ? null : new SubscriberTurn(settings);
        this.thread = new Thread(this::run, "flotilla-changes-" + name);
        thread.setDaemon(true);
    }

    static ChangeFeed start(Settings settings, Changes.Listener listener) throws SQLException {
        ChangeFeed feed = new ChangeFeed(settings, listener);
        try {
            feed.begin();
        } catch (SQLException | RuntimeException e) {
            feed.disconnect();
            throw e;
        }
        feed.thread.start();
        return feed;
    }

    private void begin() throws SQLException {
        connect();
        if (turn != null) {
            turn.subscribe(connection, ChangeBatches.required(settings.tables()));
        } else if (settings.from() != null) {
            position = batches.position(settings.from());
            batches.read(position, position, none -> {});
        } else {
            position = batches.read(null, null, resets -> {});
        }
    }

    private void connect() throws SQLException {
        if (connection == null) {
            connection = settings.connector().open();
            batches = new ChangeBatches(connection, settings.tables());
        }
    }

    private void disconnect() {
        try (Connection unused = connection) {
            connection = null;
            batches = null;
        } catch (SQLException e) {
            LOG.debug("Cannot close the connection of the listener of {}", name, e);
        }
    }

    private void run() {
        try (SubscriberTurn.Renewal unused = turn == null ? null : turn.renewInBackground()) {
            long pauseMs = 0;
            while (pause(pauseMs)) {
                try {
                    pauseMs = step();
                    recovered();
                } catch (CancellationException closedOrReplaced) {
                    pauseMs = 0;
                } catch (SQLException | RuntimeException e) {
                    pauseMs = failed(e);
                    disconnect();
                }
            }
        } finally {
            if (turn != null && connection != null) {
                turn.release(connection);
            }
            disconnect();
        }
    }

    /** Returns the pause before the next step. */
    private long step() throws SQLException {
        connect();
        batches.allowMissingTables();
        if (turn != null && !takeTurn()) {
            return STANDBY_MS;
        }
        long beganNs = System.nanoTime();
        boolean[] isEmpty = {true};
        try {
            advanceTo(batches.read(hasGap && turn == null ? null : position, null, batch -> {
                isEmpty[0] = false;
                deliver(batch);
            }));
            hasGap = false;
        } catch (SQLException e) {
            // A subscription must not skip anything until an administrator decides so.
            hasGap |= turn == null && e.getErrorCode() == KeyHistory.NO_HISTORY_CODE;
            throw e;
        }
        // A listener of many Regions uses at most half of its time to find nothing.
        long tookMs = isEmpty[0] ? TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs) : 0;
        return Math.max(settings.interval().toMillis(), Math.min(tookMs, STANDBY_MS));
    }

    private boolean takeTurn() throws SQLException {
        try {
            if (!turn.keep(connection)) {
                return false;
            }
        } catch (SQLException e) {
            if (e.getErrorCode() == KeyHistory.NO_HISTORY_CODE) {
                turn.subscribe(connection, settings.tables().toArray(String[]::new));
                hasGap = true;
            }
            throw e;
        }
        position = turn.position();
        if (hasGap) {
            batches.read(null, null, resets -> deliver(new Batch(resets.changes(), position, true)));
            hasGap = false;
        }
        return true;
    }

    private void deliver(Batch batch) throws SQLException {
        long pauseMs = 0;
        do {
            if (!pause(pauseMs) || (turn != null && !turn.isStillAt(position, connection))) {
                throw new CancellationException();
            }
            try {
                listener.onChanges(batch);
                pauseMs = 0;
            } catch (Throwable e) {
                pauseMs = failed(e);
            }
        } while (pauseMs > 0);
        recovered();
        advanceTo(batch.position());
        if (turn != null) {
            turn.store(connection);
        }
    }

    private void advanceTo(String next) {
        position = next;
        if (turn != null) {
            turn.handled(next);
        }
    }

    /** Returns the pause before the next attempt. */
    private long failed(Throwable failure) {
        if (closed.getCount() > 0) {
            String text = failure instanceof SQLException ? String.valueOf(failure.getMessage()) : failure.toString();
            if (!text.equals(lastFailure)) {
                LOG.warn("The listener of {} has failed, and tries again", name, failure);
            }
            lastFailure = text;
            if (turn != null) {
                turn.report(text);
            }
            try {
                listener.onFailure(failure);
            } catch (Throwable e) {
                LOG.warn("The listener of {} has failed in onFailure", name, e);
            }
        }
        retryMs = Math.min(MAX_RETRY_MS, Math.max(FIRST_RETRY_MS, 2 * retryMs));
        return retryMs;
    }

    private void recovered() {
        retryMs = 0;
        lastFailure = null;
        if (turn != null) {
            turn.report(null);
        }
    }

    /** Returns false if the listener is closed. Only that ends it: a listener may have left the interrupt flag set. */
    private boolean pause(long durationMs) {
        try {
            return !closed.await(durationMs, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            return closed.getCount() > 0;
        }
    }

    @Override
    public String position() {
        return position;
    }

    @Override
    public void close() {
        closed.countDown();
        try {
            if (!Thread.currentThread().equals(thread)) {
                thread.join(MAX_CLOSE_MS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
