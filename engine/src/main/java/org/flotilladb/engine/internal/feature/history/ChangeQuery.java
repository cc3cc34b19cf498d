package org.flotilladb.engine.internal.feature.history;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.flotilladb.engine.ChangeOffset;
import org.flotilladb.engine.internal.catalog.Moments;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.job.Subscription;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.result.CollectedRows;
import org.flotilladb.engine.internal.session.SqlFunctions;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeySpace;
import org.h2.engine.SessionLocal;
import org.h2.result.ResultInterface;
import org.h2.table.Column;
import org.h2.util.JSR310Utils;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueBigint;
import org.h2.value.ValueNull;
import org.h2.value.ValueVarchar;
import org.jspecify.annotations.Nullable;

/** One call of {@code FLOTILLA_CHANGES}: all scans of its interval, in commit order. Used by one thread. */
public final class ChangeQuery implements ChangeScan.Receiver {
    private static final Value DELETE = ValueVarchar.get("DELETE");
    private static final Value RESET = ValueVarchar.get("RESET");
    private static final Value END = ValueVarchar.get("END");
    private static final Value NONE = ValueNull.INSTANCE;

    private static final int POSITION_COLUMN = 0;
    private static final int TRANSACTION_COLUMN = 2;
    private static final int KIND_COLUMN = 5;

    /** The order of the offsets. A RESET stands for the state of its position, so it follows the other changes there. */
    private static final Comparator<Value[]> ORDER = Comparator.<Value[], String>comparing(
                    row -> row[POSITION_COLUMN].getString())
            .thenComparing(row -> row[KIND_COLUMN].equals(END))
            .thenComparing(row -> row[KIND_COLUMN].equals(RESET))
            .thenComparingLong(row -> row[TRANSACTION_COLUMN].getLong())
            .thenComparing(row -> !row[KIND_COLUMN].equals(DELETE));

    private final SessionLocal session;
    private final FlotillaDatabase database;
    private final Moments moments;
    private final long clockOffsetMs;
    private final CollectedRows result;

    private ChangeQuery(SessionLocal session, FlotillaDatabase database, CollectedRows result) {
        this.session = session;
        this.database = database;
        this.moments = database.moments();
        this.clockOffsetMs = moments.clockOffsetMs();
        this.result = result;
    }

    /**
     * {@code FLOTILLA_CHANGES(from, to, table, ...)}. Without {@code to} it reads up to now, and its last row has that position. Without
     * {@code from} the caller knows no row, so each table has a RESET.
     */
    public static ResultInterface changes(
            Connection connection, @Nullable String from, @Nullable String to, Value... names) throws SQLException {
        boolean wantsColumns = SqlFunctions.wantsColumnsOnly(connection);
        return PastFunctions.called(connection, (session, database) -> {
            try (CollectedRows result = new CollectedRows(session, columns(session), ORDER)) {
                if (!wantsColumns) {
                    new ChangeQuery(session, database, result).run(from, to, new TableSelection(session, null, names));
                }
                return result.finish();
            }
        });
    }

    private static List<Column> columns(SessionLocal session) {
        return Stream.of(
                        Map.entry("POSITION", TypeInfo.TYPE_VARCHAR),
                        Map.entry("COMMITTED", TypeInfo.TYPE_TIMESTAMP_TZ),
                        Map.entry("TRANSACTION_ID", TypeInfo.TYPE_BIGINT),
                        Map.entry("SCHEMA_NAME", TypeInfo.TYPE_VARCHAR),
                        Map.entry("TABLE_NAME", TypeInfo.TYPE_VARCHAR),
                        Map.entry("KIND", TypeInfo.TYPE_VARCHAR),
                        Map.entry("ROW_KEY", TypeInfo.TYPE_JSON),
                        Map.entry("OLD_ROW", TypeInfo.TYPE_JSON),
                        Map.entry("NEW_ROW", TypeInfo.TYPE_JSON))
                .map(column -> new Column(session.getDatabase().sysIdentifier(column.getKey()), column.getValue()))
                .toList();
    }

    /** The offset from which the changes up to a timestamp are read. */
    static ChangeOffset start(@Nullable String from, long upToTs, Moments moments, SessionLocal session)
            throws SQLException {
        ChangeOffset offset = from == null ? null : offset(from, moments, session);
        if (offset == null || offset.timestamp() == Subscription.UNKNOWN_TS) {
            return new ChangeOffset(moments.position(upToTs), ChangeOffset.RESET);
        }
        if (offset.timestamp() > upToTs) {
            throw SqlErrorConverter.invalid(
                    "The changes begin at " + from + ", which is after their end " + moments.position(upToTs) + ".");
        }
        return offset;
    }

    /** Reads an offset or a moment. */
    static ChangeOffset offset(String text, Moments moments, SessionLocal session) throws SQLException {
        String position = moments.position(PastFunctions.timestamp(moments, text, session));
        return new ChangeOffset(position, ChangeOffset.parse(text).detail());
    }

    private void run(@Nullable String from, @Nullable String to, TableSelection tables) throws SQLException {
        long upToTs = to == null ? moments.nowTs() : PastFunctions.timestamp(moments, to, session);
        ChangeOffset offset = start(from, upToTs, moments, session);
        try (KeySpace kept = database.keySpace().history().at(offset.timestamp())) {
            do {
                session.checkCanceled();
                offset = new ChangeScan(session, database, moments, tables, offset, this)
                        .run(upToTs, null)
                        .offset();
            } while (offset.isStarting() || offset.timestamp() < upToTs);
        }
        tables.checkAllFound();
        if (to == null) {
            add(upToTs, 0, NONE, NONE, END, NONE, NONE, NONE);
        }
    }

    @Override
    public void add(ChangeScan.Change change) {
        add(
                change.commitTs(),
                change.startTs(),
                ValueVarchar.get(change.table().schema()),
                ValueVarchar.get(change.table().name()),
                ValueVarchar.get(change.kind().name()),
                RowJson.value(change.key()),
                RowJson.value(change.oldRow()),
                RowJson.value(change.newRow()));
    }

    private void add(
            long commitTs, long startTs, Value schema, Value table, Value kind, Value key, Value old, Value next) {
        result.add(new Value[] {
            ValueVarchar.get(moments.position(commitTs)),
            JSR310Utils.instantToValue(Instant.ofEpochMilli(KeyHistory.timeMs(commitTs) - clockOffsetMs)),
            ValueBigint.get(startTs),
            schema,
            table,
            kind,
            key,
            old,
            next
        });
    }

    @Override
    public boolean wantsMore(boolean isBetweenPages) {
        session.checkCanceled();
        return true;
    }
}
