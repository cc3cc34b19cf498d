package org.flotilladb.engine.internal.translation;

import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.engine.internal.h2.CommandTree;
import org.flotilladb.engine.internal.h2.FunctionPath;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.h2.engine.SessionLocal;
import org.h2.expression.ArrayElementReference;
import org.h2.expression.BinaryOperation;
import org.h2.expression.ConcatenationOperation;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.FieldReference;
import org.h2.expression.SearchedCase;
import org.h2.expression.SimpleCase;
import org.h2.expression.UnaryOperation;
import org.h2.expression.condition.BetweenPredicate;
import org.h2.expression.condition.BooleanTest;
import org.h2.expression.condition.CompareLike;
import org.h2.expression.condition.Comparison;
import org.h2.expression.condition.ConditionAndOr;
import org.h2.expression.condition.ConditionAndOrN;
import org.h2.expression.condition.ConditionInArray;
import org.h2.expression.condition.ConditionInConstantSet;
import org.h2.expression.condition.ConditionInList;
import org.h2.expression.condition.ConditionNot;
import org.h2.expression.condition.NullPredicate;
import org.h2.expression.function.CastSpecification;
import org.h2.expression.function.DateTimeFunction;
import org.h2.expression.function.JavaFunction;
import org.h2.expression.function.NamedExpression;
import org.h2.value.DataType;
import org.h2.value.Value;

/** What an index may store: values that depend only on their row, in each session and each process. Stateless. */
final class StoredExpressions {
    private static final Set<Class<?>> OPERATIONS = Set.of(
            ExpressionColumn.class,
            BinaryOperation.class,
            UnaryOperation.class,
            ConcatenationOperation.class,
            CastSpecification.class,
            SearchedCase.class,
            SimpleCase.class,
            FieldReference.class,
            ArrayElementReference.class,
            Comparison.class,
            ConditionAndOr.class,
            ConditionAndOrN.class,
            ConditionNot.class,
            NullPredicate.class,
            BooleanTest.class,
            BetweenPredicate.class,
            CompareLike.class,
            ConditionInList.class,
            ConditionInArray.class,
            ConditionInConstantSet.class);

    private static final Set<String> FUNCTIONS = Set.of(
            ("ABS BTRIM CEIL CHAR_LENGTH COALESCE CONCAT CONCAT_WS EXTRACT DATE_TRUNC FLOOR GREATEST HASH LEAST LEFT LOWER LPAD LTRIM MOD NULLIF"
                            + " OCTET_LENGTH REGEXP_REPLACE REPLACE RIGHT ROUND RPAD RTRIM SIGN STRINGDECODE SUBSTRING TRANSLATE TRIM TRUNC UPPER")
                    .split(" ", -1));

    /** The others depend on the locale or on the time zone. */
    private static final Set<Integer> TIME_FIELDS = Set.of(
            DateTimeFunction.YEAR,
            DateTimeFunction.QUARTER,
            DateTimeFunction.MONTH,
            DateTimeFunction.DAY,
            DateTimeFunction.HOUR,
            DateTimeFunction.MINUTE);

    private StoredExpressions() {}

    static void check(SessionLocal session, Expression expression) {
        if (expression.isConstant()) {
            throw Refusals.of("A constant key or condition of an index", "name a column in it");
        }
        CommandTree.visitPlan(expression, part -> {
            if (part instanceof Expression each
                    && !each.isConstant()
                    && !(isKnown(session, each) && ignoresZone(each))) {
                throw Refusals.of(
                        "An index on " + each.getTraceSQL(),
                        "its value must depend only on the row, and not on the clock, the time zone or the locale. Store it in a column");
            }
        });
    }

    private static boolean isKnown(SessionLocal session, Expression part) {
        return switch (part) {
            case ExpressionColumn column ->
                column.getColumn().getColumnId() >= 0 && !column.getColumn().isGenerated();
            // Without a schema it stands for LOWER or UPPER.
            case JavaFunction _ ->
                H2Expressions.functionOf(part).isDeterministic()
                        && Set.of("", FunctionPath.schemaName(session.getDatabase()))
                                .contains(H2Expressions.functionOf(part)
                                        .getSchema()
                                        .getName());
            case DateTimeFunction time ->
                FUNCTIONS.contains(time.getName()) && TIME_FIELDS.contains(H2Expressions.timeField(time));
            default ->
                OPERATIONS.contains(part.getClass())
                        || (part instanceof NamedExpression function && FUNCTIONS.contains(function.getName()));
        };
    }

    /** A conversion to or from a time may use the zone or the date of the session. Only DATE and TIMESTAMP convert without either. */
    private static boolean ignoresZone(Expression part) {
        Set<Integer> kinds = Stream.concat(Stream.of(part), H2Expressions.operands(part).stream())
                .filter(each -> each != null && !each.isNullConstant())
                .map(each -> each.getType().getValueType())
                .map(type -> type == Value.DATE
                        ? Value.TIMESTAMP
                        : DataType.isDateTimeType(type) || DataType.isCharacterStringType(type) ? type : Value.NULL)
                .filter(type -> type != Value.NULL)
                .collect(Collectors.toSet());
        return kinds.stream().noneMatch(DataType::isDateTimeType)
                || (kinds.size() == 1 && !(part instanceof DateTimeFunction && kinds.contains(Value.TIMESTAMP_TZ)));
    }

    /** A type that keeps each value, also after a column has become longer. */
    static String widestType(Expression value) {
        int type = value.getType().getValueType();
        return switch (type) {
            case Value.NUMERIC -> "DECFLOAT";
            case Value.TIME, Value.TIMESTAMP -> Value.getTypeName(type) + "(9)";
            case Value.TIMESTAMP_TZ -> "TIMESTAMP(9) WITH TIME ZONE";
            case Value.VARCHAR -> "VARCHAR_CASESENSITIVE";
            case Value.VARCHAR_IGNORECASE,
                    Value.VARBINARY,
                    Value.BOOLEAN,
                    Value.TINYINT,
                    Value.SMALLINT,
                    Value.INTEGER,
                    Value.BIGINT,
                    Value.REAL,
                    Value.DOUBLE,
                    Value.DECFLOAT,
                    Value.DATE,
                    Value.UUID -> Value.getTypeName(type);
            default ->
                throw Refusals.of(
                        "An index on an expression of the type " + Value.getTypeName(type),
                        "cast it to a text or a number; read JSON with ->> or JSON_VALUE");
        };
    }
}
