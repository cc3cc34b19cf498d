package org.flotilladb.server.cli.transfer.load;

import java.nio.ByteBuffer;
import org.flotilladb.server.cli.common.CliException;

/**
 * How far an import has come. Each transaction of the import commits one.
 *
 * @param table the index of the current table of an H2 database; 0 for other files
 * @param readRows the rows of this table that were imported or rejected
 * @param fingerprint identifies these rows, so that the import does not continue in another file
 * @param errorFileBytes the part of the error file that describes these rows
 */
record ImportCheckpoint(int table, long readRows, long fingerprint, long rejectedRows, long errorFileBytes) {
    static final ImportCheckpoint START = new ImportCheckpoint(0, 0, 0, 0, 0);

    private static final byte FORMAT = 1;

    long importedRows() {
        return readRows - rejectedRows;
    }

    byte[] toBytes() {
        return ByteBuffer.allocate(1 + Integer.BYTES + 4 * Long.BYTES)
                .put(FORMAT)
                .putInt(table)
                .putLong(readRows)
                .putLong(fingerprint)
                .putLong(rejectedRows)
                .putLong(errorFileBytes)
                .array();
    }

    static ImportCheckpoint of(byte[] stored) {
        if (stored.length == 0) {
            return START;
        }
        ByteBuffer in = ByteBuffer.wrap(stored);
        if (in.get() != FORMAT) {
            throw new CliException("a newer release has begun this import; continue it with that release");
        }
        return new ImportCheckpoint(in.getInt(), in.getLong(), in.getLong(), in.getLong(), in.getLong());
    }
}
