package org.flotilladb.postgres.sql;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Collectors;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/** Reads one INSERT, UPDATE, DELETE or MERGE. The engine translates ON CONFLICT, RETURNING and USING further. Used once. */
final class RowChanges {
    private final StatementInput to;
    private final Scope outer;
    private final FromClause from;

    /** The changed table, and those that the statement joins to it. */
    private final Scope scope;

    private List<KnownColumn> columns = List.of();
    private @Nullable List<Term> returned;

    RowChanges(StatementInput to, Scope outer) {
        this.to = to;
        this.outer = outer;
        from = new FromClause(to, outer);
        scope = new Scope(outer);
    }

    /** Those of the changed table. */
    List<KnownColumn> columns() {
        return columns;
    }

    /** Null without RETURNING. */
    @Nullable
    List<Term> returned() {
        return returned;
    }

    String read() throws SQLException {
        String with = to.queries.with(outer);
        String verb = to.name().upper();

        String sql = switch (verb) {
            case "INSERT", "REPLACE" -> verb + to.copy("IGNORE") + to.copy("INTO") + insert(with);
            case "UPDATE" -> "UPDATE" + update();
            case "DELETE" -> "DELETE" + to.copy("FROM") + target(true) + joined("USING") + rows();
            case "MERGE" -> "MERGE" + to.copy("INTO") + merge();
            default -> throw to.syntaxError();
        };
        if (!to.accept("RETURNING")) {
            return sql;
        }
        returned = new ArrayList<>();
        for (Term term : to.queries.items(scope)) {
            returned.add(to.casts.closed(term));
        }
        return sql + " RETURNING "
                + returned.stream()
                        .map(term -> term.selected() + " AS " + to.label())
                        .collect(Collectors.joining(", "));
    }

    /** @param takesBareAlias false for INSERT, which in H2 has no alias */
    private String target(boolean takesBareAlias) throws SQLException {
        to.accept("ONLY");
        List<SqlToken> path = to.path();
        TableShapes.Shape shape = to.table(path);
        columns = shape.columns();
        SqlToken alias = (takesBareAlias && !to.is("KEY", "(")) || to.is("AS") ? from.alias() : null;
        String unique = to.alias(alias == null ? shape.name() : to.rules.stored(alias));
        String sql = takesBareAlias || alias != null ? unique : NameRules.quoted(shape.name());
        scope.add(Scope.Relation.of(
                (alias == null ? path : List.of(alias))
                        .stream().map(NameRules::written).toList(),
                sql,
                columns));
        return " " + shape.sql() + (sql.equals(NameRules.quoted(shape.name())) ? "" : " AS " + sql);
    }

    private String joined(String keyword) throws SQLException {
        return to.accept(keyword) ? " " + keyword + " " + from.read(scope) : "";
    }

    private String rows() throws SQLException {
        return to.expressions.clause("WHERE", scope) + new Windows(to).order(scope) + to.queries.limits(scope);
    }

    /** The columns of a table come first in the scope. H2 may know a further one that is invisible. */
    private KnownColumn column(SqlToken name) throws PgException {
        List<Scope.Column> all = scope.relations.getFirst().columns();
        Scope.Column found = Scope.find(all, name, to.rules);
        return found == null
                ? new KnownColumn(to.rules.stored(name), "", null, -1, 0, 0, false)
                : columns.get(all.indexOf(found));
    }

    private List<KnownColumn> namedColumns() throws SQLException {
        List<KnownColumn> named = new ArrayList<>();
        for (SqlToken name : to.queries.isSubquery(to.at) ? List.<SqlToken>of() : to.names()) {
            named.add(column(name));
        }
        return named;
    }

    private static String list(List<KnownColumn> named) {
        return named.stream().map(KnownColumn::sql).collect(Collectors.joining(", ", " (", ")"));
    }

    private String insert(String with) throws SQLException {
        String sql = target(false);
        sql += source(namedColumns(), "", with, outer);
        if (to.accept("ON", "DUPLICATE", "KEY", "UPDATE")) {
            return sql + " ON DUPLICATE KEY UPDATE " + assignments(scope);
        }
        return to.accept("ON", "CONFLICT") ? sql + " ON CONFLICT" + conflict() : sql;
    }

    /** Returns the columns and the rows. Without a list, PostgreSQL fills the first columns. */
    private String source(List<KnownColumn> named, String key, String with, Scope visible) throws SQLException {
        String overriding = key + to.copy("OVERRIDING", "SYSTEM", "VALUE") + to.copy("OVERRIDING", "USER", "VALUE");
        if (to.accept("DEFAULT", "VALUES")) {
            return overriding + " DEFAULT VALUES";
        }
        List<KnownColumn> targets = named.isEmpty() ? columns : named;
        int count;
        String rows;
        if (with.isEmpty() && to.accept("VALUES")) {
            List<List<String>> values = to.list(() -> {
                Iterator<KnownColumn> column = targets.iterator();
                return to.queries.row(() -> value(column.hasNext() ? column.next() : null, visible));
            });
            count = values.getFirst().size();
            rows = values.stream()
                    .map(row -> "(" + String.join(", ", row) + ")")
                    .collect(Collectors.joining(", ", "VALUES ", ""));
        } else {
            Query query = to.queries.read(outer).between(with, "");
            count = query.columns().size();
            rows = query.converted(
                    to,
                    (index, column) ->
                            to.casts.assignedInQuery(column, index < targets.size() ? targets.get(index) : null));
        }
        return list(named.isEmpty() ? columns.subList(0, Math.min(count, columns.size())) : named) + overriding + " "
                + to.counted(rows);
    }

    private String value(@Nullable KnownColumn column, Scope visible) throws SQLException {
        return to.accept("DEFAULT") ? "DEFAULT" : to.casts.assigned(to.expressions.read(visible), column);
    }

    private String conflict() throws SQLException {
        Scope.Relation table = scope.relations.getFirst();
        String sql = to.is("ON", "CONSTRAINT") ? " " + to.copyTo(to.at + 3) : "";
        if (to.is("(")) {
            sql = Definitions.indexKeys(to, new Scope(null).add(Scope.Relation.of(table.path(), "", columns)));
        }
        to.expect("DO");
        if (to.accept("NOTHING")) {
            return sql + " DO NOTHING";
        }
        to.expect("UPDATE", "SET");
        Scope both = new Scope(outer).add(table);
        both.relations.add(Scope.Relation.of(List.of("excluded"), "excluded", columns));
        return sql + " DO UPDATE SET " + assignments(both) + to.expressions.clause("WHERE", both);
    }

    private String update() throws SQLException {
        String sql = target(true);
        to.expect("SET");
        int assignments = to.at;
        to.at = to.queries.fromAfter(assignments);
        String joined = joined("FROM");
        int end = to.at;
        to.at = assignments;
        sql += " SET " + assignments(scope);
        if (!joined.isEmpty()) {
            to.expect("FROM");
            to.at = end;
        }
        return sql + joined + rows();
    }

    private String assignments(Scope visible) throws SQLException {
        return String.join(", ", to.list(() -> {
            boolean isRow = to.is("(");
            List<KnownColumn> targets =
                    isRow ? namedColumns() : List.of(column(to.path().getLast()));
            to.expect("=");
            if (to.is("DEFAULT") && targets.getFirst().isIdentity()) {
                throw PgException.unsupported(
                        "to set an identity column to DEFAULT", "insert a new row, or write the value");
            } else if (!isRow) {
                return targets.getFirst().sql() + " = " + value(targets.getFirst(), visible);
            } else if (to.queries.isSubquery(to.at)) {
                return list(targets) + " = ("
                        + to.queries
                                .subquery(visible)
                                .converted(
                                        to,
                                        (index, column) -> to.casts.assignedInQuery(
                                                column, index < targets.size() ? targets.get(index) : null))
                        + ")";
            }
            Iterator<KnownColumn> column = targets.iterator();
            return list(targets) + " = ("
                    + String.join(", ", to.queries.row(() -> value(column.hasNext() ? column.next() : null, visible)))
                    + ")";
        }));
    }

    private String merge() throws SQLException {
        StringBuilder sql = new StringBuilder(target(true));
        if (!to.accept("USING")) {
            List<KnownColumn> named = namedColumns();
            return sql + source(named, to.accept("KEY") ? " KEY" + list(namedColumns()) : "", "", outer);
        }
        Scope source = new Scope(outer);
        sql.append(" USING ").append(from.table(source)).append(to.expressions.clause("ON", scope.add(source)));
        while (to.accept("WHEN")) {
            boolean isMatched = !to.accept("NOT");
            to.expect("MATCHED");
            sql.append(isMatched ? " WHEN MATCHED" : " WHEN NOT MATCHED")
                    .append(to.expressions.clause("AND", isMatched ? scope : source));
            to.expect("THEN");
            if (to.accept("UPDATE", "SET")) {
                sql.append(" THEN UPDATE SET ").append(assignments(scope));
            } else if (to.accept("INSERT")) {
                sql.append(" THEN INSERT").append(source(namedColumns(), "", "", source));
            } else {
                to.expect("DELETE");
                sql.append(" THEN DELETE");
            }
        }
        return sql.toString();
    }
}
