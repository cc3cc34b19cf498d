package org.flotilladb.server.cli.transfer.load;

import java.io.IOException;
import org.flotilladb.server.cli.transfer.format.LongValue;
import org.flotilladb.server.cli.transfer.format.RowPass;
import org.flotilladb.server.cli.transfer.format.SourceRow;

/** Identifies the first rows of a file by their values. Checkpoints store it. Used by one thread at a time. */
final class RowFingerprint {
    private static final long FACTOR = 0x9e3779b97f4a7c15L;

    private long value;
    private long rows;

    long rows() {
        return rows;
    }

    long value() {
        return value;
    }

    /** Reads the rows before a checkpoint. Returns false if they are not the rows that the import has read then. */
    boolean skipTo(RowPass in, ImportCheckpoint checkpoint) throws IOException {
        while (rows < checkpoint.readRows()) {
            SourceRow row = in.next();
            if (row == null) {
                return false;
            }
            add(row);
        }
        return value == checkpoint.fingerprint();
    }

    /** Adds a row, and returns its length. */
    long add(SourceRow row) {
        rows++;
        long lengthChars = 0;
        String[] values = row.values();
        for (int i = 0; i < values.length; i++) {
            if (values[i] != null) {
                LongValue whole = row.longValue(i);
                value = (Long.rotateLeft(value, 29) + (whole == null ? values[i].hashCode() : whole.hash())) * FACTOR
                        + i;
                lengthChars += whole == null ? values[i].length() : whole.lengthChars();
            }
        }
        return lengthChars;
    }
}
