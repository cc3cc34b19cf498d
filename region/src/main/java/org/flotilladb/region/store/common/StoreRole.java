package org.flotilladb.region.store.common;

import java.nio.charset.StandardCharsets;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.StorageException;

/** What a Store does for its cluster. A directory can change between the first two roles, but not to or from the third. */
public enum StoreRole {
    /** Has replicas for the clients of other processes. */
    SERVER,
    /** Has replicas, and also learners of the other Regions that its own process reads. */
    APPLICATION,
    /** Votes and keeps the Raft logs, but stores no rows and serves no requests to Regions. */
    WITNESS;

    private static final byte[] WITNESS_KEY = "c/witness".getBytes(StandardCharsets.US_ASCII);

    /** Whether the data belong to a witness. */
    public static boolean isWitness(KvReader data) {
        return data.get(Family.META, WITNESS_KEY) != null;
    }

    /**
     * Checks that the data fit this role, and marks those of a new witness durably. In another role, the Regions of a
     * witness would appear to be empty.
     */
    public void claim(KvStore data) {
        if (isWitness(data) == (this == WITNESS)) {
            return;
        }
        if (this != WITNESS) {
            throw new StorageException(
                    StorageException.Kind.REFUSED,
                    "The directory belongs to a witness and has no rows: start the node with --witness. To get a"
                            + " node with rows, add one with an empty directory and drain the witness.");
        }
        if (!RegionData.regions(data).isEmpty()) {
            throw new StorageException(
                    StorageException.Kind.REFUSED,
                    "The directory has replicas with rows: start the node without --witness. A new witness needs an"
                            + " empty directory.");
        }
        KvBatch batch = data.batch();
        batch.put(Family.META, WITNESS_KEY, new byte[] {1});
        data.write(batch);
        data.sync();
    }
}
