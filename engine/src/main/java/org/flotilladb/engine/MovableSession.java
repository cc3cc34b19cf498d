package org.flotilladb.engine;

import java.sql.SQLException;
import org.flotilladb.engine.keyspace.CommitGate;

/** A session that a node runs for a client. Between its transactions, it can continue in another process. */
public interface MovableSession extends SqlSession {

    /**
     * What a session keeps between its transactions. Other processes must not trust it more than the user.
     *
     * @param settings its settings, variables and named statements
     * @param counters the last values of its sequences; may be omitted
     * @param pinnedBy what cannot move, for a message; empty if there is nothing
     */
    @SuppressWarnings("ArrayRecordComponent")
    record KeptState(byte[] settings, byte[] counters, String pinnedBy) {}

    /** Called before the first statement. */
    void useGate(CommitGate gate);

    /** Whether a rollback would change something: rows, locks, a snapshot, savepoints, or the effect of BEGIN. */
    boolean inTransaction();

    /** Returns the same object until a statement may have changed it. */
    KeptState keptState();

    void restore(KeptState state) throws SQLException;

    /** The argument for {@link SqlDatabase#resume}. A client must not be able to forge it, because it names the user. */
    byte[] login();

    /** The number of the database. A restore, or a new database with the same name, has another one. */
    long database();

    /**
     * Rolls back the transaction under a statement that does not end, and lets the session begin no other. A commit that has begun
     * continues. Any thread.
     */
    void abandon();

    /** Lets the running statement pause for this time after each 50 ms of work; 0 ends that. Any thread. */
    void throttle(int pauseMs);
}
