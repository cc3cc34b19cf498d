package org.flotilladb.engine.internal.h2;

import java.util.ArrayList;
import java.util.List;
import org.h2.command.Prepared;
import org.h2.command.query.Select;
import org.h2.command.query.TableValueConstructor;
import org.h2.expression.Alias;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.ExpressionList;
import org.h2.expression.Parameter;
import org.h2.expression.SimpleCase;
import org.h2.expression.condition.Comparison;
import org.h2.expression.function.CastSpecification;
import org.h2.table.TableValueConstructorTable;
import org.h2.value.DataType;
import org.h2.value.TypeInfo;
import org.h2.value.Value;

/**
 * A place where a plan converts a parameter, because H2 has chosen a type without knowing the value. Comparisons, casts and the columns of
 * a change are no such places: they treat a parameter as they treat a literal.
 *
 * @param target the type of the expression around the parameter, or {@link #COLUMN}
 */
record ParameterUse(int index, int target) {
    /** The parameter is a column of an inner query, which H2 takes for a text, or an element of an array, which it rounds. */
    private static final int COLUMN = Value.UNKNOWN;

    /** The decimals of most applications then share one plan for each scale. */
    private static final int COLUMN_PRECISION = 38;

    static List<ParameterUse> of(Prepared statement) {
        List<ParameterUse> uses = new ArrayList<>();
        int count = statement.getParameters().size();
        CommandTree.visitOwnParts(statement, part -> {
            if (part instanceof Select select && !select.equals(statement)) {
                select.getExpressions().forEach(each -> add(uses, each.getNonAliasExpression(), COLUMN));
            } else if (part instanceof TableValueConstructor
                    || part instanceof TableValueConstructorTable
                    || (part instanceof ExpressionList list && list.isArray())) {
                CommandTree.replaceOwn(part, each -> add(uses, each, COLUMN));
            } else if (part instanceof SimpleCase.SimpleWhen) {
                CommandTree.replaceOwn(part, each -> add(uses, each, Value.SMALLINT));
            } else if (part instanceof Expression around && converts(around)) {
                CommandTree.replaceOwn(part, each -> add(uses, each, target(around.getType())));
            }
        });
        // The plan of a view has further parameters, for the conditions that enter it.
        return uses.stream().filter(use -> use.index < count).distinct().toList();
    }

    private static boolean converts(Expression around) {
        return !(around instanceof CastSpecification
                || around instanceof Alias
                || around instanceof ExpressionColumn
                || around instanceof ExpressionList
                || around.getClass().getPackageName().equals(Comparison.class.getPackageName()));
    }

    /** A part that H2 plans late has no type yet. The narrowest one lets no number pass. */
    private static int target(TypeInfo type) {

        return type == null || type.getValueType() <= Value.NULL ? Value.SMALLINT : type.getValueType();
    }

    private static Expression add(List<ParameterUse> uses, Expression part, int target) {
        if (part instanceof Parameter parameter) {
            uses.add(new ParameterUse(parameter.getIndex(), target));
        }
        return part;
    }

    /** The type that the plan must know for this value, or null if the plan treats it as it would treat its literal. */
    TypeInfo neededType(Value value) {
        int type = value.getValueType();
        if (type == Value.NULL || DataType.isCharacterStringType(type) || (target != COLUMN && keeps(value))) {
            return null;
        }
        return switch (type) {
            case Value.NUMERIC ->
                target == COLUMN && value.getType().getPrecision() < COLUMN_PRECISION
                        ? TypeInfo.getTypeInfo(
                                type, COLUMN_PRECISION, value.getType().getScale(), null)
                        : value.getType();
            case Value.ARRAY, Value.ROW, Value.BINARY, Value.ENUM -> value.getType();
            default -> TypeInfo.getTypeInfo(type);
        };
    }

    private boolean keeps(Value value) {
        boolean hasFraction = DataType.isNumericType(target) && target > Value.BIGINT && target != Value.REAL;
        return switch (value.getValueType()) {
            case Value.TINYINT, Value.SMALLINT, Value.INTEGER, Value.BIGINT ->
                hasFraction
                        || target == Value.BIGINT
                        || (target == Value.INTEGER && value.getLong() == (int) value.getLong())
                        // Such as the length in SUBSTRING.
                        || !DataType.isNumericType(target);
            case Value.NUMERIC, Value.REAL, Value.DOUBLE, Value.DECFLOAT -> hasFraction;
            default -> value.getValueType() == target;
        };
    }
}
