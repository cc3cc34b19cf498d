package org.flotilladb.engine.internal.feature.backup.file;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;

/**
 * The part of a header that says where a backup comes from. Immutable.
 *
 * @param identity of the run; random, and 0 in the formats that have none
 * @param serial grows with the backups of this database
 * @param originName the file from which the database was restored, or an empty text
 * @param originId the id in the header of that file
 */
public record Lineage(long identity, long serial, String originName, long originId) {
    public static final Lineage UNKNOWN = new Lineage(0, 0, "", 0);

    public boolean isKnown() {
        return identity != 0;
    }

    void writeTo(DataOutput out) throws IOException {
        out.writeLong(identity);
        out.writeLong(serial);
        out.writeUTF(originName);
        out.writeLong(originId);
    }

    static Lineage read(DataInput in) throws IOException {
        return new Lineage(in.readLong(), in.readLong(), in.readUTF(), in.readLong());
    }

    /** Empty if it is unknown. */
    String describe() {
        String origin = originName.isEmpty() ? "" : ", restored from " + originName;
        return isKnown() ? "run " + Long.toHexString(identity) + origin : "";
    }
}
