package org.flotilladb.engine.keyspace;

import java.sql.SQLException;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.RemoteReadReason;
import org.h2.api.ErrorCode;

/**
 * An error of the key space. The kind determines the SQLState. The message states what happened, where, and what to do.
 */
public final class KeySpaceException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final FailureKind kind;
    private final RemoteReadReason reason;
    private transient byte[] key;
    private long otherTs;

    public KeySpaceException(FailureKind kind, String message) {
        super(message);
        this.kind = kind;
        this.reason = null;
    }

    /** An error of the kind READ_AGAIN. */
    public KeySpaceException(RemoteReadReason reason) {
        super("The statement must read at a timestamp, because " + reason.text() + ".");
        this.kind = FailureKind.READ_AGAIN;
        this.reason = reason;
    }

    public KeySpaceException(FailureKind kind, String message, Throwable cause) {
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

    public FailureKind kind() {
        return kind;
    }

    /** The error code of H2 that users receive; 0 if H2 has none. */
    public int errorCode() {
        return switch (kind) {
            case CONFLICT, TOO_OLD, LOCK_LOST, READ_AGAIN -> ErrorCode.DEADLOCK_1;
            case LOCK_TIMEOUT -> ErrorCode.LOCK_TIMEOUT_1;
            case UNAVAILABLE -> ErrorCode.CONNECTION_BROKEN_1;
            case FULL, INTERNAL -> ErrorCode.GENERAL_ERROR_1;
            case CLOSED -> ErrorCode.DATABASE_IS_CLOSED;
            case CANCELLED -> ErrorCode.STATEMENT_WAS_CANCELED;
            case NOT_AUTHENTICATED -> ErrorCode.WRONG_USER_OR_PASSWORD;
            case NO_HISTORY -> KeyHistory.NO_HISTORY_CODE;
            case UNKNOWN_OUTCOME, TOO_LARGE, STALE_SCHEMA, UNCONFIRMED, REFUSED -> 0;
        };
    }

    /** The error as a user receives it. */
    public SQLException toSqlException() {
        return new SQLException(getMessage(), kind.sqlState(), errorCode(), this);
    }

    /** Why the statement must read again; null for other kinds than READ_AGAIN. */
    public RemoteReadReason reason() {
        return reason;
    }
}
