package org.flotilladb.postgres.catalog;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.postgres.sql.NameRules;
import org.flotilladb.postgres.value.WireType;
import org.flotilladb.postgres.wire.MemoryAccount;
import org.jspecify.annotations.Nullable;

/** The rows of the catalog's tables. They come from the INFORMATION_SCHEMA of the user's session, so they show what it shows. */
final class CatalogRows {
    private static final int ROW_BYTES = 600;
    private static final long HEAP_METHOD = 2;
    private static final long BTREE_METHOD = 403;
    private static final String OWN = " NOT IN ('INFORMATION_SCHEMA', 'PG_CATALOG')";

    /** The rows for each table. They have its first columns. */
    final Map<String, List<List<@Nullable Object>>> tables = new LinkedHashMap<>();

    /** The numbers of the objects. They outlast a reload, because psql takes them from one query to the next. */
    final Map<List<String>, Long> oids = new HashMap<>();

    long lastOid;

    private final Connection session;
    private final NameRules rules;
    private final MemoryAccount memory;
    private final String database;
    private final Map<List<String>, Long> earlierOids;

    /** For no name the schemas, for a schema its tables, and for a table its columns. */
    private final Map<List<String>, Set<String>> children = new HashMap<>();

    private final Map<List<String>, WireType> columnTypes = new HashMap<>();

    /** A row of INFORMATION_SCHEMA. NULL is an empty string. */
    private record Source(List<String> values) {
        String at(int index) {
            return values.get(index);
        }

        List<String> first(int count) {
            return values.subList(0, count);
        }

        long number(int index) {
            return at(index).isEmpty() ? 0 : Long.parseLong(at(index));
        }
    }

    /** The memory is borrowed from the account. */
    CatalogRows(
            Connection session,
            NameRules rules,
            MemoryAccount memory,
            String database,
            Map<List<String>, Long> earlierOids,
            long lastOid)
            throws SQLException {
        this.session = session;
        this.rules = rules;
        this.memory = memory;
        this.database = database;
        this.earlierOids = earlierOids;
        this.lastOid = lastOid;
        Stream.of(
                        "pg_namespace",
                        "pg_class",
                        "pg_attribute",
                        "pg_attrdef",
                        "pg_index",
                        "pg_constraint",
                        "port_tables",
                        "port_columns")
                .forEach(table -> tables.put(table, new ArrayList<>()));
        addTables();
        addColumns();
        addIndexes();
        addConstraints();
    }

    private void addTables() throws SQLException {
        add("pg_namespace", 11L, "pg_catalog", 11L, "");
        for (Source schema : named(1, "SCHEMA_NAME, SCHEMA_OWNER", "SCHEMATA", "SCHEMA_NAME", "1")) {
            long oid = oid("schema", schema.first(1));
            add("pg_namespace", oid, shown(schema.first(1)), oid, rules.shown(schema.at(1), Set.of()));
        }
        for (Source table : named(2, "TABLE_SCHEMA, TABLE_NAME, TABLE_TYPE", "TABLES", "TABLE_SCHEMA", "1, 2")) {
            boolean isView = table.at(2).equals("VIEW");
            long schema = oid("schema", table.first(1));
            add(
                    "pg_class",
                    oid("table", table.first(2)),
                    shown(table.first(2)),
                    schema,
                    schema,
                    isView ? "v" : "r",
                    isView ? 0 : HEAP_METHOD);
            add("port_tables", database, shown(table.first(1)), shown(table.first(2)), table.at(2));
        }
    }

    private void addColumns() throws SQLException {
        String typeColumns = "DATA_TYPE, COALESCE(CHARACTER_MAXIMUM_LENGTH, NUMERIC_PRECISION), NUMERIC_SCALE";
        Map<List<String>, List<Source>> elements = grouped(
                3,
                read(
                        "OBJECT_SCHEMA, OBJECT_NAME, COLLECTION_TYPE_IDENTIFIER, " + typeColumns,
                        "ELEMENT_TYPES",
                        "OBJECT_SCHEMA",
                        "1"));
        String columns = "TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME, " + typeColumns
                + ", ORDINAL_POSITION, IS_NULLABLE, COLUMN_DEFAULT, GENERATION_EXPRESSION, IDENTITY_GENERATION, DTD_IDENTIFIER";
        for (Source column : named(3, columns, "COLUMNS", "TABLE_SCHEMA", "1, 2, 7")) {
            Source scalar = elements.getOrDefault(List.of(column.at(0), column.at(1), column.at(11)), List.of(column))
                    .get(0);
            WireType type = WireType.named(scalar.at(3) + (column.at(3).equals("ARRAY") ? " ARRAY" : ""));
            int modifier =
                    scalar.at(3).equals("DECFLOAT") ? -1 : type.modifier(scalar.number(4), (int) scalar.number(5));
            columnTypes.put(column.first(3), type);
            long table = oid("table", column.first(2));
            String name = shown(column.first(3));
            String expression = column.at(8) + column.at(9);
            String identity = column.at(10).isEmpty() ? "" : column.at(10).equals("ALWAYS") ? "a" : "d";
            add(
                    "pg_attribute",
                    table,
                    column.number(6),
                    name,
                    type.oid(),
                    modifier,
                    column.at(7).equals("NO"),
                    !expression.isEmpty(),
                    identity,
                    column.at(9).isEmpty() ? "" : "s");
            if (!expression.isEmpty()) {
                add("pg_attrdef", table, column.number(6), expression);
            }
            boolean hasSize = modifier >= 0 && !type.isArray();
            add(
                    "port_columns",
                    database,
                    shown(column.first(1)),
                    shown(column.first(2)),
                    name,
                    column.number(6),
                    column.at(8).isEmpty() ? null : column.at(8),
                    column.at(7),
                    type.isArray() ? "ARRAY" : type.sqlName(-1),
                    hasSize && type.isString() ? column.at(4) : null,
                    hasSize && !type.isString() ? column.at(4) : null,
                    hasSize && !type.isString() ? column.at(5) : null,
                    type.catalogName());
        }
    }

    private void addIndexes() throws SQLException {
        Map<List<String>, List<Source>> keys = grouped(
                3,
                read(
                        "TABLE_SCHEMA, TABLE_NAME, INDEX_NAME, COLUMN_NAME, ORDERING_SPECIFICATION, ORDINAL_POSITION",
                        "INDEX_COLUMNS",
                        "TABLE_SCHEMA",
                        "6"));
        for (Source index :
                read("TABLE_SCHEMA, TABLE_NAME, INDEX_NAME, INDEX_TYPE_NAME", "INDEXES", "TABLE_SCHEMA", "1, 2, 3")) {
            long oid = oid("index", index.first(3));
            long schema = oid("schema", index.first(1));
            String name = rules.shown(index.at(2), Set.of());
            List<String> parts = new ArrayList<>();
            for (Source key : keys.getOrDefault(index.first(3), List.of())) {
                List<String> column = List.of(key.at(0), key.at(1), key.at(3));
                parts.add(inSql(shown(column)) + (key.at(4).equals("DESC") ? " DESC" : ""));
                add(
                        "pg_attribute",
                        oid,
                        parts.size(),
                        shown(column),
                        columnTypes.getOrDefault(column, WireType.TEXT).oid(),
                        -1,
                        false,
                        false,
                        "",
                        "");
            }
            boolean isPrimary = index.at(3).equals("PRIMARY KEY");
            boolean isUnique = isPrimary || index.at(3).startsWith("UNIQUE");
            add("pg_class", oid, name, schema, schema, "i", BTREE_METHOD);
            add(
                    "pg_index",
                    oid,
                    oid("table", index.first(2)),
                    isPrimary,
                    isUnique,
                    parts.size(),
                    "CREATE " + (isUnique ? "UNIQUE " : "") + "INDEX " + inSql(name) + " ON "
                            + inSql(shown(index.first(2))) + " USING btree (" + String.join(", ", parts) + ")");
        }
    }

    private void addConstraints() throws SQLException {
        String id = "CONSTRAINT_SCHEMA, CONSTRAINT_NAME, ";
        Map<List<String>, List<Source>> keys = grouped(
                2,
                read(
                        id + "TABLE_NAME, COLUMN_NAME, COALESCE(POSITION_IN_UNIQUE_CONSTRAINT, ORDINAL_POSITION)",
                        "KEY_COLUMN_USAGE",
                        "CONSTRAINT_SCHEMA",
                        "5"));
        Map<List<String>, List<Source>> references = grouped(
                2,
                read(
                        id + "UNIQUE_CONSTRAINT_SCHEMA, UNIQUE_CONSTRAINT_NAME, UPDATE_RULE, DELETE_RULE",
                        "REFERENTIAL_CONSTRAINTS",
                        "CONSTRAINT_SCHEMA",
                        "1"));
        Map<List<String>, List<Source>> checks =
                grouped(2, read(id + "CHECK_CLAUSE", "CHECK_CONSTRAINTS", "CONSTRAINT_SCHEMA", "1"));
        for (Source each : read(
                id + "TABLE_NAME, CONSTRAINT_TYPE, INDEX_NAME", "TABLE_CONSTRAINTS", "CONSTRAINT_SCHEMA", "1, 2")) {
            String definition = each.at(3) + " " + columnList(keys.getOrDefault(each.first(2), List.of()));
            long parent = 0;
            for (Source check : checks.getOrDefault(each.first(2), List.of())) {
                definition = "CHECK (" + check.at(2) + ")";
            }
            for (Source reference : references.getOrDefault(each.first(2), List.of())) {
                List<Source> parentKey = keys.getOrDefault(List.of(reference.at(2), reference.at(3)), List.of());
                List<String> table = List.of(
                        reference.at(2),
                        parentKey.isEmpty() ? "" : parentKey.get(0).at(2));
                parent = oid("table", table);
                definition += " REFERENCES "
                        + (reference.at(2).equals(each.at(0)) ? "" : inSql(shown(table.subList(0, 1))) + ".")
                        + inSql(shown(table)) + columnList(parentKey) + rule("UPDATE", reference.at(4))
                        + rule("DELETE", reference.at(5));
            }
            add(
                    "pg_constraint",
                    oid("constraint", each.first(2)),
                    rules.shown(each.at(1), Set.of()),
                    NameRules.lower(each.at(3).substring(0, 1)),
                    oid("table", List.of(each.at(0), each.at(2))),
                    oid("index", List.of(each.at(0), each.at(2), each.at(4))),
                    parent,
                    definition);
        }
    }

    private static String rule(String event, String action) {
        return action.equals("RESTRICT") || action.equals("NO ACTION") ? "" : " ON " + event + " " + action;
    }

    private String columnList(List<Source> key) {
        return key.stream()
                .map(column -> inSql(shown(List.of(column.at(0), column.at(2), column.at(3)))))
                .collect(Collectors.joining(", ", "(", ")"));
    }

    private static String inSql(String name) {
        return name.matches("[a-z_][a-z0-9_]*") ? name : NameRules.quoted(name);
    }

    private String shown(List<String> path) {
        int last = path.size() - 1;
        return rules.shown(path.get(last), children.getOrDefault(path.subList(0, last), Set.of()));
    }

    private long oid(String kind, List<String> path) {
        List<String> key = Stream.concat(Stream.of(kind), path.stream()).toList();
        return oids.computeIfAbsent(key, absent -> earlierOids.containsKey(key) ? earlierOids.get(key) : ++lastOid);
    }

    private void add(String table, @Nullable Object... values) {
        Objects.requireNonNull(tables.get(table)).add(Arrays.asList(values));
    }

    private static Map<List<String>, List<Source>> grouped(int keyColumns, List<Source> rows) {
        return rows.stream().collect(Collectors.groupingBy(row -> row.first(keyColumns)));
    }

    /** Reads objects whose path is in the first columns, and notes their names. */
    private List<Source> named(int pathColumns, String columns, String view, String schemaColumn, String order)
            throws SQLException {
        List<Source> rows = read(columns, view, schemaColumn, order);
        rows.forEach(row -> children.computeIfAbsent(row.first(pathColumns - 1), absent -> new HashSet<>())
                .add(row.at(pathColumns - 1)));
        return rows;
    }

    private List<Source> read(String columns, String view, String schemaColumn, String order) throws SQLException {
        List<Source> rows = new ArrayList<>();
        try (Statement query = session.createStatement();
                ResultSet result = query.executeQuery("SELECT " + columns + " FROM INFORMATION_SCHEMA." + view
                        + " WHERE UPPER(" + schemaColumn + ")" + OWN + " ORDER BY " + order)) {
            int count = result.getMetaData().getColumnCount();
            while (result.next()) {
                List<String> values = new ArrayList<>();
                while (values.size() < count) {
                    values.add(Objects.requireNonNullElse(result.getString(values.size() + 1), ""));
                }
                memory.borrow(ROW_BYTES
                        + 4L * values.stream().mapToInt(String::length).sum());
                rows.add(new Source(values));
            }
        }
        return rows;
    }
}
