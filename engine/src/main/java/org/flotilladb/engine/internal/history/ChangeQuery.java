package org.flotilladb.engine.internal.history;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.flotilladb.engine.internal.admin.FlotillaFunctions;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.catalog.Moments;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredRow;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.job.Subscription;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.mirror.KnownCatalog;
import org.flotilladb.engine.internal.mirror.PastDatabases;
import org.flotilladb.engine.internal.result.CollectedRows;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeyHistory.KeyVersion;
import org.flotilladb.engine.keyspace.KeySpace;
import org.h2.engine.SessionLocal;
import org.h2.result.ResultInterface;
import org.h2.result.Row;
import org.h2.table.Column;
import org.h2.util.JSR310Utils;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueBigint;
import org.h2.value.ValueNull;
import org.h2.value.ValueVarchar;
import org.jspecify.annotations.Nullable;

/** One call of {@code FLOTILLA_CHANGES}. It cuts its interval where a DDL statement has changed one of its tables. Used by one thread. */
public final class ChangeQuery {
    private static final Value INSERT = ValueVarchar.get("INSERT");
    private static final Value UPDATE = ValueVarchar.get("UPDATE");
    private static final Value DELETE = ValueVarchar.get("DELETE");
    private static final Value RESET = ValueVarchar.get("RESET");
    private static final Value END = ValueVarchar.get("END");
    private static final Value NONE = ValueNull.INSTANCE;

    private static final int POSITION_COLUMN = 0;
    private static final int TRANSACTION_COLUMN = 2;
    private static final int KIND_COLUMN = 5;

    /**
     * A RESET stands for the state of its position, so it follows the other changes there. The deletions of a transaction come first,
     * because another of its rows may take over their key.
     */
    private static final Comparator<Value[]> ORDER = Comparator.<Value[], String>comparing(
                    row -> row[POSITION_COLUMN].getString())
            .thenComparing(row -> row[KIND_COLUMN].equals(END))
            .thenComparing(row -> row[KIND_COLUMN].equals(RESET))
            .thenComparingLong(row -> row[TRANSACTION_COLUMN].getLong())
            .thenComparing(row -> !row[KIND_COLUMN].equals(DELETE));

    private final SessionLocal session;
    private final FlotillaDatabase database;
    private final KeyHistory history;
    private final Moments moments;
    private final TableSelection tables;
    private final CollectedRows result;

    private ChangeQuery(SessionLocal session, FlotillaDatabase database, TableSelection tables, CollectedRows result) {
        this.session = session;
        this.database = database;
        this.history = database.keySpace().history();
        this.moments = database.moments();
        this.tables = tables;
        this.result = result;
    }

    /**
     * {@code FLOTILLA_CHANGES(from, to, table, ...)}. Without {@code to} it reads up to now, and its last row has that position. Without
     * {@code from} the caller knows no row, so each table has a RESET.
     */
    public static ResultInterface changes(
            Connection connection, @Nullable String from, @Nullable String to, Value... names) throws SQLException {
        boolean wantsColumns = FlotillaFunctions.wantsColumnsOnly(connection);
        return PastFunctions.called(connection, (session, database) -> {
            try (CollectedRows result = new CollectedRows(session, columns(session), ORDER)) {
                if (!wantsColumns) {
                    new ChangeQuery(session, database, new TableSelection(session, names), result).run(from, to);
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

    private void run(@Nullable String from, @Nullable String to) throws SQLException {
        long upToTs = to == null ? moments.nowTs() : PastFunctions.timestamp(moments, to, session);
        long fromTs = from == null ? Subscription.UNKNOWN_TS : PastFunctions.timestamp(moments, from, session);
        long afterTs = fromTs == Subscription.UNKNOWN_TS ? upToTs : fromTs;
        if (afterTs > upToTs) {
            throw SqlErrorConverter.invalid("The changes begin at " + from + ", which is after their end " + to + ".");
        }
        try (KeySpace kept = history.at(afterTs)) {
            List<WatchedTable> before = tablesAt(afterTs, kept);
            TreeMap<Long, Long> definitions = addUnlessDefined(before, afterTs, upToTs);
            for (Map.Entry<Long, Long> ddl : definitions.entrySet()) {
                List<WatchedTable> after;
                try (KeySpace view = history.at(ddl.getKey())) {
                    after = tablesAt(ddl.getKey(), view);
                }
                addUpToDefinition(before, after, afterTs, ddl.getKey(), ddl.getValue());
                afterTs = ddl.getKey();
                before = after;
            }
            tables.checkAllFound();
            if (!definitions.isEmpty()) {
                add(before, afterTs, upToTs, Set.of(), 0);
            }
            if (fromTs == Subscription.UNKNOWN_TS) {
                before.forEach(table -> result.add(row(upToTs, 0, table, RESET, NONE, NONE, NONE)));
            }
        }
        if (to == null) {
            result.add(row(upToTs, 0, null, END, NONE, NONE, NONE));
        }
    }

    /**
     * Returns the commit and start timestamps of the transactions that may have redefined the tables. If there are none, it has added the
     * changes. One request reads both, and the catalog comes first in the order of keys.
     */
    private TreeMap<Long, Long> addUnlessDefined(List<WatchedTable> watched, long afterTs, long upToTs) {
        TreeMap<byte[], WatchedTable> byPrefix = byPrefix(watched);
        List<byte[]> prefixes = new ArrayList<>(byPrefix.keySet());
        prefixes.add(CatalogKeys.catalogRows(database.id()));
        TreeMap<Long, Long> startTs = new TreeMap<>();
        boolean[] catalogChanged = {false};
        read(prefixes, afterTs, upToTs, change -> {
            Map.Entry<byte[], WatchedTable> table = byPrefix.floorEntry(change.key());
            if (table == null) {
                catalogChanged[0] = true;
                if (tables.isDefinedBy(change.value()) || tables.isDefinedBy(change.oldValue())) {
                    startTs.put(change.commitTs(), change.startTs());
                }
            } else if (startTs.isEmpty()) {
                add(table, change);
            }
        });
        if (!catalogChanged[0]) {
            database.past().knownCatalog().continues(afterTs, upToTs);
        }
        return startTs;
    }

    private void read(List<byte[]> prefixes, long afterTs, long upToTs, Consumer<KeyVersion> changes) {
        history.changes(prefixes, afterTs, upToTs, true, page -> {
            session.checkCanceled();
            page.stream()
                    .filter(change -> !Arrays.equals(change.value(), change.oldValue()))
                    .forEach(changes);
        });
    }

    private TreeMap<byte[], WatchedTable> byPrefix(List<WatchedTable> watched) {
        TreeMap<byte[], WatchedTable> byPrefix = new TreeMap<>(Arrays::compareUnsigned);
        watched.forEach(table -> byPrefix.put(CatalogKeys.rows(database.id(), table.number()), table));
        return byPrefix;
    }

    private List<WatchedTable> tablesAt(long timestamp, KeySpace view) throws SQLException {
        session.checkCanceled();
        CatalogMirror own = CatalogMirror.of(session);
        KnownCatalog known = database.past().knownCatalog();
        if (known.holdsAt(timestamp, own.catalogVersion()::isVersion)) {
            return tables.in(own);
        }
        byte[] version =
                new AutonomousTransactions(view).read(reader -> reader.get(CatalogKeys.catalogVersion(database.id())));
        if (own.catalogVersion().isVersion(version)) {
            known.found(timestamp, version);
            return tables.in(own);
        }
        try (PastDatabases.Visit past = database.past().visit(timestamp)) {
            return tables.in(past.database().mirror(past.accountFor(""), null));
        }
    }

    /** A DDL statement that replaces a table deletes its rows, or not. A RESET stands for all that it has done. */
    private void addUpToDefinition(
            List<WatchedTable> before, List<WatchedTable> after, long afterTs, long commitTs, long startTs) {
        Set<WatchedTable> replaced = new HashSet<>(before);
        after.forEach(replaced::remove);
        add(before, afterTs, commitTs, replaced, startTs);
        Set<WatchedTable> kept = new HashSet<>(before);
        kept.removeAll(replaced);
        Set<List<String>> names = new HashSet<>();
        Stream.concat(before.stream(), after.stream())
                .filter(table -> !kept.contains(table) && names.add(List.of(table.schema(), table.name())))
                .forEach(table -> result.add(row(commitTs, startTs, table, RESET, NONE, NONE, NONE)));
    }

    private void add(List<WatchedTable> watched, long afterTs, long upToTs, Set<WatchedTable> replaced, long byTs) {
        TreeMap<byte[], WatchedTable> byPrefix = byPrefix(watched);
        read(List.copyOf(byPrefix.keySet()), afterTs, upToTs, change -> {
            Map.Entry<byte[], WatchedTable> table = byPrefix.floorEntry(change.key());
            if (change.startTs() != byTs || !replaced.contains(table.getValue())) {
                add(table, change);
            }
        });
    }

    /** A row with another primary key is another row, although it may keep its number. */
    private void add(Map.Entry<byte[], WatchedTable> withPrefix, KeyVersion change) {
        WatchedTable table = withPrefix.getValue();
        long number = KeyBytes.signedAt(change.key(), withPrefix.getKey().length);
        Row oldRow = decode(table, number, change.oldValue());
        Row newRow = decode(table, number, change.value());
        Value oldKey = oldRow == null ? NONE : table.keyJson(oldRow);
        Value newKey = newRow == null ? NONE : table.keyJson(newRow);
        Value oldJson = oldRow == null ? NONE : table.rowJson(oldRow);
        Value newJson = newRow == null ? NONE : table.rowJson(newRow);
        if (oldKey.equals(newKey)) {
            result.add(row(change.commitTs(), change.startTs(), table, UPDATE, newKey, oldJson, newJson));
            return;
        }
        if (oldRow != null) {
            result.add(row(change.commitTs(), change.startTs(), table, DELETE, oldKey, oldJson, NONE));
        }
        if (newRow != null) {
            result.add(row(change.commitTs(), change.startTs(), table, INSERT, newKey, NONE, newJson));
        }
    }

    /** The chunks of a replaced large object stay as long as the version that names them. */
    private @Nullable Row decode(WatchedTable table, long number, byte @Nullable [] stored) {
        return stored == null
                ? null
                : new StoredRow(number, stored, table.types().toArray(TypeInfo[]::new), session, database.lobs());
    }

    private Value[] row(
            long commitTs, long startTs, @Nullable WatchedTable table, Value kind, Value key, Value old, Value next) {
        return new Value[] {
            ValueVarchar.get(moments.position(commitTs)),
            JSR310Utils.instantToValue(Instant.ofEpochMilli(KeyHistory.timeMs(commitTs))),
            ValueBigint.get(startTs),
            table == null ? NONE : ValueVarchar.get(table.schema()),
            table == null ? NONE : ValueVarchar.get(table.name()),
            kind,
            key,
            old,
            next
        };
    }
}
