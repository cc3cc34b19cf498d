package org.flotilladb.postgres.sql;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.flotilladb.engine.postgres.PgType;
import org.flotilladb.postgres.value.WireType;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/** Reads the tables and joins after FROM, and adds their columns to a scope. */
final class FromClause {
    private final StatementInput to;

    /** What the subqueries and functions of the clause can see. */
    private final Scope outer;

    FromClause(StatementInput to, Scope outer) {
        this.to = to;
        this.outer = outer;
    }

    String read(Scope scope) throws SQLException {
        int calls = to.volatileCalls;
        String tables = String.join(", ", to.list(() -> {
            Scope item = new Scope(outer);
            String sql = joined(item);
            scope.add(item);
            return sql;
        }));
        if (to.volatileCalls > calls && scope.relations.size() > 1) {
            throw StatementInput.repeatedVolatile();
        }
        return tables;
    }

    private String joined(Scope left) throws SQLException {
        StringBuilder sql = new StringBuilder(table(left));
        while (to.in.isIn(to.at, Set.of("JOIN", "INNER", "LEFT", "RIGHT", "FULL", "CROSS", "NATURAL"))) {
            boolean isNatural = to.accept("NATURAL");
            String kind = to.is("JOIN") ? "INNER" : to.name().upper();
            if (kind.equals("FULL")) {
                throw PgException.unsupported(
                        "FULL JOIN", "write a LEFT JOIN b, and UNION ALL the rows of b for which NOT EXISTS one of a");
            }
            to.accept("OUTER");
            to.expect("JOIN");
            Scope right = new Scope(outer);
            sql.append(' ').append(kind).append(" JOIN ").append(table(right));
            if (isNatural || to.accept("USING")) {
                sql.append(" ON ")
                        .append(merged(
                                left, right, isNatural ? commonNames(left, right) : to.names(), kind.equals("RIGHT")));
            } else {
                sql.append(to.expressions.clause("ON", left.add(right)));
            }
        }
        return to.counted(sql.toString());
    }

    private List<SqlToken> commonNames(Scope left, Scope right) {
        Set<String> ofRight =
                right.columns.stream().map(column -> column.term().name()).collect(Collectors.toSet());
        return left.columns.stream()
                .map(column -> column.term().name())
                .filter(ofRight::contains)
                .map(TokenList::name)
                .toList();
    }

    /** Returns the condition of USING. Its columns come first, and once. */
    private String merged(Scope left, Scope right, List<SqlToken> names, boolean isRight) throws SQLException {
        StringJoiner condition = new StringJoiner(" AND ").setEmptyValue("TRUE");
        List<Scope.Column> merged = new ArrayList<>();
        for (SqlToken name : names) {
            Scope.Column one = Scope.find(left.columns, name, to.rules);
            Scope.Column other = Scope.find(right.columns, name, to.rules);
            if (one == null || other == null) {
                throw new PgException("42703", "one side of the join has no column " + PgException.quote(name.text()));
            }
            condition.add(to.comparisons.compare(one.term(), "=", other.term()).sql());
            Scope.Column kept = isRight ? other : one;
            List<Term> both = List.of(one.term(), other.term());
            merged.add(
                    Objects.equals(kept.term().type(), Casts.commonType(both))
                            ? kept
                            : new Scope.Column(
                                    kept.stored(), to.casts.unified(both).get(isRight ? 1 : 0)));
            left.columns.remove(one);
            right.columns.remove(other);
        }
        left.add(right).columns.addAll(0, merged);
        return condition.toString();
    }

    String table(Scope scope) throws SQLException {
        if (to.is("LATERAL")) {
            throw PgException.unsupported(
                    "LATERAL",
                    "use a subquery in the select list, or QUALIFY ROW_NUMBER() OVER (PARTITION BY ...) <= n");
        } else if (to.queries.isSubquery(to.at) || to.is("VALUES")) {
            Query query = to.accept("VALUES") ? to.queries.values(outer) : to.queries.enclosed(outer);
            return derived("(" + query.sql(to) + ")", "", query.columns(), query.labels(), scope);
        } else if (to.is("(")) {
            return "(" + to.nested(() -> to.enclosed(() -> joined(scope))) + ")";
        } else if (to.in.isIn(to.at, Set.of("FINAL", "NEW", "OLD")) && to.in.is(to.at + 1, "TABLE", "(")) {
            String kind = to.copyTo(to.at + 2);
            RowChanges changes = new RowChanges(to, outer);
            return stored(
                    kind + " (" + to.nested(() -> to.enclosed(changes::read)) + ")",
                    List.of(to.in.at(to.at - 1)),
                    changes.columns(),
                    scope);
        }
        to.accept("ONLY");
        List<SqlToken> path = to.path();
        if (to.is("(")) {
            return function(path, scope);
        }
        Scope.Named query = path.size() == 1 ? outer.query(NameRules.written(path.getFirst())) : null;
        if (query != null) {
            to.volatileCalls += query.isVolatile() ? 1 : 0;
            if (query.isVolatile() && !to.usedQueries.add(query.sql())) {
                throw StatementInput.repeatedVolatile();
            }
            return derived(query.sql(), NameRules.written(path.getFirst()), query.columns(), query.labels(), scope);
        }
        TableShapes.Shape shape = to.table(path);
        return stored(shape.sql(), path, shape.columns(), scope)
                + (to.is("USE", "INDEX", "(") ? " " + to.copyTo(to.in.next(to.at + 2)) : "");
    }

    /** Returns null if none follows. */
    @Nullable
    SqlToken alias() throws PgException {
        return to.accept("AS") || (to.isName() && !to.is("USE", "INDEX")) ? to.name() : null;
    }

    private String stored(String sql, List<SqlToken> path, List<KnownColumn> columns, Scope scope) throws SQLException {
        SqlToken alias = alias();
        List<SqlToken> called = alias == null ? path : List.of(alias);
        Scope.Relation relation = Scope.Relation.of(
                called.stream().map(NameRules::written).toList(), to.alias(to.rules.stored(called.getLast())), columns);
        List<SqlToken> names = alias == null ? List.of() : to.names();
        List<Scope.Column> renamed = new ArrayList<>(relation.columns());
        for (int i = 0; i < Math.min(names.size(), renamed.size()); i++) {
            renamed.set(i, new Scope.Column(null, renamed.get(i).term().named(NameRules.written(names.get(i)), true)));
        }
        scope.add(new Scope.Relation(relation.path(), relation.sql(), renamed));
        return sql + " " + relation.sql();
    }

    private String derived(String sql, String name, List<Term> columns, List<String> labels, Scope scope)
            throws SQLException {
        SqlToken written = alias();
        List<Term> named = Queries.renamed(columns, written == null ? List.of() : to.names());
        String alias = to.label();
        scope.add(new Scope.Relation(
                List.of(written == null ? name : NameRules.written(written)),
                alias,
                IntStream.range(0, named.size())
                        .mapToObj(i -> new Scope.Column(null, named.get(i).at(alias + "." + labels.get(i))))
                        .toList()));
        return sql + " " + alias;
    }

    private String function(List<SqlToken> path, Scope scope) throws SQLException {
        String name = NameRules.written(path.getLast());
        if (!name.equals("generate_series") && !name.equals("unnest")) {
            if (Meanings.has(name)) {
                throw PgException.unsupported(name + " after FROM", "call it in the select list");
            }
            String written = path.stream().map(SqlToken::text).collect(Collectors.joining("."));
            Calls.Call call = to.calls.arguments(name, outer);
            List<KnownColumn> columns = to.surroundings.tables().describe("SELECT * FROM " + written + call.probe());
            return stored(written + call.sql(), path, columns, scope);
        }
        List<Term> arguments = to.enclosed(() -> to.list(() -> to.expressions.read(outer)));
        WireType type = Casts.commonType(arguments);
        boolean isRange =
                name.equals("generate_series") && type != null && Meanings.converts(type, WireType.of(PgType.INT8));
        List<Term> columns = new ArrayList<>(isRange ? List.of(Term.of("", type)) : List.of());
        String sql = isRange
                ? range(arguments)
                : unnested(
                        name.equals("unnest") ? arguments : List.of(to.calls.apply("series_of_times", arguments)),
                        columns);
        // The alias of a function with one column also names that column.
        String ordinality = isRange ? "" : to.copy("WITH", "ORDINALITY");
        int after = to.at;
        SqlToken alias = alias();
        to.at = after;
        if (columns.size() == 1) {
            columns.set(0, columns.getFirst().named(alias == null ? name : NameRules.written(alias), true));
        }
        if (!ordinality.isEmpty()) {
            columns.add(Term.of("", WireType.of(PgType.INT8)).named("ordinality", true));
        }
        List<String> labels = columns.stream().map(_ -> to.label()).toList();
        return derived(sql + ordinality, name, columns, labels, scope) + " (" + String.join(", ", labels) + ")";
    }

    /** With a NULL the range is empty, where H2 would fail. */
    private String range(List<Term> arguments) throws SQLException {
        List<String> numbers = new ArrayList<>();
        for (Term argument : arguments) {
            numbers.add(to.casts.implicit(argument, WireType.of(PgType.INT8)).sql());
        }
        String isKnown = "CASE WHEN ROW(" + String.join(", ", numbers) + ") IS NOT NULL THEN ";
        return IntStream.range(0, numbers.size())
                .mapToObj(i -> isKnown + numbers.get(i) + (i == 1 ? " ELSE 0 END" : " ELSE 1 END"))
                .collect(Collectors.joining(", ", "SYSTEM_RANGE(", ")"));
    }

    /** Adds a column for each array. */
    private static String unnested(List<Term> arrays, List<Term> columns) throws PgException {
        for (Term array : arrays) {
            WireType type = array.type();
            if (!array.isForeign() && (type == null || !type.isArray())) {
                throw new PgException("42P18", "the argument of unnest is no array: add a cast such as ::text[]");
            }
            Calls.arrayOf(type == null ? null : type.scalar());
            columns.add(Term.of("", type == null ? null : type.scalar()).named("unnest", true));
        }
        return arrays.stream().map(Term::sql).collect(Collectors.joining(", ", "UNNEST(", ")"));
    }
}
