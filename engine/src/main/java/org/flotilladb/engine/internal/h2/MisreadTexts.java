package org.flotilladb.engine.internal.h2;

import java.sql.SQLException;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.h2.command.Prepared;
import org.h2.command.dml.DataChangeStatement;
import org.h2.engine.Mode;
import org.h2.engine.SessionLocal;
import org.h2.expression.DomainValueExpression;
import org.h2.expression.Expression;
import org.h2.expression.Parameter;
import org.h2.expression.Subquery;
import org.h2.expression.ValueExpression;
import org.h2.expression.condition.Comparison;
import org.h2.expression.function.CoalesceFunction;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueArray;
import org.h2.value.ValueNull;
import org.h2.value.ValueVarchar;
import org.jspecify.annotations.Nullable;

/**
 * Finds the text of a document or an array that H2 would take for one JSON string or one element. PostgreSQL parses such a literal, and
 * refuses such a parameter. Stateless.
 */
public final class MisreadTexts {
    private static final Pattern STRUCTURED = Pattern.compile("(?s)\\s*[{\\[].*[}\\]]\\s*");

    private MisreadTexts() {}

    public static SQLException refusal() {
        return SqlErrorConverter.unsupported(
                "The text of a document or an array without a cast",
                "write '{...}'::jsonb, ?::jsonb or '{...}'::text[], or use setArray");
    }

    /** For one part of a statement. */
    public static boolean hasLiteral(SessionLocal session, Object part) {
        return meansPostgres(session) && takesAsOneValue(part, value -> isStructuredLiteral(session, value));
    }

    /** For a whole statement, with the values of its next execution. */
    static boolean hasParameter(SessionLocal session, Prepared statement) {
        return meansPostgres(session)
                && statement.getParameters() != null
                && statement.getParameters().stream().anyMatch(MisreadTexts::isStructuredParameter)
                && CommandTree.any(statement, part -> takesAsOneValue(part, MisreadTexts::isStructuredParameter));
    }

    /** In H2's own dialect, such a text means one JSON string or one element. */
    private static boolean meansPostgres(SessionLocal session) {
        return session.getMode().getEnum() == Mode.ModeEnum.PostgreSQL;
    }

    private static boolean takesAsOneValue(Object part, Predicate<Expression> isStructured) {
        return switch (part) {
            case Comparison _, CoalesceFunction _ -> {
                List<Expression> operands = H2Expressions.operands((Expression) part);
                yield operands.stream().anyMatch(each -> isComposite(typeOf(each)))
                        && operands.stream().anyMatch(isStructured);
            }
            case DataChangeStatement change ->
                H2Statements.assigned(change)
                        .anyMatch(each -> isComposite(each.getKey().getType())
                                && isStructured.test(each.getValue())
                                && each.getValue().getType().getValueType() == Value.VARCHAR);
            default -> false;
        };
    }

    /** Null until H2 has prepared it, which it does late within a subquery. */
    public static @Nullable TypeInfo typeOf(Expression value) {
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
    public static boolean isStructuredLiteral(SessionLocal session, Expression value) {
        Value constant = value instanceof ValueExpression ? value.getValue(session) : ValueNull.INSTANCE;
        constant = constant instanceof ValueArray array && array.getList().length == 1 ? array.getList()[0] : constant;
        return switch (constant.getValueType()) {
            case Value.VARCHAR -> STRUCTURED.matcher(constant.getString()).matches();
            case Value.JSON -> constant.getString().matches("(?s)\"[{\\[].*[}\\]]\"");
            default -> false;
        };
    }

    private static boolean isStructuredParameter(Expression value) {
        return value instanceof Parameter parameter
                && parameter.getParamValue() instanceof ValueVarchar text
                && STRUCTURED.matcher(text.getString()).matches();
    }
}
