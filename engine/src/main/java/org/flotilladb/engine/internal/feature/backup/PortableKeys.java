package org.flotilladb.engine.internal.feature.backup;

import java.util.Arrays;
import org.flotilladb.engine.keyspace.KeyBytes;

/**
 * Converts between the keys of one database and the keys of a backup. These lack the number of the database, which follows the first byte.
 * The conversion keeps their order. Immutable.
 */
final class PortableKeys {
    private final byte[] number;

    PortableKeys(long database) {
        this.number = new KeyBytes().addNumber(database).toBytes();
    }

    byte[] toPortable(byte[] key) {
        byte[] portable = Arrays.copyOfRange(key, number.length, key.length);
        portable[0] = key[0];
        return portable;
    }

    byte[] toStored(byte[] portable) {
        byte[] key = new byte[portable.length + number.length];
        key[0] = portable[0];
        System.arraycopy(number, 0, key, 1, number.length);
        System.arraycopy(portable, 1, key, 1 + number.length, portable.length - 1);
        return key;
    }
}
