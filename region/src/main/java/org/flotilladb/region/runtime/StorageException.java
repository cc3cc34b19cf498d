package org.flotilladb.region.runtime;

/**
 * A failure of the disk or of the stored data. Depending on the kind, the Store stops or rejects writes. The operation
 * is not retried.
 */
public class StorageException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The kind of failure. */
    public enum Kind {
        /** A read, write or fsync failed: the Store must stop. */
        IO,
        /** The disk is full: the Store rejects writes and continues to serve reads. */
        FULL,
        /** A checksum is wrong, or an invariant of the data format is violated. */
        CORRUPT,
        /** Some rows are unreadable or incomplete. Other rows and the log may be intact. */
        DAMAGED_ROWS,
        /** The directory cannot be opened: it is in use, has a newer format, or belongs to another Store. */
        REFUSED
    }

    private final Kind kind;

    public StorageException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    public StorageException(Kind kind, String message, Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }

    /** Another process or class loader has the directory open. Unlike other refusals, this one may end by itself. */
    public static final class InUse extends StorageException {
        private static final long serialVersionUID = 1L;

        public InUse(String message, Throwable cause) {
            super(Kind.REFUSED, message, cause);
        }
    }
}
