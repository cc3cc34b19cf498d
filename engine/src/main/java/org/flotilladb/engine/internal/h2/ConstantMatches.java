package org.flotilladb.engine.internal.h2;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.h2.api.ErrorCode;
import org.h2.command.Parser;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.Parameter;
import org.h2.expression.ParameterInterface;
import org.h2.expression.condition.CompareLike;
import org.h2.expression.function.RegexpFunction;
import org.h2.jdbc.JdbcConnection;
import org.h2.message.DbException;
import org.h2.util.Utils;

/**
 * The matches of a statement whose operands are all constants or parameters. H2 computes such a LIKE or regular expression while it plans,
 * where nothing can interrupt it. So each is first <em>rehearsed</em>: computed with the steps of H2, but with checks for a cancellation. H2
 * gets only matches that have ended once. Used by the thread of the session.
 */
public final class ConstantMatches {
    public static final ConstantMatches NONE = new ConstantMatches(List.of());

    /** So many words that {@link MatchTexts} does not know may precede an operand. */
    private static final int MAX_SKIPPED_TOKENS = 8;

    /** @param indexes for each parameter of the match's own text, its index in the statement */
    private record OfParameters(Expression match, List<Integer> indexes) {}

    private final List<OfParameters> ofParameters;

    private ConstantMatches(List<OfParameters> ofParameters) {
        this.ofParameters = ofParameters;
    }

    /**
     * Rehearses the matches of constants, before H2 parses the text.
     *
     * @throws DbException if the statement is cancelled or refused. H2 reports other errors when it gets the statement
     */
    public static ConstantMatches rehearse(JdbcConnection h2, String sql) {
        try {
            return MatchTexts.mayBeIn(sql) ? rehearse((SessionLocal) h2.getSession(), h2.nativeSQL(sql)) : NONE;
        } catch (SQLException invalidEscape) {
            return NONE;
        }
    }

    static ConstantMatches rehearse(SessionLocal session, String sql) {
        startTimeout(session);
        List<OfParameters> ofParameters = new ArrayList<>();
        for (MatchTexts.Match text : MatchTexts.of(sql)) {
            for (Expression match : parse(session, text)) {
                unlessInvalid(() -> {
                    if (!optimizeOperands(session, match)) {
                        return;
                    }
                    if (operands(match).stream().anyMatch(Parameter.class::isInstance)) {
                        ofParameters.add(new OfParameters(match, text.parameters()));
                    } else {
                        CancellableMatch.rehearse(session, match);
                    }
                });
                if (match instanceof RegexpFunction function
                        && function.getName().equals("REGEXP_REPLACE")) {
                    RegexpMatch.refuseIfFolded(session, operands(match));
                }
            }
        }
        return ofParameters.isEmpty() ? NONE : new ConstantMatches(ofParameters);
    }

    /** Rehearses the matches of parameters, before H2 plans the statement with their values. */
    void rehearse(SessionLocal session, List<? extends ParameterInterface> values) {
        if (!ofParameters.isEmpty()) {
            startTimeout(session);
        }
        for (OfParameters each : ofParameters) {
            List<Parameter> parameters = operands(each.match).stream()
                    .filter(Parameter.class::isInstance)
                    .map(Parameter.class::cast)
                    .toList();
            try {
                for (Parameter parameter : parameters) {
                    int index = each.indexes.get(parameter.getIndex());
                    parameter.setValue(index < values.size() ? values.get(index).getParamValue() : null);
                }
                unlessInvalid(() -> CancellableMatch.rehearse(session, each.match));
            } finally {
                parameters.forEach(parameter -> parameter.setValue(null));
            }
        }
    }

    /** Outside of a command, the session still has the deadline of the last one. */
    private static void startTimeout(SessionLocal session) {
        if (session.getQueryTimeout() > 0 && RunningCommand.of(session) == null) {
            H2Fields.CANCEL_AT.set(session, Utils.currentNanoTimePlusMillis(session.getQueryTimeout()));
        }
    }

    /** Returns the matches of a text, the inner ones first. */
    private static List<Expression> parse(SessionLocal session, MatchTexts.Match text) {
        List<Expression> matches = new ArrayList<>();
        int maxSkipped = Math.min(text.operator(), MAX_SKIPPED_TOKENS);
        for (int skipped = 0; matches.isEmpty() && skipped <= maxSkipped; skipped++) {
            String sql = text.text(skipped);
            unlessInvalid(() -> CommandTree.visitPlan(new Parser(session).parseExpression(sql), part -> {
                if (part instanceof CompareLike || part instanceof RegexpFunction) {
                    matches.add((Expression) part);
                }
            }));
        }
        Collections.reverse(matches);
        return matches;
    }

    /** Lets H2 compute the constant operands. Returns whether H2 will compute the match itself, too. */
    private static boolean optimizeOperands(SessionLocal session, Expression match) {
        if (match.isWhenConditionOperand()
                || CommandTree.any(
                        match, part -> part instanceof ExpressionColumn name && !isConstant(session, name))) {
            return false;
        }
        CommandTree.replaceOwn(match, operand -> operand.optimize(session));
        return operands(match).stream()
                .allMatch(operand ->
                        operand.isConstant() || (operand instanceof Parameter && match instanceof CompareLike));
    }

    private static boolean isConstant(SessionLocal session, ExpressionColumn name) {
        return name.getOriginalColumnName() != null
                && session.getDatabase().getAllSchemasNoMeta().stream()
                        .anyMatch(schema -> schema.findConstant(name.getOriginalColumnName()) != null);
    }

    private static List<Expression> operands(Expression match) {
        List<Expression> operands = new ArrayList<>();
        for (int i = 0; i < match.getSubexpressionCount(); i++) {
            operands.add(match.getSubexpression(i));
        }
        return operands;
    }

    private static void unlessInvalid(Runnable step) {
        try {
            step.run();
        } catch (DbException e) {
            if (e.getErrorCode() == ErrorCode.STATEMENT_WAS_CANCELED) {
                throw e;
            }
        } catch (RuntimeException | StackOverflowError reportedByH2) {
            // H2 fails at the same step, unless the part was invalid only without the rest of its statement.
        }
    }
}
