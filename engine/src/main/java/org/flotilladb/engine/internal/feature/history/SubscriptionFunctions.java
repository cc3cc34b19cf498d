package org.flotilladb.engine.internal.feature.history;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.ChangeOffset;
import org.flotilladb.engine.internal.catalog.Moments;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.feature.backup.DatabaseIdentity;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.job.BatchThread;
import org.flotilladb.engine.internal.job.Subscription;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.api.ErrorCode;
import org.h2.engine.User;
import org.h2.message.DbException;
import org.h2.value.Value;
import org.jspecify.annotations.Nullable;

/**
 * The SQL functions behind the subscriptions of {@code org.flotilladb.Changes}. Their changes are not a part of the transaction. A
 * subscription belongs to the user that has created it, and administrators may use all.
 */
public final class SubscriptionFunctions {
    private static final int MAX_SUBSCRIPTIONS = 100;

    /** Without ADMIN. Each subscription may keep the history of all databases for a day. */
    private static final int MAX_OF_USER = 10;

    private static final int MAX_TEXT_CHARS = 2000;

    /** Each claim writes them. */
    private static final int MAX_NAMES_CHARS = 20_000;

    private static final Pattern NAME = Pattern.compile("\\P{Cntrl}{1,200}");

    private SubscriptionFunctions() {}

    private static <T> T called(Connection connection, @Nullable String name, PastFunctions.HistoryWork<T> work)
            throws SQLException {
        return PastFunctions.called(connection, (session, database) -> {
            BatchThread.checkIsOther();
            if (name == null || !NAME.matcher(name).matches()) {
                throw SqlErrorConverter.invalid("The name of a subscription must be one line of 1 to 200 characters.");
            }
            return work.run(session, database);
        });
    }

    /** {@code FLOTILLA_SUBSCRIBE(name, table, ...)}: creates a subscription that begins now, unless it exists. Returns its position. */
    public static String subscribe(Connection connection, String name, Value... tables) throws SQLException {
        return listen(connection, name, false, false, null, tables);
    }

    /**
     * {@code FLOTILLA_LISTEN(name, reset, rows, schema, table, ...)}: like {@link #subscribe}, and says how a new subscription begins.
     *
     * @param schema of the names that have none; null for the current one
     */
    public static String listen(
            Connection connection,
            String name,
            boolean withReset,
            boolean withRows,
            @Nullable String schema,
            Value... tables)
            throws SQLException {
        return called(connection, name, (session, database) -> {
            TableSelection selection = new TableSelection(session, schema, tables);
            checkTables(selection);
            Moments moments = database.moments();
            Subscription[] result = new Subscription[1];
            database.transactions().run(transaction -> {
                Subscription known = Subscription.of(transaction.get(CatalogKeys.subscription(database.id(), name)));
                if (known == null) {
                    selection.checkAllFound();
                    checkCount(Subscription.all(transaction, database.id()), session.getUser());
                    long firstTs = PastFunctions.settled(database, moments.nowTs());
                    hold(database, name, firstTs);
                    String start =
                            ChangeOffset.start(withReset || mayHaveExisted(transaction, database.id(), name), withRows);
                    known = new Subscription(name, selection.asWritten(), "", null, firstTs, start, "", 0, "");
                } else {
                    checkOwner(known, session.getUser());
                    checkSameTables(known, selection);
                }
                // The first listener of a record of commit eea2778a says in which schema its tables are.
                if (known.owner() == null) {
                    known = known.ownedBy(session.getUser().getName(), selection.withSchemas());
                    known.store(transaction, database.id());
                }
                result[0] = known;
                return 0;
            });
            return result[0].offset(moments).shown();
        });
    }

    private static void checkTables(TableSelection selection) throws SQLException {
        if (selection.dependsOnRights()) {
            throw notPermitted("Only an administrator can subscribe to all tables: name the tables.");
        }
        if (selection.asWritten().length() > MAX_NAMES_CHARS) {
            throw SqlErrorConverter.invalid("The names of the tables of a subscription have more than "
                    + MAX_NAMES_CHARS + " characters: name none to get all tables, or use several subscriptions.");
        }
    }

    /** The listeners of some tables would move the position past the changes of the others. */
    private static void checkSameTables(Subscription known, TableSelection selection) {
        String names = known.shownTables();
        if (!names.equals(selection.withSchemas()) && !(known.owner() == null && names.equals(selection.asWritten()))) {
            throw new KeySpaceException(
                    FailureKind.REFUSED,
                    "The subscription '" + known.name() + "' is for " + described(names) + ", not for "
                            + described(selection.withSchemas())
                            + ". For other tables use another name, or first remove it with FLOTILLA_UNSUBSCRIBE.");
        }
    }

    private static String described(String tables) {
        return tables.isEmpty() ? "all tables" : tables;
    }

    private static void checkCount(List<Subscription> all, User user) {
        boolean hasOwnLimit = !user.isAdmin()
                && all.stream().filter(each -> each.belongsTo(user.getName())).count() >= MAX_OF_USER;
        if (hasOwnLimit || all.size() >= MAX_SUBSCRIPTIONS) {
            throw new KeySpaceException(
                    FailureKind.REFUSED,
                    (hasOwnLimit
                                    ? "The user " + user.getName() + " has " + MAX_OF_USER
                                    : "The database has " + MAX_SUBSCRIPTIONS)
                            + " subscriptions: look at FLOTILLA.SUBSCRIPTIONS, and remove one with CALL FLOTILLA_UNSUBSCRIBE(name).");
        }
    }

    /** Another reader of the tables could take the turn, and so keep changes from the owner. */
    private static void checkOwner(Subscription subscription, User user) {
        if (!user.isAdmin() && !subscription.belongsTo(user.getName())) {
            throw notPermitted(
                    "The subscription '" + subscription.name() + "' belongs to another user: choose another name.");
        }
    }

    private static DbException notPermitted(String message) {
        return DbException.fromUser(String.valueOf(ErrorCode.ADMIN_RIGHTS_REQUIRED), message);
    }

    /** If so, it may have had changes that no consumer has handled. Backups have no subscriptions. */
    private static boolean mayHaveExisted(KeyTransaction reader, long database, String name) {
        return reader.get(CatalogKeys.removedSubscription(database, name)) != null
                || DatabaseIdentity.isRestored(reader, database);
    }

    /** {@code FLOTILLA_UNSUBSCRIBE(name)}: returns whether the subscription has existed. */
    public static boolean unsubscribe(Connection connection, String name) throws SQLException {
        return called(connection, name, (session, database) -> {
            byte[] key = CatalogKeys.subscription(database.id(), name);
            long removed = database.transactions().run(transaction -> {
                Subscription known = Subscription.of(transaction.get(key));
                if (known == null) {
                    return 0;
                }
                checkOwner(known, session.getUser());
                transaction.makesRoom();
                transaction.delete(key);
                transaction.put(CatalogKeys.removedSubscription(database.id(), name), new byte[] {1});
                return 1;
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
            ChangeOffset handled = position == null ? null : ChangeQuery.offset(position, moments, session);
            Subscription[] claimed = new Subscription[1];
            long hasTurn = database.transactions().run(transaction -> {
                Subscription known = find(transaction, database.id(), name, session.getUser());
                boolean hadTurn = known.consumer().equals(consumer);
                if (known.isClaimed(moments.nowTs()) && !hadTurn) {
                    return 0;
                }
                // The position of a new consumer may belong to a removed subscription with this name.
                if (hadTurn && handled != null && handled.compareTo(known.offset(moments)) > 0) {
                    known = known.at(handled);
                }
                claimed[0] = known.claimedBy(consumer, moments.nowTs(), shortened(Objects.toString(error, "")));
                claimed[0].store(transaction, database.id());
                return 1;
            });
            if (hasTurn == 0) {
                return Optional.empty();
            }
            // A failing consumer does not move, and must not renew a hold that has ended.
            if (error == null) {
                hold(database, name, claimed[0].positionTs());
            }
            return Optional.of(claimed[0].offset(moments).toString());
        });
        return stored.orElse(null);
    }

    /** {@code FLOTILLA_RELEASE(name, consumer)}: ends the turn of a consumer, so that another one need not wait. */
    public static void release(Connection connection, String name, @Nullable String consumer) throws SQLException {
        called(
                connection,
                name,
                (session, database) -> database.transactions().run(transaction -> {
                    Subscription known = find(transaction, database.id(), name, session.getUser());
                    if (known.consumer().equals(consumer)) {
                        known.claimedBy("", 0, known.error()).store(transaction, database.id());
                    }
                    return 0;
                }));
    }

    private static void hold(FlotillaDatabase database, String name, long positionTs) {
        if (positionTs != Subscription.UNKNOWN_TS) {
            database.keySpace().history().hold(CatalogKeys.subscription(database.id(), name), positionTs);
        }
    }

    private static Subscription find(KeyTransaction reader, long database, String name, User user) {
        Subscription known = Subscription.of(reader.get(CatalogKeys.subscription(database, name)));
        if (known == null) {
            throw new KeySpaceException(
                    FailureKind.NO_HISTORY,
                    "There is no subscription '" + name + "': it was removed, or a restore has replaced the database.");
        }
        checkOwner(known, user);
        return known;
    }

    private static String shortened(String text) {
        return text.substring(0, Math.min(text.length(), MAX_TEXT_CHARS));
    }
}
