package org.flotilladb.engine.keyspace;

import org.h2.api.ErrorCode;

/**
 * An error of the key space. The kind determines the SQLState. The message states what happened, where, and what to do.
 */
public final class KeySpaceException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final Kind kind;
    private final RemoteReadReason reason;
    private transient byte[] key;
    private long otherTs;

    public KeySpaceException(Kind kind, String message) {
        super(message);
        this.kind = kind;
        this.reason = null;
    }

    /** An error of the kind READ_AGAIN. */
    public KeySpaceException(RemoteReadReason reason) {
        super("The statement must read at a timestamp, because " + reason.text() + ".");
        this.kind = Kind.READ_AGAIN;
        this.reason = reason;
    }

    public KeySpaceException(Kind kind, String message, Throwable cause) {
        super(message, cause);
        this.kind = kind;
        this.reason = null;
    }

    /** Adds what the transaction has contended for, see {@link #key} and {@link #otherTs}. */
    public KeySpaceException contendedFor(byte[] contendedKey, long ofOther) {
        key = contendedKey;
        otherTs = ofOther;
        return this;
    }

    /** The key that another transaction has locked or changed, or null. */
    public byte[] key() {
        return key;
    }

    /** The start or commit timestamp of that transaction, or 0. */
    public long otherTs() {
        return otherTs;
    }

    public Kind kind() {
        return kind;
    }

    /** Why the statement must read again; null for other kinds than READ_AGAIN. */
    public RemoteReadReason reason() {
        return reason;
    }

    /** The kinds of errors, with the SQLState and the error code of H2 that users receive. */
    public enum Kind {
        /**
         * A write conflict, a lost lock, a deadlock or a snapshot that is too old. The transaction was not committed
         * and can be run again.
         */
        CONFLICT("40001", ErrorCode.DEADLOCK_1),
        /** A lock of FOR UPDATE that protected the commit has ended early. Only the application may run the transaction again. */
        LOCK_LOST("40001", ErrorCode.DEADLOCK_1),
        /** A lock was not released within the lock timeout. */
        LOCK_TIMEOUT("HYT00", ErrorCode.LOCK_TIMEOUT_1),
        /** The cluster was unreachable until the deadline. The transaction was not committed. */
        UNAVAILABLE("08006", ErrorCode.CONNECTION_BROKEN_1),
        /** It is unknown whether the transaction was committed. */
        UNKNOWN_OUTCOME("08007", 0),
        /** The transaction or one entry exceeds the size limit. */
        TOO_LARGE("54000", 0),
        /** The statement was planned with an outdated catalog and must be planned again. */
        STALE_SCHEMA("40001", 0),
        /** A statement that reads the newest versions needs a timestamp and must run again. */
        READ_AGAIN("40001", ErrorCode.DEADLOCK_1),
        /** A shortcut of the statement has failed. H2 undoes only the statement, which then runs again without shortcuts. */
        UNCONFIRMED("40001", 0),
        /** The disk is full. Reads are still possible. */
        FULL("53100", ErrorCode.GENERAL_ERROR_1),
        /** The database or the connection to it is closed. */
        CLOSED("08003", ErrorCode.DATABASE_IS_CLOSED),
        /** A command to the cluster is not possible in the present state. The message says what to do. */
        REFUSED("55000", 0),
        /** A job was cancelled. */
        CANCELLED("57014", ErrorCode.STATEMENT_WAS_CANCELED),
        /** The cluster does not accept the user, the password or the certificate. */
        NOT_AUTHENTICATED("28000", ErrorCode.WRONG_USER_OR_PASSWORD),
        /** A violated invariant. The message is for developers. */
        INTERNAL("HY000", ErrorCode.GENERAL_ERROR_1);

        private final String sqlState;
        private final int errorCode;

        Kind(String sqlState, int errorCode) {
            this.sqlState = sqlState;
            this.errorCode = errorCode;
        }

        public String sqlState() {
            return sqlState;
        }

        public int errorCode() {
            return errorCode;
        }
    }
}
