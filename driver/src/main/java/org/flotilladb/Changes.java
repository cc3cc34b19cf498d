package org.flotilladb;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.sql.DataSource;
import org.h2.util.json.JSONNull;
import org.h2.util.json.JSONObject;
import org.h2.util.json.JSONString;
import org.h2.util.json.JSONStringSource;
import org.h2.util.json.JSONValue;
import org.h2.util.json.JSONValueTarget;

/**
 * Tells an application of the commits of all instances, in commit order and with whole transactions.
 *
 * <pre>{@code
 * Changes.of(dataSource).tables("prices").listen(batch -> cache.clear());
 * Changes.of(dataSource).tables("outbox").subscription("mailer").listen(batch -> batch.forEach(this::send));
 * }</pre>
 *
 * Immutable: each setting returns a new object.
 */
public final class Changes {
    private static final Duration DEFAULT_INTERVAL = Duration.ofMillis(100);

    /** A subscriber renews its turn between two reads. */
    private static final Duration MAX_INTERVAL = Duration.ofSeconds(5);

    private final ChangeFeed.Settings settings;

    private Changes(Connector connector, List<String> tables, String subscription, String from, Duration interval) {
        if (subscription != null && from != null) {
            throw new IllegalStateException("A subscription has its own position: use either subscription or from.");
        }
        this.settings = new ChangeFeed.Settings(connector, tables, subscription, from, interval);
    }

    /** The changes of all tables that the user may read, from now on. A listener keeps one connection. */
    public static Changes of(DataSource source) {
        return of(source::getConnection);
    }

    /** For programs without a DataSource: {@code Changes.of(() -> DriverManager.getConnection(url))}. */
    public static Changes of(Connector connector) {
        return new Changes(Objects.requireNonNull(connector), List.of(), null, null, DEFAULT_INTERVAL);
    }

    /** Only these tables. A name may have a schema before a dot. Its case matters only in double quotes. */
    public Changes tables(String... names) {
        return new Changes(
                settings.connector(), List.of(names), settings.subscription(), settings.from(), settings.interval());
    }

    /**
     * Stores the position in the database. Of all listeners with this name, one gets the changes, each at least once. Another one takes
     * over when it ends. The first listener creates the subscription. Needs an administrator.
     */
    public Changes subscription(String name) {
        Objects.requireNonNull(name);
        return new Changes(settings.connector(), settings.tables(), name, settings.from(), settings.interval());
    }

    /** Begins after a position, a time or an age such as {@code 10min}. */
    public Changes from(String moment) {
        Objects.requireNonNull(moment);
        return new Changes(
                settings.connector(), settings.tables(), settings.subscription(), moment, settings.interval());
    }

    /** The pause between two reads, from 1 ms to 5 s. The default is 100 ms. */
    public Changes interval(Duration pause) {
        if (pause.toMillis() < 1 || pause.compareTo(MAX_INTERVAL) > 0) {
            throw new IllegalArgumentException("The interval must be from 1 ms to 5 s, not " + pause + ".");
        }
        return new Changes(settings.connector(), settings.tables(), settings.subscription(), settings.from(), pause);
    }

    /**
     * Calls a listener on a thread of its own, until the registration is closed. It hears of each commit after this call, so load a cache
     * afterwards.
     *
     * @throws SQLException if a table does not exist, a right is missing, or {@link #from} is too old
     */
    public Registration listen(Listener listener) throws SQLException {
        return ChangeFeed.start(settings, Objects.requireNonNull(listener));
    }

    /** Gives a listener the changes between {@link #from} and a later moment, on this thread. Nothing is repeated after a failure. */
    public void readUntil(String moment, Listener listener) throws Exception {
        if (settings.from() == null) {
            throw new IllegalStateException("Call from before readUntil.");
        }
        try (Connection connection = settings.connector().open();
                ChangeBatches batches = new ChangeBatches(connection, settings.tables())) {
            batches.read(batches.position(settings.from()), Objects.requireNonNull(moment), listener::onChanges);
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
     * The changes of one or more transactions, in commit order. It has at least one, and at most 10,000 or about 8 million characters.
     *
     * @param position with this batch, all changes up to here are delivered; {@link Changes#from} continues after it
     * @param isComplete false if the last transaction is larger than a batch, and continues in the next one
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

        /** A column of the new row, or of the deleted one. Returns null for NULL. The case of the name matters only between two columns. */
        public String getString(String column) {
            if (kind == Kind.RESET) {
                throw new IllegalStateException("A RESET has no row: check kind(), and read " + table + " again.");
            }
            JSONObject row =
                    (JSONObject) JSONStringSource.parse(newRow != null ? newRow : oldRow, new JSONValueTarget());
            JSONValue value = row.getFirst(column);
            for (Map.Entry<String, JSONValue> each : row.getMembers()) {
                value = value == null && each.getKey().equalsIgnoreCase(column) ? each.getValue() : value;
            }
            if (value == null) {
                throw new IllegalArgumentException("The table " + table + " has no column " + column + ".");
            }
            return value instanceof JSONString text
                    ? text.getString()
                    : value instanceof JSONNull ? null : value.toString();
        }

        /** Like {@link #getString}, for a column of integers. */
        public Long getLong(String column) {
            String text = getString(column);
            try {
                return text == null ? null : Long.valueOf(text);
            } catch (NumberFormatException e) {
                throw new IllegalArgumentException("The column " + column + " has no integer: use getString.", e);
            }
        }
    }
}
