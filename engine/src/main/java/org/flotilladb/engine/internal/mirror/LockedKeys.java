package org.flotilladb.engine.internal.mirror;

import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.EntryLayout;
import org.flotilladb.engine.internal.table.EntryIndex;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.engine.Right;
import org.h2.engine.SessionLocal;
import org.h2.index.Index;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.table.Column;
import org.h2.util.HasSQL;
import org.h2.value.Value;

/** Names the rows and index entries of locked keys by their columns, as far as the user may read them. Used by one thread. */
public final class LockedKeys {
    private static final int MAX_VALUE_CHARS = 100;

    /**
     * @param table null for a key of no table, such as one of the catalog
     * @param key such as {@code ID = 7}; null if the user may not read the table
     */
    public record KeyText(String table, String key) {}

    private final SessionLocal session;
    private final KeyFormatter formatter;

    public LockedKeys(SessionLocal session) {
        this.session = session;
        this.formatter = new KeyFormatter(session);
    }

    public List<KeyText> describe(List<byte[]> keys) {
        // A row is stored under a number, so a primary key of another type is in its value.
        List<byte[]> numbered = keys.stream().filter(this::needsValue).toList();
        Map<byte[], byte[]> values = new IdentityHashMap<>();
        try {
            List<byte[]> read = numbered.isEmpty()
                    ? List.of()
                    : CatalogMirror.of(session).transactions().read(reader -> reader.getAll(numbered));
            IntStream.range(0, read.size()).forEach(i -> values.put(numbered.get(i), read.get(i)));
        } catch (KeySpaceException | DbException e) {
            // The numbers of the rows remain.
        }
        return keys.stream().map(key -> describe(key, values.get(key))).toList();
    }

    private boolean needsValue(byte[] key) {
        KeySpaceTable table = formatter.tableOf(key);
        return table != null
                && startsWith(key, table.rowsPrefix())
                && table.getMainIndexColumn() < 0
                && table.findPrimaryKey() != null;
    }

    private KeyText describe(byte[] key, byte[] value) {
        KeySpaceTable table = formatter.tableOf(key);
        if (table == null) {
            return new KeyText(null, formatter.at(key));
        }
        if (!session.getUser().hasTableRight(table, Right.SELECT)) {
            return new KeyText(table.qualifiedName(), null);
        }
        if (startsWith(key, CatalogKeys.references(table.mirror().databaseId(), table.physicalId()))) {
            return new KeyText(table.qualifiedName(), "one to which a foreign key refers");
        }
        String columns;
        try {
            columns = startsWith(key, table.rowsPrefix()) ? row(table, key, value) : entry(table, key);
        } catch (RuntimeException e) {
            // The key may belong to a newer definition of the table.
            columns = null;
        }
        return new KeyText(table.qualifiedName(), columns != null ? columns : formatter.within(key));
    }

    private String row(KeySpaceTable table, byte[] key, byte[] value) {
        long number = table.rowNumber(key);
        if (table.getMainIndexColumn() >= 0) {
            return table.getColumn(table.getMainIndexColumn()).getName() + " = " + number;
        }
        if (value == null) {
            return "_ROWID_ = " + number;
        }
        Row row = table.decode(session, number, value);
        return columns(table.findPrimaryKey(), column -> row.getValue(column.getColumnId()));
    }

    private String entry(KeySpaceTable table, byte[] key) {
        for (EntryIndex index : table.entryIndexes()) {
            if (startsWith(key, index.prefix())) {
                EntryLayout layout = index.layout();
                String columns = columns(
                        index,
                        column -> layout.position(column.getColumnId()) < 0 || layout.isRowNumber(column.getColumnId())
                                ? null
                                : layout.read(
                                        key, new byte[0], column.getColumnId(), EntryLayout.Fidelity.EQUAL, session));
                return columns.isEmpty() ? null : columns;
            }
        }
        return null;
    }

    /** Omits the columns without a value. */
    private static String columns(Index index, Function<Column, Value> values) {
        StringJoiner text = new StringJoiner(" AND ");
        for (Column column : index.getColumns()) {
            Value value = values.apply(column);
            if (value != null) {
                String sql = value.getValueType() == Value.VARCHAR
                        ? "'" + value.getString().replace("'", "''") + "'"
                        : value.getSQL(HasSQL.TRACE_SQL_FLAGS | HasSQL.NO_CASTS);
                text.add(column.getName() + " = "
                        + (sql.length() > MAX_VALUE_CHARS ? sql.substring(0, MAX_VALUE_CHARS) + "..." : sql));
            }
        }
        return text.toString();
    }

    private static boolean startsWith(byte[] key, byte[] prefix) {
        return key.length > prefix.length && Arrays.equals(prefix, 0, prefix.length, key, 0, prefix.length);
    }
}
