package org.flotilladb;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.flotilladb.engine.ChangeOffset;

/**
 * Tells an application of the commits of all instances, in commit order and with whole transactions.
 *
 * <pre>{@code
 * Changes.of(dataSource).tables("prices").listen(batch -> cache.clear());
 * Changes.of(dataSource).tables("outbox").subscription("mailer").listenToEach(this::send);
 * }</pre>
 *
 * Immutable: each setting returns a new object.
 */
public final class Changes {
    private static final Duration DEFAULT_INTERVAL = Duration.ofMillis(100);

    /** A subscriber renews its turn between two reads. */
    private static final Duration MAX_INTERVAL = Duration.ofSeconds(5);

    private final Settings settings;

    /** Changed only before a {@link Changes} is made of it. */
    static final class Settings implements Cloneable {
        Connector connector;
        List<String> tables = List.of();
        String subscription;
        String from;
        Duration interval = DEFAULT_INTERVAL;
        int batchSize = ChangeBatches.MAX_CHANGES;
        boolean withReset;
        boolean withExistingRows;
        long maxStepChars = ChangeStep.MAX_CHARS;

        /** An offset in the middle of a start continues that start. */
        ChangeOffset startAt(ChangeOffset offset) {
            return offset.detail().isEmpty() ? offset.with(ChangeOffset.start(withReset, withExistingRows)) : offset;
        }

        @Override
        protected Settings clone() {
            try {
                return (Settings) super.clone();
            } catch (CloneNotSupportedException e) {
                throw new AssertionError(e);
            }
        }
    }

    private Changes(Settings settings) {
        if (settings.subscription != null && settings.from != null) {
            throw new IllegalStateException("A subscription has its own position: use either subscription or from.");
        }
        this.settings = settings;
    }

    Changes with(Consumer<Settings> change) {
        Settings copy = settings.clone();
        change.accept(copy);
        return new Changes(copy);
    }

    /** The changes of all tables that the user may read, from now on. A listener keeps one connection. */
    public static Changes of(DataSource source) {
        return of(source::getConnection);
    }

    /** For programs without a DataSource: {@code Changes.of(() -> DriverManager.getConnection(url))}. */
    public static Changes of(Connector connector) {
        return new Changes(new Settings()).with(copy -> copy.connector = Objects.requireNonNull(connector));
    }

    /**
     * Only these tables. A name may have a schema before a dot, and otherwise has that of the first connection. Its case matters only in
     * double quotes.
     */
    public Changes tables(String... names) {
        return with(copy -> copy.tables = List.of(names));
    }

    /**
     * Stores the position in the database. Of all listeners with this name, one gets the changes, each at least once. Another one takes
     * over when it ends. The first listener creates the subscription, which then belongs to its user.
     */
    public Changes subscription(String name) {
        return with(copy -> copy.subscription = Objects.requireNonNull(name));
    }

    /** Begins after a position, a time or an age such as {@code 10min}. */
    public Changes from(String moment) {
        return with(copy -> copy.from = Objects.requireNonNull(moment));
    }

    /**
     * Begins with an INSERT for each row that exists at the start, with the transaction 0. The changes after exactly that state follow. A
     * subscription does so when it is created.
     */
    public Changes withExistingRows() {
        return with(copy -> copy.withExistingRows = true);
    }

    /**
     * Begins with a RESET of each table, for a listener that may have missed changes. Without a subscription, {@link #listen} waits up to
     * ten seconds for its first call. A subscription does so when it is created.
     */
    public Changes withReset() {
        return with(copy -> copy.withReset = true);
    }

    /** The pause between two reads, from 1 ms to 5 s. The default is 100 ms. */
    public Changes interval(Duration pause) {
        if (pause.toMillis() < 1 || pause.compareTo(MAX_INTERVAL) > 0) {
            throw new IllegalArgumentException("The interval must be from 1 ms to 5 s, not " + pause + ".");
        }
        return with(copy -> copy.interval = pause);
    }

    /** The most changes in a batch, from 1 to the default of 10,000. A subscription stores its position after each batch. */
    public Changes batchSize(int changes) {
        if (changes < 1 || changes > ChangeBatches.MAX_CHANGES) {
            throw new IllegalArgumentException("The batch size must be from 1 to 10,000, not " + changes + ".");
        }
        return with(copy -> copy.batchSize = changes);
    }

    /**
     * Calls a listener on a thread of its own, until the registration is closed. It hears of each commit after this call, so load a cache
     * afterwards.
     *
     * @throws SQLException if a table does not exist, a right is missing, or {@link #from} is too old
     */
    public Registration listen(Listener listener) throws SQLException {
        return ChangeFeed.start(settings, Objects.requireNonNull(listener), false);
    }

    /** Like {@link #listen}, with a call for each change. After a failure only that change comes again. */
    public Registration listenToEach(ChangeListener listener) throws SQLException {
        Objects.requireNonNull(listener);
        Listener single = new Listener() {
            @Override
            public void onChanges(Batch batch) throws Exception {
                listener.onChange(batch.changes().get(0));
            }

            @Override
            public void onFailure(Throwable failure) {
                listener.onFailure(failure);
            }
        };
        return ChangeFeed.start(settings, single, true);
    }

    /** Gives a listener the changes between {@link #from} and a later moment, on this thread. Nothing is repeated after a failure. */
    public void readUntil(String moment, Listener listener) throws Exception {
        if (settings.from == null) {
            throw new IllegalStateException("Call from before readUntil.");
        }
        try (ChangePages pages = new ChangePages(settings.connector, settings.tables, null)) {
            ChangeOffset offset = settings.startAt(pages.offset(settings.from));
            ChangeOffset end = pages.offset(Objects.requireNonNull(moment));
            pages.checkTables(offset.position(), end.position());
            do {
                try (ChangeStep step = new ChangeStep(offset, end, settings.maxStepChars)) {
                    while (!step.isComplete()) {
                        step.add(step.nextPage(pages));
                    }
                    step.deliver(settings.batchSize, (batch, offsets) -> listener.onChanges(batch));
                    offset = step.end();
                }
            } while (offset.isStarting() || !offset.position().equals(end.position()));
        }
    }

    /** Opens a new connection at each call. */
    @FunctionalInterface
    public interface Connector {
        Connection open() throws SQLException;
    }

    /** The application's code. One thread calls its methods. */
    @FunctionalInterface
    public interface Listener {
        /** If this method throws, it gets the same batch again after a pause. */
        void onChanges(Batch batch) throws Exception;

        /**
         * Called after {@link #onChanges} or the database has failed. The failure is also logged, and the listener goes on. A
         * SQLException with the state 55000 means that changes are no longer in the history.
         */
        default void onFailure(Throwable failure) {}
    }

    /** The application's code, for {@link #listenToEach}. One thread calls its methods. */
    @FunctionalInterface
    public interface ChangeListener {
        /** If this method throws, it gets the same change again after a pause. The later changes wait. */
        void onChange(Change change) throws Exception;

        /** Like {@link Listener#onFailure}. */
        default void onFailure(Throwable failure) {}
    }

    /** A listener that runs. */
    public interface Registration extends AutoCloseable {
        /** The position up to which this listener has handled all changes; null for a subscriber that has not had its turn. */
        String position();

        /** Waits up to ten seconds for a running call of the listener. A subscription stays, and another listener takes over. */
        @Override
        void close();
    }

    /** What has happened to a row or a table. */
    public enum Kind {
        INSERT,
        UPDATE,
        DELETE,

        /** Any row may have changed, so read the table again: it was created, altered, truncated or dropped, or the history has a gap. */
        RESET
    }

    /**
     * The changes of one or more transactions, in commit order. It has at least one, and at most the {@link #batchSize} or about 8 million characters.
     *
     * @param position with this batch, all changes up to here are delivered; {@link Changes#from} continues after it
     * @param isComplete false if the next batch continues the last transaction or the existing rows
     */
    public record Batch(List<Change> changes, String position, boolean isComplete) implements Iterable<Change> {
        public Batch {
            changes = List.copyOf(changes);
        }

        @Override
        public Iterator<Change> iterator() {
            return changes.iterator();
        }
    }

    /**
     * The effect of one transaction on one row. The key and the rows are JSON objects, and null where there is none.
     *
     * @param position positions of one database sort as texts; transactions that commit together may share one
     */
    public record Change(
            String position,
            Instant committed,
            long transactionId,
            String schema,
            String table,
            Kind kind,
            String key,
            String oldRow,
            String newRow) {

        /** The row before the change; null for an INSERT or a RESET. */
        public Row before() {
            return oldRow == null ? null : new Row(table, oldRow);
        }

        /** The row after the change; null for a DELETE or a RESET. */
        public Row after() {
            return newRow == null ? null : new Row(table, newRow);
        }

        /** A column of the new row, or of the deleted one, as {@link Row#get} returns it. */
        public <T> T get(String column, Class<T> type) {
            if (kind == Kind.RESET) {
                throw new IllegalStateException("A RESET has no row: check kind(), and read " + table + " again.");
            }
            return (newRow != null ? after() : before()).get(column, type);
        }

        /** Like {@link #get}, for a text. Each value has one. */
        public String getString(String column) {
            return get(column, String.class);
        }

        /** Like {@link #get}, for a column of integers. */
        public Long getLong(String column) {
            return get(column, Long.class);
        }
    }

    /** The values of a row before or after a change. The case of a column's name matters only between two columns. Immutable. */
    public static final class Row {
        private final String table;
        private final Map<String, ChangeValue> values = new LinkedHashMap<>();

        private Row(String table, String json) {
            this.table = table;
            List<ChangeValue> parts = new ChangeValue(json).parts();
            for (int i = 0; i < parts.size(); i += 2) {
                values.put(parts.get(i).text(), parts.get(i + 1));
            }
        }

        /** The names of the columns, in the order of the table. */
        public List<String> columns() {
            return List.copyOf(values.keySet());
        }

        /**
         * Returns null for NULL. The type may be String, Boolean, a class of numbers, UUID, {@code byte[]}, a class of dates, times or
         * amounts of {@code java.time} or {@code java.sql}, an enum, or an array of these. For {@code Object} the result is a String,
         * Boolean, BigDecimal or List.
         *
         * @throws IllegalArgumentException if there is no such column, or its value does not fit the type
         */
        @SuppressWarnings("unchecked") // Class.cast fails for primitive types
        public <T> T get(String column, Class<T> type) {
            ChangeValue value = value(column);
            try {
                return (T) value.as(type);
            } catch (RuntimeException e) {
                throw new IllegalArgumentException(
                        "The column " + column + " of " + table + " has no value of the type " + type.getSimpleName()
                                + (isOmitted(column)
                                        ? ", because a change omits more than 1 MB: ask isOmitted first."
                                        : ": read it as a String."),
                        e);
            }
        }

        /** Whether the change has only the length of a BLOB or CLOB, because that exceeds 1 MB. Its text is then a JSON object with that length. */
        public boolean isOmitted(String column) {
            return value(column).isOmitted();
        }

        /** A value as JSON. For a column of that type, it tells the string {@code "1"} from the number. */
        public String getJson(String column) {
            return value(column).json();
        }

        private ChangeValue value(String column) {
            return values.containsKey(column)
                    ? values.get(column)
                    : values.entrySet().stream()
                            .filter(each -> each.getKey().equalsIgnoreCase(column))
                            .map(Map.Entry::getValue)
                            .findFirst()
                            .orElseThrow(() -> new IllegalArgumentException(
                                    "The table " + table + " has no column " + column + "."));
        }
    }
}
