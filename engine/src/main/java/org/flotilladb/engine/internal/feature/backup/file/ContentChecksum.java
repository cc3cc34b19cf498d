package org.flotilladb.engine.internal.feature.backup.file;

import java.util.zip.CRC32C;

/** Counts and checksums the keys of a database in their order. Used by one thread. */
final class ContentChecksum {
    private final CRC32C crc = new CRC32C();
    private long keys;
    private long sizeBytes;

    void add(byte[] key, byte[] value) {
        crc.update(key);
        crc.update(value);
        keys++;
        sizeBytes += key.length + value.length;
    }

    long keys() {
        return keys;
    }

    long sizeBytes() {
        return sizeBytes;
    }

    int value() {
        return (int) crc.getValue();
    }
}
