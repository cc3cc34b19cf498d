package org.flotilladb.region.storage.rocksdb;

import org.flotilladb.region.runtime.StorageException;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** Converts the errors of RocksDB into typed exceptions. */
final class RocksErrors {
    private RocksErrors() {}

    /** The error of a read of rows. If it is caused by damage, the damage is limited to a block of rows. */
    static StorageException ofRows(String where, RocksDBException e) {
        StorageException of = of("read", where, e);
        return of.kind() == StorageException.Kind.CORRUPT
                ? new StorageException(
                        StorageException.Kind.DAMAGED_ROWS,
                        "Cannot read " + where + ": " + cause(e)
                                + ". Other replicas replace the damaged rows. If there are none,"
                                + " restore this directory from a backup.",
                        e)
                : of;
    }

    /**
     * The error of a write that RocksDB rejects because a compaction has detected damage. {@link DatabaseRepair} repairs
     * this at the next start.
     */
    static StorageException ofDamagedFiles(String action, String where, RocksDBException e) {
        return new StorageException(
                StorageException.Kind.CORRUPT,
                "Cannot " + action + " " + where + ": " + e.getMessage()
                        + ". A file is damaged. Start again: the readable rows are then available, and the other rows come"
                        + " from other nodes. If there are no other nodes, restore a backup.",
                e);
    }

    /** Whether the error is caused by damaged files. */
    static boolean isCorruption(RocksDBException e) {
        return e.getStatus() != null && e.getStatus().getCode() == Status.Code.Corruption;
    }

    static StorageException of(String action, String where, RocksDBException e) {
        Status status = e.getStatus();
        StorageException.Kind kind = StorageException.Kind.IO;
        if (status != null) {
            if (status.getSubCode() == Status.SubCode.NoSpace) {
                kind = StorageException.Kind.FULL;
            } else if (isCorruption(e)) {
                kind = StorageException.Kind.CORRUPT;
            }
        }
        if (e.getMessage() != null && e.getMessage().contains("No space left")) {
            kind = StorageException.Kind.FULL;
        }
        String hint = switch (kind) {
            case FULL ->
                " The disk is full: free some space and open the database again. No acknowledged write is lost.";
            case CORRUPT -> " The files are damaged: restore this directory from a replica or a backup.";
            default -> "";
        };
        return new StorageException(kind, "Cannot " + action + " " + where + ": " + cause(e) + "." + hint, e);
    }

    private static String cause(RocksDBException e) {
        return String.valueOf(e.getMessage()).replaceFirst("[.\\s]+$", "");
    }
}
