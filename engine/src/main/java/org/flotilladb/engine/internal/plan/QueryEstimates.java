package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.KeyLookups;
import org.flotilladb.engine.internal.h2.QueryLimits;
import org.flotilladb.engine.internal.plan.TableEstimates.IndexUse;
import org.h2.command.query.Query;
import org.h2.command.query.Select;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.index.Index;
import org.h2.index.IndexCondition;
import org.h2.index.IndexSort;
import org.h2.index.RegularQueryExpressionIndex;
import org.h2.table.Column;
import org.h2.table.TableFilter;
import org.jspecify.annotations.Nullable;

/** Estimates the rows and the costs of the plans that queries have. It changes none. For one planning. */
final class QueryEstimates {
    private static final double HAVING_SHARE = 0.05;
    private static final double UNKNOWN_GROUP_ROWS = 10;
    private static final int MIN_SAMPLED_ROWS = 1000;

    /** The queries that need only one row. */
    final Set<Query> inExists = Collections.newSetFromMap(new IdentityHashMap<>());

    private final Planner planner;

    QueryEstimates(Planner planner) {
        this.planner = planner;
    }

    /** The rows that a query returns if its join has so many. */
    double resultRows(Select select, double joinedRows) {
        double rows = select.isGroupQuery()
                ? groups(select, joinedRows)
                : H2Queries.isDistinct(select) && !select.isWindowQuery()
                        ? combinations(
                                select,
                                new PartFacts(
                                                planner.running,
                                                select.getExpressions().toArray())
                                        .columns,
                                joinedRows)
                        : joinedRows;
        return Math.min(rows * (H2Queries.hasHaving(select) ? HAVING_SHARE : 1), limit(select));
    }

    /**
     * Estimates the tables from this one on as they are planned. It ignores the conditions that no index uses, so it errs on the high side.
     *
     * @param samples false to assume that a search returns all rows, unless its key is unique
     */
    Estimate ofChain(TableFilter first, boolean samples) {
        double rows = 1;
        double costNs = 0;
        for (TableFilter each = first; each != null; each = each.getJoin()) {
            Estimate search;
            List<IndexCondition> conditions = H2Queries.indexConditions(each);
            if (each.getNestedJoin() != null) {
                search = ofChain(each.getNestedJoin(), samples);
            } else if (each.getIndex() instanceof RegularQueryExpressionIndex view) {
                search = planner.estimate(view.getQuery(), !conditions.isEmpty());
            } else {
                search = ofSearch(new TableEstimates(planner, each, samples), each.getIndex(), conditions, false);
            }
            double found = rows * search.rows();
            if (planner.explains) {
                HashingCursor.of(each).estimate =
                        new JoinStep(each.getIndex(), rows, found, found, rows * search.costNs(), false);
            }
            costNs += rows * search.costNs();
            rows = each.isJoinOuter() ? Math.max(rows, found) : found;
        }
        Select select = first.getSelect();
        boolean stopsAtLimit = select != null
                && select.getTopTableFilter() == first
                && first.getJoin() == null
                && Planner.conditionCount(select)
                        <= H2Queries.indexConditions(first).size()
                && (select.getSortOrder() == null
                        || H2Queries.indexSortedColumns(select) == IndexSort.FULLY_SORTED
                        || IndexOrder.givesOrder(first, first.getIndex(), H2Queries.indexConditions(first)))
                && !select.isGroupQuery()
                && !select.isWindowQuery();
        return new Estimate(
                rows,
                stopsAtLimit
                        ? costNs * StepCosts.readShare(limit(Objects.requireNonNull(select)), rows, false)
                        : costNs);
    }

    /** @param isCovered whether the query needs no row beside the entries */
    Estimate ofSearch(TableEstimates table, Index index, List<IndexCondition> conditions, boolean isCovered) {
        StepCosts costs = StepCosts.of(index.getTable());
        boolean hasEntries = TableEstimates.hasEntries(index);

        for (IndexCondition each : conditions) {
            boolean hasNumber = KeyLookups.isEquality(each) && each.getColumn().getColumnId() < 0;
            if (each.isAlwaysFalse() || hasNumber) {
                return new Estimate(1, costs.keyNs());
            }
        }
        IndexUse use =
                index.getIndexType().isScan() || index.getColumns() == null ? null : table.use(index, conditions);
        return use == null
                ? new Estimate(table.rows(), costs.searchesNs(1, Math.max(2, table.rows()), hasEntries, isCovered))
                : new Estimate(use.rows(), costs.searchesNs(use.searches(), use.rows(), hasEntries, isCovered));
    }

    double groups(Select select, double rows) {
        int[] positions = H2Queries.groupColumns(select);
        return combinations(
                select,
                Arrays.stream(positions == null ? new int[0] : positions)
                        .mapToObj(each -> select.getExpressions().get(each).getNonAliasExpression())
                        .toList(),
                rows);
    }

    private double combinations(Select select, Collection<? extends Expression> values, double rows) {
        Map<TableFilter, List<Column>> columns = new LinkedHashMap<>();
        double groups = 1;
        for (Expression value : values) {
            if (value instanceof ExpressionColumn column
                    && column.getTableFilter() != null
                    && column.getTableFilter().getTable() instanceof SampledTable) {
                columns.computeIfAbsent(column.getTableFilter(), each -> new ArrayList<>())
                        .add(column.getColumn());
            } else {
                groups = Math.max(groups, rows / UNKNOWN_GROUP_ROWS);
            }
        }
        for (Map.Entry<TableFilter, List<Column>> each : columns.entrySet()) {
            boolean isSearched = H2Queries.indexConditions(each.getKey()).stream()
                            .filter(KeyLookups::isEquality)
                            .map(IndexCondition::getColumn)
                            .toList()
                            .containsAll(each.getValue())
                    && select.getTopTableFilter() == each.getKey();
            // Few rows need no sample.
            groups *= isSearched
                    ? 1
                    : rows < MIN_SAMPLED_ROWS
                            ? rows
                            : new TableEstimates(planner, each.getKey(), true)
                                    .distinct(
                                            each.getValue().stream().distinct().toList());
        }
        return Math.min(groups, rows);
    }

    private @Nullable QueryLimits knownLimits(Select select) {
        boolean isKnown = Stream.of(select.getOffset(), select.getFetch())
                .allMatch(each -> each == null || planner.values.valueOf(each) != null);
        return isKnown ? QueryLimits.of(select, planner.session) : null;
    }

    double limit(Select select) {
        QueryLimits limits = knownLimits(select);
        return inExists.contains(select) ? 1 : limits == null ? QueryLimits.ALL : Math.max(1, limits.end());
    }

    /** 0 if it is unknown. */
    double offset(Select select) {
        QueryLimits limits = knownLimits(select);
        return limits == null ? 0 : limits.offset();
    }
}
