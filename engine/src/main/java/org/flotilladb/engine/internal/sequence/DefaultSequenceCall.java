package org.flotilladb.engine.internal.sequence;

import java.util.List;
import java.util.function.Supplier;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.flotilladb.engine.internal.h2.ReplacedExpression;
import org.flotilladb.engine.internal.h2.StatementEffects;
import org.flotilladb.engine.internal.statement.SequenceRequest.Values;
import org.h2.command.Parser;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.SequenceValue;
import org.h2.expression.function.CompatibilitySequenceValueFunction;
import org.h2.schema.Schema;
import org.h2.schema.Sequence;
import org.h2.table.Column;
import org.h2.util.StringUtils;
import org.h2.value.Value;
import org.h2.value.ValueNull;
import org.h2.value.ValueVarchar;

/**
 * Stands for NEXT VALUE FOR or NEXTVAL in a default or ON UPDATE expression, and takes a turn for each value. A turn for the whole row would
 * have to guess whether and how often H2 evaluates the call. Safe for many threads.
 */
final class DefaultSequenceCall extends ReplacedExpression {
    /** Returns null until the mirror is complete. */
    private final Supplier<SequenceBlocks> sequences;

    private DefaultSequenceCall(Expression original, Supplier<SequenceBlocks> sequences) {
        super(original);
        this.sequences = sequences;
    }

    /** Replaces the calls of a column. Several threads may do so at once, and while others evaluate its expressions. */
    static void installIn(Column column, Supplier<SequenceBlocks> sequences) {
        H2Expressions.replaceInDefaults(
                column,
                owner -> !(owner instanceof DefaultSequenceCall),
                part -> StatementEffects.isSequence(part) && !StatementEffects.readsSession(part)
                        ? new DefaultSequenceCall(part, sequences)
                        : part);
    }

    @Override
    public Value getValue(SessionLocal session) {
        if (original instanceof SequenceValue) {
            return withTurn(session, H2Expressions.sequence(original), () -> original.getValue(session));
        }
        Value first = original.getSubexpression(0).getValue(session);
        Value second = first == ValueNull.INSTANCE || getSubexpressionCount() == 1
                ? null
                : original.getSubexpression(1).getValue(session);
        if (first == ValueNull.INSTANCE || second == ValueNull.INSTANCE) {
            return ValueNull.INSTANCE;
        }
        CompatibilitySequenceValueFunction function = (CompatibilitySequenceValueFunction) original;
        Sequence sequence = second == null
                ? find(session, first.getString())
                : find(session, first.getString(), second.getString());
        if (sequence == null) {
            // H2 reports the wrong name.
            return function.getValue(session, first, second);
        }
        Value schema = ValueVarchar.get(sequence.getSchema().getName());
        return withTurn(
                session, sequence, () -> function.getValue(session, schema, ValueVarchar.get(sequence.getName())));
    }

    /** Resolves the only argument of NEXTVAL as H2 does. Returns null if it names no sequence. */
    private static Sequence find(SessionLocal session, String text) {
        if (!(new Parser(session).parseExpression(text) instanceof ExpressionColumn name)) {
            return null;
        }
        String schema = name.getOriginalTableAliasName();
        return schema == null
                ? find(session, session.getCurrentSchemaName(), text)
                : find(session, schema, name.getColumnName(session, -1));
    }

    private static Sequence find(SessionLocal session, String schemaName, String name) {
        Schema exact = session.getDatabase().findSchema(schemaName);
        Schema schema = exact != null ? exact : session.getDatabase().getSchema(StringUtils.toUpperEnglish(schemaName));
        Sequence sequence = schema.findSequence(name);
        return sequence != null ? sequence : schema.findSequence(StringUtils.toUpperEnglish(name));
    }

    private Value withTurn(SessionLocal session, Sequence sequence, Supplier<Value> call) {
        SequenceBlocks blocks = sequences.get();
        if (blocks == null || sequence.isTemporary()) {
            return call.get();
        }
        // A statement that holds this sequence may wait for the identity of the row.
        Runnable resume = blocks.suspendIdentityTurn();
        try (SequenceTurns.Turn turn = blocks.turn(session, List.of(sequence), Values.ONE)) {
            return call.get();
        } finally {
            resume.run();
        }
    }
}
