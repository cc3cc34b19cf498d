package org.flotilladb;

import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.flotilladb.ChangePages.TableName;
import org.flotilladb.Changes.Batch;
import org.flotilladb.Changes.Change;
import org.flotilladb.base.threads.Latch;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.ChangeOffset;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.h2.api.ErrorCode;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The thread of one listener. It reads the changes after its offset, delivers them, and repeats what has failed. */
final class ChangeFeed implements Changes.Registration {
    private static final Logger LOG = LoggerFactory.getLogger(Changes.class);

    private static final long FIRST_RETRY_MS = 100;
    private static final long MAX_RETRY_MS = 5000;
    private static final long STANDBY_MS = 1000;
    private static final long MAX_WAIT_MS = 10_000;

    private final Changes.Settings settings;
    private final Changes.Listener listener;

    /** If so, the listener gets batches of one change, so that it repeats no other. */
    private final boolean takesEach;

    private final String name;
    private volatile Workers thread;
    private final Latch closed = new Latch();

    /** Released after the first step or failure. */
    private final Latch begun = new Latch();

    /** That of the first connection. A later one may have another. */
    private String schema;

    /** Null without a subscription. */
    private SubscriberTurn turn;

    private volatile ChangeOffset offset;

    /** Null after a failure. */
    private ChangePages pages;

    /** Null between two steps. */
    private ChangeStep step;

    private long stepBeganNs;
    private long maxStepChars;

    /** The tables whose changes the last page could have. Null unless the rights of the user select them. */
    private Set<TableName> readable;

    /** Changes are lost, and the offset does not yet say that a RESET is due. */
    private boolean hasGap;

    private long retryMs;
    private String lastFailure;

    private ChangeFeed(Changes.Settings settings, Changes.Listener listener, boolean takesEach) {
        this.settings = settings;
        this.listener = listener;
        this.takesEach = takesEach;
        this.name = settings.subscription != null ? settings.subscription : settings.tables.toString();
        this.maxStepChars = settings.maxStepChars;
    }

    static ChangeFeed start(Changes.Settings settings, Changes.Listener listener, boolean takesEach)
            throws SQLException {
        ChangeFeed feed = new ChangeFeed(settings, listener, takesEach);
        try {
            feed.begin();
            feed.thread = Workers.loop("flotilla-changes-" + feed.name, feed::run);
        } catch (SQLException | RuntimeException | Error e) {
            feed.disconnect();
            throw e;
        }
        if (settings.withReset && feed.turn == null) {
            waitFor(() -> feed.begun.await(MAX_WAIT_MS, TimeUnit.MILLISECONDS));
        }
        return feed;
    }

    private void begin() throws SQLException {
        connect();
        schema = pages.schema();
        if (settings.subscription != null) {
            turn = new SubscriberTurn(settings, schema);
            turn.subscribe(pages.connection());
        } else {
            ChangeOffset from = settings.from == null ? null : pages.offset(settings.from);
            ChangePages.Page empty = pages.emptyAt(from == null ? null : from.position(), true);
            readable = empty.readable();
            offset = settings.startAt(from == null ? empty.end() : from);
        }
    }

    private void connect() throws SQLException {
        if (pages == null) {
            pages = new ChangePages(settings.connector, settings.tables, schema);
        }
    }

    private void disconnect() {
        try (ChangePages unused = pages) {
            pages = null;
        } catch (SQLException | RuntimeException e) {
            LOG.debug("Cannot close the connection of the listener of {}", name, e);
        }
    }

    /** If the handling of a failure fails, this runs again, from the offset. */
    private void run() {
        try (SubscriberTurn.Renewal unused = turn == null ? null : turn.renewInBackground()) {
            long pauseMs = 0;
            while (pause(pauseMs)) {
                try {
                    pauseMs = readAndDeliver();
                    recovered();
                } catch (CancellationException closedOrReplaced) {
                    pauseMs = 0;
                } catch (SQLException | RuntimeException | OutOfMemoryError e) {
                    // A page that has timed out may have opened a past catalog, which stays open only for a short time.
                    pauseMs = Math.min(failed(e), e instanceof SQLTimeoutException ? STANDBY_MS : MAX_RETRY_MS);
                    disconnect();
                }
                begun.release();
            }
        } finally {
            try {
                endStep();
                if (turn != null && pages != null) {
                    turn.release(pages.connection());
                }
            } finally {
                disconnect();
            }
        }
    }

    /** Reads one page, and delivers its step if that is complete. Returns the pause before the next page. */
    private long readAndDeliver() throws SQLException {
        connect();
        if (turn != null) {
            ChangeOffset granted = turn.take(pages.connection());
            if (granted == null) {
                endStep();
                return STANDBY_MS;
            }
            offset = granted;
        } else if (hasGap) {
            offset = pages.emptyAt(null, false).end().with(ChangeOffset.RESET);
            hasGap = false;
        }
        if (step == null || !step.from().equals(offset)) {
            endStep();
            step = new ChangeStep(offset, null, maxStepChars);
            stepBeganNs = System.nanoTime();
        }
        ChangePages.Page page = nextPage();
        if (!Objects.equals(page.readable(), readable)) {
            endStep();
            rightsChanged(page.readable(), page.clockOffsetMs());
            return 0;
        }
        add(page);
        return step.isComplete() ? deliverStep() : 0;
    }

    private ChangePages.Page nextPage() throws SQLException {
        try {
            return step.nextPage(pages);
        } catch (SQLException e) {
            // A subscription must not skip anything until its owner decides so.
            hasGap |= turn == null && e.getErrorCode() == KeyHistory.NO_HISTORY_CODE;
            throw e;
        }
    }

    private void add(ChangePages.Page page) throws SQLException {
        try {
            step.add(page);
        } catch (SQLException | RuntimeException | OutOfMemoryError e) {
            // A smaller step may find room.
            maxStepChars = Math.max(maxStepChars / 4, Math.min(maxStepChars, ChangeStep.MIN_CHARS));
            endStep();
            throw e;
        }
    }

    private long deliverStep() throws SQLException {
        try (ChangeStep complete = step) {
            step = null;
            complete.deliver(settings.batchSize, this::deliver);
            advanceTo(complete.end());
            // A listener of many Regions uses at most half of its time to find nothing.
            long tookMs = complete.isEmpty() ? TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - stepBeganNs) : 0;
            return complete.isBehind() ? 0 : Math.max(settings.interval.toMillis(), Math.min(tookMs, STANDBY_MS));
        }
    }

    private void endStep() {
        try (ChangeStep unused = step) {
            step = null;
        }
    }

    /** The listener misses the changes of a table while its user may not read it. So each table that comes or goes has a RESET. */
    private void rightsChanged(Set<TableName> now, long clockOffsetMs) throws SQLException {
        if (turn != null) {
            throw new SQLException(
                    "The subscription '" + name + "' is for all tables, so its user must be an administrator.",
                    String.valueOf(ErrorCode.ADMIN_RIGHTS_REQUIRED),
                    ErrorCode.ADMIN_RIGHTS_REQUIRED);
        }
        if (now == null || readable == null) {
            boolean rowsAreDue = offset.isStarting() && !offset.detail().equals(ChangeOffset.RESET);
            offset = offset.with(ChangeOffset.start(true, rowsAreDue));
        } else {
            ChangeBatches<SQLException> batches = new ChangeBatches<>(offset, settings.batchSize, this::deliver);
            String position = offset.position();
            for (TableName table : Stream.concat(readable.stream(), now.stream())
                    .filter(each -> !readable.contains(each) || !now.contains(each))
                    .sorted(Comparator.comparing(TableName::schema).thenComparing(TableName::name))
                    .toList()) {
                batches.add(
                        new Change(
                                position,
                                ChangeStep.timeOf(position, clockOffsetMs),
                                0,
                                table.schema(),
                                table.name(),
                                Changes.Kind.RESET,
                                null,
                                null,
                                null),
                        offset);
            }
            batches.finish(offset);
        }
        readable = now;
    }

    private void deliver(Batch batch, List<ChangeOffset> offsets) throws SQLException {
        if (takesEach) {
            for (int i = 0; i < offsets.size(); i++) {
                call(new Batch(List.of(batch.changes().get(i)), batch.position(), false), offsets.get(i));
            }
        } else {
            call(batch, offsets.get(offsets.size() - 1));
        }
        if (turn != null) {
            turn.store(pages.connection());
        }
    }

    private void call(Batch batch, ChangeOffset next) throws SQLException {
        long pauseMs = 0;
        do {
            if (!pause(pauseMs) || (turn != null && !turn.isStillAt(offset, pages.connection()))) {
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
        advanceTo(next);
    }

    private void advanceTo(ChangeOffset next) {
        if (next.compareTo(offset) > 0) {
            if (turn != null) {
                turn.advance(offset, next);
            }
            offset = next;
        }
    }

    /** Returns the pause before the next attempt. */
    private long failed(Throwable failure) {
        if (!closed.isReleased()) {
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
        begun.release();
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
            return !closed.isReleased();
        }
    }

    @Override
    public String position() {
        ChangeOffset handled = offset;
        return handled == null ? null : handled.shown();
    }

    @Override
    public void close() {
        closed.release();
        thread.awaitEnd(MAX_WAIT_MS);
    }

    private interface Wait {
        void run() throws InterruptedException;
    }

    private static void waitFor(Wait wait) {
        try {
            wait.run();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
