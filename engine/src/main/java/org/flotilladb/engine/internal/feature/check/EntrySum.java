package org.flotilladb.engine.internal.feature.check;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import org.flotilladb.base.Digests;

/**
 * A checksum of 128 bits over index entries that does not depend on their order. The check of a table computes the entries from its
 * rows and compares their checksum with that of the entries in the index. So it reads both once, each in its own order, with constant
 * memory. Used by one thread.
 */
final class EntrySum {
    private final MessageDigest digest = Digests.sha256();
    private long high;
    private long low;
    private long count;

    void add(byte[] key, byte[] value) {
        digest.update((byte) value.length);
        digest.update(value);
        digest.update(key);
        ByteBuffer hash = ByteBuffer.wrap(digest.digest());
        high += hash.getLong();
        low += hash.getLong();
        count++;
    }

    boolean isSameAs(EntrySum other) {
        return count == other.count && high == other.high && low == other.low;
    }
}
