package org.flotilladb.engine.internal.table;

import org.h2.engine.SessionLocal;
import org.h2.result.Row;

/** The sequences from which the columns of a table take values when a row is written. Safe for many threads. */
public interface RowSequences {
    /** The right to take values, until it is closed by the same thread. */
    interface Turns extends AutoCloseable {
        @Override
        void close();
    }

    /**
     * Waits for the right to take values from the identity columns that a row needs. Default expressions take their own turns.
     *
     * @param overridesUser whether identity columns ignore the values given in the row
     */
    Turns turns(SessionLocal session, Row row, boolean overridesUser);
}
