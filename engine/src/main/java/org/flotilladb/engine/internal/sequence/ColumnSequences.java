package org.flotilladb.engine.internal.sequence;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.flotilladb.engine.internal.statement.SequenceRequest.Values;
import org.flotilladb.engine.internal.table.RowSequences;
import org.h2.engine.SessionLocal;
import org.h2.result.Row;
import org.h2.schema.Sequence;
import org.h2.table.Column;
import org.h2.table.Table;
import org.h2.value.Value;
import org.h2.value.ValueNull;

/**
 * Takes a turn at the identity columns that a row needs, and gives the default expressions of the table their {@link DefaultSequenceCall}s.
 * Safe for many threads.
 */
public final class ColumnSequences implements RowSequences {
    private static final Turns NONE = () -> {};

    /** @param modification H2's number for its definitions, which changes with and within each DDL statement */
    private record Found(long modification, List<Column> identities) {}

    /** An identity column, and its value before H2 has converted the row. */
    private record Identity(Column column, Value given) {}

    private final Table table;
    /** Returns null until the mirror is complete. */
    private final Supplier<SequenceBlocks> sequences;

    private volatile Found found;

    public ColumnSequences(Table table, Supplier<SequenceBlocks> sequences) {
        this.table = table;
        this.sequences = sequences;
    }

    /** The turn at the identity columns of one row. Used by one thread. */
    final class IdentityTurn implements Turns {
        private final SessionLocal session;
        private final Row row;
        private final List<Identity> identities;
        private SequenceTurns.Turn turn;

        private IdentityTurn(SessionLocal session, Row row, List<Identity> identities) {
            this.session = session;
            this.row = row;
            this.identities = identities;
        }

        /** Takes the turn, except at the columns that H2 has filled meanwhile. */
        void open() {
            List<Sequence> needed = new ArrayList<>(1);
            for (Identity identity : identities) {
                if (row.getValue(identity.column.getColumnId()) == identity.given) {
                    needed.add(identity.column.getSequence());
                }
            }
            if (!needed.isEmpty()) {
                turn = sequences.get().turn(session, needed, Values.ONE);
                turn.ofRow = this;
            }
        }

        @Override
        public void close() {
            SequenceTurns.Turn ending = turn;
            turn = null;
            if (ending != null) {
                ending.close();
            }
        }
    }

    @Override
    public Turns turns(SessionLocal session, Row row, boolean overridesUser) {
        if (sequences.get() == null) {
            return NONE;
        }
        List<Identity> identities = null;
        boolean pushes = session.getMode().updateSequenceOnManualIdentityInsertion;
        for (Column column : found().identities) {
            Value given = row.getValue(column.getColumnId());
            if (given == null || given == ValueNull.INSTANCE || pushes || overridesUser) {
                identities = identities == null ? new ArrayList<>(1) : identities;
                identities.add(new Identity(column, given));
            }
        }
        if (identities == null) {
            return NONE;
        }
        IdentityTurn turn = new IdentityTurn(session, row, identities);
        turn.open();
        return turn;
    }

    private Found found() {
        Found known = found;
        long modification = table.getDatabase().getModificationMetaId();
        if (known == null || known.modification != modification) {
            Stream.of(table.getColumns()).forEach(column -> DefaultSequenceCall.installIn(column, sequences));
            List<Column> identities = Stream.of(table.getColumns())
                    .filter(column -> column.getSequence() != null
                            && !column.getSequence().isTemporary())
                    .toList();
            known = new Found(modification, identities);
            found = known;
        }
        return known;
    }
}
