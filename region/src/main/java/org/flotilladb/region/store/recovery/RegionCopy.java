package org.flotilladb.region.store.recovery;

import java.util.TreeSet;
import org.flotilladb.proto.KnownCluster;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionPeers;
import org.flotilladb.proto.SnapshotInstall;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Collection;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.common.ClusterRecord;
import org.flotilladb.region.store.common.QuorumCheck;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.consistency.QuarantinedPeers;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies a Store's data into an empty database: all metadata, and the rows of every readable Region. A Region with
 * unreadable rows is marked corrupt in the copy, so that the other replicas replace this peer.
 */
public final class RegionCopy {
    private static final Logger LOG = LoggerFactory.getLogger(RegionCopy.class);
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
     * @throws StorageException DAMAGED_ROWS when a Region is unreadable and the other replicas have no majority without
     *     this one; CORRUPT when the metadata cannot be read; FULL or IO when writing the copy fails, which then is
     *     unusable
     */
    public static void copy(KvReader from, KvStore to) {
        new RegionCopy(from, to).run();
    }

    private void run() {
        copyNotes();
        KnownCluster known = ClusterRecord.read(from);
        TreeSet<Long> replaced = replaced();
        for (Region region : RegionData.regions(from)) {
            boolean isOut = RegionData.corrupt(from, region.getId()) != null;
            if (isOut || replaced.contains(region.getId())) {
                continue;
            }
            try {
                copyRows(region);
            } catch (StorageException e) {
                if (e.kind() != StorageException.Kind.DAMAGED_ROWS) {
                    throw e;
                }
                noteCorrupt(region, known == null ? 0 : known.getStoreId(), e);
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

    /** Copies all rows of a Region, or none. */
    private void copyRows(Region region) {
        byte[] lower = RegionData.lower(region) == null ? NO_KEY : RegionData.lower(region);
        try (Collection rows = to.collect(ROWS)) {
            for (Family family : RegionData.ROWS) {
                try (KvCursor cursor = from.cursor(family, lower, RegionData.upper(region))) {
                    for (boolean more = cursor.seek(lower); more; more = cursor.next()) {
                        rows.put(family, cursor.key(), cursor.value());
                    }
                }
            }
            rows.finish();
            to.ingest(ROWS);
        } finally {
            to.dropCollection(ROWS);
        }
    }

    private void noteCorrupt(Region region, long storeId, StorageException why) {
        Peer own = RegionPeers.onStore(region, storeId);
        if (own == null || QuorumCheck.isOnlyVoter(region, own.getId())) {
            throw needed(region, "there is no other replica: restore a backup", why);
        }
        if (!QuorumCheck.canSpare(region, own.getId())) {
            throw needed(
                    region, "the other replicas have no majority without this one: add a replica on another node", why);
        }
        LOG.error(
                "Marking Region {} as corrupt in the copy, so that the other replicas replace it: {}",
                region.getId(),
                why.getMessage());
        KvBatch batch = to.batch();
        QuarantinedPeers.addRecord(batch, region.getId(), own.getId(), why.getMessage());
        to.write(batch);
    }

    private static StorageException needed(Region region, String whatToDo, StorageException why) {
        return new StorageException(
                StorageException.Kind.DAMAGED_ROWS,
                "rows of Region " + region.getId() + " cannot be read, and " + whatToDo + " (" + why.getMessage() + ")",
                why);
    }
}
