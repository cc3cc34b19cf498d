package org.flotilladb.engine.keyspace;

/**
 * Learns of the lasting effects of a session before they happen, so that a client in another process can find out later whether they have.
 * A method may block, and prevents the effect by a {@link KeySpaceException}. Called by the thread of the session.
 */
public interface CommitGate {

    /** Called for each transaction of the user, before it takes a timestamp. */
    void begins(StatementTransaction transaction);

    /** Replaces {@link StatementTransaction#joinApplication}. Called for the transactions of DDL statements, too. */
    void joinApplication(StatementTransaction transaction);

    /** A single INSERT, UPDATE, DELETE or MERGE in autocommit mode has returned its result by now. */
    void beforeCommit(StatementTransaction transaction);

    /** Called before a statement that may have effects outside one transaction, such as DDL or a script. */
    void beforeOtherEffects();
}
