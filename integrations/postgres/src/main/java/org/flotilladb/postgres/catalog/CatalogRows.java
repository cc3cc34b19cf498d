package org.flotilladb.postgres.catalog;

import static org.flotilladb.postgres.catalog.CatalogTexts.inSql;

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
import java.util.StringJoiner;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.postgres.sql.NameRules;
import org.flotilladb.postgres.value.WireType;
import org.flotilladb.postgres.wire.MemoryAccount;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/** The rows of the catalog's tables. They come from the INFORMATION_SCHEMA of the user's session, so they show what it shows. */
final class CatalogRows {
    static final long DEFAULT_COLLATION = 100;

    /** PostgreSQL's own objects have lower numbers. */
    private static final long FIRST_OID = 16_384;

    private static final long CLASS_TABLE = 1259;
    private static final long CONSTRAINT_TABLE = 2606;
    private static final long TRIGGER_TABLE = 2620;
    private static final long CATALOG_SCHEMA = 11;
    private static final long STANDARD_SCHEMA = 13_000;
    private static final long TEMPORARY_SCHEMA = 16_000;
    private static final String TEMPORARY_NAME = "pg_temp_1";
    private static final long HEAP_METHOD = 2;
    private static final long BTREE_METHOD = 403;
    private static final int ROW_BYTES = 900;
    private static final String OWN = " NOT IN ('INFORMATION_SCHEMA', 'PG_CATALOG', 'FLOTILLA')";

    /** The rows for each table. They have its first columns. */
    final Map<String, List<List<@Nullable Object>>> tables = new LinkedHashMap<>();

    /** The results of {@link CatalogFunctions}, by a word for their kind and the arguments. */
    final Map<List<Object>, String> texts = new HashMap<>();

    /** The numbers for a type such as regclass and a name. */
    final Map<List<String>, Long> numbers = new HashMap<>();

    final String database;
    final List<String> searchPath;

    /** With the schemas that PostgreSQL searches by itself. */
    final List<String> wholePath = new ArrayList<>(List.of("pg_catalog"));

    /** The numbers of the objects. They outlast a reload, because psql takes them from one query to the next. */
    private final Map<List<String>, Long> oids = new HashMap<>();

    private final Map<List<String>, Long> earlierOids;
    private long lastOid;
    private final Connection session;
    private final NameRules rules;
    private final MemoryAccount memory;

    /** For no name the schemas, for a schema its tables, and for a table its columns. */
    private final Map<List<String>, Set<String>> children = new HashMap<>();

    private final Map<Long, Relation> relations = new LinkedHashMap<>();
    private final Map<List<String>, Column> columns = new HashMap<>();

    private record Column(long number, WireType type, int modifier) {}

    /** A row of pg_class, which its indexes and constraints complete. */
    private static final class Relation {
        final long oid;
        final long schemaOid;
        final String schema;
        final String name;
        final String kind;
        boolean hasIndex;
        boolean hasTriggers;
        int checks;

        Relation(long oid, long schemaOid, String schema, String name, String kind) {
            this.oid = oid;
            this.schemaOid = schemaOid;
            this.schema = schema;
            this.name = name;
            this.kind = kind;
        }

        String qualified() {
            return inSql(schema) + "." + inSql(name);
        }
    }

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

    /**
     * The memory is borrowed from the account.
     *
     * @param searchPath the schemas whose tables need no qualifier, as the client sees their names
     */
    CatalogRows(
            Connection session,
            NameRules rules,
            MemoryAccount memory,
            String database,
            List<String> searchPath,
            @Nullable CatalogRows earlier)
            throws SQLException {
        this.session = session;
        this.rules = rules;
        this.memory = memory;
        this.database = database;
        this.searchPath = searchPath;
        earlierOids = earlier == null ? Map.of() : earlier.oids;
        lastOid = earlier == null ? FIRST_OID : earlier.lastOid;
        wholePath.addAll(searchPath);
        CatalogQuery.words(
                        "pg_namespace pg_class pg_attribute pg_attrdef pg_index pg_constraint pg_sequence pg_description pg_trigger port_keys port_owned")
                .forEach(table -> tables.put(table, new ArrayList<>()));
        addTables();
        addColumns();
        List<Source> constraints = read(
                "CONSTRAINT_SCHEMA, TABLE_NAME, INDEX_NAME, CONSTRAINT_NAME, CONSTRAINT_TYPE, REMARKS",
                "TABLE_CONSTRAINTS",
                "1, 4");
        addIndexes(constraints);
        addConstraints(constraints);
        addTriggers();
        relations.values().forEach(this::addClass);
    }

    private void addTables() throws SQLException {
        addSchema(CATALOG_SCHEMA, "pg_catalog", "");
        addSchema(STANDARD_SCHEMA, "information_schema", "");
        numbers.put(List.of("regclass", "pg_catalog.pg_class"), CLASS_TABLE);
        numbers.put(List.of("regclass", "pg_catalog.pg_constraint"), CONSTRAINT_TABLE);
        numbers.put(List.of("regclass", "pg_catalog.pg_trigger"), TRIGGER_TABLE);
        for (Source schema : named(1, "SCHEMA_NAME, SCHEMA_OWNER", "SCHEMATA", "1")) {
            addSchema(oid("schema", schema.first(1)), shown(schema.first(1)), rules.shown(schema.at(1), Set.of()));
        }
        for (Source table : named(2, "TABLE_SCHEMA, TABLE_NAME, TABLE_TYPE, REMARKS", "TABLES", "1, 2")) {
            boolean isTemporary = table.at(2).equals("LOCAL TEMPORARY");
            if (isTemporary && !wholePath.contains(TEMPORARY_NAME)) {
                addSchema(
                        TEMPORARY_SCHEMA,
                        TEMPORARY_NAME,
                        rules.shown(session.getMetaData().getUserName(), Set.of()));
                wholePath.addFirst(TEMPORARY_NAME);
            }
            long oid = oid("table", table.first(2));
            addRelation(new Relation(
                    oid,
                    isTemporary ? TEMPORARY_SCHEMA : oid("schema", table.first(1)),
                    isTemporary ? TEMPORARY_NAME : shown(table.first(1)),
                    shown(table.first(2)),
                    table.at(2).equals("VIEW") ? "v" : "r"));
            addComment(oid, CLASS_TABLE, 0, table.at(3));
        }
        String options = "START_VALUE, INCREMENT, MAXIMUM_VALUE, MINIMUM_VALUE, CACHE, CYCLE_OPTION";
        for (Source sequence : named(2, "SEQUENCE_SCHEMA, SEQUENCE_NAME, DATA_TYPE, " + options, "SEQUENCES", "1, 2")) {
            long oid = oid("sequence", sequence.first(2));
            addRelation(new Relation(
                    oid, oid("schema", sequence.first(1)), shown(sequence.first(1)), shown(sequence.first(2)), "S"));
            addSequence(oid, WireType.named(sequence.at(2)), sequence, 3);
        }
    }

    private void addSchema(long oid, String name, String owner) {
        add("pg_namespace", oid, name, oid);
        texts.put(List.of("owner", oid), owner);
        texts.put(List.of("regnamespace", oid), inSql(name));
        numbers.put(List.of("regnamespace", inSql(name)), oid);
    }

    private Relation addRelation(Relation relation) {
        relations.put(relation.oid, relation);
        numbers.put(List.of("regclass", relation.qualified()), relation.oid);
        return relation;
    }

    /** Fails if DDL of another session has created the table since the tables were read. */
    private Relation table(List<String> path) throws PgException {
        Relation table = relations.get(oid("table", path));
        if (table == null) {
            throw new PgException("40001", "the tables have changed during a query of the catalog: send it again");
        }
        return table;
    }

    /** The name has its schema, unless the search path finds it without. */
    private String reference(Relation relation) {
        String found = wholePath.stream()
                .filter(schema -> numbers.containsKey(List.of("regclass", inSql(schema) + "." + inSql(relation.name))))
                .findFirst()
                .orElse("");
        return found.equals(relation.schema) ? inSql(relation.name) : relation.qualified();
    }

    private void addClass(Relation each) {
        boolean isTable = each.kind.equals("r");
        texts.put(List.of("regclass", each.oid), reference(each));
        numbers.put(List.of("regclass", reference(each)), each.oid);
        add(
                "pg_class",
                each.oid,
                each.name,
                each.schemaOid,
                each.schemaOid,
                each.kind,
                isTable ? HEAP_METHOD : each.kind.equals("i") ? BTREE_METHOD : 0,
                each.schemaOid == TEMPORARY_SCHEMA ? "t" : "p",
                isTable ? "d" : "n",
                each.hasIndex,
                each.checks,
                each.hasTriggers,
                each.kind.equals("v"));
    }

    private void addComment(long oid, long catalog, long column, String text) {
        if (!text.isEmpty()) {
            add("pg_description", oid, catalog, column, text);
        }
    }

    /** @param at the index of the first option */
    private void addSequence(long oid, WireType type, Source row, int at) {
        boolean cycles = row.at(at + 5).equals("YES");
        add(
                "pg_sequence",
                oid,
                type.oid(),
                row.number(at),
                row.number(at + 1),
                row.number(at + 2),
                row.number(at + 3),
                row.number(at + 4),
                cycles);
    }

    private void addColumns() throws SQLException {
        String type =
                "DATA_TYPE, COALESCE(CHARACTER_MAXIMUM_LENGTH, NUMERIC_PRECISION, DATETIME_PRECISION), NUMERIC_SCALE";
        Map<List<String>, List<Source>> elements = grouped(
                3, read("OBJECT_SCHEMA, OBJECT_NAME, COLLECTION_TYPE_IDENTIFIER, " + type, "ELEMENT_TYPES", "1"));
        String list = "TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME, " + type + """
                , ORDINAL_POSITION, IS_NULLABLE, COLUMN_DEFAULT, GENERATION_EXPRESSION, IDENTITY_GENERATION, DTD_IDENTIFIER, REMARKS,
                IDENTITY_START, IDENTITY_INCREMENT, IDENTITY_MAXIMUM, IDENTITY_MINIMUM, IDENTITY_CACHE, IDENTITY_CYCLE""";
        for (Source row : named(3, list, "COLUMNS", "1, 2, 7")) {
            Source scalar = elements.getOrDefault(List.of(row.at(0), row.at(1), row.at(11)), List.of(row))
                    .getFirst();
            Column column = column(row, scalar);
            columns.put(row.first(3), column);
            Relation table = table(row.first(2));
            String name = shown(row.first(3));
            String expression = row.at(9).isEmpty()
                    ? CatalogTexts.columnDefault(row.at(8), column.type(), names(row.first(2)))
                    : CatalogTexts.expression(row.at(9), names(row.first(2)));
            String identity = row.at(10).isEmpty() ? "" : row.at(10).equals("ALWAYS") ? "a" : "d";
            addAttribute(
                    table.oid,
                    name,
                    column,
                    row.at(7).equals("NO"),
                    !expression.isEmpty(),
                    identity,
                    row.at(9).isEmpty() ? "" : "s");
            addComment(table.oid, CLASS_TABLE, column.number(), row.at(12));
            if (!expression.isEmpty()) {
                add("pg_attrdef", table.oid, column.number(), expression);
            }
            if (!identity.isEmpty()) {
                Relation sequence = addRelation(new Relation(
                        oid("identity", row.first(3)),
                        table.schemaOid,
                        table.schema,
                        table.name + "_" + name + "_seq",
                        "S"));
                addSequence(sequence.oid, column.type(), row, 13);
                add("port_owned", sequence.oid, table.oid, column.number());
                texts.put(List.of("sequence", table.oid, name), sequence.qualified());
            }
        }
    }

    /** @param scalar the row of the elements for an array, and else the same one. Some modes have the names of types in lower case */
    private static Column column(Source row, Source scalar) {
        WireType type = WireType.named(scalar.at(3) + (row.at(3).equalsIgnoreCase("ARRAY") ? " ARRAY" : ""));
        long size = scalar.number(4);
        int modifier = CatalogFunctions.TIMES.contains(type.element()) && size < 6
                ? (int) size
                : scalar.at(3).equalsIgnoreCase("DECFLOAT") ? -1 : type.modifier(size, (int) scalar.number(5));
        return new Column(row.number(6), type, modifier);
    }

    private void addAttribute(long relation, String name, Column column, Object... rest) {
        Stream<Object> first = Stream.of(
                relation, column.number(), name, column.type().oid(), column.modifier(), collation(column.type()));
        add("pg_attribute", Stream.concat(first, Stream.of(rest)).toArray());
    }

    static long collation(WireType type) {
        return type.element().isString() ? DEFAULT_COLLATION : 0;
    }

    private void addIndexes(List<Source> constraints) throws SQLException {
        String id = "TABLE_SCHEMA, TABLE_NAME, INDEX_NAME, ";
        Map<List<String>, List<Source>> keys =
                grouped(3, read(id + "COLUMN_NAME, ORDERING_SPECIFICATION, ORDINAL_POSITION", "INDEX_COLUMNS", "6"));
        Map<List<String>, List<Source>> owners = grouped(
                3,
                constraints.stream()
                        .filter(each -> !each.at(4).equals("FOREIGN KEY"))
                        .toList());
        for (Source row : read(id + "INDEX_TYPE_NAME, CASE WHEN IS_GENERATED THEN 1 END", "INDEXES", "1, 2, 3")) {
            Relation table = table(row.first(2));
            table.hasIndex = true;
            // As in PostgreSQL, the index that a unique constraint has created gets its name.
            List<Source> owner = row.number(4) == 1 ? owners.get(row.first(3)) : null;
            String name =
                    rules.shown(owner == null ? row.at(2) : owner.getFirst().at(3), Set.of());
            Relation index =
                    addRelation(new Relation(oid("index", row.first(3)), table.schemaOid, table.schema, name, "i"));
            boolean mayBePartial = row.at(3).startsWith("UNIQUE") && row.number(4) == 0;
            addIndex(
                    index,
                    table,
                    row.at(3),
                    keys.getOrDefault(row.first(3), List.of()),
                    mayBePartial ? condition(row) : null);
        }
    }

    /** Only JDBC's metadata have it. An index that is not unique has an entry for every row, whatever its definition said. */
    private @Nullable String condition(Source index) throws SQLException {
        try (ResultSet keys = session.getMetaData().getIndexInfo(null, index.at(0), index.at(1), true, true)) {
            while (keys.next()) {
                if (keys.getString("INDEX_NAME").equals(index.at(2))
                        && keys.getString("FILTER_CONDITION") instanceof String text) {
                    return CatalogTexts.indexKey(
                            text, children.getOrDefault(index.first(2), Set.of()), names(index.first(2)));
                }
            }
        }
        return null;
    }

    private void addIndex(Relation index, Relation table, String kind, List<Source> keys, @Nullable String condition) {
        StringJoiner parts = new StringJoiner(", ", " USING btree (", ")");
        StringJoiner attributes = new StringJoiner(" ");
        StringJoiner options = new StringJoiner(" ");
        int place = 0;
        for (Source key : keys) {
            List<String> path = List.of(key.at(0), key.at(1), key.at(3));
            // For a key that is an expression, the name of the column is its text.
            Column column = columns.getOrDefault(path, new Column(0, WireType.TEXT, -1));
            String text = column.number() > 0
                    ? inSql(shown(path))
                    : CatalogTexts.indexKey(
                            key.at(3), children.getOrDefault(key.first(2), Set.of()), names(key.first(2)));
            boolean descends = key.at(4).equals("DESC");
            parts.add(text + (descends ? " DESC" : ""));
            attributes.add(Long.toString(column.number()));
            options.add(descends ? "3" : "0");
            texts.put(List.of("key", index.oid, ++place), text);
            add("port_keys", index.oid, place, column.number(), null);
            addAttribute(
                    index.oid,
                    column.number() > 0 ? shown(path) : "expr",
                    new Column(place, column.type(), column.modifier()),
                    false,
                    false,
                    "",
                    "");
        }
        boolean isPrimary = kind.equals("PRIMARY KEY");
        boolean isUnique = isPrimary || kind.startsWith("UNIQUE");
        add(
                "pg_index",
                index.oid,
                table.oid,
                isPrimary,
                isUnique,
                place,
                attributes.toString(),
                options.toString(),
                condition);
        String where = condition == null ? "" : " WHERE " + condition;
        String head = "CREATE " + (isUnique ? "UNIQUE " : "") + "INDEX " + inSql(index.name) + " ON ";
        texts.put(List.of("key", index.oid, 0), head + reference(table) + parts + where);
        texts.put(List.of("index", index.oid, 0), head + table.qualified() + parts + where);
    }

    private void addConstraints(List<Source> constraints) throws SQLException {
        String id = "CONSTRAINT_SCHEMA, CONSTRAINT_NAME, ";
        Map<List<String>, List<Source>> keys = grouped(
                2,
                read(
                        id + "TABLE_NAME, COLUMN_NAME, ORDINAL_POSITION, POSITION_IN_UNIQUE_CONSTRAINT",
                        "KEY_COLUMN_USAGE",
                        "5"));
        Map<List<String>, List<Source>> references = grouped(
                2,
                read(
                        id + "UNIQUE_CONSTRAINT_SCHEMA, UNIQUE_CONSTRAINT_NAME, UPDATE_RULE, DELETE_RULE",
                        "REFERENTIAL_CONSTRAINTS",
                        "1"));
        Map<List<String>, List<Source>> checks = grouped(2, read(id + "CHECK_CLAUSE", "CHECK_CONSTRAINTS", "1"));
        Map<List<String>, Source> byName = new HashMap<>();
        constraints.forEach(each -> byName.put(List.of(each.at(0), each.at(3)), each));
        for (Source each : constraints) {
            List<String> path = List.of(each.at(0), each.at(3));
            long oid = oid("constraint", path);
            Relation table = table(each.first(2));
            List<Source> key = keys.getOrDefault(path, List.of());
            String definition = each.at(4) + " " + columnList(key);
            long index = each.at(2).isEmpty() ? 0 : oid("index", each.first(3));
            long parentOid = 0;
            for (Source check : checks.getOrDefault(path, List.of())) {
                definition = "CHECK (" + CatalogTexts.expression(check.at(2), names(each.first(2))) + ")";
                table.checks++;
            }
            for (Source reference : references.getOrDefault(path, List.of())) {
                List<String> target = reference.values().subList(2, 4);
                Source unique = byName.getOrDefault(target, each);
                Relation parent = table(unique.first(2));
                List<Source> parentKey = keys.getOrDefault(target, List.of());
                definition += " REFERENCES " + reference(parent)
                        + columnList(key.stream()
                                .flatMap(column ->
                                        parentKey.stream().filter(other -> other.number(4) == column.number(5)))
                                .toList())
                        + rule("UPDATE", reference.at(4)) + rule("DELETE", reference.at(5));
                index = oid("index", unique.first(3));
                parentOid = parent.oid;
                // PostgreSQL checks foreign keys with triggers, and psql lists them only for a table that has some.
                table.hasTriggers = true;
                parent.hasTriggers = true;
            }
            for (Source part : key) {
                Column column = columns.get(List.of(part.at(0), part.at(2), part.at(3)));
                add(
                        "port_keys",
                        oid,
                        part.number(4),
                        column == null ? 0 : column.number(),
                        parentOid == 0 ? null : part.number(5));
            }
            String kind = NameRules.lower(each.at(4).substring(0, 1));
            add(
                    "pg_constraint",
                    oid,
                    rules.shown(each.at(3), Set.of()),
                    table.schemaOid,
                    kind,
                    table.oid,
                    index,
                    parentOid);
            addComment(oid, CONSTRAINT_TABLE, 0, each.at(5));
            texts.put(List.of("definition", oid), definition);
        }
    }

    private void addTriggers() throws SQLException {
        String list =
                "EVENT_OBJECT_SCHEMA, EVENT_OBJECT_TABLE, TRIGGER_NAME, ACTION_TIMING, ACTION_ORIENTATION, EVENT_MANIPULATION";
        for (List<Source> events : grouped(3, read(list, "TRIGGERS", "6")).values()) {
            Source trigger = events.getFirst();
            Relation table = table(trigger.first(2));
            long oid = oid("trigger", trigger.first(3));
            String name = rules.shown(trigger.at(2), Set.of());
            table.hasTriggers = true;
            add("pg_trigger", oid, name, table.oid);
            texts.put(
                    List.of("definition", oid),
                    "CREATE TRIGGER " + inSql(name) + " " + trigger.at(3) + " "
                            + events.stream().map(event -> event.at(5)).collect(Collectors.joining(" OR "))
                            + " ON " + reference(table) + " FOR EACH " + trigger.at(4));
        }
    }

    private static String rule(String event, String action) {
        return action.equals("NO ACTION") ? "" : " ON " + event + " " + action;
    }

    private String columnList(List<Source> key) {
        return key.stream()
                .map(column -> inSql(shown(List.of(column.at(0), column.at(2), column.at(3)))))
                .collect(Collectors.joining(", ", "(", ")"));
    }

    /** How a client sees the names in an expression of this table. */
    private UnaryOperator<String> names(List<String> table) {
        return name -> rules.shown(name, children.getOrDefault(table, Set.of()));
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
    private List<Source> named(int pathColumns, String list, String view, String order) throws SQLException {
        List<Source> rows = read(list, view, order);
        rows.forEach(row -> children.computeIfAbsent(row.first(pathColumns - 1), absent -> new HashSet<>())
                .add(row.at(pathColumns - 1)));
        return rows;
    }

    /** @param list its first column is the schema */
    private List<Source> read(String list, String view, String order) throws SQLException {
        String schemaColumn = list.substring(0, list.indexOf(','));
        List<Source> rows = new ArrayList<>();
        try (Statement query = session.createStatement();
                ResultSet result = query.executeQuery("SELECT " + list + " FROM INFORMATION_SCHEMA." + view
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
