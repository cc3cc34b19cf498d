package org.flotilladb.region.client.common;

import com.google.protobuf.ByteString;
import java.util.concurrent.CompletionException;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.RemoteReadReason;

/** The failure of a client operation. It has no stack trace, because it often crosses threads. */
public final class ClientException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * What a transaction has contended for.
     *
     * @param key null if it is unknown
     * @param otherTs the start or commit timestamp of the other transaction; 0 if it is unknown
     */
    @SuppressWarnings("ArrayRecordComponent")
    public record Contention(byte[] key, long otherTs) {}

    private final FailureKind kind;
    private transient Contention contention;
    private final RemoteReadReason obstacle;

    public ClientException(FailureKind kind, String message) {
        this(kind, message, null);
    }

    /** A failure of the kind READ_AGAIN. */
    public ClientException(RemoteReadReason obstacle) {
        this(
                FailureKind.READ_AGAIN,
                "the newest versions are not served (" + obstacle + "): read at a timestamp",
                obstacle);
    }

    private ClientException(FailureKind kind, String message, RemoteReadReason obstacle) {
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
                : new ClientException(FailureKind.INTERNAL, String.valueOf(cause));
    }

    /** @param key empty if it is unknown */
    public static ClientException contended(FailureKind kind, String message, ByteString key, long otherTs) {
        ClientException failure = new ClientException(kind, message);
        failure.contention = new Contention(key.isEmpty() ? null : key.toByteArray(), otherTs);
        return failure;
    }

    /** Null unless another transaction is the cause. */
    public Contention contention() {
        return contention;
    }

    public FailureKind kind() {
        return kind;
    }

    /** Null for other kinds than READ_AGAIN. */
    public RemoteReadReason obstacle() {
        return obstacle;
    }
}
