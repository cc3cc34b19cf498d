package org.flotilladb.region.store.recovery;

import java.util.TreeSet;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.SnapshotInstall;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Collection;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.common.RegionData;

/**
 * Copies a Store's data into an empty database: all metadata, and the rows of every replica. It leaves out no replica,
 * because only its Region can tell whether another one is sound.
 */
public final class RegionCopy {
    private static final byte[] NO_KEY = {};
    private static final String ROWS = "copy";
    private static final long BATCH_BYTES = 1 << 20;

    private final KvReader from;
    private final KvStore to;

    private RegionCopy(KvReader from, KvStore to) {
        this.from = from;
        this.to = to;
    }

    /**
     * Copies the data; the caller syncs the copy. No thread may write to {@code from} during the copy.
     *
     * @throws StorageException DAMAGED_ROWS when a replica is unreadable; CORRUPT when the metadata cannot be read; FULL or
     *     IO when writing fails. The copy is then unusable
     */
    public static void copy(KvReader from, KvStore to) {
        new RegionCopy(from, to).run();
    }

    private void run() {
        copyNotes();
        TreeSet<Long> replaced = replaced();
        for (Region region : RegionData.regions(from)) {
            if (!replaced.contains(region.getId())) {
                copyRows(region);
            }
        }
    }

    /** Regions whose rows a snapshot replaces when the Store is opened. */
    private TreeSet<Long> replaced() {
        TreeSet<Long> ids = new TreeSet<>();
        for (SnapshotInstall note : RegionData.installs(from)) {
            ids.add(note.getRegion().getId());
            note.getMergedList().forEach(merged -> ids.add(merged.getId()));
        }
        return ids;
    }

    private void copyNotes() {
        KvBatch batch = to.batch();
        long bytes = 0;
        try (KvCursor cursor = from.cursor(Family.META, NO_KEY, null)) {
            for (boolean more = cursor.seek(NO_KEY); more; more = cursor.next()) {
                byte[] value = cursor.value();
                batch.put(Family.META, cursor.key(), value);
                bytes += value.length;
                if (bytes > BATCH_BYTES) {
                    to.write(batch);
                    batch = to.batch();
                    bytes = 0;
                }
            }
        }
        to.write(batch);
    }

    /** Receives a row. */
    interface Rows {
        void put(Family family, byte[] key, byte[] value);
    }

    /** Reads all rows of a Region, in the order of their families and keys. */
    static void read(KvReader from, Region region, Rows rows) {
        byte[] lower = RegionData.lower(region) == null ? NO_KEY : RegionData.lower(region);
        for (Family family : RegionData.ROWS) {
            try (KvCursor cursor = from.passing(family, lower, RegionData.upper(region))) {
                for (boolean more = cursor.seek(lower); more; more = cursor.next()) {
                    rows.put(family, cursor.key(), cursor.value());
                }
            }
        }
    }

    private void copyRows(Region region) {
        try (Collection rows = to.collect(ROWS)) {
            read(from, region, rows::put);
            rows.finish();
            to.ingest(ROWS);
        } finally {
            to.dropCollection(ROWS);
        }
    }
}
