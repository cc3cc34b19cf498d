package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.flotilladb.engine.internal.codec.KeyCodec;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.plan.Conjunct.Equality;
import org.h2.command.query.AllColumnsForPlan;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.Parameter;
import org.h2.expression.condition.Comparison;
import org.h2.index.Index;
import org.h2.index.RecursiveIndex;
import org.h2.table.Column;
import org.h2.table.TableFilter;
import org.h2.value.Value;
import org.jspecify.annotations.Nullable;

/** The inputs of a query or a change, and the conditions between them, without the order in which they were written. For one planning. */
final class JoinGraph {
    /** An input is one bit, and the search for an order takes cubic time. */
    static final int MAX_INPUTS = 40;

    private static final int MAX_EQUAL_COLUMNS = 8;

    /** In the order of the present plan. */
    final List<JoinInput> inputs = new ArrayList<>();

    /** The WHERE, and the ON of each inner join. */
    final List<Conjunct> conditions = new ArrayList<>();

    /** What stood for the parentheses around inner joins. */
    final List<TableFilter> parentheses = new ArrayList<>();

    private final Planner planner;
    private final List<TableFilter> members = new ArrayList<>();
    private final Set<TableFilter> outer = new HashSet<>();
    private final Map<TableFilter, JoinInput> inputOf = new IdentityHashMap<>();
    private final Map<Conjunct, Long> named = new IdentityHashMap<>();
    private final AllColumnsForPlan usedColumns;
    private boolean isPlannable;

    JoinGraph(Planner planner, TableFilter first, @Nullable Expression where) {
        this.planner = planner;
        this.usedColumns = new AllColumnsForPlan(new TableFilter[] {first});
        conditions.addAll(Conjunct.of(planner.running, where));
        addChain(first, members);
        while (turnOuterJoinIntoInner()) {
            // Its ON is now a condition, which may reject the NULLs of an earlier join.
        }
        isPlannable = members.size() <= MAX_INPUTS && conditions.stream().noneMatch(JoinGraph::preventsPlanning);
        if (isPlannable) {
            members.forEach(this::addInput);
            addEqualColumns();
            inputs.forEach(this::addConditions);
        }
    }

    private static boolean preventsPlanning(Conjunct condition) {
        return condition.facts().isVolatile || condition.expression().isConstant();
    }

    /** False if the order matters to a condition or a table. */
    boolean isPlannable() {
        return isPlannable;
    }

    private void addChain(TableFilter first, List<TableFilter> chain) {
        for (TableFilter each = first; each != null; each = each.getJoin()) {
            if (each.isJoinOuter()) {
                outer.add(each);
                chain.add(each);
            } else {
                addInner(each, chain);
            }
        }
    }

    private void addInner(TableFilter filter, List<TableFilter> chain) {
        conditions.addAll(Conjunct.of(planner.running, filter.getJoinCondition()));
        if (filter.getNestedJoin() == null) {
            chain.add(filter);
        } else {
            parentheses.add(filter);
            addChain(filter.getNestedJoin(), chain);
        }
    }

    /** An outer join whose row of NULLs cannot meet a condition is an inner join, and its table may come first. */
    private boolean turnOuterJoinIntoInner() {
        for (int i = 0; i < members.size(); i++) {
            TableFilter member = members.get(i);
            List<TableFilter> tables = tablesOf(member);
            if (outer.contains(member) && conditions.stream().anyMatch(each -> each.rejectsNullRow(tables::contains))) {
                outer.remove(member);
                members.remove(i);
                addInner(member, members.subList(0, i));
                return true;
            }
        }
        return false;
    }

    private static List<TableFilter> tablesOf(TableFilter member) {
        List<TableFilter> tables = new ArrayList<>(List.of(member));
        if (member.getNestedJoin() != null) {
            member.getNestedJoin().visit(tables::add);
        }
        return tables;
    }

    private void addInput(TableFilter member) {
        JoinInput input = new JoinInput(planner, this, member, 1L << inputs.size(), outer.contains(member));
        inputs.add(input);
        for (TableFilter each : tablesOf(member)) {
            inputOf.put(each, input);
            PartFacts facts = new PartFacts(planner.running, each.getTable(), each.getIndex());
            // Another plan of a view would have a recursion that H2 parses only while it runs.
            isPlannable &= !facts.isVolatile
                    && facts.columns.isEmpty()
                    && (facts.recursions.isEmpty() || each.getIndex() instanceof RecursiveIndex);
        }
    }

    private void addConditions(JoinInput input) {
        if (!input.isOuter) {
            input.addAll(conditions.stream()
                    .filter(each -> (inputsOf(each) & input.bit) != 0)
                    .toList());
            return;
        }
        List<Conjunct> all = new ArrayList<>();
        for (TableFilter table : tablesOf(input.filter)) {
            for (Conjunct each : Conjunct.of(planner.running, table.getJoinCondition())) {
                isPlannable &= !preventsPlanning(each);
                input.needs |= inputsOf(each) & ~input.bit;
                all.add(each);
            }
        }
        input.addAll(all);
    }

    /** From {@code a = b} and {@code b = c} follows {@code a = c}, so a join can go from the first table to the third. */
    private void addEqualColumns() {
        List<List<Expression>> groups = new ArrayList<>();
        List<Equality> written = conditions.stream()
                .map(Conjunct::equality)
                .filter(each -> each != null && !each.matchesNull())
                .filter(each -> isPlain(each.left()) && isPlain(each.right()) && haveOneOrder(each))
                .toList();
        for (Equality each : written) {
            List<Expression> left = groupOf(each.left(), groups);
            List<Expression> right = groupOf(each.right(), groups);
            if (left != right) {
                left.addAll(right);
                groups.removeIf(group -> group == right);
            }
        }
        for (List<Expression> group : groups) {
            // A large group gets only the pairs with its first members.
            for (int i = 0; i < Math.min(group.size(), MAX_EQUAL_COLUMNS); i++) {
                for (Expression other : group.subList(i + 1, group.size())) {
                    addEquality(group.get(i), other, written);
                }
            }
        }
    }

    private void addEquality(Expression one, Expression other, List<Equality> written) {
        boolean isWritten = written.stream()
                .anyMatch(each -> (isSame(each.left(), one) && isSame(each.right(), other))
                        || (isSame(each.left(), other) && isSame(each.right(), one)));
        if (!isWritten && inputOf(one) != inputOf(other)) {
            conditions.add(Conjunct.implied(planner.running, new Comparison(Comparison.EQUAL, one, other, false)));
        }
    }

    private static boolean isPlain(Expression value) {
        return value instanceof ExpressionColumn || value.isConstant() || value instanceof Parameter;
    }

    /** Equality between different types is not transitive. */
    private static boolean haveOneOrder(Equality equality) {
        int left = equality.left().getType().getValueType();
        int right = equality.right().getType().getValueType();
        return equality.right() instanceof Parameter
                ? KeyCodec.isWhole(left) || left == Value.VARCHAR || left == Value.UUID
                : (KeyCodec.isWhole(left) && KeyCodec.isWhole(right))
                        || (left == right && (left == Value.VARCHAR || left == Value.UUID || left == Value.DATE));
    }

    private static boolean isSame(Expression one, Expression other) {
        return one == other || Conjunct.isSameColumn(one, other);
    }

    private static List<Expression> groupOf(Expression value, List<List<Expression>> groups) {
        for (List<Expression> group : groups) {
            // Two texts may both equal a parameter that is a number.
            if (group.stream().anyMatch(each -> Conjunct.isSameColumn(each, value))) {
                return group;
            }
        }
        groups.add(new ArrayList<>(List.of(value)));
        return groups.get(groups.size() - 1);
    }

    private @Nullable JoinInput inputOf(Expression value) {
        return value instanceof ExpressionColumn column ? inputOf.get(column.getTableFilter()) : null;
    }

    long inputsOf(Conjunct condition) {
        return named.computeIfAbsent(
                condition,
                each -> each.facts().columns.stream()
                        .map(this::inputOf)
                        .mapToLong(input -> input == null ? 0 : input.bit)
                        .reduce(0, (a, b) -> a | b));
    }

    /** The number of values of a column of a table, or 0 if it is unknown. */
    double distinct(Expression value) {
        JoinInput input = inputOf(value);
        return input != null && input.filter.getTable() instanceof SampledTable
                ? input.estimates.distinct(List.of(((ExpressionColumn) value).getColumn()))
                : 0;
    }

    /** The columns of an index that a SELECT DISTINCT names, if its search can pass over entries that are equal in them. Otherwise none. */
    List<Column> distinctColumns(TableFilter filter, Index index) {
        boolean jumps = inputs.size() == 1
                && covers(filter, index)
                && H2Queries.isDistinct(filter.getSelect())
                && !filter.getSelect().isGroupQuery();
        List<Column> used = jumps ? usedColumns.get(filter.getTable()) : null;
        if (used == null || used.stream().anyMatch(each -> index.getColumnIndex(each) < 0)) {
            return List.of();
        }
        return Arrays.asList(index.getColumns())
                .subList(0, used.stream().mapToInt(index::getColumnIndex).max().orElse(-1) + 1);
    }

    /** Whether the entries of an index have all columns that the query names. */
    boolean covers(TableFilter filter, Index index) {
        if (filter.getSelect() == null || !TableEstimates.hasEntries(index)) {
            return false;
        }
        List<Column> used = usedColumns.get(filter.getTable());
        int main = filter.getTable().getMainIndexColumn();
        return used == null
                || used.stream().allMatch(each -> each.getColumnId() == main || index.getColumnIndex(each) >= 0);
    }
}
