package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.internal.h2.KeyLookups;
import org.flotilladb.engine.internal.h2.ReplacedExpression;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.SearchValues;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.ExpressionList;
import org.h2.expression.condition.Comparison;
import org.h2.index.IndexCondition;
import org.h2.table.Column;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueNull;
import org.jspecify.annotations.Nullable;

/**
 * The value at which an index search for all branches of an OR can start or end. {@code a > ? OR (a = ? AND id > ?)} starts at the lower of
 * its two values for {@code a}, so a page that follows a key reads no earlier row. {@code ? IS NULL OR a > ?} has a start only in the
 * executions that close its first branch.
 */
final class OuterBound extends ReplacedExpression implements SearchValues.OptionalBound {
    private static final int MAX_BRANCHES = 16;

    /** @param bound null if the branch has none */
    private record Side(List<Expression> guards, @Nullable IndexCondition bound) {}

    private final List<Side> sides;
    private final TypeInfo type;
    private final boolean isStart;

    private OuterBound(List<Side> sides, TypeInfo type, boolean isStart) {
        super(new ExpressionList(
                sides.stream()
                        .flatMap(each ->
                                each.bound == null ? each.guards.stream() : Stream.of(each.bound.getExpression()))
                        .toArray(Expression[]::new),
                false));
        this.sides = sides;
        this.type = type;
        this.isStart = isStart;
    }

    /** Returns a bound for each column and end that the branches of the condition restrict. */
    static List<IndexCondition> of(RunningCommand running, Conjunct condition, JoinInput input) {
        List<List<Conjunct>> branches = condition.branches(running, MAX_BRANCHES);
        List<IndexCondition> bounds = new ArrayList<>();
        Set<Column> seen = new HashSet<>();
        for (ExpressionColumn named : branches.isEmpty() ? List.<ExpressionColumn>of() : condition.facts().columns) {
            Column column = named.getColumn();
            if (named.getTableFilter() == input.filter && column.getColumnId() >= 0 && seen.add(column)) {
                addBound(bounds, branches, input, named, true);
                addBound(bounds, branches, input, named, false);
            }
        }
        return bounds;
    }

    private static void addBound(
            List<IndexCondition> bounds,
            List<List<Conjunct>> branches,
            JoinInput input,
            ExpressionColumn column,
            boolean isStart) {
        List<Side> sides = branches.stream()
                .map(branch -> new Side(
                        Conjunct.guards(branch, input.filter),
                        branch.stream()
                                .flatMap(each -> input.boundsFrom(each).stream())
                                .filter(each -> (isStart ? each.isStart() : each.isEnd())
                                        && each.getCompareType() != Comparison.EQUAL_NULL_SAFE
                                        && each.getColumn() == column.getColumn())
                                .findFirst()
                                .orElse(null)))
                .toList();
        // Optional equalities are left to preselections, so that one plan serves each combination of them.
        boolean hasRange = sides.stream().anyMatch(each -> each.bound != null && !KeyLookups.isEquality(each.bound));
        if (sides.stream().allMatch(each -> each.bound != null || (hasRange && !each.guards.isEmpty()))) {
            bounds.add(IndexCondition.get(
                    isStart ? Comparison.BIGGER_EQUAL : Comparison.SMALLER_EQUAL,
                    column,
                    new OuterBound(sides, column.getType(), isStart)));
        }
    }

    boolean isOptional() {
        return sides.stream().anyMatch(each -> each.bound == null);
    }

    @Override
    public boolean applies(SessionLocal session) {
        return sides.stream()
                .allMatch(each -> each.bound == null
                        ? !each.guards.stream().allMatch(guard -> guard.getBooleanValue(session))
                        : isOrdered(each.bound.getCurrentValue(session).getType()));
    }

    /** A CHAR ignores trailing blanks, so it has no place among other texts. */
    private boolean isOrdered(TypeInfo value) {
        return value.getValueType() == Value.NULL
                || (SearchValues.keepsOrder(type, value)
                        && (type.getValueType() == Value.CHAR) == (value.getValueType() == Value.CHAR));
    }

    /** Has a meaning only if the bound {@link #applies}. */
    @Override
    public Value getValue(SessionLocal session) {
        Value bound = ValueNull.INSTANCE;
        for (Side each : sides) {
            Value value = each.bound == null ? ValueNull.INSTANCE : each.bound.getCurrentValue(session);
            if (value != ValueNull.INSTANCE) {
                value = value.convertTo(TypeInfo.getHigherType(type, value.getType()), session);
                bound = bound == ValueNull.INSTANCE || (session.compare(value, bound) < 0) == isStart ? value : bound;
            }
        }
        Shortcut.BOUND_OF_BRANCHES.count();
        return bound;
    }

    @Override
    public TypeInfo getType() {
        return type;
    }

    @Override
    public StringBuilder getUnenclosedSQL(StringBuilder builder, int flags) {
        List<Expression> values = sides.stream()
                .map(Side::bound)
                .filter(Objects::nonNull)
                .map(IndexCondition::getExpression)
                .toList();
        return writeExpressions(builder.append(isStart ? "LEAST(" : "GREATEST("), values, flags)
                .append(')');
    }
}
