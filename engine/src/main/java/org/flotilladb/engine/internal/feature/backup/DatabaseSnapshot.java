package org.flotilladb.engine.internal.feature.backup;

import java.util.Arrays;
import java.util.Iterator;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * The keys that belong into a backup, at the timestamp of one transaction, in key order and in their {@linkplain PortableKeys portable}
 * form. It omits dropped ranges and columns, and keys that describe running processes. Used by one thread.
 */
final class DatabaseSnapshot implements KeyCursor {

    private final KeyTransaction reader;
    private final BackupKeys keys;
    private final DroppedColumns dropped;
    private final Iterator<byte[]> prefixes;
    private KeyCursor cursor;
    private byte[] end;
    private byte[] key;

    DatabaseSnapshot(KeyTransaction reader, long database) {
        this.reader = reader;
        this.keys = new BackupKeys(database);
        this.dropped = new DroppedColumns(reader, database);
        this.prefixes = CatalogKeys.all(database).stream()
                .sorted(Arrays::compareUnsigned)
                .iterator();
    }

    DroppedColumns droppedColumns() {
        return dropped;
    }

    @Override
    public boolean next() {
        while (true) {
            if (cursor == null || !cursor.next()) {
                if (!prefixes.hasNext()) {
                    return false;
                }
                byte[] prefix = prefixes.next();
                end = KeyBytes.after(prefix);
                cursor = reader.scan(prefix, end, false, KeyTransaction.BULK);
            } else if (keys.marksDroppedRange(cursor.key(), cursor.value())) {
                // Garbage collection removes the marker last, so the scan never finds the keys of a range without it.
                byte[] after = cursor.value();
                cursor = Arrays.compareUnsigned(after, end) < 0
                        ? reader.scan(after, end, false, KeyTransaction.BULK)
                        : null;
            } else if (!keys.describesProcess(cursor.key())
                    && !keys.isUnrestorableJob(cursor.key(), cursor.value())
                    && !dropped.isChunk(cursor.key())) {
                key = keys.portable(cursor.key());
                return true;
            }
        }
    }

    @Override
    public byte[] key() {
        return key;
    }

    @Override
    public byte[] value() {
        return dropped.removeFrom(cursor.key(), cursor.value());
    }
}
