package org.flotilladb.engine.internal.h2;

import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.h2.command.query.Query;
import org.h2.command.query.Select;
import org.h2.command.query.SelectUnion;
import org.h2.command.query.TableValueConstructor;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.ExpressionList;
import org.h2.expression.ValueExpression;
import org.h2.expression.condition.Comparison;
import org.h2.expression.condition.ConditionInArray;
import org.h2.expression.condition.ConditionInConstantSet;
import org.h2.expression.condition.ConditionInList;
import org.h2.expression.condition.ConditionInQuery;
import org.h2.expression.function.CastSpecification;
import org.h2.result.ResultInterface;
import org.h2.table.TableFilter;
import org.h2.value.DataType;
import org.h2.value.ExtTypeInfoRow;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueBoolean;
import org.h2.value.ValueNull;
import org.h2.value.ValueRow;

/**
 * Takes the place of an IN, ANY or ALL that H2 may answer wrongly. H2 finds a comparison of rows or arrays unknown as soon as it sees a NULL,
 * although {@code (1, 1) = (9, NULL)} is false. It searches an index where that misses rows: see {@link #mustNotSearch}. And it looks for a value in the sorted rows of a subquery, although a number may be anywhere among texts. Safe for as many threads as the original.
 */
public final class QuantifiedComparison extends ReplacedExpression {
    private final boolean comparesRows;
    private final boolean hasOtherOrder;

    QuantifiedComparison(Expression original) {
        super(original);
        comparesRows = comparesRows(original);
        hasOtherOrder = hasOtherOrder(original);
    }

    static boolean replaces(Object part) {
        return mustNotSearch(part) || comparesRows(part) || hasOtherOrder(part);
    }

    private static boolean hasOtherOrder(Object part) {
        return part instanceof ConditionInQuery in
                && !findsInRows(in, H2Expressions.leftOf(in).getType());
    }

    /** Whether the order of the subquery's rows is that in which they compare with a value of this type. */
    private static boolean findsInRows(ConditionInQuery in, TypeInfo left) {
        List<Expression> selected = H2Expressions.subquery(in).getExpressions();
        List<TypeInfo> fields = left != null && left.getExtTypeInfo() instanceof ExtTypeInfoRow row
                ? row.getFields().stream().map(Map.Entry::getValue).toList()
                : Collections.singletonList(left);
        return IntStream.range(0, selected == null ? 0 : Math.min(fields.size(), selected.size()))
                .allMatch(i -> keepsOrder(selected.get(i).getType(), fields.get(i)));
    }

    /** A parameter has no type yet, and neither has an expression that H2 plans only when it runs. */
    private static boolean keepsOrder(TypeInfo column, TypeInfo value) {
        return column != null
                && (!DataType.isCharacterStringType(column.getValueType())
                        || (value != null
                                && value.getValueType() != Value.UNKNOWN
                                && SearchValues.keepsOrder(column, value)));
    }

    /** Lets a plain subquery convert its texts for the comparison, so that each value on the left need not be compared with all its rows. */
    static void convertTexts(SessionLocal session, ConditionInQuery in) {
        TypeInfo left = H2Expressions.leftOf(in).getType();
        int type = left == null ? Value.UNKNOWN : left.getValueType();
        if ((DataType.isNumericType(type) || type == Value.UUID)
                && H2Expressions.subquery(in) instanceof Select select
                && select.getTopTableFilter() != null
                && select.getExpressions().size() == 1
                && DataType.isCharacterStringType(
                        select.getExpressions().getFirst().getType().getValueType())
                && !(select.isGroupQuery()
                        || select.isWindowQuery()
                        || select.hasOrder()
                        || ViewPlans.selectsByPlace(select))) {
            Expression text = select.getExpressions().getFirst();
            Expression cast = new CastSpecification(
                            text, type == Value.UUID ? TypeInfo.TYPE_UUID : TypeInfo.TYPE_DECFLOAT)
                    .optimize(session);
            H2Fields.JUMPS.set(select, false);
            CommandTree.replaceOwn(select, each -> each == text ? cast : each);
        }
    }

    /** Returns the predicate of H2 if the part stands for one, and otherwise the part. */
    public static Object written(Object part) {
        return part instanceof QuantifiedComparison replaced ? replaced.original : part;
    }

    /** Whether H2 would search an index for the values of the predicate's query, although other rows may meet it. */
    static boolean mustNotSearch(Object part) {
        return part instanceof ConditionInQuery in
                && H2Expressions.compareType(in) == Comparison.EQUAL
                && (H2Fields.IN_COMPARES_ALL.isSet(in) || hasColumnInValues(H2Expressions.subquery(in)));
    }

    /** H2 takes the rows of VALUES for constants, and would compute them before it has read their tables. */
    private static boolean hasColumnInValues(Query query) {
        return switch (query) {
            case SelectUnion union -> hasColumnInValues(union.getLeft()) || hasColumnInValues(union.getRight());
            case TableValueConstructor values ->
                CommandTree.any(
                        values, part -> part instanceof ExpressionColumn column && column.getTableFilter() != null);
            default -> false;
        };
    }

    private static boolean comparesRows(Object part) {
        if (!isList(part) && !(part instanceof ConditionInQuery || part instanceof ConditionInArray)) {
            return false;
        }
        // An expression has no type before H2 has planned it.
        Expression left = H2Expressions.leftOf((Expression) part);
        int type = left.getType() == null ? Value.UNKNOWN : left.getType().getValueType();
        return left instanceof ExpressionList || type == Value.ROW || type == Value.ARRAY;
    }

    private static boolean isList(Object part) {
        return part instanceof ConditionInList || part instanceof ConditionInConstantSet;
    }

    /** SET plans its expression only when it runs. */
    @Override
    public Expression optimize(SessionLocal session) {
        Expression optimized = original.optimize(session);
        return optimized == original ? this : optimized;
    }

    /** Apart from the order of a subquery, H2 is right whenever it finds the predicate true or false, and may know that without reading each candidate. */
    @Override
    public Value getValue(SessionLocal session) {
        if (hasOtherOrder) {
            Value left = H2Expressions.leftOf(original).getValue(session);
            if (!findsInRows((ConditionInQuery) original, left.getType())) {
                return compareEach(session, left);
            }
        }
        Value value = original.getValue(session);
        return comparesRows && value == ValueNull.INSTANCE
                ? compareEach(session, H2Expressions.leftOf(original).getValue(session))
                : value;
    }

    @Override
    public boolean getWhenValue(SessionLocal session, Value left) {
        return isWhenConditionOperand() ? compareEach(session, left).isTrue() : super.getWhenValue(session, left);
    }

    private Value compareEach(SessionLocal session, Value left) {
        int type = isList(original) ? Comparison.EQUAL : H2Expressions.compareType(original);
        boolean needsAll = !isList(original) && H2Fields.IN_COMPARES_ALL.isSet(original);
        boolean isNegated = !(original instanceof ConditionInArray) && H2Expressions.isNegated(original);
        boolean isUnknown = false;
        for (Iterator<Value> each = candidates(session, left).iterator(); each.hasNext(); ) {
            Value met = new Comparison(type, ValueExpression.get(left), ValueExpression.get(each.next()), false)
                    .getValue(session);
            if (met == ValueNull.INSTANCE) {
                isUnknown = true;
            } else if (met.isTrue() != needsAll) {
                return ValueBoolean.get(met.isTrue() != isNegated);
            }
        }
        return isUnknown ? ValueNull.INSTANCE : ValueBoolean.get(needsAll != isNegated);
    }

    private Stream<Value> candidates(SessionLocal session, Value left) {
        if (isList(original)) {
            return IntStream.range(1, getSubexpressionCount())
                    .mapToObj(i -> getSubexpression(i).getValue(session));
        } else if (original instanceof ConditionInArray) {
            Value array = ((Expression) H2Fields.IN_ARRAY.get(original)).getValue(session);
            return array == ValueNull.INSTANCE
                    ? Stream.of(array)
                    : Stream.of(array.convertToAnyArray(session).getList());
        }
        Query query = H2Expressions.subquery(original);
        query.setSession(session);
        ResultInterface rows = query.query(0);
        int width = query.getColumnCount();
        return Stream.iterate(rows, ResultInterface::next, same -> same)
                .map(ResultInterface::currentRow)
                .map(row -> width == 1 && (!(left instanceof ValueRow) || row[0] instanceof ValueRow)
                        ? row[0]
                        : ValueRow.get(Arrays.copyOf(row, width)));
    }

    @Override
    public void createIndexConditions(SessionLocal session, TableFilter filter) {
        if (!mustNotSearch(original)) {
            super.createIndexConditions(session, filter);
        }
    }
}
