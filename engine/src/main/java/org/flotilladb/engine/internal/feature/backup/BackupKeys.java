package org.flotilladb.engine.internal.feature.backup;

import static org.flotilladb.engine.keyspace.KeyBytes.startsWith;

import java.util.Arrays;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.catalog.KeyRangeRemoval;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.job.JobRecord;

/** Tells which keys of a database backups and their log leave out. Immutable. */
final class BackupKeys {
    private final PortableKeys portable;
    private final byte[] tables;
    private final byte[] lobs;
    private final byte[] announcement;
    private final byte[] leases;
    private final byte[] jobs;
    private final byte[] catalogRows;
    private final byte[] catalogVersion;

    BackupKeys(long database) {
        this.portable = new PortableKeys(database);
        this.tables = CatalogKeys.tables(database);
        this.lobs = CatalogKeys.lobs(database);
        this.announcement = CatalogKeys.announcement(database);
        this.leases = CatalogKeys.leases(database);
        this.jobs = CatalogKeys.jobs(database);
        this.catalogRows = CatalogKeys.catalogRows(database);
        this.catalogVersion = CatalogKeys.catalogVersion(database);
    }

    byte[] portable(byte[] stored) {
        return portable.toPortable(stored);
    }

    boolean marksDroppedRange(byte[] stored, byte[] value) {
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

    boolean describesProcess(byte[] stored) {
        return startsWith(stored, leases) || Arrays.equals(stored, announcement);
    }

    /** After a restore, an import continues at its checkpoint, and a schema change removes the keys that it names. */
    boolean isUnrestorableJob(byte[] stored, byte[] value) {
        JobRecord job = startsWith(stored, jobs) ? JobRecord.of(value) : null;
        return job != null && !job.hasEnded() && (job.is(JobKind.BACKUP) || job.is(JobKind.STATISTICS));
    }

    /** The log of a database that a restore replaces goes on to its last commit, but must not end its catalog. */
    boolean isLogged(byte[] stored, byte[] value) {
        return !describesProcess(stored)
                && !(Arrays.equals(stored, catalogVersion) && StoredNumber.of(value) == DatabaseDirectory.LAST_VERSION);
    }

    /** False for the records that a database changes by itself. */
    boolean isOfUser(byte[] stored) {
        return !CatalogKeys.isMetadata(stored) || startsWith(stored, catalogRows);
    }
}
