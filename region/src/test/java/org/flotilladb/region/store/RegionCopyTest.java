package org.flotilladb.region.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.flotilladb.proto.KnownCluster;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.Region;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.store.common.ClusterRecord;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.recovery.RegionCopy;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Copying a Store with an unreadable Region. */
class RegionCopyTest {
    private static final long REGION = 7;
    private static final long STORE = 1;

    private final KvStore copy = new MemoryKvStore();

    /** Readable metadata and unreadable rows. */
    private record Damaged(KvReader notes) implements KvReader {
        @Override
        public byte[] get(Family family, byte[] key) {
            return notes.get(family, key);
        }

        @Override
        public KvCursor cursor(Family family, byte[] lower, byte[] upper) {
            if (family != Family.META) {
                throw new StorageException(StorageException.Kind.DAMAGED_ROWS, "checksum mismatch");
            }
            return notes.cursor(family, lower, upper);
        }

        @Override
        public Pair first(Family family, byte[] key, byte[] upper) {
            return notes.first(family, key, upper);
        }
    }

    /** Copies a Store with one Region. Its voters are on the Stores with the same ids as the peers. */
    private void copy(int voters) {
        Region.Builder region = Region.newBuilder().setId(REGION);
        for (int i = 1; i <= voters; i++) {
            region.addPeers(Peer.newBuilder().setId(i).setStoreId(i));
        }
        KvStore notes = new MemoryKvStore();
        ClusterRecord.write(notes, KnownCluster.newBuilder().setStoreId(STORE).build());
        KvBatch batch = notes.batch();
        batch.put(Family.META, RegionData.regionKey(REGION), region.build().toByteArray());
        notes.write(batch);
        RegionCopy.copy(new Damaged(notes), copy);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void copyLeavesOutNoReplica(int voters) {
        StorageException refused = assertThrows(StorageException.class, () -> copy(voters));
        assertEquals(StorageException.Kind.DAMAGED_ROWS, refused.kind());
    }
}
