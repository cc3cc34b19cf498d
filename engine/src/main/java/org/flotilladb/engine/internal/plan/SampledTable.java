package org.flotilladb.engine.internal.plan;

import org.flotilladb.engine.internal.statistics.TableSample;
import org.h2.engine.SessionLocal;
import org.h2.index.Index;
import org.h2.result.Row;
import org.jspecify.annotations.Nullable;

/** A table of the key space, as the planner sees it. */
public interface SampledTable {
    /** Returns some rows, which it reads if necessary. Null if they cannot be read now. */
    @Nullable
    TableSample sample(SessionLocal session);

    /** Reads a row as the running statement sees it. Null if it is gone. */
    @Nullable
    Row rowWithNumber(SessionLocal session, long number);

    /** False if a search of the index reads the rows themselves. */
    boolean hasEntries(Index index);

    /** Whether the rows are in this process, where a read needs no request. */
    boolean isLocal();

    /** False if the session runs the plans of H2 as they are. */
    boolean improvesPlans(SessionLocal session);
}
