package org.flotilladb.engine.internal.statement;

import java.util.Collection;
import org.h2.schema.Sequence;

/**
 * The sequence values that a statement may request. Immutable.
 *
 * @param sequences all sequences from which the statement may request values
 * @param values how many values of each
 */
public record SequenceRequest(Collection<Sequence> sequences, Values values) {
    /** How many values of a sequence a statement may request. */
    public enum Values {
        /** None; the thread only sets the position. */
        NONE,
        /** At most one. */
        ONE,
        /** At most one, but the statement may then wait for locks and for its commit. */
        ONE_BEFORE_WAITING,
        MANY
    }
}
