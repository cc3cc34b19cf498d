package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.flotilladb.engine.internal.h2.HiddenColumn;
import org.flotilladb.engine.internal.h2.ReplacedExpression;
import org.flotilladb.engine.internal.h2.SearchValues;
import org.flotilladb.engine.internal.json.JsonPath;
import org.h2.command.Parser;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.ValueExpression;
import org.h2.expression.condition.Comparison;
import org.h2.expression.function.CastSpecification;
import org.h2.index.IndexCondition;
import org.h2.table.TableFilter;
import org.h2.util.HasSQL;
import org.h2.util.StringUtils;
import org.h2.value.DataType;
import org.h2.value.Value;

/**
 * Lets an index on JSON_VALUE also serve {@code ->>}, and either serve Hibernate's expression. Where such a spelling has a value, the
 * index has the same one, unless it is the text of an object or an array. Stateless.
 */
final class JsonSpellings {
    private JsonSpellings() {}

    /** Returns the other spellings of an indexed expression, on the columns of a table in a query. */
    static List<Expression> of(SessionLocal session, TableFilter filter, Expression indexed) {
        // No text of an object or an array converts to these types.
        boolean isCast = indexed instanceof CastSpecification
                && (DataType.isNumericType(indexed.getType().getValueType())
                        || indexed.getType().getValueType() == Value.BOOLEAN);
        Expression call = isCast ? indexed.getSubexpression(0) : indexed;
        if (!Set.of("JSON_VALUE", "JSON_TEXT").contains(H2Expressions.ownFunctionName(call))
                || !(H2Expressions.operands(call).getFirst() instanceof ExpressionColumn document)
                || !(H2Expressions.operands(call).getLast() instanceof ValueExpression path)
                || path.isNullConstant()) {
            return List.of();
        }
        List<Object> steps = JsonPath.of(path.getValue(session).getString()).steps();
        String column = document.getColumn().getSQL(HasSQL.DEFAULT_SQL_FLAGS);
        List<String> texts = new ArrayList<>(List.of("FLOTILLA.JSON_TEXT(" + column + ", "
                + StringUtils.quoteStringSQL(new JsonPath(true, steps).text()) + ")"));
        if (steps.stream().allMatch(String.class::isInstance)) {
            String members = steps.stream()
                    .map(each -> "." + StringUtils.quoteIdentifier((String) each))
                    .collect(Collectors.joining());
            boolean isJson = document.getType().getValueType() == Value.JSON;
            String member = "(" + column + (isJson ? ")" : " FORMAT JSON)") + members;
            for (String found :
                    List.of("NULLIF(" + member + ", JSON 'null')", "NULLIF(CAST(" + member + " AS VARCHAR), 'null')")) {
                texts.add("STRINGDECODE(REGEXP_REPLACE(" + found + ", '^\"(.*)\"$', '$1'))");
            }
        }
        List<Expression> spellings = new ArrayList<>();
        for (String text : texts) {
            Expression other = new Parser(session)
                    .parseExpression(
                            isCast
                                    ? "CAST(" + text + " AS "
                                            + indexed.getType().getSQL(HasSQL.DEFAULT_SQL_FLAGS) + ")"
                                    : text);
            other.mapColumns(filter, 0, Expression.MAP_INITIAL);
            spellings.add(other.optimize(session));
        }
        spellings.removeIf(each -> HiddenColumn.textOf(each).equals(HiddenColumn.textOf(indexed)));
        return spellings;
    }

    /** Returns the bounds that hold for the index, given one for another spelling. */
    static List<IndexCondition> boundsFor(IndexCondition bound, ExpressionColumn hidden) {
        if (!DataType.isCharacterStringType(hidden.getType().getValueType())) {
            return bound.getCompareType() == Comparison.EQUAL_NULL_SAFE ? List.of() : List.of(bound);
        } else if (bound.getCompareType() != Comparison.EQUAL) {
            return List.of();
        }
        Expression scalar = new ScalarText(bound.getExpression());
        return List.of(
                IndexCondition.get(Comparison.BIGGER_EQUAL, hidden, scalar),
                IndexCondition.get(Comparison.SMALLER_EQUAL, hidden, scalar));
    }

    /** Hibernate's expression also keeps the quotes of a string with certain line breaks. */
    private static final class ScalarText extends ReplacedExpression implements SearchValues.OptionalBound {
        ScalarText(Expression value) {
            super(value);
        }

        @Override
        public boolean applies(SessionLocal session) {
            Value value = original.getValue(session);
            return value.getValueType() == Value.VARCHAR
                    && Stream.of("{", "[", "\"").noneMatch(value.getString()::startsWith);
        }

        @Override
        public Value getValue(SessionLocal session) {
            return original.getValue(session);
        }
    }
}
