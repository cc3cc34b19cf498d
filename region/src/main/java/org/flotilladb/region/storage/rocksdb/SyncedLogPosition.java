package org.flotilladb.region.storage.rocksdb;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.flotilladb.region.runtime.StorageException;

/**
 * Records how far the log database was synced before responses were sent. The value is a sequence number in a small
 * file next to the database. It is written after each fsync of the log, without an fsync of its own, so it can be too
 * low but never too high. If the log ends before this position when it is opened, acknowledged entries or votes are
 * missing. Thread-safe.
 */
final class SyncedLogPosition {
    private static final int BYTES = 12;

    private final Path path;
    /** Not a FileChannel: it would be closed if the committing thread is interrupted. */
    private final RandomAccessFile file;

    private final ByteBuffer buffer = ByteBuffer.allocate(BYTES);
    private final CRC32C crc = new CRC32C();
    private long raisedTo;

    private SyncedLogPosition(Path path, RandomAccessFile file) {
        this.path = path;
        this.file = file;
    }

    /** The file for a log directory. */
    static Path fileOf(Path logDirectory) {
        return logDirectory.resolveSibling(logDirectory.getFileName() + ".mark");
    }

    /**
     * Opens the file and compares it with the end of the log.
     *
     * @param acceptsLoss whether an administrator has accepted that the log ends before this position
     */
    static SyncedLogPosition open(Path logDirectory, long sequence, boolean acceptsLoss) {
        Path file = fileOf(logDirectory);
        SyncedLogPosition mark;
        try {
            mark = new SyncedLogPosition(file, new RandomAccessFile(file.toFile(), "rw"));
        } catch (IOException e) {
            throw failed("open", file, e);
        }
        try {
            mark.check(logDirectory, sequence, acceptsLoss);
            return mark;
        } catch (StorageException e) {
            mark.close();
            throw e;
        }
    }

    private void check(Path logDirectory, long sequence, boolean acceptsLoss) {
        long marked = read();
        boolean lost = sequence < marked;
        if (lost && !acceptsLoss) {
            throw new StorageException(
                    StorageException.Kind.REFUSED,
                    "The log in " + logDirectory + " ends at " + sequence + ", but it was synced up to " + marked
                            + ": acknowledged writes are lost (an old copy was restored, or the disk lost data after a"
                            + " successful fsync). If other nodes have replicas, mark this Store there as gone"
                            + " (./flotilla cluster HOST:PORT gone STORE, or CALL FLOTILLA_STORE_GONE), then start it with an"
                            + " empty directory and --join or --discover. If this is the only node, restore a backup, or accept the loss:"
                            + " start ./flotilla server once with --accept-lost-log.");
        }
        if (!lost && acceptsLoss) {
            // If the option stayed in a script, it would hide the next loss.
            throw new StorageException(
                    StorageException.Kind.REFUSED,
                    "The log in " + logDirectory + " is complete: start without --accept-lost-log.");
        }
    }

    /** The position in the file, or 0 if the file is empty or incomplete after a power failure. */
    private long read() {
        try {
            file.seek(0);
            int length = file.read(buffer.array());
            return length == BYTES && buffer.getInt(8) == checksum() ? buffer.getLong(0) : 0;
        } catch (IOException e) {
            throw failed("read", path, e);
        }
    }

    private int checksum() {
        crc.reset();
        crc.update(buffer.array(), 0, 8);
        return (int) crc.getValue();
    }

    /** Records that the log is synced up to this position. Returns when the operating system has the value. */
    synchronized void raise(long sequence) {
        // The fsync of the loop may overtake that of a sync thread.
        raisedTo = Math.max(raisedTo, sequence);
        buffer.putLong(0, raisedTo);
        buffer.putInt(8, checksum());
        try {
            file.seek(0);
            file.write(buffer.array());
        } catch (IOException e) {
            throw failed("write", path, e);
        }
    }

    private static StorageException failed(String action, Path file, IOException e) {
        return new StorageException(
                StorageException.Kind.IO, "Cannot " + action + " " + file + ": " + e.getMessage() + ".", e);
    }

    void close() {
        try {
            file.close();
        } catch (IOException e) {
            // Nothing is buffered.
        }
    }
}
