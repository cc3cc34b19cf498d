package org.flotilladb.engine.internal.sequence;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.function.Supplier;
import org.flotilladb.engine.internal.catalog.MirrorVersion;
import org.flotilladb.engine.internal.statement.SequenceRequest.Values;
import org.flotilladb.engine.internal.table.RowSequences;
import org.h2.engine.DbObject;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionVisitor;
import org.h2.expression.SequenceValue;
import org.h2.result.Row;
import org.h2.schema.Sequence;
import org.h2.table.Column;
import org.h2.table.Table;
import org.h2.value.Value;
import org.h2.value.ValueNull;

/**
 * Finds the sequences that a row needs, in the identity columns and default expressions of its table, and takes a turn
 * at them. Safe for many threads.
 */
public final class ColumnSequences implements RowSequences {
    private static final Turns NONE = new TurnPair(null, null);

    /** The sequences of all columns at one version of the catalog. Immutable. */
    private record Found(
            long version, Column[] columns, Sequence[] identities, List<List<Sequence>> defaults, Values values) {}

    private final Table table;
    private final MirrorVersion catalog;
    /** Returns null until the mirror is complete. */
    private final Supplier<SequenceBlocks> sequences;

    private volatile Found found;

    public ColumnSequences(Table table, MirrorVersion catalog, Supplier<SequenceBlocks> sequences) {
        this.table = table;
        this.catalog = catalog;
        this.sequences = sequences;
    }

    /** The turns at the sequences of one row. */
    private record TurnPair(SequenceTurns.Turn defaults, SequenceTurns.Turn identities) implements Turns {
        @Override
        public void close() {
            if (identities != null) {
                identities.close();
            }
            if (defaults != null) {
                defaults.close();
            }
        }
    }

    @Override
    public Turns turns(SessionLocal session, Row row, boolean overridesUser) {
        Found columns = found();
        if (columns.identities == null || sequences.get() == null) {
            return NONE;
        }
        List<Sequence> identities = null;
        List<Sequence> defaults = null;
        boolean pushes = session.getMode().updateSequenceOnManualIdentityInsertion;
        for (int i = 0; i < columns.identities.length; i++) {
            Value given = row.getValue(i);
            boolean asks = given == null || given == ValueNull.INSTANCE;
            Sequence identity = columns.identities[i];
            if (identity != null && (asks || pushes || overridesUser) && !identity.isTemporary()) {
                identities = identities == null ? new ArrayList<>(1) : identities;
                identities.add(identity);
            }
            List<Sequence> named = columns.defaults.get(i);
            if (!named.isEmpty()) {
                defaults = defaults == null ? new ArrayList<>(1) : defaults;
                defaults.addAll(named);
            }
        }
        if (identities == null && defaults == null) {
            return NONE;
        }
        SequenceBlocks blocks = sequences.get();
        SequenceTurns.Turn atDefaults = defaults == null ? null : blocks.turn(session, defaults, columns.values);
        boolean done = false;
        try {
            Turns turns =
                    new TurnPair(atDefaults, identities == null ? null : blocks.turn(session, identities, Values.ONE));
            done = true;
            return turns;
        } finally {
            if (!done && atDefaults != null) {
                atDefaults.close();
            }
        }
    }

    private Found found() {
        Found known = found;
        Column[] columns = table.getColumns();
        if (known != null && known.version == catalog.number() && known.columns == columns) {
            return known;
        }
        Sequence[] identities = new Sequence[columns.length];
        List<List<Sequence>> defaults = new ArrayList<>(columns.length);
        boolean any = false;
        // Whether a row can take several values of a sequence.
        boolean repeats = false;
        HashSet<Sequence> all = new HashSet<>();
        for (int i = 0; i < columns.length; i++) {
            identities[i] = columns[i].getSequence();
            HashSet<DbObject> named = new HashSet<>();
            collect(columns[i].getEffectiveDefaultExpression(), named);
            collect(columns[i].getEffectiveOnUpdateExpression(), named);
            List<Sequence> sequences = new ArrayList<>(0);
            for (DbObject object : named) {
                if (object instanceof Sequence sequence && !sequence.isTemporary()) {
                    sequences.add(sequence);
                    repeats |= !all.add(sequence);
                }
            }
            repeats |= !sequences.isEmpty()
                    && (isMoreThanRequest(columns[i].getEffectiveDefaultExpression())
                            || isMoreThanRequest(columns[i].getEffectiveOnUpdateExpression()));
            defaults.add(sequences);
            any |= identities[i] != null || !sequences.isEmpty();
        }
        Values values = repeats ? Values.MANY : Values.ONE;
        Found now = new Found(catalog.number(), columns, any ? identities : null, defaults, values);
        found = now;
        return now;
    }

    /** Returns whether an expression can take several values. */
    private static boolean isMoreThanRequest(Expression expression) {
        return expression != null && !expression.isConstant() && !(expression instanceof SequenceValue);
    }

    private static void collect(Expression expression, HashSet<DbObject> objects) {
        if (expression != null) {
            expression.isEverything(ExpressionVisitor.getDependenciesVisitor(objects));
        }
    }
}
