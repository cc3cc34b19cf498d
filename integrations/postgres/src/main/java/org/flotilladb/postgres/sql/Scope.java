package org.flotilladb.postgres.sql;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/** The names that an expression can use: those of its query, and then those of the queries around it. */
final class Scope {
    /** @param stored null for a column that the statement itself names */
    record Column(@Nullable String stored, Term term) {}

    /**
     * A table, a subquery or a function after FROM.
     *
     * @param path the name, after that of the schema if that was written
     * @param sql its alias in the translation
     */
    record Relation(List<String> path, String sql, List<Column> columns) {
        static Relation of(List<String> path, String sql, List<KnownColumn> columns) {
            return new Relation(
                    path,
                    sql,
                    columns.stream()
                            .map(column -> new Column(
                                    column.stored(),
                                    Term.column((sql.isEmpty() ? "" : sql + ".") + column.sql(), column)))
                            .toList());
        }

        boolean isCalled(List<String> qualifier) {
            return IntStream.rangeClosed(1, Math.min(path.size(), qualifier.size()))
                    .allMatch(back ->
                            path.get(path.size() - back).equalsIgnoreCase(qualifier.get(qualifier.size() - back)));
        }
    }

    /** A query of WITH. */
    record Named(String sql, List<Term> columns, List<String> labels, boolean isVolatile) {}

    final @Nullable Scope outer;
    final List<Relation> relations = new ArrayList<>();

    /** What {@code *} stands for. A column of USING is here once. */
    final List<Column> columns = new ArrayList<>();

    final Map<String, Named> queries = new HashMap<>();

    /** The select list. H2 lets HAVING and QUALIFY use its names. */
    List<Term> outputs = List.of();

    boolean isGrouped;

    /** The GROUP BY expressions that are no columns. */
    Set<String> groupKeys = Set.of();

    /** How many names were found here, and how many further out. */
    int innerUses;

    int outerUses;

    Scope(@Nullable Scope outer) {
        this.outer = outer;
    }

    Scope add(Relation relation) {
        relations.add(relation);
        columns.addAll(relation.columns());
        return this;
    }

    Scope add(Scope other) {
        relations.addAll(other.relations);
        columns.addAll(other.columns);
        return this;
    }

    @Nullable
    Named query(String name) {
        return queries.containsKey(name) || outer == null ? queries.get(name) : outer.query(name);
    }

    /** An alias in exactly this case comes first. */
    @Nullable
    Relation relation(List<SqlToken> qualifier) {
        List<String> names = qualifier.stream().map(NameRules::written).toList();
        return relations.stream()
                .filter(each -> each.isCalled(names))
                .min(Comparator.comparing(each -> !each.path().getLast().equals(names.getLast())))
                .orElse(null);
    }

    /** Returns null if no column has this name. H2 may know it, as it does {@code _ROWID_}. */
    @Nullable
    Term find(List<SqlToken> path, NameRules rules) throws PgException {
        Relation relation = path.size() == 1 ? null : relation(path.subList(0, path.size() - 1));
        Column column = find(
                relation != null ? relation.columns() : path.size() == 1 ? columns : List.of(), path.getLast(), rules);
        if (column != null) {
            innerUses++;
            return column.term();
        } else if (relation != null) {
            return Term.of(
                    (relation.sql().isEmpty() ? "" : relation.sql() + ".")
                            + path.getLast().text(),
                    null);
        }
        Term term = outer == null ? null : outer.find(path, rules);
        outerUses += term == null ? 0 : 1;
        return term;
    }

    /** The name as the database reads it comes first, then as PostgreSQL does, and then as a client sees it. */
    static @Nullable Column find(List<Column> columns, SqlToken name, NameRules rules) throws PgException {
        String stored = rules.stored(name);
        String written = NameRules.written(name);
        List<Predicate<Column>> tests = List.of(
                column ->
                        column.stored() == null ? written.equals(column.term().name()) : stored.equals(column.stored()),
                column -> written.equals(column.term().name()),
                column -> column.stored() != null && rules.candidates(name).contains(column.stored()));
        for (Predicate<Column> test : tests) {
            List<Column> found = columns.stream().filter(test).toList();
            if (found.size() > 1) {
                throw new PgException(
                        "42702",
                        "the column " + PgException.quote(written) + " is ambiguous: add the name of its table");
            } else if (found.size() == 1) {
                return found.getFirst();
            }
        }
        return null;
    }
}
