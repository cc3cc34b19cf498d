package org.flotilladb.engine.internal.history;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.backup.DatabaseIdentity;
import org.flotilladb.engine.internal.catalog.Moments;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.job.BatchThread;
import org.flotilladb.engine.internal.job.Subscription;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.value.Value;
import org.jspecify.annotations.Nullable;

/**
 * The SQL functions behind the subscriptions of {@code org.flotilladb.Changes}. Their changes are not a part of the transaction. Only for
 * administrators, because a subscription keeps the history of all databases.
 */
public final class SubscriptionFunctions {
    private static final int MAX_SUBSCRIPTIONS = 100;
    private static final int MAX_TEXT_CHARS = 2000;

    /** Each claim writes them. */
    private static final int MAX_NAMES_CHARS = 20_000;

    private static final Pattern NAME = Pattern.compile("\\P{Cntrl}{1,200}");

    private SubscriptionFunctions() {}

    private static <T> T called(Connection connection, @Nullable String name, PastFunctions.HistoryWork<T> work)
            throws SQLException {
        return PastFunctions.called(connection, (session, database) -> {
            BatchThread.checkAdmin(session);
            if (name == null || !NAME.matcher(name).matches()) {
                throw SqlErrorConverter.invalid("The name of a subscription must be one line of 1 to 200 characters.");
            }
            return work.run(session, database);
        });
    }

    /** {@code FLOTILLA_SUBSCRIBE(name, table, ...)}: creates a subscription that begins now, unless it exists. Returns its position. */
    public static String subscribe(Connection connection, String name, Value... tables) throws SQLException {
        return called(connection, name, (session, database) -> {
            TableSelection selection = new TableSelection(session, tables);
            String names = selection.describe();
            if (names.length() > MAX_NAMES_CHARS) {
                throw SqlErrorConverter.invalid("The names of the tables of a subscription have more than "
                        + MAX_NAMES_CHARS + " characters: name none to get all tables, or use several subscriptions.");
            }
            Moments moments = database.moments();
            byte[] key = CatalogKeys.subscription(database.id(), name);
            long positionTs = database.transactions().run(transaction -> {
                Subscription known = Subscription.of(transaction.get(key));
                if (known != null && !known.tables().equals(names)) {
                    // The listeners of some tables would move the position past the changes of the others.
                    throw new KeySpaceException(
                            FailureKind.REFUSED,
                            "The subscription '" + name + "' is for "
                                    + (known.tables().isEmpty() ? "all tables" : known.tables())
                                    + ". For other tables use another name, or first remove it with FLOTILLA_UNSUBSCRIBE.");
                } else if (known != null) {
                    return known.positionTs();
                }
                selection.checkAllFound();
                if (Subscription.all(transaction, database.id()).size() >= MAX_SUBSCRIPTIONS) {
                    throw new KeySpaceException(
                            FailureKind.REFUSED,
                            "The database has " + MAX_SUBSCRIPTIONS + " subscriptions: look at FLOTILLA.SUBSCRIPTIONS,"
                                    + " and remove one with CALL FLOTILLA_UNSUBSCRIBE(name).");
                }
                // The original may have had this subscription, with changes that no consumer has handled.
                long firstTs = DatabaseIdentity.isRestored(transaction, database.id())
                        ? Subscription.UNKNOWN_TS
                        : PastFunctions.settled(database, moments.nowTs());
                hold(database, name, firstTs);
                new Subscription(name, names, firstTs, "", 0, "").store(transaction, database.id());
                return firstTs;
            });
            return moments.position(positionTs);
        });
    }

    /** {@code FLOTILLA_UNSUBSCRIBE(name)}: returns whether the subscription has existed. */
    public static boolean unsubscribe(Connection connection, String name) throws SQLException {
        return called(connection, name, (session, database) -> {
            byte[] key = CatalogKeys.subscription(database.id(), name);
            long removed = database.transactions().run(transaction -> {
                long count = transaction.get(key) == null ? 0 : 1;
                transaction.makesRoom();
                transaction.delete(key);
                return count;
            });
            database.keySpace().releaseHolds(key);
            return removed > 0;
        });
    }

    /**
     * {@code FLOTILLA_CLAIM(name, consumer, position, error)}: gives a consumer the turn for ten seconds, unless another one has it.
     *
     * @param position up to which the consumer has handled the changes, or null
     * @return the position of the subscription; null if another consumer has the turn
     */
    public static @Nullable String claim(
            Connection connection,
            String name,
            @Nullable String consumer,
            @Nullable String position,
            @Nullable String error)
            throws SQLException {
        Optional<String> stored = called(connection, name, (session, database) -> {
            if (consumer == null || !NAME.matcher(consumer).matches()) {
                throw SqlErrorConverter.invalid("The name of a consumer must be one line of 1 to 200 characters.");
            }
            Moments moments = database.moments();
            long handledTs = position == null ? 0 : PastFunctions.timestamp(moments, position, session);
            long positionTs = database.transactions().run(transaction -> {
                Subscription known = find(transaction, database.id(), name);
                if (known.isClaimed(moments.nowTs()) && !known.consumer().equals(consumer)) {
                    return 0;
                }
                // The position of a new consumer may belong to a removed subscription with this name.
                long nextTs = Math.max(known.consumer().equals(consumer) ? handledTs : 0, known.positionTs());
                String message = shortened(Objects.toString(error, ""));
                new Subscription(name, known.tables(), nextTs, consumer, moments.nowTs(), message)
                        .store(transaction, database.id());
                return nextTs;
            });
            if (positionTs == 0) {
                return Optional.empty();
            }
            // A failing consumer does not move, and must not renew a hold that has ended.
            if (error == null) {
                hold(database, name, positionTs);
            }
            return Optional.of(moments.position(positionTs));
        });
        return stored.orElse(null);
    }

    /** {@code FLOTILLA_RELEASE(name, consumer)}: ends the turn of a consumer, so that another one need not wait. */
    public static void release(Connection connection, String name, @Nullable String consumer) throws SQLException {
        called(
                connection,
                name,
                (session, database) -> database.transactions().run(transaction -> {
                    Subscription known = find(transaction, database.id(), name);
                    if (known.consumer().equals(consumer)) {
                        new Subscription(name, known.tables(), known.positionTs(), "", 0, known.error())
                                .store(transaction, database.id());
                    }
                    return 0;
                }));
    }

    private static void hold(FlotillaDatabase database, String name, long positionTs) {
        if (positionTs != Subscription.UNKNOWN_TS) {
            database.keySpace().history().hold(CatalogKeys.subscription(database.id(), name), positionTs);
        }
    }

    private static Subscription find(KeyTransaction reader, long database, String name) {
        Subscription known = Subscription.of(reader.get(CatalogKeys.subscription(database, name)));
        if (known == null) {
            throw new KeySpaceException(
                    FailureKind.NO_HISTORY,
                    "There is no subscription '" + name + "': it was removed, or a restore has replaced the database.");
        }
        return known;
    }

    private static String shortened(String text) {
        return text.substring(0, Math.min(text.length(), MAX_TEXT_CHARS));
    }
}
