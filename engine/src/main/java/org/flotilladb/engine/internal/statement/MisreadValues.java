package org.flotilladb.engine.internal.statement;

import java.util.Arrays;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.MisreadTexts;
import org.flotilladb.engine.internal.statement.StatementDescription.Trait;
import org.h2.command.query.Query;
import org.h2.engine.SessionLocal;
import org.h2.expression.ConcatenationOperation;
import org.h2.expression.Expression;
import org.h2.expression.condition.BetweenPredicate;
import org.h2.expression.condition.Comparison;
import org.h2.expression.condition.ConditionInConstantSet;
import org.h2.expression.condition.ConditionInList;
import org.h2.expression.function.CastSpecification;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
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
                && (isJson(joined.getSubexpression(1))
                        || MisreadTexts.isStructuredLiteral(session, joined.getSubexpression(1)))) {
            return Trait.JOINS_JSON;
        }
        return MisreadTexts.hasLiteral(session, part) ? Trait.MISREADS_TEXT : null;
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

    private static boolean isJson(Expression value) {
        return MisreadTexts.typeOf(value) instanceof TypeInfo type && type.getValueType() == Value.JSON;
    }
}
