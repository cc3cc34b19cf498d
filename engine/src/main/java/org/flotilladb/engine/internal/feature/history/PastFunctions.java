package org.flotilladb.engine.internal.feature.history;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.ZoneId;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.flotilladb.base.threads.Timers;
import org.flotilladb.engine.internal.catalog.Moments;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.job.BatchThread;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.result.CollectedRows;
import org.flotilladb.engine.internal.session.FlotillaSession;
import org.flotilladb.engine.internal.session.SqlFunctions;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.command.CommandInterface;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcResultSet;
import org.h2.message.DbException;
import org.h2.result.ResultInterface;
import org.h2.table.Column;
import org.h2.util.JSR310Utils;
import org.jspecify.annotations.Nullable;

/** The SQL functions that read the past. */
public final class PastFunctions {
    private static final long CANCEL_POLL_MS = 50;

    private PastFunctions() {}

    interface HistoryWork<T> {
        T run(SessionLocal session, FlotillaDatabase database) throws SQLException;
    }

    /** Runs a function on the present database of its session, and converts its errors. */
    static <T> T called(Connection connection, HistoryWork<T> work) throws SQLException {
        SessionLocal session = H2Sessions.of(connection);
        try {
            return work.run(session, CatalogMirror.of(session).owner().present());
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e).getSQLException();
        } catch (DbException e) {
            throw e.getSQLException();
        }
    }

    /** An age counts from CURRENT_TIMESTAMP, so it names one moment for the whole statement. */
    static long timestamp(Moments moments, @Nullable String moment, SessionLocal session) throws SQLException {
        return moments.timestamp(
                moment,
                zone(session),
                JSR310Utils.valueToInstant(session.currentTimestamp(), session).toEpochMilli());
    }

    private static ZoneId zone(SessionLocal session) {
        return ZoneId.of(session.currentTimeZone().getId());
    }

    /** {@code FLOTILLA_POSITION()}: names the present, or the moment of a connection with AS_OF. */
    public static String position(Connection connection) throws SQLException {
        return called(connection, (session, database) -> {
            long pastTs = CatalogMirror.of(session).owner().pastTs();
            Moments moments = database.moments();
            return moments.position(pastTs > 0 ? pastTs : settled(database, moments.nowTs()));
        });
    }

    /** {@code FLOTILLA_POSITION(moment)}: the position of a time or an age. */
    public static String position(Connection connection, @Nullable String moment) throws SQLException {
        return called(connection, (session, database) -> {
            Moments moments = database.moments();
            return moments.position(timestamp(moments, moment, session));
        });
    }

    /**
     * A leader may give an open transaction a commit timestamp below one that it has never seen. A cache that is loaded after this call
     * would then miss that change.
     */
    static long settled(FlotillaDatabase database, long timestamp) {
        List<byte[]> prefixes = List.of(CatalogKeys.catalogRows(database.id()), CatalogKeys.tables(database.id()));
        database.keySpace().history().changes(prefixes, timestamp, timestamp, false, none -> {});
        return timestamp;
    }

    /** {@code FLOTILLA_AS_OF(moment, query)}: runs a query on a past state of the database. Only for administrators. */
    public static ResultInterface asOf(Connection connection, @Nullable String moment, @Nullable String query)
            throws SQLException {
        boolean wantsColumns = SqlFunctions.wantsColumnsOnly(connection);
        return called(connection, (session, database) -> {
            if (session.isParsingCreateView() || session.getDatabase().isStarting()) {
                throw SqlErrorConverter.invalid("A view cannot use FLOTILLA_AS_OF, because its moment would leave the"
                        + " history: copy the rows with CREATE TABLE ... AS.");
            }
            BatchThread.checkAdmin(session);
            if (query == null) {
                throw SqlErrorConverter.invalid(
                        "FLOTILLA_AS_OF needs its query as a literal, because that has its columns.");
            }
            Moments moments = database.moments();
            // A parameter has no value before the execution, and CURRENT_TIMESTAMP must not be fixed before it.
            long timestamp = !wantsColumns
                    ? timestamp(moments, moment, session)
                    : moment == null
                            ? moments.nowTs()
                            : moments.timestamp(moment, zone(session), System.currentTimeMillis());
            Map<String, String> settings = Map.of(FlotillaSession.AS_OF, moments.position(timestamp));
            try (FlotillaSession past = (FlotillaSession)
                    database.connectToAccount(session.getUser().getName(), settings)) {
                past.copySettingsOf(session);
                return wantsColumns ? columns(session, past, query) : rows(session, past, query);
            }
        });
    }

    private static ResultInterface columns(SessionLocal session, FlotillaSession past, String query)
            throws SQLException {
        List<Column> columns = past.prepare(query, h2 -> {
            try (CommandInterface command = H2Sessions.of(h2).prepareCommand(h2.nativeSQL(query))) {
                if (!command.isQuery()) {
                    throw SqlErrorConverter.invalid("The past is read-only: give FLOTILLA_AS_OF one query.");
                }
                return columnsOf(command.getMetaData());
            } catch (DbException e) {
                throw e.getSQLException();
            }
        });
        return new CollectedRows(session, columns, (a, b) -> 0).finish();
    }

    private static ResultInterface rows(SessionLocal session, FlotillaSession past, String query) throws SQLException {
        ResultInterface source = run(session, past, query);
        try (source;
                CollectedRows rows = new CollectedRows(session, columnsOf(source), (a, b) -> 0)) {
            while (source.next()) {
                session.checkCanceled();
                // A row also has the expressions of ORDER BY.
                rows.add(Arrays.copyOf(source.currentRow(), source.getVisibleColumnCount()));
            }
            return rows.finish();
        }
    }

    private static ResultInterface run(SessionLocal session, FlotillaSession past, String query) throws SQLException {
        AtomicBoolean isOver = new AtomicBoolean();
        passCancellation(session, past, isOver);
        try {
            return past.execute(query, h2 -> {
                PreparedStatement statement = h2.prepareStatement(query);
                return ((JdbcResultSet) statement.executeQuery()).getResult();
            });
        } catch (SQLException e) {
            // Otherwise the cancellation would remain for the next statement.
            session.checkCanceled();
            throw e;
        } finally {
            isOver.set(true);
        }
    }

    /** Each kind of cancellation and timeout sets the deadline of H2's session, which tells no listener of it. */
    private static void passCancellation(SessionLocal session, FlotillaSession past, AtomicBoolean isOver) {
        Timers.after(CANCEL_POLL_MS, () -> {
            if (!isOver.get()) {
                long deadlineNs = session.getCancel();
                if (deadlineNs != 0 && System.nanoTime() - deadlineNs >= 0) {
                    past.cancel();
                }
                passCancellation(session, past, isOver);
            }
        });
    }

    private static List<Column> columnsOf(ResultInterface result) {
        return IntStream.range(0, result.getVisibleColumnCount())
                .mapToObj(i -> new Column(result.getAlias(i), result.getColumnType(i)))
                .toList();
    }
}
