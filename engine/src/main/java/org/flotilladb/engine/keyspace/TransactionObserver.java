package org.flotilladb.engine.keyspace;

/** Follows the transactions of one session, on its thread. */
public interface TransactionObserver {
    long sessionId();

    void begins(StatementTransaction transaction);

    void wroteRows(long count);

    /** Called when all processes can see that a DDL statement of the session has dropped a user. */
    void droppedUser(String name);

    /** Called after the commit or rollback. */
    void ended(StatementTransaction transaction);
}
