package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.SearchValues;
import org.flotilladb.engine.internal.plan.Conjunct.Equality;
import org.h2.command.query.Select;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.Parameter;
import org.h2.index.IndexCondition;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.table.QueryExpressionTable;
import org.h2.table.TableFilter;
import org.h2.value.Value;
import org.h2.value.ValueNull;
import org.jspecify.annotations.Nullable;

/** The equalities by which a table of a plan can be searched in a hash table, and the conditions that keep rows out of it. */
final class HashKeys {
    private final TableFilter filter;
    private final List<Equality> keys = new ArrayList<>();
    private final List<Expression> filters = new ArrayList<>();
    private final List<ValueHash> hashes = new ArrayList<>();

    /** The conditions of the index that are the same for each search. */
    final ArrayList<IndexCondition> fixedSearch = new ArrayList<>();

    /** The rows in the table depend on the values of these. */
    private final List<Parameter> parameters = new ArrayList<>();

    private final List<Value> parameterValues = new ArrayList<>();

    /** What {@link #ofRow} and {@link #ofSearch} return besides hash codes. */
    static final long NO_MATCH = Long.MIN_VALUE;

    static final long UNKNOWN = Long.MAX_VALUE;

    /** @param parametersVary true in the plan of a view, which gets the values of each search as parameters */
    HashKeys(RunningCommand running, TableFilter filter, boolean parametersVary) {
        this.filter = filter;
        Predicate<PartFacts> isFixed = facts -> !facts.isVolatile
                && !facts.hasQuery
                && facts.namesOnly(each -> each == filter)
                && (facts.parameters.isEmpty() || !parametersVary);
        List<TableFilter> later = new ArrayList<>();
        for (Conjunct each : conjuncts(running, later)) {
            Equality key = each.keyOf(running, filter);
            if (isFixed.test(each.facts())) {
                filters.add(each.expression());
                parameters.addAll(each.facts().parameters);
            } else if (key != null && each.facts().namesOnly(named -> !later.contains(named))) {
                addKey(key, new PartFacts(running, key.left()), isFixed);
            }
        }
        for (IndexCondition each : H2Queries.indexConditions(filter)) {
            PartFacts facts = new PartFacts(running, H2Queries.operands(each).toArray());
            if (isFixed.test(facts)
                    && !(filter.getTable() instanceof QueryExpressionTable && SearchValues.isList(each))) {
                fixedSearch.add(each);
                parameters.addAll(facts.parameters);
            }
        }
        parameters.forEach(each -> parameterValues.add(each.getParamValue()));
    }

    private void addKey(Equality key, PartFacts ownSide, Predicate<PartFacts> isFixed) {
        ValueHash hash = key.hash(filter.getSession());
        if (hash != null && isFixed.test(ownSide)) {
            keys.add(key);
            hashes.add(hash);
            parameters.addAll(ownSide.parameters);
        }
    }

    /**
     * Returns the conditions that each row of the table must meet to have any effect on the result.
     *
     * @param later receives the tables that are read after it
     */
    private List<Conjunct> conjuncts(RunningCommand running, List<TableFilter> later) {
        List<Conjunct> all = new ArrayList<>(Conjunct.of(running, filter.getFilterCondition()));
        Select select = filter.getSelect();
        if (select == null) {
            all.addAll(Conjunct.of(running, filter.getJoinCondition()));
            return all;
        }
        List<TableFilter> order = new ArrayList<>();
        select.getTopTableFilter().visit(order::add);
        later.addAll(order.subList(order.indexOf(filter) + 1, order.size()));
        // WHERE sees the row of NULLs that an outer join adds, so it says nothing about the rows that this join reads.
        for (TableFilter each = filter; ; ) {
            all.addAll(Conjunct.of(running, each.getJoinCondition()));
            if (each.isJoinOuter()) {
                return all;
            }
            each = parentOf(each, order);
            if (each == null) {
                all.addAll(Conjunct.of(running, select.getCondition()));
                return all;
            }
        }
    }

    /** Returns what stands for the parentheses around the join of a table, or null. */
    private static @Nullable TableFilter parentOf(TableFilter child, List<TableFilter> all) {
        for (TableFilter parent : all) {
            for (TableFilter each = parent.getNestedJoin(); each != null; each = each.getJoin()) {
                if (each == child) {
                    return parent;
                }
            }
        }
        return null;
    }

    boolean isEmpty() {
        return keys.isEmpty();
    }

    @SuppressWarnings("ReferenceEquality")
    boolean haveSameParameters() {
        for (int i = 0; i < parameters.size(); i++) {
            if (parameters.get(i).getParamValue() != parameterValues.get(i)) {
                return false;
            }
        }
        return true;
    }

    /** Returns the hash code of a row of the table. */
    long ofRow(SessionLocal session, Row row) {
        filter.set(row);
        for (Expression each : filters) {
            try {
                if (!each.getBooleanValue(session)) {
                    return NO_MATCH;
                }
            } catch (DbException e) {
                // H2 raises the error if a search finds the row.
                DataErrors.tolerate(e);
            }
        }
        return hash(session, true, null);
    }

    /** Returns the hash code of the rows that belong to the current rows of the other tables. */
    long ofSearch(SessionLocal session) {
        return hash(session, false, null);
    }

    /** Returns the table whose columns have all the searched values, or null. */
    @Nullable
    TableFilter outer() {
        TableFilter first = keys.get(0).right() instanceof ExpressionColumn column ? column.getTableFilter() : null;
        return keys.stream()
                        .allMatch(key -> key.right() instanceof ExpressionColumn each && each.getTableFilter() == first)
                ? first
                : null;
    }

    /** Like {@link #ofSearch}, for a later row of the {@link #outer} table. */
    long ofLaterSearch(SessionLocal session, Row outerRow) {
        return hash(session, false, outerRow);
    }

    private long hash(SessionLocal session, boolean isOwn, @Nullable Row outerRow) {
        int code = 0;
        try {
            for (int i = 0; i < keys.size(); i++) {
                Equality key = keys.get(i);
                Value value = outerRow != null
                        ? outerRow.getValue(
                                ((ExpressionColumn) key.right()).getColumn().getColumnId())
                        : (isOwn ? key.left() : key.right()).getValue(session);
                if (value == ValueNull.INSTANCE && !key.matchesNull()) {
                    return NO_MATCH;
                } else if (!hashes.get(i).accepts(value, isOwn)) {
                    return UNKNOWN;
                }
                code = code * 0x01000193 + hashes.get(i).of(value, session);
            }
        } catch (DbException e) {
            DataErrors.tolerate(e);
            return UNKNOWN;
        }
        return code;
    }
}
