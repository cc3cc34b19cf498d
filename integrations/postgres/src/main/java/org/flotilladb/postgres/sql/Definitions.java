package org.flotilladb.postgres.sql;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.flotilladb.engine.postgres.PgType;
import org.flotilladb.postgres.value.WireType;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/** Translates the types, expressions and queries within DDL, and finds the tables that it names. All else is copied. Used once. */
final class Definitions {
    private static final Set<String> OBJECTS = Set.of("TABLE", "VIEW", "INDEX", "DOMAIN", "TYPE", "SCHEMA", "SEQUENCE");

    /** For each kind of object, the query of the names in INFORMATION_SCHEMA. */
    private static final Map<String, String> NAMES = Map.of(
            "INDEX", "INDEX_NAME FROM INFORMATION_SCHEMA.INDEXES",
            "DOMAIN", "DOMAIN_NAME FROM INFORMATION_SCHEMA.DOMAINS",
            "TYPE", "DOMAIN_NAME FROM INFORMATION_SCHEMA.DOMAINS",
            "SCHEMA", "SCHEMA_NAME FROM INFORMATION_SCHEMA.SCHEMATA",
            "SEQUENCE", "SEQUENCE_NAME FROM INFORMATION_SCHEMA.SEQUENCES",
            "CONSTRAINT", "CONSTRAINT_NAME FROM INFORMATION_SCHEMA.TABLE_CONSTRAINTS");

    private static final Set<String> NO_COLUMNS =
            Set.of("CONSTRAINT", "PRIMARY", "UNIQUE", "FOREIGN", "CHECK", "LIKE", "EXCLUDE");

    private final StatementInput to;
    private final TokenList in;
    private final TableShapes tables;

    /** By the index of their first token. */
    private final NavigableMap<Integer, Replacement> replacements = new TreeMap<>();

    private final List<KnownColumn> columns = new ArrayList<>();

    private record Replacement(int end, String sql) {}

    Definitions(StatementInput to) {
        this.to = to;
        in = to.in;
        tables = to.surroundings.tables();
    }

    String read() throws SQLException {
        int object = to.is("TRUNCATE") && !in.is(1, "TABLE") ? 0 : in.find(1, OBJECTS);
        if (in.isIn(0, Set.of("CREATE", "ALTER", "DROP", "TRUNCATE")) && object <= 4 && object < in.size()) {
            to.at = object + 1;
            to.accept("CONCURRENTLY");
            to.accept("IF", "EXISTS");
            // Without that clause a new name is no lookup, and another schema may have it.
            boolean looksUp = to.accept("IF", "NOT", "EXISTS") || !in.is(0, "CREATE") || in.is(object, "SCHEMA");
            if (looksUp && NAMES.containsKey(in.at(object).upper()) && to.isName()) {
                existingName(in.at(object).upper(), in.nameEnd(to.at) - 1);
            }
            define(
                    in.at(0).upper() + " "
                            + (object == 0 ? "TABLE" : in.at(object).upper()),
                    object);
        }
        StringBuilder sql = new StringBuilder();
        for (to.at = 0; to.at < in.size(); sql.append(' ')) {
            Replacement replacement = replacements.get(to.at);
            if (replacement != null) {
                sql.append(replacement.sql());
                to.at = replacement.end();
            } else if (to.token().kind() == SqlToken.Kind.PARAMETER) {
                sql.append(to.casts.foreign(to.parameters.of(in.at(to.at++))));
            } else {
                int end = Objects.requireNonNullElse(replacements.higherKey(to.at), in.size());
                sql.append(to.copyTo(IntStream.range(to.at, end)
                        .filter(i -> in.at(i).kind() == SqlToken.Kind.PARAMETER)
                        .findFirst()
                        .orElse(end)));
            }
        }
        return sql.toString().strip();
    }

    private void define(String statement, int object) throws SQLException {
        switch (statement) {
            case "CREATE TABLE" -> createTable(object);
            case "CREATE VIEW" -> {
                table();
                query(to.names(), false);
            }
            case "CREATE INDEX" -> {
                to.at = in.find(to.at, Set.of("ON")) + 1;
                Scope scope = scope(table());
                to.at = in.find(to.at, Set.of("("));
                replace(() -> indexKeys(to, scope));
            }
            case "CREATE DOMAIN" -> {
                to.path();
                to.accept("AS");
                KnownColumn value = type(TokenList.added(SqlToken.Kind.WORD, "VALUE"));
                Scope scope = new Scope(null);
                scope.columns.add(new Scope.Column(value.stored(), Term.column("VALUE", value)));
                expressions(value, in.size(), scope);
            }
            case "ALTER TABLE" -> alterTable();
            case "DROP TABLE", "DROP VIEW", "TRUNCATE TABLE" -> to.list(this::table);
            case "DROP TYPE", "DROP DOMAIN" -> {
                if (in.has("CASCADE")) {
                    throw PgException.unsupported("to drop a type with CASCADE", "drop or alter its columns first");
                }
            }
            default -> {}
        }
        if (statement.equals("TRUNCATE TABLE") && object == 0) {
            replacements.put(0, new Replacement(1, "TRUNCATE TABLE"));
        }
    }

    /** Replaces the tokens that the reader takes. */
    private void replace(StatementInput.Reader<String> reader) throws SQLException {
        int start = to.at;
        String sql = reader.read();
        replacements.put(start, new Replacement(to.at, sql));
    }

    /** Gives the name at an index the case that an object has. Otherwise IF EXISTS would silently miss it. */
    private void existingName(String kind, int index) throws SQLException {
        List<String> candidates = to.rules.candidates(in.at(index));
        List<String> existing = candidates.size() == 1 ? List.of() : tables.firstColumn("SELECT " + NAMES.get(kind));
        candidates.stream()
                .filter(existing::contains)
                .findFirst()
                .ifPresent(name -> replacements.put(index, new Replacement(index + 1, NameRules.quoted(name))));
    }

    /** Reads the name of a table, and returns its columns. A new name stays as it is written. */
    private List<KnownColumn> table() throws SQLException {
        to.accept("ONLY");
        int start = to.at;
        List<List<String>> path = tables.path(to.path());
        TableShapes.Shape shape = tables.findIfExists(path);
        if (shape != null) {
            replacements.put(start, new Replacement(to.at, shape.sql()));
        } else if (path.size() == 2) {
            existingName("SCHEMA", start);
        }
        return shape == null ? List.of() : shape.columns();
    }

    private static Scope scope(List<KnownColumn> columns) {
        return new Scope(null).add(Scope.Relation.of(List.of(), "", columns));
    }

    private void createTable(int object) throws SQLException {
        int name = to.at;
        boolean exists = !table().isEmpty();
        boolean isTemporary = in.isIn(object - 1, Set.of("TEMP", "TEMPORARY"));
        if (!isTemporary
                && !in.is(name + 1, ".")
                && tables.temporaryTables().stream()
                        .anyMatch(each ->
                                each.getLast().equalsIgnoreCase(in.at(name).unquoted()))) {
            throw PgException.unsupported("a table with the name of a temporary table", "drop that one first");
        } else if (isTemporary) {
            // In H2 it would belong to all sessions, and it cannot hide another table.
            replacements.put(1, new Replacement(object, "LOCAL TEMPORARY"));
            tables.hasTemporaryTables = true;
            if (exists
                    && tables.temporaryTables().stream()
                            .noneMatch(each ->
                                    each.getLast().equalsIgnoreCase(in.at(name).unquoted()))) {
                throw PgException.unsupported(
                        "a temporary table with the name of another table", "choose another name");
            }
        }
        boolean hasOnlyNames = to.is("(") && in.isIn(to.at + 2, Set.of(",", ")"));
        if (to.is("(") && !hasOnlyNames) {
            elements(to.at + 1, in.next(to.at) - 1);
            to.at++;
        }
        query(hasOnlyNames ? to.names() : List.of(), true);
    }

    /** The query after AS, if there is one. Its columns get the names and types that a client would see. */
    private void query(List<SqlToken> names, boolean isTable) throws SQLException {
        int namesEnd = to.at;
        to.at = in.find(to.at, Set.of("AS"));
        if (!to.accept("AS")) {
            return;
        }
        if (!names.isEmpty()) {
            replacements.put(in.opener(namesEnd - 1), new Replacement(namesEnd, ""));
        }
        replace(() -> {
            Query query = to.queries.read(new Scope(null));

            Query.Conversion conversion = (index, column) -> {
                if (index < columns.size()) {
                    return to.casts.assignedInQuery(column, columns.get(index));
                }
                String sql = to.casts.foreign(to.casts.closed(column));
                // H2 would give the new column the size of the present values.
                WireType type = Objects.requireNonNullElse(column.type(), WireType.TEXT);
                boolean isSized = !column.isForeign()
                        && !(column.detail() instanceof Term.Stored)
                        && (type.element() == PgType.NUMERIC
                                || type.element() == PgType.BYTEA
                                || type.element().isString()
                                || type.isArray());
                return isTable && isSized ? "CAST(" + sql + " AS " + type.castName() + ")" : sql;
            };

            List<String> labels = new ArrayList<>();
            for (Term column : query.columns()) {
                labels.add(NameRules.quoted(
                        labels.size() < names.size() ? to.rules.stored(names.get(labels.size())) : storedName(column)));
            }
            return query.labeled(to, labels).converted(to, conversion);
        });
    }

    private String storedName(Term column) {
        if (column.detail() instanceof Term.Stored stored
                && stored.column().shown().equals(column.name())) {
            return stored.column().stored();
        }
        return column.name().equals(NameRules.lower(column.name()))
                ? to.rules.stored(TokenList.added(SqlToken.Kind.WORD, column.name()))
                : column.name();
    }

    /** Columns and constraints with commas between them. An expression may name a column that comes later. */
    private void elements(int start, int end) throws SQLException {
        Map<Integer, Optional<KnownColumn>> owners = new LinkedHashMap<>();
        for (to.at = start; to.at < end; to.at = in.find(to.at, Set.of(",")) + 1) {
            KnownColumn column = in.is(0, "ALTER") && !in.is(start - 1, "(") ? action() : column();
            owners.put(to.at, Optional.ofNullable(column));
        }
        Scope scope = scope(columns);
        for (Map.Entry<Integer, Optional<KnownColumn>> element : owners.entrySet()) {
            to.at = element.getKey();
            expressions(element.getValue().orElse(null), in.find(to.at, Set.of(",")), scope);
        }
        to.at = end;
    }

    /** Reads the name and the type of a new column. Returns null for a constraint. */
    private @Nullable KnownColumn column() throws SQLException {
        boolean isIndex = (to.is("KEY") || to.is("INDEX")) && !Meanings.isType(NameRules.written(in.at(to.at + 1)));
        if (in.isIn(to.at, NO_COLUMNS)
                || isIndex
                || !in.at(to.at + 1).isName()
                || in.isIn(to.at + 1, Set.of("AS", "GENERATED"))) {
            return null;
        }
        SqlToken name = to.token();
        replace(() -> NameRules.quoted(to.rules.stored(to.name())));
        columns.add(type(name));
        return columns.getLast();
    }

    private KnownColumn type(SqlToken name) throws SQLException {
        int start = to.at;
        TypeName type = TypeName.read(to);
        replacements.put(start, new Replacement(to.at, type.ofColumn()));
        return type.column(to.rules.stored(name), NameRules.written(name));
    }

    private void alterTable() throws SQLException {
        columns.addAll(table());
        if (to.is("RENAME") && !to.is("RENAME", "CONSTRAINT")) {
            checkNoViewNames(in.at(to.at - 1), to.is("RENAME", "TO") ? in.at(to.at - 1) : in.at(in.size() - 3));
        }
        if (to.is("RENAME") && in.is(to.at + 2, "TO") && !to.is("RENAME", "TO")) {
            replacements.put(to.at, new Replacement(to.at + 1, "RENAME COLUMN"));
        }
        if (to.is("ADD", "(")) {
            elements(to.at + 2, in.next(to.at + 1) - 1);
        } else {
            elements(to.at, in.size());
        }
    }

    /** In PostgreSQL a view follows its table or column. In H2 it keeps the name, and would read whatever gets that next. */
    private void checkNoViewNames(SqlToken table, SqlToken renamed) throws SQLException {
        for (String query : tables.firstColumn("SELECT VIEW_DEFINITION FROM INFORMATION_SCHEMA.VIEWS")) {
            List<String> names = SqlToken.stream(query)
                    .filter(SqlToken::isName)
                    .map(SqlToken::unquoted)
                    .toList();
            if (!Collections.disjoint(names, to.rules.candidates(table))
                    && !Collections.disjoint(names, to.rules.candidates(renamed))) {
                throw PgException.unsupported(
                        "to rename what a view reads", "drop the view, and create it again afterwards");
            }
        }
    }

    /** Reads the beginning of an action of ALTER TABLE. Returns the column that it adds or alters. */
    private @Nullable KnownColumn action() throws SQLException {
        boolean adds = to.accept("ADD");
        if (!adds && !to.accept("ALTER") && !to.accept("DROP") && !to.accept("RENAME")) {
            return null;
        }
        if (!adds && to.accept("CONSTRAINT")) {
            to.accept("IF", "EXISTS");
            existingName("CONSTRAINT", to.at);
            return null;
        }
        to.accept("COLUMN");
        to.copy("IF", "EXISTS");
        to.copy("IF", "NOT", "EXISTS");
        KnownColumn existing = in.isIn(to.at, NO_COLUMNS) ? null : existing(to.token());
        int name = to.at;
        KnownColumn column = adds ? column() : existing;
        if (existing == null) {
            return column;
        }
        replacements.put(name, new Replacement(name + 1, existing.sql()));
        if (adds) {
            columns.removeIf(each -> each != existing && each.shown().equals(existing.shown()));
            return column;
        }
        to.at++;
        if (existing.isIdentity() && (to.is("SET", "DEFAULT") || to.is("DROP", "DEFAULT"))) {
            throw PgException.unsupported(
                    "to change the default of a serial", "it is an identity column here, so run DROP IDENTITY first");
        } else if (!to.accept("TYPE") && !to.accept("SET", "DATA", "TYPE")) {
            return existing;
        }
        int type = to.at;
        KnownColumn changed = type(in.at(name));
        String converted =
                to.is("USING") ? existing.sql() : to.casts.assigned(Term.column(existing.sql(), existing), changed);
        if (!converted.equals(existing.sql())) {
            replacements.put(
                    type,
                    new Replacement(
                            to.at,
                            Objects.requireNonNull(replacements.get(type)).sql() + " USING " + converted));
        }
        return changed;
    }

    private @Nullable KnownColumn existing(SqlToken name) throws PgException {
        Scope.Column found = name.isName() ? Scope.find(scope(columns).columns, name, to.rules) : null;
        return found != null && found.term().detail() instanceof Term.Stored stored ? stored.column() : null;
    }

    /** Translates the expressions of a column or a constraint, up to an index. */
    private void expressions(@Nullable KnownColumn column, int end, Scope scope) throws SQLException {
        while (to.at < end) {
            boolean isDefault = to.is("DEFAULT")
                    && !in.isIn(to.at - 1, Set.of("BY", "DROP"))
                    && !in.is(to.at + 1, "ON")
                    && !in.is(to.at - 2, "DELETE")
                    && !in.is(to.at - 2, "UPDATE");
            if (to.accept("CHECK")) {
                replace(() -> "(" + to.enclosed(() -> to.expressions.condition(scope)) + ")");
            } else if (to.is("AS", "(") && to.accept("AS")) {
                replace(() -> "(" + to.casts.assigned(to.enclosed(() -> to.expressions.read(scope)), column) + ")");
            } else if (isDefault || (to.is("USING") && column != null)) {
                to.at++;
                replace(() -> to.casts.assigned(to.expressions.readOperand(scope), column));
            } else if (to.accept("REFERENCES")) {
                names(table());
            } else if (to.is("(") && in.isIn(to.at - 1, Set.of("KEY", "UNIQUE"))) {
                names(columns);
            } else if (column != null && (to.is("UNIQUE") || to.is("PRIMARY"))) {
                Casts.groupable(Term.column("", column));
                to.at++;
            } else {
                to.at = in.next(to.at);
            }
        }
    }

    /** Gives the names in the next parentheses the case that the columns have. */
    private void names(List<KnownColumn> known) throws SQLException {
        Scope scope = scope(known);
        for (int end = to.is("(") ? in.next(to.at) : to.at; to.at < end; to.at++) {
            Scope.Column found = to.token().isName() && in.isIn(to.at - 1, Set.of("(", ","))
                    ? Scope.find(scope.columns, to.token(), to.rules)
                    : null;
            if (found != null) {
                replacements.put(
                        to.at,
                        new Replacement(to.at + 1, Casts.groupable(found.term()).bare()));
            }
        }
    }

    /** The keys and the condition of an index, also as the target of ON CONFLICT. */
    static String indexKeys(StatementInput to, Scope scope) throws SQLException {
        List<String> keys = to.enclosed(() -> to.list(() -> {
            Term key = to.expressions.read(scope);
            if (to.in.is(1, "UNIQUE")) {
                Casts.groupable(key);
            }
            return (key.detail() instanceof Term.Stored || key.isForeign() ? key.bare() : "(" + key.sql() + ")")
                    + (to.is(",") || to.is(")") ? "" : " " + to.copyTo(to.in.find(to.at, Set.of(","))));
        }));
        int where = to.in.find(to.at, Set.of("WHERE", "DO"));
        return " (" + String.join(", ", keys) + ") " + to.copyTo(where) + to.expressions.clause("WHERE", scope);
    }
}
