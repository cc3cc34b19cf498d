package org.flotilladb.engine.internal.statement;

import java.util.Arrays;
import java.util.List;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.H2Statements;
import org.flotilladb.engine.internal.statement.StatementDescription.Trait;
import org.h2.command.dml.DataChangeStatement;
import org.h2.command.query.Query;
import org.h2.engine.Mode;
import org.h2.engine.SessionLocal;
import org.h2.expression.ConcatenationOperation;
import org.h2.expression.DomainValueExpression;
import org.h2.expression.Expression;
import org.h2.expression.Subquery;
import org.h2.expression.ValueExpression;
import org.h2.expression.condition.BetweenPredicate;
import org.h2.expression.condition.Comparison;
import org.h2.expression.condition.ConditionInConstantSet;
import org.h2.expression.condition.ConditionInList;
import org.h2.expression.function.CastSpecification;
import org.h2.expression.function.CoalesceFunction;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueArray;
import org.h2.value.ValueNull;
import org.jspecify.annotations.Nullable;

/** Finds the uses of JSON and arrays that H2 would silently read in another way than PostgreSQL. Stateless. */
final class MisreadValues {
    private MisreadValues() {}

    /** Returns the trait that refuses a part of a statement, or null. */
    static @Nullable Trait of(SessionLocal session, Object part) {
        if (comparesFoundDocument(part)) {
            return Trait.COMPARES_JSON;
        } else if (part instanceof ConcatenationOperation joined
                && isJson(joined.getSubexpression(0))
                && (isJson(joined.getSubexpression(1)) || isStructured(session, joined.getSubexpression(1)))) {
            return Trait.JOINS_JSON;
        }
        // In H2's own dialect, such a text means one JSON string or one element.
        return session.getMode().getEnum() == Mode.ModeEnum.PostgreSQL && takesTextAsOneValue(session, part)
                ? Trait.MISREADS_TEXT
                : null;
    }

    /** Runs for each part of each new statement. */
    private static boolean comparesFoundDocument(Object part) {
        if (part instanceof Comparison
                || part instanceof BetweenPredicate
                || part instanceof ConditionInList
                || part instanceof ConditionInConstantSet) {
            Expression condition = (Expression) part;
            return isFoundDocument(condition.getSubexpression(0))
                    || (condition.getSubexpressionCount() > 1 && isFoundDocument(condition.getSubexpression(1)));
        }
        return part instanceof Query query
                && H2Queries.order(query) != null
                && Arrays.stream(H2Queries.order(query).getQueryColumnIndexes())
                        .anyMatch(i -> isFoundDocument(query.getExpressions().get(i)));
    }

    private static boolean isFoundDocument(@Nullable Expression value) {
        return value != null
                && value.getNonAliasExpression() instanceof CastSpecification cast
                && H2Expressions.ownFunctionName(cast.getSubexpression(0)).equals("JSON_QUERY");
    }

    private static boolean takesTextAsOneValue(SessionLocal session, Object part) {
        return switch (part) {
            case Comparison _, CoalesceFunction _ -> {
                List<Expression> operands = H2Expressions.operands((Expression) part);
                yield operands.stream().anyMatch(each -> isComposite(typeOf(each)))
                        && operands.stream().anyMatch(each -> isStructured(session, each));
            }
            case DataChangeStatement change ->
                H2Statements.assigned(change)
                        .anyMatch(each -> isComposite(each.getKey().getType())
                                && isStructured(session, each.getValue())
                                && each.getValue().getType().getValueType() == Value.VARCHAR);
            default -> false;
        };
    }

    private static boolean isJson(Expression value) {
        return typeOf(value) instanceof TypeInfo type && type.getValueType() == Value.JSON;
    }

    /** Null until H2 has prepared it, which it does late within a subquery. */
    private static @Nullable TypeInfo typeOf(Expression value) {
        Expression plain = value.getNonAliasExpression();
        return plain instanceof DomainValueExpression
                ? null
                : plain instanceof Subquery scalar
                        ? typeOf(scalar.getQuery().getExpressions().getFirst())
                        : plain.getType();
    }

    private static boolean isComposite(@Nullable TypeInfo type) {
        return type != null && (type.getValueType() == Value.JSON || type.getValueType() == Value.ARRAY);
    }

    /** Whether it is a literal in braces or brackets, which H2 may have converted already. */
    private static boolean isStructured(SessionLocal session, Expression value) {
        Value constant = value instanceof ValueExpression ? value.getValue(session) : ValueNull.INSTANCE;
        constant = constant instanceof ValueArray array && array.getList().length == 1 ? array.getList()[0] : constant;
        return switch (constant.getValueType()) {
            case Value.VARCHAR -> constant.getString().matches("(?s)\\s*[{\\[].*[}\\]]\\s*");
            case Value.JSON -> constant.getString().matches("(?s)\"[{\\[].*[}\\]]\"");
            default -> false;
        };
    }
}
