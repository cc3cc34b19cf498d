package org.flotilladb.engine.internal.h2;

import java.lang.reflect.Method;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.h2.command.query.Query;
import org.h2.command.query.Select;
import org.h2.engine.SessionLocal;
import org.h2.expression.BinaryOperation;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionList;
import org.h2.expression.Subquery;
import org.h2.expression.aggregate.Aggregate;
import org.h2.expression.analysis.DataAnalysisOperation;
import org.h2.expression.condition.CompareLike;
import org.h2.expression.condition.Comparison;
import org.h2.expression.condition.ConditionAndOr;
import org.h2.expression.condition.ConditionAndOrN;
import org.h2.expression.condition.ConditionInQuery;
import org.h2.expression.condition.ExistsPredicate;
import org.h2.expression.function.DateTimeFunction;
import org.h2.expression.function.JavaFunction;
import org.h2.result.ResultInterface;
import org.h2.schema.FunctionAlias;
import org.h2.schema.Sequence;
import org.h2.table.Column;
import org.h2.table.ColumnTemplate;
import org.h2.util.StringUtils;
import org.h2.value.Value;

/** The private parts of H2's expressions. Stateless. */
public final class H2Expressions {
    private H2Expressions() {}

    /** Replaces parts of the default and ON UPDATE expressions of a column and of its domains. See {@link CommandTree#replace}. */
    public static void replaceInDefaults(
            Column column, Predicate<Object> owners, UnaryOperator<Expression> replacement) {
        for (ColumnTemplate template = column; template != null; template = template.getDomain()) {
            for (H2Fields field : List.of(H2Fields.DEFAULT_EXPRESSION, H2Fields.ON_UPDATE_EXPRESSION)) {
                if (field.get(template) instanceof Expression stored && !stored.isConstant()) {
                    CommandTree.replace(stored, owners, replacement);
                    Expression next = replacement.apply(stored);
                    if (next != stored) {
                        field.set(template, next);
                    }
                }
            }
        }
    }

    public static boolean isNegated(Expression predicate) {
        return H2Fields.IS_NEGATED.isSet(predicate);
    }

    /** A constant of {@link Comparison}. */
    public static int compareType(Expression comparison) {
        return (Integer) H2Fields.COMPARE_TYPE.get(comparison);
    }

    public static BinaryOperation.OpType arithmeticType(Expression operation) {
        return (BinaryOperation.OpType) H2Fields.ARITHMETIC_TYPE.get(operation);
    }

    public static boolean isSymmetric(Expression between) {
        return H2Fields.BETWEEN_SYMMETRIC.isSet(between);
    }

    /** Null for IS UNKNOWN. */
    public static Boolean testedBoolean(Expression booleanTest) {
        return (Boolean) H2Fields.TESTED_BOOLEAN.get(booleanTest);
    }

    public static CompareLike.LikeType likeType(Expression like) {
        return (CompareLike.LikeType) H2Fields.LIKE_TYPE.get(like);
    }

    public static boolean ignoresCase(Expression like) {
        return H2Fields.IGNORES_CASE.isSet(like);
    }

    /** May be null. */
    public static String defaultEscape(Expression like) {
        return (String) H2Fields.DEFAULT_ESCAPE.get(like);
    }

    public static Query subquery(Object predicate) {
        return (Query) H2Fields.SUBQUERY.get(predicate);
    }

    /** H2 runs a table function that returns its own kind of result without a copy on the heap, but its parser accepts only a ResultSet. */
    public static void acceptResults(FunctionAlias function) {
        for (FunctionAlias.JavaMethod each : function.getJavaMethods()) {
            if (((Method) H2Fields.JAVA_METHOD.get(each)).getReturnType() == ResultInterface.class) {
                H2Fields.RETURNED_TYPE.set(each, null);
            }
        }
    }

    /** Whether the condition is IN, NOT IN or = ANY, with a left side of its own. */
    public static boolean testsEquality(ConditionInQuery in) {
        return compareType(in) == Comparison.EQUAL
                && !H2Fields.IN_COMPARES_ALL.isSet(in)
                && !in.isWhenConditionOperand();
    }

    /** The same, and without NOT. */
    public static boolean isPlainIn(ConditionInQuery in) {
        return testsEquality(in) && !isNegated(in);
    }

    public static List<Expression> operands(Expression expression) {
        return IntStream.range(0, expression.getSubexpressionCount())
                .mapToObj(expression::getSubexpression)
                .toList();
    }

    /** The fields of a row, or else the expression itself. */
    public static List<Expression> fieldsOf(Expression value) {
        return value instanceof ExpressionList row && !row.isArray() ? operands(row) : List.of(value);
    }

    public static Expression leftOf(Expression in) {
        return (Expression) H2Fields.IN_LEFT.get(QuantifiedComparison.written(in));
    }

    /** The conditions that a parsed one joins with AND. */
    public static List<Expression> conjuncts(Expression condition) {
        boolean splits =
                (condition instanceof ConditionAndOr || condition instanceof ConditionAndOrN) && isAnd(condition);
        return splits
                ? operands(condition).stream()
                        .flatMap(each -> conjuncts(each).stream())
                        .toList()
                : List.of(condition);
    }

    public static FunctionAlias functionOf(Expression javaFunction) {
        return (FunctionAlias) H2Fields.FUNCTION_ALIAS.get(javaFunction);
    }

    /** The name of the function in the schema FLOTILLA that a part calls, in upper case. Otherwise empty. */
    public static String ownFunctionName(Object part) {
        FunctionAlias function = part instanceof JavaFunction call ? functionOf(call) : null;
        return function != null
                        && function.getSchema().getName().equals(FunctionPath.schemaName(function.getDatabase()))
                ? StringUtils.toUpperEnglish(function.getName())
                : "";
    }

    /** Whether it calls one of Flotilla's functions that depend only on their arguments, as most of H2's do. */
    public static boolean isOwnPureCall(Object part) {
        return !ownFunctionName(part).isEmpty() && functionOf((Expression) part).isDeterministic();
    }

    public static int timeField(DateTimeFunction function) {
        return (int) H2Fields.TIME_FIELD.get(function);
    }

    public static Sequence sequence(Expression sequenceValue) {
        return (Sequence) H2Fields.SEQUENCE.get(sequenceValue);
    }

    public static boolean isDistinct(Aggregate aggregate) {
        return H2Fields.IS_DISTINCT.isSet(aggregate);
    }

    public static boolean isAnd(Expression andOr) {
        return H2Fields.AND_OR_TYPE.get(andOr).equals(ConditionAndOr.AND);
    }

    /** Adds one value to H2's state of an aggregate function. */
    public static void addToAggregate(Object state, SessionLocal session, Value value) {
        H2Methods.ADD_TO_AGGREGATE.call(state, session, value);
    }

    /** Adds rows to H2's state of COUNT or AVG. */
    public static void addToCount(Object state, long rows) {
        H2Fields.COUNT.set(state, (Long) H2Fields.COUNT.get(state) + rows);
    }

    /** Returns the query of a scalar subquery, of EXISTS or of IN, and null for other parts of a plan. */
    public static Query subqueryOf(Object replaced) {
        Object part = QuantifiedComparison.written(replaced);
        if (part instanceof Subquery scalar) {
            return scalar.getQuery();
        }
        return part instanceof ExistsPredicate || part instanceof ConditionInQuery ? subquery(part) : null;
    }

    public static Select queryOf(DataAnalysisOperation aggregate) {
        return (Select) H2Fields.QUERY_OF_AGGREGATE.get(aggregate);
    }
}
