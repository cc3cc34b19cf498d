package org.flotilladb.engine.internal.pushdown;

import static org.flotilladb.engine.internal.pushdown.RowExpression.condition;
import static org.flotilladb.engine.internal.pushdown.UnsupportedProgramException.require;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.flotilladb.engine.internal.pushdown.RowExpression.Operator;
import org.h2.engine.SessionLocal;
import org.h2.expression.BinaryOperation;
import org.h2.expression.ConcatenationOperation;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.Parameter;
import org.h2.expression.ValueExpression;
import org.h2.expression.condition.BetweenPredicate;
import org.h2.expression.condition.BooleanTest;
import org.h2.expression.condition.CompareLike;
import org.h2.expression.condition.Comparison;
import org.h2.expression.condition.ConditionAndOr;
import org.h2.expression.condition.ConditionAndOrN;
import org.h2.expression.condition.ConditionInConstantSet;
import org.h2.expression.condition.ConditionInList;
import org.h2.expression.condition.ConditionLocalAndGlobal;
import org.h2.expression.condition.ConditionNot;
import org.h2.expression.condition.NullPredicate;
import org.h2.expression.function.ConcatFunction;
import org.h2.expression.function.CurrentDateTimeValueFunction;
import org.h2.table.Column;
import org.h2.table.TableFilter;
import org.h2.value.CompareMode;
import org.h2.value.DataType;
import org.h2.value.Value;
import org.h2.value.ValueBoolean;
import org.h2.value.ValueNull;
import org.h2.value.ValueVarchar;

/** Translates expressions of H2 over the columns of one table. Parameters become constants, so the result is for one execution. */
final class ExpressionCompiler {
    private final SessionLocal session;
    private final TableFilter filter;
    private final boolean hasCollation;
    private boolean allowsMoments;

    ExpressionCompiler(SessionLocal session, TableFilter filter) {
        this.session = session;
        this.filter = filter;
        this.hasCollation =
                !CompareMode.OFF.equals(session.getDatabase().getCompareMode().getName());
    }

    /** Allows TIMESTAMP WITH TIME ZONE and the current time, as the queues of schedulers need them. Only Stores that know claims compare this type. */
    void allowMoments() {
        allowsMoments = true;
    }

    /** The position of a column in the rows of the table, or -1 for other expressions and for pseudo columns such as _ROWID_. */
    int storedColumn(Expression expression) {
        if (!(expression instanceof ExpressionColumn reference) || reference.getTableFilter() != filter) {
            return -1;
        }
        Column column = reference.getColumn();
        int id = column.getColumnId();
        Column[] columns = filter.getTable().getColumns();
        return id >= 0 && id < columns.length && columns[id] == column ? id : -1;
    }

    /** @throws UnsupportedProgramException if a program might compute another value than H2 */
    RowExpression compile(Expression expression) {
        return compile(expression, 1);
    }

    private RowExpression compile(Expression aliased, int depth) {
        require(depth <= RowExpression.MAX_DEPTH, "an expression that is too large");
        Expression expression = aliased.getNonAliasExpression();
        if (expression instanceof ExpressionColumn) {
            return column(expression);
        }
        if (expression instanceof ValueExpression
                || expression instanceof Parameter
                || (allowsMoments && expression instanceof CurrentDateTimeValueFunction)) {
            Value value = expression.getValue(session);
            require(isComparable(value.getValueType()), "a constant of an unsupported type");
            return RowExpression.constant(ProgramValues.limited(value));
        }
        if (expression instanceof CompareLike) {
            return like(expression, depth);
        }
        require(expression instanceof BinaryOperation || isKnownCondition(expression), "an unsupported expression");
        require(expression.getSubexpressionCount() < RowExpression.MAX_NODES, "an expression that is too large");
        List<RowExpression> operands = new ArrayList<>();
        for (int i = 0; i < expression.getSubexpressionCount(); i++) {
            operands.add(compile(expression.getSubexpression(i), depth + 1));
        }
        return expression instanceof BinaryOperation
                ? arithmetic(expression, operands)
                : predicate(expression, operands);
    }

    private RowExpression like(Expression like, int depth) {
        require(H2Expressions.likeType(like) != CompareLike.LikeType.REGEXP, "a regular expression");
        String escape =
                like.getSubexpressionCount() > 2 ? text(like.getSubexpression(2)) : H2Expressions.defaultEscape(like);
        String pattern = LikePattern.withStandardEscape(text(like.getSubexpression(1)), escape == null ? "" : escape);
        RowExpression matches = condition(
                H2Expressions.ignoresCase(like) ? Operator.ILIKE : Operator.LIKE,
                compile(like.getSubexpression(0), depth + 1),
                RowExpression.constant(ValueVarchar.get(pattern)));
        return notIf(H2Expressions.isNegated(like), matches);
    }

    /** Applications also write {@code '%' || ? || '%'}. */
    private String text(Expression expression) {
        require(isFixed(expression), "a pattern that depends on the row");
        Value value = expression.getValue(session);
        require(value.getValueType() == Value.VARCHAR, "a pattern that is no text");
        return value.getString();
    }

    private static boolean isFixed(Expression expression) {
        boolean isFixed = expression instanceof ConcatenationOperation || expression instanceof ConcatFunction;
        for (int i = 0; isFixed && i < expression.getSubexpressionCount(); i++) {
            isFixed = isFixed(expression.getSubexpression(i));
        }
        return isFixed || expression instanceof ValueExpression || expression instanceof Parameter;
    }

    static boolean isKnownCondition(Expression expression) {
        return expression instanceof Comparison
                || expression instanceof ConditionAndOr
                || expression instanceof ConditionAndOrN
                || expression instanceof ConditionLocalAndGlobal
                || expression instanceof ConditionNot
                || expression instanceof NullPredicate
                || expression instanceof BooleanTest
                || expression instanceof BetweenPredicate
                || expression instanceof ConditionInList
                || expression instanceof ConditionInConstantSet;
    }

    private boolean isComparable(int type) {
        return type == Value.TIMESTAMP_TZ
                ? allowsMoments
                : ProgramValues.isComparable(type) && !(type == Value.VARCHAR && hasCollation);
    }

    private RowExpression column(Expression expression) {
        int type = expression.getType().getValueType();
        // IS NULL looks into a ROW, and comparing the others may fail or run Java code.
        require(
                type != Value.ROW && type != Value.ARRAY && type != Value.JAVA_OBJECT && !DataType.isLargeObject(type),
                "a column of an unsupported type");
        return RowExpression.column(storedColumn(expression), isComparable(type) ? type : RowExpression.OPAQUE);
    }

    private static RowExpression arithmetic(Expression expression, List<RowExpression> operands) {
        Operator operator = switch (H2Expressions.arithmeticType(expression)) {
            case PLUS -> Operator.PLUS;
            case MINUS -> Operator.MINUS;
            case MULTIPLY -> Operator.MULTIPLY;
            case DIVIDE -> Operator.DIVIDE;
        };
        return RowExpression.of(operator, expression.getType().getValueType(), operands);
    }

    private static RowExpression predicate(Expression expression, List<RowExpression> operands) {
        RowExpression first = operands.get(0);
        if (expression instanceof Comparison) {
            return comparison(H2Expressions.compareType(expression), first, operands.get(1));
        }
        if (expression instanceof ConditionAndOr || expression instanceof ConditionAndOrN) {
            return RowExpression.of(
                    H2Expressions.isAnd(expression) ? Operator.AND : Operator.OR, Value.BOOLEAN, operands);
        }
        if (expression instanceof ConditionLocalAndGlobal) {
            // The WHERE of a view, and the conditions of a search.
            return expression.getSubexpressionCount() == 1
                    ? first
                    : RowExpression.of(Operator.AND, Value.BOOLEAN, operands);
        }
        if (expression instanceof ConditionNot) {
            return not(first);
        }
        if (expression instanceof NullPredicate) {
            return notIf(H2Expressions.isNegated(expression), condition(Operator.IS_NULL, first));
        }
        if (expression instanceof BooleanTest) {
            require(first.isCondition(), "a test of a value that is no condition");
            Boolean tested = H2Expressions.testedBoolean(expression);
            RowExpression value =
                    RowExpression.constant(tested == null ? ValueNull.INSTANCE : ValueBoolean.get(tested));
            return notIf(H2Expressions.isNegated(expression), condition(Operator.NOT_DISTINCT, first, value));
        }
        if (expression instanceof BetweenPredicate) {
            require(!H2Expressions.isSymmetric(expression), "BETWEEN SYMMETRIC");
            RowExpression outside = condition(
                    Operator.OR,
                    condition(Operator.LESS, first, operands.get(1)),
                    condition(Operator.LESS, operands.get(2), first));
            return notIf(!H2Expressions.isNegated(expression), outside);
        }
        return notIf(H2Expressions.isNegated(expression), RowExpression.of(Operator.IN, Value.BOOLEAN, operands));
    }

    private static RowExpression comparison(int type, RowExpression left, RowExpression right) {
        return switch (type) {
            case Comparison.EQUAL -> condition(Operator.EQUAL, left, right);
            case Comparison.NOT_EQUAL -> not(condition(Operator.EQUAL, left, right));
            case Comparison.SMALLER -> condition(Operator.LESS, left, right);
            case Comparison.BIGGER -> condition(Operator.LESS, right, left);
            case Comparison.SMALLER_EQUAL -> not(condition(Operator.LESS, right, left));
            case Comparison.BIGGER_EQUAL -> not(condition(Operator.LESS, left, right));
            case Comparison.EQUAL_NULL_SAFE -> condition(Operator.NOT_DISTINCT, left, right);
            case Comparison.NOT_EQUAL_NULL_SAFE -> not(condition(Operator.NOT_DISTINCT, left, right));
            default -> throw new UnsupportedProgramException("an unsupported comparison");
        };
    }

    private static RowExpression not(RowExpression operand) {
        return condition(Operator.NOT, operand);
    }

    private static RowExpression notIf(boolean negates, RowExpression operand) {
        return negates ? not(operand) : operand;
    }
}
