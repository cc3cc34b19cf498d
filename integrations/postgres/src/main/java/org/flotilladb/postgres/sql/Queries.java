package org.flotilladb.postgres.sql;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.postgres.PgType;
import org.flotilladb.postgres.value.WireType;
import org.flotilladb.postgres.wire.PgException;

/** Reads queries. It finds the column of each name itself, so H2's other rules for aliases and positions never apply. */
final class Queries {
    private static final Set<String> BEGINNINGS = Set.of("SELECT", "WITH", "VALUES", "TABLE");
    private static final Set<String> AFTER_QUERY =
            Set.of(")", "UNION", "EXCEPT", "INTERSECT", "MINUS", "ORDER", "LIMIT", "OFFSET", "FETCH");
    private static final Set<String> AFTER_COLUMNS =
            Set.of("FROM", "UNION", "EXCEPT", "INTERSECT", "MINUS", "ON", "RETURNING");
    private static final Set<String> AFTER_KEY = Set.of(
            ",",
            ")",
            "",
            "ASC",
            "DESC",
            "NULLS",
            "HAVING",
            "WINDOW",
            "QUALIFY",
            "ORDER",
            "LIMIT",
            "OFFSET",
            "FETCH",
            "FOR",
            "UNION",
            "EXCEPT",
            "INTERSECT",
            "MINUS",
            "ON",
            "RETURNING",
            "WITH");

    /** A query, and what its ORDER BY can name. */
    private record Body(Query query, Scope scope, List<Term> written, boolean isComplete) {}

    /** @param position that of a column from 0, or -1 */
    private record SortKey(String sql, int position, String direction) {}

    private final StatementInput to;
    private final Windows windows;

    Queries(StatementInput to) {
        this.to = to;
        windows = new Windows(to);
    }

    boolean begins(int index) {
        return to.in.isIn(index, BEGINNINGS) && !to.in.is(index, "TABLE", "(");
    }

    /** Whether parentheses with a query begin at the index, and not an expression or a join that begins with one. */
    boolean isSubquery(int index) {
        return to.in.is(index, "(")
                && (begins(index + 1) || (isSubquery(index + 1) && to.in.isIn(to.in.next(index + 1), AFTER_QUERY)));
    }

    /** One within an expression. */
    Query subquery(Scope scope) throws SQLException {
        int calls = to.volatileCalls;
        int uses = scope.innerUses;
        Query query = enclosed(scope);
        if (to.volatileCalls > calls && scope.innerUses == uses && !scope.relations.isEmpty()) {
            throw StatementInput.repeatedVolatile();
        }
        return query;
    }

    Query enclosed(Scope scope) throws SQLException {
        return to.enclosed(() -> read(scope));
    }

    Query read(Scope outer) throws SQLException {
        return to.nested(() -> {
            Scope scope = new Scope(outer);
            String with = with(scope);
            if (to.is("UPDATE") || to.is("DELETE") || to.is("MERGE")) {
                throw PgException.unsupported("WITH before " + to.token().upper(), "write its query as a subquery");
            }
            Body body = combined(intersected(scope), scope);
            if (to.in.isIn(to.at, Set.of("ORDER", "LIMIT", "OFFSET", "FETCH")) && body.isComplete()) {
                Query enclosed = body.query().enclosed(to);
                body = new Body(enclosed, scope, enclosed.columns(), false);
            }
            Body sorted = body;
            Query query = to.accept("ORDER", "BY") ? ordered(body, to.list(() -> sortKey(sorted))) : body.query();
            String lock = lock();
            return query.between(with, limits(scope) + lock + lock());
        });
    }

    /** WITH and its queries if it comes next, and else nothing. */
    String with(Scope scope) throws SQLException {
        if (!to.accept("WITH")) {
            return "";
        }
        boolean isRecursive = to.accept("RECURSIVE");
        return (isRecursive ? "WITH RECURSIVE " : "WITH ") + String.join(", ", to.list(() -> named(scope, isRecursive)))
                + " ";
    }

    private String named(Scope scope, boolean mayRecur) throws SQLException {
        String name = NameRules.written(to.name());
        List<SqlToken> names = to.names();
        to.expect("AS");
        to.copy("NOT");
        to.copy("MATERIALIZED");
        if (to.is("(") && !isSubquery(to.at)) {
            throw PgException.unsupported(
                    "a change within WITH", "use INSERT ... SELECT * FROM OLD TABLE (DELETE ...)");
        }
        String alias = to.label();
        int start = to.at;
        if (mayRecur && !to.in.is(start + 1, "WITH")) {
            // The first part gives the types that the second one reads.
            to.at++;
            Query first = intersected(scope).query();
            scope.queries.put(
                    name,
                    new Scope.Named(
                            alias,
                            renamed(
                                    first.columns().stream()
                                            .map(column -> Term.of("", column.isOpen() ? WireType.TEXT : column.type())
                                                    .named(column.name(), true))
                                            .toList(),
                                    names),
                            first.labels(),
                            false));
            to.at = start;
        }
        Scope.Named own = scope.queries.get(name);
        int calls = to.volatileCalls;
        Query query = enclosed(scope);
        List<String> labels = own == null ? query.labels() : own.labels();
        scope.queries.put(
                name, new Scope.Named(alias, renamed(query.columns(), names), labels, to.volatileCalls > calls));
        return alias + " (" + String.join(", ", labels) + ") AS (" + query.sql(to) + ")";
    }

    /** Gives the first columns other names. */
    static List<Term> renamed(List<Term> columns, List<SqlToken> names) {
        return IntStream.range(0, columns.size())
                .mapToObj(i ->
                        i < names.size() ? columns.get(i).named(NameRules.written(names.get(i)), true) : columns.get(i))
                .toList();
    }

    private Body combined(Body first, Scope scope) throws SQLException {
        Body body = first;
        while (to.is("UNION") || to.is("EXCEPT") || to.is("MINUS")) {
            String operator = operator();
            body = combine(body.query(), operator, intersected(scope).query(), scope);
        }
        return body;
    }

    private Body intersected(Scope scope) throws SQLException {
        Body body = primary(scope);
        while (to.is("INTERSECT")) {
            String operator = operator();
            body = combine(body.query(), operator, primary(scope).query(), scope);
        }
        return body;
    }

    private String operator() throws PgException {
        return to.name().upper() + (to.accept("DISTINCT") ? "" : to.copy("ALL"));
    }

    private Body combine(Query left, String operator, Query right, Scope scope) throws SQLException {
        if (left.columns().size() != right.columns().size()) {
            throw new PgException("42601", "each query of " + operator + " must have the same number of columns");
        }
        List<Term> columns = new ArrayList<>();
        for (int i = 0; i < left.columns().size(); i++) {
            Term column = to.casts
                    .unified(List.of(left.columns().get(i), right.columns().get(i)))
                    .getFirst();
            boolean isOneType = left.columns().get(i).detail() instanceof Term.Stored one
                    && right.columns().get(i).detail() instanceof Term.Stored other
                    && column.has(PgType.BPCHAR)
                    && one.column().modifier() == other.column().modifier()
                    && Objects.equals(one.column().type(), other.column().type());
            columns.add(operator.equals("UNION ALL") || isOneType ? column : Casts.groupable(column));
        }
        Query.Conversion toCommon = (index, column) -> {
            WireType type = columns.get(index).type();
            return type == null
                    ? to.casts.foreign(column)
                    : to.casts
                            .convert(column, type, Meanings.Occasion.IMPLICIT, true)
                            .sql();
        };
        String sql = "(" + left.converted(to, toCommon) + ") " + operator + " (" + right.converted(to, toCommon) + ")";
        Query query = Query.of(sql, columns, left.labels());
        return new Body(query, scope, query.columns(), false);
    }

    private Body primary(Scope outer) throws SQLException {
        if (to.is("(")) {
            Query query = enclosed(outer);
            return new Body(query, outer, query.columns(), true);
        } else if (to.accept("VALUES")) {
            Query query = values(outer);
            return new Body(query, outer, query.columns(), false);
        } else if (to.accept("TABLE") || (isSetFunction() && to.accept("SELECT"))) {
            Scope scope = new Scope(outer);
            String from = new FromClause(to, outer).read(scope);
            List<Term> columns = scope.columns.stream().map(Scope.Column::term).toList();
            return new Body(
                    new Query(columns, labels(columns), "SELECT", " FROM " + from, true), scope, columns, false);
        }
        to.expect("SELECT");
        return select(outer);
    }

    /** Whether a query such as {@code SELECT unnest(...)} comes next, which is the same as that function after FROM. */
    private boolean isSetFunction() {
        if (!to.is("SELECT", "UNNEST", "(") && !to.is("SELECT", "GENERATE_SERIES", "(")) {
            return false;
        }
        int end = to.in.next(to.at + 2);
        end += to.in.is(end, "AS") ? 2 : 0;
        return end >= to.in.size() || to.in.isIn(end, AFTER_QUERY);
    }

    private List<String> labels(List<Term> columns) {
        return columns.stream().map(_ -> to.label()).toList();
    }

    /** The values of one row of VALUES. H2 also takes one without parentheses. */
    <T> List<T> row(StatementInput.Reader<T> value) throws SQLException {
        to.accept("ROW");
        return to.is("(") ? to.enclosed(() -> to.list(value)) : List.of(value.read());
    }

    Query values(Scope scope) throws SQLException {
        List<List<Term>> rows = to.list(() -> row(() -> to.expressions.read(scope)));
        if (rows.stream().anyMatch(row -> row.size() != rows.getFirst().size())) {
            throw new PgException("42601", "the rows of VALUES must have the same length");
        }
        List<StringJoiner> texts =
                rows.stream().map(_ -> new StringJoiner(", ", "(", ")")).toList();
        List<Term> columns = new ArrayList<>();
        for (int i = 0; i < rows.getFirst().size(); i++) {
            int index = i;
            List<Term> values =
                    to.casts.unified(rows.stream().map(row -> row.get(index)).toList());
            IntStream.range(0, rows.size())
                    .forEach(row -> texts.get(row).add(values.get(row).sql()));
            columns.add(values.getFirst().named("column" + (i + 1), true));
        }
        List<String> labels = labels(columns);
        String list = texts.stream().map(StringJoiner::toString).collect(Collectors.joining(", "));
        return Query.of(
                "SELECT * FROM (VALUES " + list + ") " + to.label() + " (" + String.join(", ", labels) + ")",
                columns,
                labels);
    }

    private Body select(Scope outer) throws SQLException {
        Scope scope = new Scope(outer);
        String top = top(outer);
        boolean isDistinct = !to.accept("ALL") && to.accept("DISTINCT");
        int distinctKeys = isDistinct && to.accept("ON") ? to.at : -1;
        int list = distinctKeys < 0 ? to.at : to.in.next(distinctKeys);
        int from = fromAfter(list);
        to.at = from;
        String tail = to.accept("FROM") ? " FROM " + new FromClause(to, outer).read(scope) : "";
        int afterFrom = to.at;
        to.at = list;
        List<Term> written = items(scope);
        if (!tail.isEmpty()) {
            to.expect("FROM");
            to.at = afterFrom;
        }
        tail += to.expressions.clause("WHERE", scope);
        List<Term> columns = written;
        scope.isGrouped = to.accept("GROUP", "BY");
        if (scope.isGrouped) {
            List<String> keys = groupKeys(scope, written);
            tail += " GROUP BY " + String.join(", ", keys);
            columns = regrouped(list, written, keys, scope);
        }
        scope.outputs = columns;
        tail += to.expressions.clause("HAVING", scope);
        if (to.accept("WINDOW")) {
            tail += " WINDOW "
                    + String.join(", ", to.list(() -> windows.name() + to.copy("AS") + " " + windows.window(scope)));
        }
        tail += to.expressions.clause("QUALIFY", scope);
        String head = "SELECT" + top + (isDistinct ? " DISTINCT" + distinctOn(distinctKeys, columns, scope) : "");
        return new Body(
                new Query(columns, labels(columns), head, tail, !isDistinct && !scope.isGrouped && top.isEmpty()),
                scope,
                written,
                false);
    }

    private String top(Scope scope) throws SQLException {
        SqlToken.Kind next = to.in.at(to.at + 1).kind();
        if (!to.is("TOP")
                || (next != SqlToken.Kind.NUMBER && next != SqlToken.Kind.PARAMETER && !to.in.is(to.at + 1, "("))) {
            return "";
        }
        to.at++;
        String count = next == SqlToken.Kind.NUMBER
                ? to.copyTo(to.at + 1)
                : to.is("(")
                        ? to.enclosed(() -> count(scope))
                        : to.casts
                                .implicit(to.parameters.of(to.in.at(to.at++)), WireType.of(PgType.INT8))
                                .bare();
        return " TOP (" + count + ")" + to.copy("PERCENT") + to.copy("WITH", "TIES");
    }

    /** The index of this query's FROM, or of a token that is none. */
    int fromAfter(int list) {
        int at = to.in.find(list, AFTER_COLUMNS);
        while (to.in.isIn(at, AFTER_COLUMNS)
                && at > list
                && (to.in.isIn(at - 1, Set.of("AS", "."))
                        || to.in.is(at - 1, "DISTINCT", "FROM")
                        || to.in.is(at - 1, "*", "EXCEPT", "("))) {
            at = to.in.find(at + 1, AFTER_COLUMNS);
        }
        return at;
    }

    /** Reads a select list, or that of RETURNING. */
    List<Term> items(Scope scope) throws SQLException {
        List<Term> columns = new ArrayList<>();
        for (List<Term> item :
                to.list(() -> to.is("*") || (to.token().isName() && to.in.is(to.in.nameEnd(to.at), ".", "*"))
                        ? wildcard(scope)
                        : List.of(item(scope)))) {
            columns.addAll(item);
        }
        return columns;
    }

    private Term item(Scope scope) throws SQLException {
        Term term = to.expressions.read(scope);
        if (term.detail() instanceof Term.Row) {
            to.casts.foreign(term);
        }
        return to.accept("AS") || to.isName() ? term.named(NameRules.written(to.name()), true) : term;
    }

    private List<Term> wildcard(Scope scope) throws SQLException {
        List<Scope.Column> columns = new ArrayList<>(scope.columns);
        if (!to.accept("*")) {
            Scope.Relation relation = scope.relation(to.path());
            if (relation == null) {
                throw new PgException(
                        "42P01",
                        "the query has no table "
                                + PgException.quote(to.in.at(to.at - 1).text()));
            }
            to.expect(".", "*");
            columns = new ArrayList<>(relation.columns());
        }
        if (to.is("EXCEPT", "(") && !isSubquery(to.at + 1) && to.accept("EXCEPT")) {
            for (Term omitted : to.enclosed(() -> to.list(() -> to.expressions.read(scope)))) {
                columns.removeIf(column -> column.term().sql().equals(omitted.sql()));
            }
        }
        for (Scope.Column column : columns) {
            to.surroundings
                    .memory()
                    .borrow(ClientText.TOKEN_BYTES
                            + 2L * to.counted(column.term().sql()).length());
        }
        return columns.stream().map(Scope.Column::term).toList();
    }

    /** The next key if it is one token, with or without parentheses. */
    private SqlToken loneKey() {
        int inner = to.at;
        while (to.in.is(inner, "(")) {
            inner++;
        }
        int end = to.in.next(to.at);
        return end == 2 * inner - to.at + 1 && to.in.isIn(end, AFTER_KEY) ? to.in.at(inner) : SqlToken.NONE;
    }

    /** Returns the index of the column that the next key stands for by its position or its name, or -1. */
    private int position(List<Term> columns) throws PgException {
        SqlToken key = loneKey();
        if (key.text().isEmpty()) {
            return -1;
        } else if (key.text().matches("\\d{1,9}")) {
            int position = Integer.parseInt(key.text());
            if (position < 1 || position > columns.size()) {
                throw new PgException("42P10", "the position " + position + " is not in the select list");
            }
            return position - 1;
        }
        return IntStream.range(0, key.isName() ? columns.size() : 0)
                .filter(i -> columns.get(i).name().equals(NameRules.written(key)))
                .findFirst()
                .orElse(-1);
    }

    private Term key(List<Term> columns, Scope scope, boolean prefersInput) throws SQLException {
        boolean isInput = prefersInput && loneKey().isName() && Scope.find(scope.columns, loneKey(), to.rules) != null;
        int position = isInput ? -1 : position(columns);
        to.at = position < 0 ? to.at : to.in.next(to.at);
        return to.casts.closed(position < 0 ? to.expressions.read(scope) : columns.get(position));
    }

    private List<String> groupKeys(Scope scope, List<Term> columns) throws SQLException {
        if (to.accept("(", ")")) {
            return List.of("()");
        } else if (to.is("ROLLUP", "(") || to.is("CUBE", "(") || to.is("GROUPING", "SETS")) {
            throw PgException.unsupported(to.token().upper(), "use one query for each level, and UNION ALL");
        }
        List<String> sql = new ArrayList<>();
        Set<String> computed = new HashSet<>();
        for (Term key : to.list(() -> key(columns, scope, true))) {
            for (Term term : key.detail() instanceof Term.Row row ? row.fields() : List.of(key)) {
                boolean isConstant = term.detail() instanceof Term.Constant || term.detail() instanceof Term.Parameter;
                boolean isColumn =
                        term.detail() instanceof Term.Stored && !term.has(PgType.JSON) && !term.has(PgType.TIMETZ);
                String text = isColumn || isConstant ? term.selected() : to.comparisons.key(term);
                sql.add(to.counted(isConstant ? "(" + text + " IS NULL)" : text));
                if (!isConstant
                        && !isColumn
                        && !(text.equals(term.sql())
                                && scope.columns.stream()
                                        .anyMatch(column -> column.term().sql().equals(text)))) {
                    computed.add(term.sql());
                }
            }
        }
        scope.groupKeys = computed;
        return sql;
    }

    /** Reads the select list again, now that the keys are known. */
    private List<Term> regrouped(int list, List<Term> written, List<String> keys, Scope scope) throws SQLException {
        if (written.stream()
                .allMatch(term ->
                        keys.contains(term.sql()) || scope.groupKeys.stream().noneMatch(term.sql()::contains))) {
            return written;
        }
        int end = to.at;
        to.at = list;
        List<Term> columns = items(scope);
        to.at = end;
        return IntStream.range(0, columns.size())
                .mapToObj(i -> keys.contains(written.get(i).sql()) ? written.get(i) : columns.get(i))
                .toList();
    }

    private String distinctOn(int keys, List<Term> columns, Scope scope) throws SQLException {
        if (keys < 0) {
            for (Term column : columns) {
                Casts.groupable(column);
            }
            return "";
        }
        int end = to.at;
        to.at = keys;
        List<String> sql = to.enclosed(() -> to.list(() -> windows.sortKey(key(columns, scope, false))));
        to.at = end;
        return " ON (" + String.join(", ", sql) + ")";
    }

    /**
     * With DISTINCT ON, H2 sorts only by columns of the result. In some modes it takes another key for an expression of GROUP BY. So there
     * the other keys become columns of a subquery.
     */
    private Query ordered(Body body, List<SortKey> keys) {
        Query query = body.query();
        boolean addsColumns = query.head().startsWith("SELECT DISTINCT ON")
                || (body.scope().isGrouped && query.head().equals("SELECT"));
        List<Term> columns = new ArrayList<>(query.columns());
        List<String> labels = new ArrayList<>(query.labels());
        StringJoiner inner = new StringJoiner(", ", " ORDER BY ", "");
        StringJoiner outer = new StringJoiner(", ", " ORDER BY ", "");
        for (SortKey key : keys) {
            int position = key.position();
            if (position < 0 && addsColumns) {
                position = columns.size();
                columns.add(Term.of(key.sql(), null));
                labels.add(to.label());
            }
            inner.add((position < 0 ? key.sql() : Integer.toString(position + 1)) + key.direction());
            outer.add(position < 0 ? "" : labels.get(position) + key.direction());
        }
        Query sorted = new Query(columns, labels, query.head(), query.tail(), false).between("", inner.toString());
        if (columns.size() == query.columns().size()) {
            return sorted;
        }
        Query all = sorted.enclosed(to);
        return new Query(
                all.columns().subList(0, query.columns().size()),
                query.labels(),
                all.head(),
                all.tail() + outer,
                false);
    }

    private SortKey sortKey(Body body) throws SQLException {
        List<Term> columns = body.query().columns();
        int position = position(columns);
        Term term = key(columns, body.scope(), false);
        String key = windows.sortKey(term);
        if (position < 0) {
            position = body.written().stream()
                    .map(each -> "ANY_VALUE(" + each.sql() + ")")
                    .toList()
                    .indexOf(key);
            position =
                    position < 0 ? columns.stream().map(Term::selected).toList().indexOf(key) : position;
        } else if (!key.equals(term.selected())) {
            position = -1;
        }
        return new SortKey(key, position, windows.direction());
    }

    /** The standard's form works in each mode. */
    String limits(Scope scope) throws SQLException {
        String offset = "";
        String fetch = "";
        while (true) {
            if (to.accept("OFFSET")) {
                offset = " OFFSET " + count(scope) + " ROWS";
                to.copy("ROWS");
                to.copy("ROW");
            } else if (to.accept("LIMIT", "ALL") || to.accept("LIMIT", "NULL")) {
                fetch = "";
            } else if (to.accept("LIMIT")) {
                String count = count(scope);
                offset = to.is(",") ? " OFFSET " + count + " ROWS" : offset;
                fetch = " FETCH FIRST " + (to.accept(",") ? count(scope) : count) + " ROWS ONLY";
            } else if (to.accept("FETCH", "FIRST") || to.accept("FETCH", "NEXT")) {
                String count = to.is("ROW") || to.is("ROWS") ? "1" : count(scope);
                fetch = " FETCH FIRST " + count + to.copy("PERCENT") + to.copy("ROWS") + to.copy("ROW")
                        + to.copy("ONLY") + to.copy("WITH", "TIES");
            } else {
                return offset + fetch;
            }
        }
    }

    private String count(Scope scope) throws SQLException {
        return to.casts
                .convert(to.expressions.readOperand(scope), WireType.of(PgType.INT8), Meanings.Occasion.ASSIGNED, true)
                .bare();
    }

    /** H2 locks the rows of each table, also with OF. */
    private String lock() throws SQLException {
        if (to.is("FOR", "SHARE") || to.is("FOR", "KEY")) {
            throw PgException.unsupported("a shared lock", "use FOR UPDATE");
        } else if (!to.accept("FOR", "UPDATE") && !to.accept("FOR", "NO", "KEY", "UPDATE")) {
            return "";
        }
        if (to.accept("OF")) {
            to.list(to::path);
        }
        return " FOR UPDATE" + to.copy("NOWAIT") + to.copy("SKIP", "LOCKED")
                + (to.is("WAIT") ? " " + to.copyTo(to.at + 2) : "");
    }
}
