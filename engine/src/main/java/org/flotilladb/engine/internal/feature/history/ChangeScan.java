package org.flotilladb.engine.internal.feature.history;

import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.flotilladb.engine.ChangeOffset;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.catalog.Moments;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.codec.StoredRow;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.mirror.KnownCatalog;
import org.flotilladb.engine.internal.mirror.PastDatabases;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeyHistory.KeyVersion;
import org.flotilladb.engine.keyspace.KeyHistory.NextVersion;
import org.flotilladb.engine.keyspace.KeySpace;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.value.TypeInfo;
import org.jspecify.annotations.Nullable;

/**
 * Reads the changes after an offset, in the order of keys. A scan ends where a DDL statement has changed one of its tables or the rights of its user, so
 * one catalog decodes all its rows. Used once, by the thread of its session.
 */
final class ChangeScan {
    private static final HexFormat HEX = HexFormat.of();

    enum Kind {
        INSERT,
        UPDATE,
        DELETE,
        RESET
    }

    /**
     * @param offset that of a listener which has handled this change and those before it
     * @param key like the rows a JSON object, or null
     */
    record Change(
            ChangeOffset offset,
            long commitTs,
            long startTs,
            WatchedTable table,
            Kind kind,
            @Nullable String key,
            @Nullable String oldRow,
            @Nullable String newRow) {}

    interface Receiver {
        void add(Change change);

        /** @param isBetweenPages if not, the scan would have to read the rest of its page again */
        boolean wantsMore(boolean isBetweenPages);
    }

    /**
     * @param offset that of a listener which has handled the whole scan
     * @param cursor null unless the receiver has interrupted the scan
     */
    record End(ChangeOffset offset, @Nullable String cursor) {}

    private final SessionLocal session;
    private final FlotillaDatabase database;
    private final KeyHistory history;
    private final Moments moments;
    private final TableSelection tables;
    private final ChangeOffset from;
    private final Receiver receiver;
    private final TreeMap<byte[], WatchedTable> byPrefix = new TreeMap<>(Arrays::compareUnsigned);

    /** The commit and the start of the first transaction that may have redefined the tables; 0 if there is none. */
    private long definedTs;

    private long definerTs;

    /** The tables after that transaction; null until they are needed. */
    private @Nullable List<WatchedTable> redefined;

    private boolean catalogChanged;

    /** Null before the read of the versions has begun, and after its end. */
    private @Nullable NextVersion next;

    ChangeScan(
            SessionLocal session,
            FlotillaDatabase database,
            Moments moments,
            TableSelection tables,
            ChangeOffset from,
            Receiver receiver) {
        this.session = session;
        this.database = database;
        this.history = database.keySpace().history();
        this.moments = moments;
        this.tables = tables;
        this.from = from;
        this.receiver = receiver;
    }

    /**
     * @param upToTs the scan may end earlier. With a cursor it must not be above the end that the last call has returned
     * @param cursor null, or that of an interrupted scan with the same offset
     */
    End run(long upToTs, @Nullable String cursor) throws SQLException {
        long afterTs = from.timestamp();
        try (KeySpace view = history.at(afterTs)) {
            tablesAt(afterTs, view)
                    .forEach(table -> byPrefix.put(CatalogKeys.rows(database.id(), table.number()), table));
            if (!from.isStarting()) {
                return changes(afterTs, upToTs, cursor);
            }
            return new End(
                    from.with(from.detail().startsWith(ChangeOffset.RESET) ? resets(afterTs) : rows(afterTs, view)),
                    null);
        }
    }

    /** Returns the next detail of the offset. */
    private String resets(long timestamp) {
        // Otherwise an open transaction could commit at or below the timestamp after the receiver has read the tables
        // again.
        history.changes(List.copyOf(byPrefix.keySet()), timestamp, timestamp, false, none -> {});
        byPrefix.values()
                .forEach(table -> receiver.add(new Change(from, timestamp, 0, table, Kind.RESET, null, null, null)));
        return from.detail().equals(ChangeOffset.RESET_AND_ROWS) ? ChangeOffset.ROWS : ChangeOffset.STARTED;
    }

    /** Returns the next detail of the offset. */
    private String rows(long timestamp, KeySpace view) {
        byte[] handled = bytes(from.detail().substring(ChangeOffset.ROWS.length()));
        byte[] first = Arrays.copyOf(handled, handled.length + 1);
        return new AutonomousTransactions(view).read(reader -> {
            for (Map.Entry<byte[], WatchedTable> entry : byPrefix.entrySet()) {
                WatchedTable table = entry.getValue();
                byte[] start = Arrays.compareUnsigned(first, entry.getKey()) > 0 ? first : entry.getKey();
                byte[] end = KeyBytes.after(entry.getKey());
                if (Arrays.compareUnsigned(start, end) >= 0) {
                    continue;
                }
                for (KeyCursor rows = reader.scan(start, end, false, 0); rows.next(); ) {
                    Row row = decode(entry, rows.key(), rows.value());
                    ChangeOffset offset = from.with(ChangeOffset.ROWS + HEX.formatHex(rows.key()));
                    receiver.add(new Change(
                            offset, timestamp, 0, table, Kind.INSERT, table.keyJson(row), null, table.rowJson(row)));
                    if (!receiver.wantsMore(false)) {
                        return offset.detail();
                    }
                }
            }
            return ChangeOffset.STARTED;
        });
    }

    private End changes(long afterTs, long upToTs, @Nullable String cursor) throws SQLException {
        if (cursor == null) {
            readWithCatalog(afterTs, upToTs);
        } else {
            continueAt(cursor, upToTs);
        }
        long endTs = definedTs > 0 ? definedTs : upToTs;
        if (cursor != null || definedTs > 0) {
            read(List.copyOf(byPrefix.keySet()), afterTs, endTs, this::add);
        }
        if (definedTs > 0 && next == null) {
            addResetsOfDefinition();
        }
        return new End(new ChangeOffset(moments.position(endTs), ""), cursor());
    }

    /** Adds the changes unless it finds a definition. One request reads both, because the catalog comes first in the order of keys. */
    private void readWithCatalog(long afterTs, long upToTs) throws SQLException {
        List<byte[]> prefixes = new ArrayList<>(byPrefix.keySet());
        prefixes.add(CatalogKeys.catalogRows(database.id()));
        read(prefixes, afterTs, upToTs, version -> {
            if (isOfTable(version.key())) {
                if (definedTs == 0) {
                    add(version);
                }
                return;
            }
            catalogChanged = true;
            if ((definedTs == 0 || version.commitTs() < definedTs)
                    && (tables.isDefinedBy(version.value()) || tables.isDefinedBy(version.oldValue()))) {
                definedTs = version.commitTs();
                definerTs = version.startTs();
            }
        });
        next = definedTs > 0 ? null : next;
        if (!catalogChanged) {
            database.past().knownCatalog().continues(afterTs, upToTs);
        }
    }

    private boolean isOfTable(byte[] key) {
        return byPrefix.floorKey(key) != null;
    }

    private interface VersionWork {
        void run(KeyVersion version) throws SQLException;
    }

    /** Reads from {@link #next} on, until the receiver has enough. It never stops in the catalog, which says where the scan ends. */
    private void read(List<byte[]> prefixes, long afterTs, long upToTs, VersionWork work) throws SQLException {
        boolean seeksDefinition = prefixes.size() > byPrefix.size();
        NextVersion first = next;
        next = null;
        history.changes(prefixes, afterTs, upToTs, true, first, (page, afterPage) -> {
            for (int i = 0; i < page.size(); i++) {
                KeyVersion version = page.get(i);
                if (i > 0 && isOfTable(version.key()) && !receiver.wantsMore(false)) {
                    next = new NextVersion(version.key(), version.commitTs());
                    return false;
                }
                if (!Arrays.equals(version.value(), version.oldValue())) {
                    work.run(version);
                }
            }
            next = afterPage;
            return afterPage == null
                    || !isOfTable(afterPage.key())
                    || (receiver.wantsMore(true) && !(seeksDefinition && definedTs > 0));
        });
    }

    private @Nullable String cursor() {
        return next == null
                ? null
                : HEX.toHexDigits(definedTs)
                        + HEX.toHexDigits(definerTs)
                        + HEX.toHexDigits(next.commitTs())
                        + HEX.formatHex(next.key());
    }

    private void continueAt(String cursor, long upToTs) {
        ByteBuffer in = ByteBuffer.wrap(bytes(cursor));
        if (in.remaining() < 3 * Long.BYTES) {
            throw malformed(cursor);
        }
        definedTs = in.getLong();
        definedTs = definedTs <= upToTs ? definedTs : 0;
        definerTs = in.getLong();
        long commitTs = in.getLong();
        next = new NextVersion(Arrays.copyOfRange(in.array(), in.position(), in.limit()), commitTs);
    }

    private static byte[] bytes(String digits) {
        try {
            return HEX.parseHex(digits);
        } catch (IllegalArgumentException e) {
            throw malformed(digits);
        }
    }

    private static DbException malformed(String text) {
        return DbException.getInvalidValueException("position or cursor of changes", text);
    }

    private List<WatchedTable> tablesAt(long timestamp, KeySpace view) throws SQLException {
        CatalogMirror own = CatalogMirror.of(session);
        KnownCatalog known = database.past().knownCatalog();
        if (known.holdsAt(timestamp, own.catalogVersion()::isVersion)) {
            return tables.in(own, true);
        }
        byte[] version =
                new AutonomousTransactions(view).read(reader -> reader.get(CatalogKeys.catalogVersion(database.id())));
        if (own.catalogVersion().isVersion(version)) {
            known.found(timestamp, version);
            return tables.in(own, true);
        }
        try (PastDatabases.Visit past = database.past().visit(timestamp)) {
            return tables.in(past.database().mirrors().shared(past.accountFor("")), isSameUser(view));
        }
    }

    private boolean isSameUser(KeySpace view) {
        byte[] drops = CatalogKeys.userDrops(database.id(), session.getUser().getName());
        return session.getUser().isAdmin()
                || new AutonomousTransactions(view)
                        .read(reader -> StoredNumber.of(reader.get(drops)))
                        .equals(database.transactions().read(reader -> StoredNumber.of(reader.get(drops))));
    }

    private List<WatchedTable> redefined() throws SQLException {
        if (redefined == null) {
            try (KeySpace view = history.at(definedTs)) {
                redefined = tablesAt(definedTs, view);
            }
        }
        return redefined;
    }

    private boolean continues(WatchedTable table) throws SQLException {
        return redefined().stream().anyMatch(table::isContinuedBy);
    }

    private void addResetsOfDefinition() throws SQLException {
        Set<Long> kept = new HashSet<>();
        for (WatchedTable table : byPrefix.values()) {
            if (continues(table)) {
                kept.add(table.number());
            }
        }
        Set<List<String>> names = new HashSet<>();
        ChangeOffset offset = new ChangeOffset(moments.position(definedTs - 1), ChangeOffset.DEFINITION);
        Stream.concat(byPrefix.values().stream(), redefined().stream())
                .filter(table -> !kept.contains(table.number()) && names.add(List.of(table.schema(), table.name())))
                .forEach(table ->
                        receiver.add(new Change(offset, definedTs, definerTs, table, Kind.RESET, null, null, null)));
    }

    /** A row with another primary key is another row, although it may keep its number. */
    private void add(KeyVersion version) throws SQLException {
        Map.Entry<byte[], WatchedTable> entry = byPrefix.floorEntry(version.key());
        WatchedTable table = entry.getValue();
        // A DDL statement that replaces a table deletes its rows, or not. A RESET stands for all that it has done.
        if (definedTs > 0 && version.startTs() == definerTs && !continues(table)) {
            return;
        }
        Row oldRow = version.oldValue() == null ? null : decode(entry, version.key(), version.oldValue());
        Row newRow = version.value() == null ? null : decode(entry, version.key(), version.value());
        String oldKey = oldRow == null ? null : table.keyJson(oldRow);
        String newKey = newRow == null ? null : table.keyJson(newRow);
        if (oldKey != null && oldKey.equals(newKey)) {
            add(version, table, Kind.UPDATE, newKey, oldRow, newRow);
            return;
        }
        if (oldRow != null) {
            add(version, table, Kind.DELETE, oldKey, oldRow, null);
        }
        if (newRow != null) {
            add(version, table, Kind.INSERT, newKey, null, newRow);
        }
    }

    /** The deletions of a transaction come first, because another of its rows may take over their key. */
    private void add(
            KeyVersion version,
            WatchedTable table,
            Kind kind,
            @Nullable String key,
            @Nullable Row oldRow,
            @Nullable Row newRow) {
        ChangeOffset offset = new ChangeOffset(
                moments.position(version.commitTs() - 1),
                ChangeOffset.CHANGES
                        + HEX.toHexDigits(version.startTs())
                        + (kind == Kind.DELETE ? '0' : '1')
                        + HEX.formatHex(version.key()));
        if (offset.compareTo(from) <= 0) {
            return;
        }
        String oldJson = oldRow == null ? null : table.rowJson(oldRow);
        String newJson = newRow == null ? null : table.rowJson(newRow);
        // An UPDATE that changes no value still stores an old row in the present layout.
        if (!Objects.equals(oldJson, newJson)) {
            receiver.add(new Change(offset, version.commitTs(), version.startTs(), table, kind, key, oldJson, newJson));
        }
    }

    /** The chunks of a replaced large object stay as long as the version that names them. */
    private Row decode(Map.Entry<byte[], WatchedTable> withPrefix, byte[] key, byte[] stored) {
        long number = KeyBytes.signedAt(key, withPrefix.getKey().length);
        WatchedTable table = withPrefix.getValue();
        return new StoredRow(
                number, stored, table.types().toArray(TypeInfo[]::new), table.layout(), session, database.lobs());
    }
}
