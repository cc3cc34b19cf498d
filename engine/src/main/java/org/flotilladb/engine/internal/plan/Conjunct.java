package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.ExpressionList;
import org.h2.expression.condition.BetweenPredicate;
import org.h2.expression.condition.CompareLike;
import org.h2.expression.condition.Comparison;
import org.h2.expression.condition.ConditionAndOr;
import org.h2.expression.condition.ConditionAndOrN;
import org.h2.expression.condition.ConditionInConstantSet;
import org.h2.expression.condition.ConditionInList;
import org.h2.expression.condition.ConditionLocalAndGlobal;
import org.h2.expression.condition.NullPredicate;
import org.h2.expression.function.StringFunction1;
import org.h2.table.TableFilter;
import org.h2.util.HasSQL;
import org.jspecify.annotations.Nullable;

/**
 * One of the conditions that a WHERE or ON joins with AND.
 *
 * @param isImplied whether it is not written there, but follows from the others
 */
record Conjunct(Expression expression, PartFacts facts, boolean isImplied) {
    private static final int MAX_BRANCHES = 64;

    /** The two sides of {@code =} or IS NOT DISTINCT FROM. */
    record Equality(Expression left, Expression right, boolean matchesNull) {
        /** Null if a hash table cannot have such keys. */
        @Nullable
        ValueHash hash(SessionLocal session) {
            return ValueHash.of(
                    left.getType(), right.getType(), session.getDatabase().getCompareMode());
        }
    }

    /** Splits a condition, and adds what each OR and each equality of rows implies. */
    static List<Conjunct> of(RunningCommand running, @Nullable Expression condition) {
        List<Conjunct> all = new ArrayList<>();
        for (Expression each : operands(condition, true)) {
            Conjunct written = new Conjunct(each, new PartFacts(running, each), false);
            all.add(written);
            if (!written.facts.isVolatile) {
                impliedByOr(running, each).forEach(implied -> all.add(implied(running, implied)));
                written.equalFields().forEach(implied -> all.add(implied(running, implied)));
            }
        }
        return all;
    }

    static int count(@Nullable Expression condition) {
        return operands(condition, true).size();
    }

    static Conjunct implied(RunningCommand running, Expression expression) {
        return new Conjunct(expression, new PartFacts(running, expression), true);
    }

    private static List<Expression> operands(@Nullable Expression condition, boolean isAnd) {
        List<Expression> operands = new ArrayList<>();
        if (condition != null) {
            addOperands(EarlyCondition.written(condition), isAnd, operands);
        }
        return operands;
    }

    private static void addOperands(Expression condition, boolean isAnd, List<Expression> operands) {
        Expression plain = condition.getNonAliasExpression();
        boolean splits = plain instanceof ConditionAndOr || plain instanceof ConditionAndOrN
                ? H2Expressions.isAnd(plain) == isAnd
                : isAnd && plain instanceof ConditionLocalAndGlobal;
        if (!splits) {
            operands.add(condition);
        }
        for (int i = 0; splits && i < plain.getSubexpressionCount(); i++) {
            addOperands(plain.getSubexpression(i), isAnd, operands);
        }
    }

    /** Joins at least one condition with AND or OR. */
    static Expression joined(List<Expression> operands, int andOr) {
        return switch (operands.size()) {
            case 1 -> operands.get(0);
            case 2 -> new ConditionAndOr(andOr, operands.get(0), operands.get(1));
            default -> new ConditionAndOrN(andOr, new ArrayList<>(operands));
        };
    }

    /** Returns the conditions of each branch if this is an OR with at most so many, and otherwise none. */
    List<List<Conjunct>> branches(RunningCommand running, int maxBranches) {
        return branches(running, expression, maxBranches);
    }

    private static List<List<Conjunct>> branches(RunningCommand running, Expression condition, int maxBranches) {
        List<Expression> alternatives = operands(condition, false).stream()
                .flatMap(Conjunct::equalities)
                .toList();
        List<List<Conjunct>> branches = new ArrayList<>();
        for (int i = 0; alternatives.size() > 1 && alternatives.size() <= maxBranches && i < alternatives.size(); i++) {
            branches.add(operands(alternatives.get(i), true).stream()
                    .map(each -> implied(running, each))
                    .collect(Collectors.toCollection(ArrayList::new)));
        }
        return branches;
    }

    /** H2 turns {@code a = x OR b = x} into {@code x IN (a, b)}. */
    private static Stream<Expression> equalities(Expression branch) {
        if (!(branch instanceof ConditionInList) || H2Expressions.isNegated(branch)) {
            return Stream.of(branch);
        }
        List<Expression> values = H2Expressions.operands(branch).subList(1, branch.getSubexpressionCount());
        return values.stream().anyMatch(ExpressionColumn.class::isInstance)
                ? values.stream().map(each -> new Comparison(Comparison.EQUAL, each, branch.getSubexpression(0), false))
                : Stream.of(branch);
    }

    /** Returns the conditions that all branches share, and for each table an OR of what the branches say about it alone. */
    private static List<Expression> impliedByOr(RunningCommand running, Expression condition) {
        List<List<Conjunct>> branches = branches(running, condition, MAX_BRANCHES);
        if (branches.isEmpty()) {
            return List.of();
        }
        branches.forEach(branch -> branch.removeIf(each -> each.facts.hasQuery));
        List<Expression> implied = new ArrayList<>();
        for (Conjunct first : List.copyOf(branches.get(0))) {
            if (branches.stream().allMatch(branch -> branch.stream().anyMatch(first::isSameAs))) {
                implied.add(first.expression);
                branches.forEach(branch -> branch.removeIf(first::isSameAs));
            }
        }
        List<TableFilter> named = branches.stream()
                .flatMap(List::stream)
                .flatMap(each -> each.facts.columns.stream())
                .map(ExpressionColumn::getTableFilter)
                .distinct()
                .toList();
        for (TableFilter filter : named.size() > 1 ? named : List.<TableFilter>of()) {
            List<List<Expression>> own = branches.stream()
                    .map(branch -> branch.stream()
                            .filter(each -> each.isAbout(filter))
                            .map(Conjunct::expression)
                            .toList())
                    .toList();
            if (own.stream().noneMatch(List::isEmpty)) {
                implied.add(joined(
                        own.stream()
                                .map(each -> joined(each, ConditionAndOr.AND))
                                .toList(),
                        ConditionAndOr.OR));
            }
        }
        return implied;
    }

    /** Hibernate compares composite keys as rows. */
    private List<Expression> equalFields() {
        Equality rows = facts.hasQuery ? null : equality();
        List<Expression> fields = new ArrayList<>();
        if (rows != null
                && rows.left instanceof ExpressionList left
                && !left.isArray()
                && rows.right instanceof ExpressionList right
                && !right.isArray()) {
            for (int i = 0; i < Math.min(left.getSubexpressionCount(), right.getSubexpressionCount()); i++) {
                fields.add(new Comparison(
                        H2Expressions.compareType(expression),
                        left.getSubexpression(i),
                        right.getSubexpression(i),
                        false));
            }
        }
        return fields;
    }

    /** Whether it names columns of this table, and of no other. */
    boolean isAbout(TableFilter filter) {
        return !facts.columns.isEmpty() && facts.namesOnly(each -> each == filter);
    }

    private boolean isSameAs(Conjunct other) {
        Equality own = equality();
        Equality others = other.equality();
        if (own != null
                && others != null
                && own.matchesNull == others.matchesNull
                && isSameColumn(own.left, others.right)
                && isSameColumn(own.right, others.left)) {
            return true;
        }
        // H2 compares expressions by their canonical text, too.
        boolean isSame = expression.getClass() == other.expression.getClass()
                && facts.columns.size() == other.facts.columns.size();
        for (int i = 0; isSame && i < facts.columns.size(); i++) {
            isSame = isSameColumn(facts.columns.get(i), other.facts.columns.get(i));
        }
        return isSame
                && expression
                        .getSQL(HasSQL.DEFAULT_SQL_FLAGS)
                        .equals(other.expression.getSQL(HasSQL.DEFAULT_SQL_FLAGS));
    }

    /** The conditions of a branch that can be checked before a table is searched, such as {@code ? IS NULL}. */
    static List<Expression> guards(List<Conjunct> branch, TableFilter filter) {
        return branch.stream()
                .filter(each -> !each.facts.names(filter) && !each.facts.hasQuery && !each.facts.callsJava)
                .map(Conjunct::expression)
                .toList();
    }

    static boolean isColumnOf(Expression value, TableFilter filter) {
        return value instanceof ExpressionColumn column && column.getTableFilter() == filter;
    }

    static boolean isSameColumn(Expression one, Expression other) {
        return one instanceof ExpressionColumn first
                && other instanceof ExpressionColumn second
                && first.getTableFilter() == second.getTableFilter()
                && first.getColumn() == second.getColumn();
    }

    @Nullable
    Equality equality() {
        int type = expression instanceof Comparison ? H2Expressions.compareType(expression) : -1;
        return type == Comparison.EQUAL || type == Comparison.EQUAL_NULL_SAFE
                ? new Equality(
                        expression.getSubexpression(0),
                        expression.getSubexpression(1),
                        type == Comparison.EQUAL_NULL_SAFE)
                : null;
    }

    /** Returns the equality with the side that is computed from one table on the left, if the other side does not name that table. */
    @Nullable
    Equality keyOf(RunningCommand running, TableFilter filter) {
        Equality written = facts.isVolatile || facts.hasQuery ? null : equality();
        if (written == null || written.left instanceof ExpressionList || !facts.names(filter)) {
            return null;
        }
        PartFacts left = new PartFacts(running, written.left);
        PartFacts right = new PartFacts(running, written.right);
        if (!right.names(filter) && left.namesOnly(each -> each == filter)) {
            return written;
        }
        return !left.names(filter) && right.namesOnly(each -> each == filter)
                ? new Equality(written.right, written.left, written.matchesNull)
                : null;
    }

    /** Whether the condition cannot be true while all columns of these tables are NULL. */
    boolean rejectsNullRow(Predicate<TableFilter> filters) {
        Expression plain = expression.getNonAliasExpression();
        int operands = 0;
        if (plain instanceof Comparison) {
            int type = H2Expressions.compareType(plain);
            operands = type == Comparison.EQUAL_NULL_SAFE || type == Comparison.NOT_EQUAL_NULL_SAFE ? 0 : 2;
        } else if (plain instanceof CompareLike
                || plain instanceof BetweenPredicate
                || plain instanceof ConditionInList
                || plain instanceof ConditionInConstantSet
                || (plain instanceof NullPredicate && H2Expressions.isNegated(plain))) {
            operands = 1;
        }
        for (int i = 0; i < operands; i++) {
            if (isNullWith(plain.getSubexpression(i), filters)) {
                return true;
            }
        }
        return false;
    }

    /** Applications compare {@code LOWER(name)} as often as the column itself. */
    private static boolean isNullWith(Expression value, Predicate<TableFilter> filters) {
        return value instanceof ExpressionColumn column
                ? filters.test(column.getTableFilter())
                : value instanceof StringFunction1 function
                        && List.of("LOWER", "UPPER").contains(function.getName())
                        && isNullWith(function.getSubexpression(0), filters);
    }
}
