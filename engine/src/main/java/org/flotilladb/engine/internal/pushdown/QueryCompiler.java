package org.flotilladb.engine.internal.pushdown;

import static org.flotilladb.engine.internal.pushdown.UnsupportedProgramException.require;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Predicate;
import org.flotilladb.engine.internal.codec.EntryLayout;
import org.flotilladb.engine.internal.codec.EntryLayout.Fidelity;
import org.flotilladb.engine.internal.codec.RowLayout;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.h2.command.query.Select;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.ExpressionVisitor;
import org.h2.expression.Operation0;
import org.h2.expression.Operation1;
import org.h2.expression.Operation1_2;
import org.h2.expression.Operation2;
import org.h2.expression.OperationN;
import org.h2.expression.Rownum;
import org.h2.expression.aggregate.Aggregate;
import org.h2.expression.aggregate.AggregateType;
import org.h2.expression.condition.CompareLike;
import org.h2.result.SortOrder;
import org.h2.table.TableFilter;
import org.h2.value.Value;

/** Compiles the part of a query that a scan of its first table can do. An object is for one execution. */
final class QueryCompiler {
    /** A program with groups, and the functions of the query in the order of its aggregates. */
    record GroupedQuery(ScanProgram program, Select select, List<Aggregate> functions) {}

    private final TableFilter filter;
    private final Select select;
    private final ExpressionCompiler expressions;

    QueryCompiler(SessionLocal session, TableFilter filter) {
        this.filter = filter;
        this.select = filter.getSelect();
        this.expressions = new ExpressionCompiler(session, filter);
    }

    /** Whether H2 reads the table once for each execution of a query, and locks no rows. */
    static boolean isFirstTable(TableFilter filter) {
        Select select = filter.getSelect();
        return select.getTopTableFilter() == filter
                && select.getForUpdate() == null
                && filter.getNestedJoin() == null
                && !filter.isJoinOuter()
                && !filter.isJoinOuterIndirect();
    }

    private boolean hasOneTable() {
        return filter.getJoin() == null && filter.getJoinCondition() == null && filter.getFilterCondition() == null;
    }

    /** The condition as the filter of a claim; null unless a program can compute it. */
    byte[] claimFilter(RowLayout layout) {
        try {
            expressions.allowMoments();
            byte[] program = new ScanProgram(condition(select.getCondition()), null, false, List.of(), List.of())
                    .with(layout)
                    .encode();
            ScanProgram.decode(program);
            return program;
        } catch (UnsupportedProgramException e) {
            return null;
        }
    }

    /** Returns null unless a program can compute the condition, the groups and all aggregates.
     *
     * @param entries null for a program that reads rows
     */
    GroupedQuery grouped(EntryLayout entries) {
        if (!select.isGroupQuery() || select.isWindowQuery() || !hasOneTable()) {
            return null;
        }
        try {
            require(entries == null || areIn(entries), "a column that the entries lack");
            return compileGroups(entries);
        } catch (UnsupportedProgramException e) {
            return null;
        }
    }

    /** The scale of a number does not matter to a condition. H2 reads the row of each group's first entry to check it, so there may be only one. */
    private boolean areIn(EntryLayout entries) {
        BitSet returned = new BitSet();
        BitSet all = new BitSet();
        boolean areKnown = addReturnedColumns(returned) && addConditionColumns(all);
        all.or(returned);
        boolean hasOneGroup = H2Queries.groupColumns(select) == null;
        return areKnown
                && all.stream().allMatch(column -> {
                    Fidelity fidelity = entries.fidelity(column);
                    return filter.getTable().getColumn(column).getType().getValueType() != Value.ENUM
                            && (fidelity == Fidelity.EXACT
                                    || (fidelity == Fidelity.EQUAL && hasOneGroup && !returned.get(column)));
                });
    }

    private GroupedQuery compileGroups(EntryLayout entries) {
        List<Expression> all = select.getExpressions();
        int[] groupIndex = H2Queries.groupColumns(select);
        List<RowExpression> groupBy = new ArrayList<>();
        BitSet keyExpressions = new BitSet();
        BitSet keyColumns = new BitSet();
        for (int index : groupIndex == null ? new int[0] : groupIndex) {
            groupBy.add(expressions.compile(all.get(index)));
            keyExpressions.set(index);
            int column = expressions.storedColumn(all.get(index).getNonAliasExpression());
            if (column >= 0) {
                keyColumns.set(column);
            }
        }
        List<Aggregate> functions = new ArrayList<>();
        for (int i = 0; i < all.size(); i++) {
            require(
                    keyExpressions.get(i) || allLeaves(all.get(i), leaf -> isSameInGroup(leaf, keyColumns, functions)),
                    "an expression that may differ within a group");
        }
        List<RowAggregate> aggregates = functions.stream().map(this::aggregate).toList();
        ScanProgram program = new ScanProgram(
                condition(select.getCondition()),
                entries == null ? usedColumns() : null,
                true,
                groupBy,
                aggregates,
                entries,
                null);
        require(
                !program.mayDivideGroups() || aggregates.stream().noneMatch(RowAggregate::dependsOnOrder),
                "a MIN or MAX that depends on the order of the groups");
        return new GroupedQuery(program, select, functions);
    }

    /** Also collects the aggregate functions. HAVING may refer to the same object as the select list. */
    private boolean isSameInGroup(Expression leaf, BitSet keyColumns, List<Aggregate> functions) {
        if (leaf instanceof Aggregate function) {
            if (!functions.contains(function)) {
                functions.add(function);
            }
            return true;
        }
        int column = expressions.storedColumn(leaf);
        return column >= 0 ? keyColumns.get(column) : leaf instanceof Operation0 && !(leaf instanceof Rownum);
    }

    private RowAggregate aggregate(Aggregate function) {
        require(isPlain(function) && !H2Expressions.isDistinct(function), "an unsupported aggregate");
        if (function.getSubexpressionCount() == 0) {
            return RowAggregate.COUNT_ALL;
        }
        RowExpression argument = expressions.compile(function.getSubexpression(0));
        // H2 has chosen the type of the result before it knew the type of a parameter.
        require(!argument.isConstant(), "an aggregate of a constant");
        RowAggregate.Kind kind = switch (function.getAggregateType()) {
            case SUM, AVG -> RowAggregate.Kind.SUM;
            case MIN -> RowAggregate.Kind.MIN;
            case MAX -> RowAggregate.Kind.MAX;
            default -> RowAggregate.Kind.COUNT;
        };
        return new RowAggregate(kind, argument);
    }

    /** Whether it is a supported function that has no expressions besides its argument. */
    private static boolean isPlain(Aggregate function) {
        return switch (function.getAggregateType()) {
            case COUNT_ALL, COUNT, SUM, AVG, MIN, MAX ->
                function.getFilterCondition() == null && function.getOverCondition() == null;
            default -> false;
        };
    }

    /**
     * Returns null if a program could omit neither rows nor columns.
     *
     * @param topCount as in {@link Search}
     */
    ScanProgram filtered(int topCount) {
        RowExpression condition;
        RowOrder order = null;
        try {
            // In a join, H2 checks the conditions on the first table before it reads the others.
            condition = condition(hasOneTable() ? select.getCondition() : filter.getFilterCondition());
            order = topCount == 0 ? null : order(topCount);
        } catch (UnsupportedProgramException e) {
            // A part of the condition could omit a row for which another part fails in H2.
            condition = ScanProgram.ALL_ROWS;
        }
        BitSet columns = hasOneTable() ? usedColumns() : null;
        try {
            return condition == ScanProgram.ALL_ROWS && columns == null && order == null
                    ? null
                    : new ScanProgram(condition, columns, false, List.of(), List.of(), null, order);
        } catch (UnsupportedProgramException e) {
            return null;
        }
    }

    /** Returns null if a program cannot sort the rows. */
    private RowOrder order(int count) {
        SortOrder order = select.getSortOrder();
        int[] sortTypes = order.getSortTypesWithNullOrdering();
        List<RowOrder.Key> keys = new ArrayList<>();
        try {
            for (int position : order.getQueryColumnIndexes()) {
                keys.add(new RowOrder.Key(
                        expressions.compile(select.getExpressions().get(position)), sortTypes[keys.size()]));
            }
            return new RowOrder(keys, count);
        } catch (UnsupportedProgramException e) {
            return null;
        }
    }

    private RowExpression condition(Expression condition) {
        RowExpression compiled = condition == null ? ScanProgram.ALL_ROWS : expressions.compile(condition);
        require(compiled.isCondition(), "a filter that is no condition");
        return compiled;
    }

    /** The columns that H2 may read; null if these are all, or if that is uncertain. */
    private BitSet usedColumns() {
        BitSet used = new BitSet();
        boolean areKnown = addConditionColumns(used) && addReturnedColumns(used);
        return areKnown && used.cardinality() < filter.getTable().getColumns().length ? used : null;
    }

    private boolean addConditionColumns(BitSet used) {
        return select.getCondition() == null || addColumns(select.getCondition(), used);
    }

    private boolean addReturnedColumns(BitSet used) {
        return select.getExpressions().stream().allMatch(expression -> addColumns(expression, used));
    }

    /** Whether each row of the result consists of columns of one row and constants, and the condition may be checked twice. */
    boolean returnsPlainRows() {
        return hasOneTable()
                && !select.isGroupQuery()
                && !select.isWindowQuery()
                && !select.isAnyDistinct()
                && LockOrderCursor.isRepeatable(select.getCondition())
                && select.getExpressions().stream()
                        .map(Expression::getNonAliasExpression)
                        .allMatch(each -> each.isConstant() || expressions.storedColumn(each) >= 0);
    }

    /** The columns that decide whether the query has a row; null if that is uncertain. */
    BitSet columnsThatDecideExistence() {
        BitSet used = new BitSet();
        return returnsPlainRows() && addConditionColumns(used) ? used : null;
    }

    /** The columns of the query, if a second row with the same values in them cannot change its result. Otherwise null. */
    BitSet columnsOfDistinctRows() {
        BitSet used = new BitSet();
        Predicate<Expression> ignoresDuplicates = leaf -> leaf instanceof Aggregate function
                ? function.getAggregateType() != AggregateType.COUNT_ALL
                        && H2Expressions.isDistinct(function)
                        && function.getSubexpression(0).isEverything(ExpressionVisitor.QUERY_COMPARABLE_VISITOR)
                : !(leaf instanceof Rownum);
        boolean suits = hasOneTable()
                && !select.isWindowQuery()
                && addConditionColumns(used)
                && addReturnedColumns(used)
                && select.isEverything(ExpressionVisitor.DETERMINISTIC_VISITOR)
                && LockOrderCursor.isRepeatable(select.getCondition())
                && select.getExpressions().stream().allMatch(each -> allLeaves(each, ignoresDuplicates));
        return suits ? used : null;
    }

    private boolean addColumns(Expression expression, BitSet used) {
        return allLeaves(expression, leaf -> {
            if (leaf instanceof Aggregate function) {
                return isPlain(function)
                        && (function.getSubexpressionCount() == 0 || addColumns(function.getSubexpression(0), used));
            }
            int column = expressions.storedColumn(leaf);
            if (column >= 0) {
                used.set(column);
            }
            boolean isOfOuterQuery = leaf instanceof ExpressionColumn reference
                    && reference.getTableFilter() != null
                    && reference.getTableFilter().getSelect() != select;
            return column >= 0 || isOfOuterQuery || leaf instanceof Operation0;
        });
    }

    /** Descends only into expressions that reveal all their operands. A subquery, for example, is a leaf. */
    private static boolean allLeaves(Expression aliased, Predicate<Expression> test) {
        Expression expression = aliased.getNonAliasExpression();
        boolean revealsOperands = expression instanceof Operation1
                || expression instanceof Operation1_2
                || expression instanceof Operation2
                || expression instanceof OperationN
                || expression instanceof CompareLike
                || H2Expressions.isOwnPureCall(expression)
                || ExpressionCompiler.isKnownCondition(expression);
        if (!revealsOperands) {
            return test.test(expression);
        }
        for (int i = 0; i < expression.getSubexpressionCount(); i++) {
            if (!allLeaves(expression.getSubexpression(i), test)) {
                return false;
            }
        }
        return true;
    }
}
