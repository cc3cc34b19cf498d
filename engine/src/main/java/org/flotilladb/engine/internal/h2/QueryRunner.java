package org.flotilladb.engine.internal.h2;

import org.h2.command.query.Query;
import org.h2.engine.SessionLocal;
import org.h2.result.ResultInterface;

/** Runs a query that only reads, in place of its command. Used by the thread of the session. */
public interface QueryRunner {
    /** False if the command runs the query itself. */
    boolean takes(SessionLocal session, Query query);

    /** @param maxRows as in {@link Query#query(long)} */
    ResultInterface run(SessionLocal session, RunningCommand running, Query query, long maxRows);
}
