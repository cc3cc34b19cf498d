package org.flotilladb.postgres.sql;

import java.sql.SQLException;
import java.util.ArrayList;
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
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/** Translates the types, expressions and queries within DDL, and finds the tables that it names. All else is copied. Used once. */
final class Definitions {
    private static final Set<String> OBJECTS = Set.of("TABLE", "VIEW", "INDEX", "DOMAIN", "SCHEMA");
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
            to.accept("IF", "EXISTS");
            to.accept("IF", "NOT", "EXISTS");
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
            case "CREATE SCHEMA", "DROP SCHEMA" -> {
                if (to.token().kind() == SqlToken.Kind.QUOTED_NAME || (to.isName() && !to.is("AUTHORIZATION"))) {
                    schema();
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

    private void schema() throws SQLException {
        Set<String> existing = tables.schemas();
        replace(() -> {
            String name = to.rules.stored(to.name());
            return NameRules.quoted(
                    !existing.contains(name) && existing.contains(NameRules.otherCase(name))
                            ? NameRules.otherCase(name)
                            : name);
        });
    }

    /** Reads the name of a table, and returns its columns. A new name stays as it is written. */
    private List<KnownColumn> table() throws SQLException {
        to.accept("ONLY");
        int start = to.at;
        List<String> path = to.path().stream().map(to.rules::stored).toList();
        int end = to.at;
        TableShapes.Shape shape = tables.findIfExists(path);
        if (shape != null) {
            replacements.put(start, new Replacement(end, shape.sql()));
        } else if (path.size() == 2) {
            to.at = start;
            schema();
            to.at = end;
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
                return isTable && column.has(PgType.NUMERIC) && !(column.detail() instanceof Term.Stored)
                        ? "CAST(" + sql + " AS DECFLOAT)"
                        : sql;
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
        if (to.is("ADD", "(")) {
            elements(to.at + 2, in.next(to.at + 1) - 1);
        } else {
            elements(to.at, in.size());
        }
    }

    /** Reads the beginning of an action of ALTER TABLE. Returns the column that it adds or alters. */
    private @Nullable KnownColumn action() throws SQLException {
        boolean adds = to.accept("ADD");
        if (!adds && !to.accept("ALTER") && !to.accept("DROP") && !to.accept("RENAME")) {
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
        if (!to.accept("TYPE") && !to.accept("SET", "DATA", "TYPE")) {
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
                replacements.put(to.at, new Replacement(to.at + 1, found.term().bare()));
            }
        }
    }

    /** The keys and the condition of an index, also as the target of ON CONFLICT. */
    static String indexKeys(StatementInput to, Scope scope) throws SQLException {
        List<String> keys = to.enclosed(() -> to.list(() -> {
            Term key = to.expressions.read(scope);
            return (key.detail() instanceof Term.Stored || key.isForeign() ? key.bare() : "(" + key.sql() + ")")
                    + (to.is(",") || to.is(")") ? "" : " " + to.copyTo(to.in.find(to.at, Set.of(","))));
        }));
        int where = to.in.find(to.at, Set.of("WHERE", "DO"));
        return " (" + String.join(", ", keys) + ") " + to.copyTo(where) + to.expressions.clause("WHERE", scope);
    }
}
