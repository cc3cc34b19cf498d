package org.flotilladb.region.runtime;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.List;
import org.flotilladb.base.Digests;
import org.flotilladb.region.runtime.KvReader.Pair;

/** What clients and Stores agree on for a statement whose timestamp the Store takes. */
public final class LateTimestamps {
    /** Stands for the timestamp until it is known. It is below all real ones, so it would pass no check that they fail. */
    public static final long PENDING = 1;

    /** The early reads of one statement. A network thread of the Store repeats them. */
    public static final int MAX_READS = 64;

    /** The rows of one early read. */
    public static final int MAX_ROWS = 32;

    private LateTimestamps() {}

    /** @param value null if the key is missing */
    public static ByteString digest(byte[] key, byte[] value) {
        return digest(value == null ? List.of() : List.of(new Pair(key, value)));
    }

    public static ByteString digest(List<Pair> rows) {
        MessageDigest digest = Digests.sha256();
        for (Pair row : rows) {
            digest.update(ByteBuffer.allocate(2 * Integer.BYTES)
                    .putInt(row.key().length)
                    .putInt(row.value().length)
                    .array());
            digest.update(row.key());
            digest.update(row.value());
        }
        return UnsafeByteOperations.unsafeWrap(digest.digest());
    }
}
