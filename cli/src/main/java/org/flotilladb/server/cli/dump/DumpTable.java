package org.flotilladb.server.cli.dump;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.flotilladb.server.cli.dump.syntax.DumpException;
import org.flotilladb.server.cli.dump.syntax.DumpToken;

/** A table with everything that the statements of a dump define for it. Used by one thread. */
final class DumpTable {
    final ObjectName name;
    final long line;
    /** The number of its CREATE statement, or 0 if the table exists in the target database. */
    final long statementNumber;

    final Map<String, DumpColumn> columns = new LinkedHashMap<>();
    final List<TableKey> keys = new ArrayList<>();
    final List<TableCheck> checks = new ArrayList<>();
    final List<ForeignKey> foreignKeys = new ArrayList<>();

    /** The name as the dump spells it. */
    String spelling;

    String comment;
    /** For MySQL: whether the collation of the table ignores case, as the default one does. */
    boolean ignoresCase = true;
    /** That of the dump at the CREATE statement. It applies to the literals of the definition. */
    String timeZone;
    /** The partitioned table that receives the rows of this one, or null. */
    DumpTable partitionOf;

    /** The rows that the first reading has found. */
    long rowCount;

    long loadedRowCount;
    /** Whether the table exists in the target database with a primary key. */
    boolean hasExistingKey;

    /** The kinds of keys. */
    enum KeyKind {
        /** The primary key. */
        PRIMARY,
        /** A unique constraint. */
        UNIQUE,
        /** A unique index without a constraint. */
        UNIQUE_INDEX,
        /** An index that permits duplicates. */
        INDEX
    }

    /**
     * A key or an index.
     *
     * @param name null if it has none
     * @param columns none if the index has an expression or a condition
     * @param items with their directions
     * @param condition empty if the index has all rows
     */
    record TableKey(
            KeyKind kind,
            String name,
            List<String> columns,
            List<KeyItem> items,
            List<DumpToken> condition,
            boolean nullsDistinct,
            long line) {
        TableKey(
                KeyKind kind,
                String name,
                List<String> columns,
                List<KeyItem> items,
                boolean nullsDistinct,
                long line) {
            this(kind, name, columns, items, List.of(), nullsDistinct, line);
        }
    }

    /** @param sql follows the expression. Without one it begins with a column */
    record KeyItem(List<DumpToken> expression, String sql) {}

    /** @param valueColumn the column that VALUE means in the check of a domain, otherwise null */
    record TableCheck(String name, List<DumpToken> condition, String valueColumn, long line) {}

    /** @param parentColumns empty for the primary key */
    record ForeignKey(
            String name,
            List<String> columns,
            ObjectName parent,
            List<String> parentColumns,
            String actions,
            long line) {}

    DumpTable(ObjectName name, long line, long statementNumber) {
        this.name = name;
        this.line = line;
        this.statementNumber = statementNumber;
    }

    boolean existsInTarget() {
        return statementNumber == 0;
    }

    /** The table that stores the rows of this one. */
    DumpTable root() {
        return partitionOf == null ? this : partitionOf.root();
    }

    DumpColumn column(String columnName, long at) {
        DumpColumn column = columns.get(columnName);
        if (column != null) {
            return column;
        }
        return columns.values().stream()
                .filter(other -> other.name.equalsIgnoreCase(columnName))
                .findFirst()
                .orElseThrow(() -> new DumpException(
                        at, "the table " + name + " has no column " + columnName + "; correct the statement"));
    }

    boolean hasUniqueKeyWith(DumpColumn column) {
        return keys.stream()
                .anyMatch(key -> key.kind() != KeyKind.INDEX && key.columns().contains(column.name));
    }

    /** Whether some rows leave a column to its default, identity or expression. */
    boolean omitsValuesOf(DumpColumn column) {
        return column.statedCount < rowCount;
    }

    TableKey primaryKey() {
        return keys.stream()
                .filter(key -> key.kind() == KeyKind.PRIMARY)
                .findFirst()
                .orElse(null);
    }
}
