package org.flotilladb.base;

/** The failures that callers handle differently, with the SQLState that users receive. */
public enum FailureKind {
    /** Another transaction has prevented the commit. Nothing was committed, and the transaction can run again. */
    CONFLICT("40001"),
    /** The transaction reads versions that garbage collection has removed. For the engine this is a CONFLICT. */
    TOO_OLD("40001"),
    /** A lock of FOR UPDATE that protected the commit has ended early. Only the application may run the transaction again. */
    LOCK_LOST("40001"),
    /** A lock was not released within the lock timeout. */
    LOCK_TIMEOUT("HYT00"),
    /** The cluster was unreachable until the deadline. The transaction was not committed. */
    UNAVAILABLE("08006"),
    /** It is unknown whether the transaction was committed. */
    UNKNOWN_OUTCOME("08007"),
    /** The transaction or one entry exceeds the size limit. */
    TOO_LARGE("54000"),
    /** The statement was planned with an outdated catalog and must be planned again. */
    STALE_SCHEMA("40001"),
    /** A statement that reads the newest versions needs a timestamp and must run again. */
    READ_AGAIN("40001"),
    /** A shortcut of the statement has failed. H2 undoes only the statement, which then runs again without shortcuts. */
    UNCONFIRMED("40001"),
    /** The disk is full. Reads are still possible. */
    FULL("53100"),
    /** The database or the connection to it is closed. */
    CLOSED("08003"),
    /** A command to the cluster is not possible in the present state, or the user has no right to it. The message says what to do. */
    REFUSED("55000"),
    /** A moment is not in the history of the database. A repetition does not help. */
    NO_HISTORY("55000"),
    /** A job was cancelled. */
    CANCELLED("57014"),
    /** The cluster does not accept the user, the password or the certificate. */
    NOT_AUTHENTICATED("28000"),
    /** A violated invariant, or a node that rejects this process. The message is for developers. */
    INTERNAL("HY000");

    private final String sqlState;

    FailureKind(String sqlState) {
        this.sqlState = sqlState;
    }

    public String sqlState() {
        return sqlState;
    }
}
