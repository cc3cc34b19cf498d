package org.flotilladb.engine.internal.table;

import java.util.List;
import org.flotilladb.engine.internal.catalog.SchemaChange;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.schema.Sequence;
import org.h2.table.Table;

/** What the transaction of a session needs from its mirror. Safe for many threads. */
public interface SessionMirror {
    /** Returns the table that calls a session at the end of its transaction. */
    Table anchor();

    /** Offers the mirror to the other sessions of this process, after the commit of a DDL statement. */
    void publish();

    /**
     * Called before the commit of a transaction that has changed the catalog. If the new catalog would not load, rolls the
     * transaction back and throws a {@code KeySpaceException}.
     */
    List<String> catalogCommits(KeyTransaction transaction, SchemaChange change);

    /**
     * Sets a sequence back to {@code from} if it is still at {@code to}.
     *
     * @param received null unless the values are from the allocator
     * @return false if the values are lost
     */
    boolean takeBackValues(Sequence sequence, long from, long to, TakenSequenceValues.Received received);
}
