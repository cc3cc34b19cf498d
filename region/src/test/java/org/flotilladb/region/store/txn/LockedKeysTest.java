package org.flotilladb.region.store.txn;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.junit.jupiter.api.Test;

class LockedKeysTest {
    private static final byte[] KEY = {1, 0};
    private static final byte[] NEXT = {1, 1};

    @Test
    void storedLockCountsUntilItsDeletionIsVisible() {
        LockedKeys locks = withStoredLocks(1);
        assertFalse(locks.anyIn(NEXT, null));
        locks.release(KEY);
        assertTrue(locks.anyIn(KEY, NEXT));
        locks.visible();
        assertFalse(locks.anyIn(KEY, NEXT));
    }

    @Test
    void keyThatIsReleasedAndLockedInOneRoundStaysLocked() {
        LockedKeys locks = withStoredLocks(1);
        locks.release(KEY);
        assertTrue(locks.add(KEY.clone()));
        locks.visible();
        assertTrue(locks.anyIn(KEY, NEXT));
    }

    @Test
    void tooManyLocksAreNotListed() {
        assertNull(withStoredLocks(513));
        assertFalse(withStoredLocks(512).add(new byte[] {9}));
    }

    private static LockedKeys withStoredLocks(int count) {
        KvStore data = new MemoryKvStore();
        KvBatch batch = data.batch();
        for (int i = 0; i < count; i++) {
            batch.put(Family.LOCK, new byte[] {(byte) (1 + (i >> 8)), (byte) i}, new byte[0]);
        }
        data.write(batch);
        return LockedKeys.read(data, new byte[0], null);
    }
}
