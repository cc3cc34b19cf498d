package org.flotilladb.engine.internal.backup;

import static org.flotilladb.engine.internal.backup.PortableKeys.startsWith;

import java.util.Arrays;
import java.util.Iterator;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.internal.catalog.KeyRangeRemoval;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.job.JobRecord;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * The keys that belong into a backup, at the timestamp of one transaction, in key order and in their {@linkplain PortableKeys portable}
 * form. It omits dropped ranges, and keys that describe running processes. Used by one thread.
 */
final class DatabaseSnapshot implements KeyCursor {
    private static final int PAGE_KEYS = 2048;

    private final KeyTransaction reader;
    private final PortableKeys portable;
    private final Iterator<byte[]> prefixes;
    private final byte[] tables;
    private final byte[] lobs;
    private final byte[] announcement;
    private final byte[] leases;
    private final byte[] jobs;
    private KeyCursor cursor;
    private byte[] end;
    private byte[] key;

    DatabaseSnapshot(KeyTransaction reader, long database) {
        this.reader = reader;
        this.portable = new PortableKeys(database);
        this.prefixes = CatalogKeys.all(database).stream()
                .sorted(Arrays::compareUnsigned)
                .iterator();
        this.tables = CatalogKeys.tables(database);
        this.lobs = CatalogKeys.lobs(database);
        this.announcement = CatalogKeys.announcement(database);
        this.leases = CatalogKeys.leases(database);
        this.jobs = CatalogKeys.jobs(database);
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
                cursor = reader.scan(prefix, end, false, PAGE_KEYS);
            } else if (marksDroppedRange(cursor.key(), cursor.value())) {
                // Garbage collection removes the marker last, so the scan never finds the keys of a range without it.
                byte[] after = cursor.value();
                cursor = Arrays.compareUnsigned(after, end) < 0 ? reader.scan(after, end, false, 0) : null;
            } else if (!describesProcess(cursor.key(), cursor.value())) {
                key = portable.toPortable(cursor.key());
                return true;
            }
        }
    }

    private boolean marksDroppedRange(byte[] stored, byte[] value) {
        // The first comparison saves an allocation for each row.
        return value.length > 0
                && value[0] == stored[0]
                && KeyRangeRemoval.isRange(stored, value)
                && (startsWith(stored, tables) || (startsWith(stored, lobs) && !isChunk(stored)));
    }

    /** A chunk contains bytes of the user, which may look like a marker. Its key has the numbers of table, LOB and chunk. */
    private boolean isChunk(byte[] stored) {
        int at = lobs.length;
        for (int numbers = 0; numbers < 2 && at < stored.length; numbers++) {
            at += 1 + (stored[at] & 0xff);
        }
        return at < stored.length;
    }

    private boolean describesProcess(byte[] stored, byte[] value) {
        if (startsWith(stored, jobs)) {
            // After a restore, an import continues at its checkpoint, and a schema change removes the keys that it
            // names.
            JobRecord job = JobRecord.of(value);
            return job != null && !job.hasEnded() && (job.is(JobKind.BACKUP) || job.is(JobKind.STATISTICS));
        }
        return startsWith(stored, leases) || Arrays.equals(stored, announcement);
    }

    @Override
    public byte[] key() {
        return key;
    }

    @Override
    public byte[] value() {
        return cursor.value();
    }
}
