package org.flotilladb.engine.internal.feature.backup.file;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;

/**
 * The part of a header that an encrypted backup adds. Immutable.
 *
 * @param salt with the iterations, it derives a key from the passphrase. The files of a directory share both, because this takes time
 * @param check tells a wrong passphrase from a damaged file
 * @param nonce random, so that each file has another key for its blocks
 */
@SuppressWarnings("ArrayRecordComponent")
public record Seal(byte[] salt, int iterations, byte[] check, byte[] nonce) {
    static final int FIELD_BYTES = 16;

    void writeTo(DataOutput out) throws IOException {
        out.write(salt);
        out.writeInt(iterations);
        out.write(check);
        out.write(nonce);
    }

    static Seal read(DataInput in) throws IOException {
        return new Seal(field(in), in.readInt(), field(in), field(in));
    }

    private static byte[] field(DataInput in) throws IOException {
        byte[] bytes = new byte[FIELD_BYTES];
        in.readFully(bytes);
        return bytes;
    }
}
