package org.flotilladb.region.client.common;

import com.google.protobuf.ByteString;
import java.util.concurrent.CompletionException;
import org.flotilladb.region.runtime.ReadObstacle;

/** The failure of a client operation. It has no stack trace, because it often crosses threads. */
public final class ClientException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The kinds of failures that callers handle differently. */
    public enum Kind {
        /** Another transaction prevented the commit. Nothing was committed: run the transaction again. */
        CONFLICT,
        /** A lock of FOR UPDATE that protected the commit has ended early. Nothing was committed, and only the application may try again. */
        LOCK_LOST,
        /** The transaction reads versions that garbage collection has removed. Nothing was committed: run it again. */
        TOO_OLD,
        /** A read of the newest versions is not served: wait for the obstacle, or run the statement at a timestamp. */
        READ_AGAIN,
        /** A late timestamp or a group of locks does not fit what the statement has read. Run it again without them. */
        UNCONFIRMED,
        /** A schema fence was raised after the statement was planned. Nothing was locked or written. */
        STALE_SCHEMA,
        /** Another transaction held a lock until the lock timeout. */
        LOCK_TIMEOUT,
        /** The cluster did not respond in time. Nothing was committed. */
        UNAVAILABLE,
        /** The client could not determine in time whether the transaction was committed. */
        UNKNOWN_OUTCOME,
        TOO_LARGE,
        /** The disk of a Store is full. */
        FULL,
        CLOSED,
        /**
         * The Placement Driver rejected an admin command in the current state of the cluster, or the user has no right to the request.
         */
        REFUSED,
        /** A node rejects this process, or an invariant was violated. */
        INTERNAL
    }

    /**
     * What a transaction has contended for.
     *
     * @param key null if it is unknown
     * @param otherTs the start or commit timestamp of the other transaction; 0 if it is unknown
     */
    @SuppressWarnings("ArrayRecordComponent")
    public record Contention(byte[] key, long otherTs) {}

    private final Kind kind;
    private transient Contention contention;
    private final ReadObstacle obstacle;

    public ClientException(Kind kind, String message) {
        this(kind, message, null);
    }

    /** A failure of the kind READ_AGAIN. */
    public ClientException(ReadObstacle obstacle) {
        this(Kind.READ_AGAIN, "the newest versions are not served (" + obstacle + "): read at a timestamp", obstacle);
    }

    private ClientException(Kind kind, String message, ReadObstacle obstacle) {
        super(message, null, false, false);
        this.kind = kind;
        this.obstacle = obstacle;
    }

    /** Returns the cause without the wrappers of a future. Any other exception becomes INTERNAL. */
    public static ClientException of(Throwable failure) {
        Throwable cause = failure;
        while (cause instanceof CompletionException && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause instanceof ClientException known
                ? known
                : new ClientException(Kind.INTERNAL, String.valueOf(cause));
    }

    /** @param key empty if it is unknown */
    public static ClientException contended(Kind kind, String message, ByteString key, long otherTs) {
        ClientException failure = new ClientException(kind, message);
        failure.contention = new Contention(key.isEmpty() ? null : key.toByteArray(), otherTs);
        return failure;
    }

    /** Null unless another transaction is the cause. */
    public Contention contention() {
        return contention;
    }

    public Kind kind() {
        return kind;
    }

    /** Null for other kinds than READ_AGAIN. */
    public ReadObstacle obstacle() {
        return obstacle;
    }
}
