package org.flotilladb.engine.internal.lob;

import java.nio.ByteBuffer;
import org.flotilladb.engine.keyspace.KeyBytes;

/**
 * The keys of LOBs: {@code l}, the number of the database, the number of the table, the id of the LOB, and the number
 * of the chunk. Table number 0 contains the metadata for garbage collection. Numbers are encoded as in all other keys:
 * the number of their bytes, then the bytes.
 */
public final class LobKeys {
    private static final int LOBS = 'l';

    private LobKeys() {}

    private static KeyBytes of(long database, long table) {
        return new KeyBytes().add(LOBS).addNumber(database).addNumber(table);
    }

    /** The key that exists from before a LOB's first chunk until the cleaner has determined the outcome of its row. */
    static byte[] pending(long database, long lob) {
        return of(database, 0).add('p').addNumber(lob).toBytes();
    }

    static byte[] allPending(long database) {
        return of(database, 0).add('p').toBytes();
    }

    /** The key that the transaction of the row locks, and commits together with the row. */
    static byte[] committed(long database, long lob) {
        return of(database, 0).add('c').addNumber(lob).toBytes();
    }

    /** The key that marks a dropped table with LOBs. */
    static byte[] droppedTable(long database, long table) {
        return of(database, 0).add('d').addNumber(table).toBytes();
    }

    static byte[] allDroppedTables(long database) {
        return of(database, 0).add('d').toBytes();
    }

    /** The key of the counter for LOB ids. */
    static byte[] nextId(long database) {
        return of(database, 0).add('n').toBytes();
    }

    /** The common prefix of all LOBs of a table. */
    static byte[] table(long database, long table) {
        return of(database, table).toBytes();
    }

    /** The common prefix of all chunks of a LOB. */
    public static byte[] lob(long database, long table, long lob) {
        return of(database, table).addNumber(lob).toBytes();
    }

    static byte[] chunk(byte[] lob, long chunk) {
        return new KeyBytes(lob).addNumber(chunk).toBytes();
    }

    /** The number that follows a prefix in a key. */
    static long numberBehind(byte[] prefix, byte[] key) {
        return KeyBytes.numberAt(key, prefix.length);
    }

    /** The value of {@link #pending}: the number of the LOB's table, and the number of chunks written so far. */
    static byte[] pendingValue(long table, long chunks) {
        return ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(table)
                .putLong(chunks)
                .array();
    }

    static long tableOf(byte[] value) {
        return ByteBuffer.wrap(value).getLong();
    }
}
