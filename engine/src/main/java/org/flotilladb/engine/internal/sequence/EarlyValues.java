package org.flotilladb.engine.internal.sequence;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.flotilladb.base.Optimization;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.internal.table.TakenSequenceValues;
import org.flotilladb.engine.internal.table.TakenSequenceValues.Received;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.message.DbException;
import org.h2.schema.Sequence;

/**
 * Requests the values that a statement took when it last ran, while it waits for its timestamp. So the two requests cost the time of one.
 * Used by the thread of the session.
 */
public final class EarlyValues {
    /** The values for one item of a batch, of the sequences whose number of values the last execution knew in advance. */
    private final Map<Sequence, Integer> expected = new HashMap<>(2);

    private final Map<Sequence, Supplier<Received>> requested = new HashMap<>(2);
    private SequenceBlocks requestedFrom;

    /** Called before the statement requests its timestamp. */
    public void request(SequenceBlocks sequences, int batchItems) {
        requestedFrom = sequences;
        expected.forEach((sequence, count) -> {
            long wanted = (long) count * batchItems;
            if (wanted <= SequenceDemand.MAX_VALUES
                    && sequences.sizes().isOrdered(sequence)
                    && !Optimization.EARLY_VALUES.isOff()) {
                Shortcut.EARLY_VALUES.count();
                requested.put(sequence, sequences.statementValues().requestEarly(sequence, (int) wanted));
            }
        });
    }

    /** Passes the values to the statement, which gives back those that it does not use. */
    public void passTo(TakenSequenceValues statement) {
        requested.forEach((sequence, answer) -> {
            Received values = answer.get();
            if (values != null) {
                statement.received().put(sequence, values);
            }
        });
        requested.clear();
    }

    /** Called at the end of the statement, before it gives values back. */
    public void learnFrom(TakenSequenceValues statement) {
        expected.clear();
        statement.received().forEach((sequence, values) -> {
            boolean isOneRequest = values.end - values.first == values.count * sequence.getIncrement();
            if (isOneRequest && values.next == values.end && values.count % statement.batchItems() == 0) {
                expected.put(sequence, values.count / statement.batchItems());
            }
        });
    }

    /** Gives back the values that were not passed, because the statement has failed before or has moved to another mirror. */
    public void giveBack() {
        try {
            requested.forEach((sequence, answer) -> {
                Received values = answer.get();
                if (values != null) {
                    requestedFrom.statementValues().giveBack(sequence, values);
                }
            });
        } catch (KeySpaceException | DbException e) {
            // A gap must not hide the error of the statement.
        } finally {
            requested.clear();
        }
    }
}
