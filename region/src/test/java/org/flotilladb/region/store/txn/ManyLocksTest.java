package org.flotilladb.region.store.txn;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.nio.ByteBuffer;
import java.util.List;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.proto.Region;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.mvcc.LockRecord;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.region.store.mvcc.MvccReader;
import org.junit.jupiter.api.Test;

/** The locks of a large commit keep no request in the loop for long. */
class ManyLocksTest {
    private static final int LOCKS = 30_000;
    private static final long START_TS = 7;
    private static final byte[] NONE = {};

    private final KvStore data = new MemoryKvStore();

    ManyLocksTest() {
        KvBatch batch = data.batch();
        for (int i = 0; i < LOCKS; i++) {
            batch.put(KvStore.Family.LOCK, MvccKeys.prefix(key(i)), lock(MutationKind.PUT));
        }
        batch.put(KvStore.Family.LOCK, MvccKeys.lockCopy(key(LOCKS)), lock(MutationKind.LOCK));
        data.write(batch);
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    private static byte[] lock(MutationKind kind) {
        return new LockRecord(kind, NONE, START_TS, 1000, 0, 0, NONE, null, null).encode();
    }

    @Test
    void newLeaderFindsTheCopyOfARowLockInSteps() {
        MemoryLocks locks = new MemoryLocks();
        KeyLatches latches = new KeyLatches();
        byte[] rest = LockCopies.load(data, Region.getDefaultInstance(), NONE, locks, latches, 0);
        assertNotNull(rest);
        List<LatchedKey> inFlight = List.of(LatchedKey.exclusive(key(LOCKS)));
        latches.acquire(inFlight, new KeyLatches.Hold(START_TS, KeyLatches.INVISIBLE));
        rest = LockCopies.load(data, Region.getDefaultInstance(), rest, locks, latches, 0);
        assertNull(locks.get(key(LOCKS)), "the entry would leave the copy behind");
        latches.release(inFlight);
        assertNull(LockCopies.load(data, Region.getDefaultInstance(), rest, locks, latches, 0));
        assertEquals(START_TS, locks.holder(key(LOCKS), 0));
    }

    @Test
    void scanThatIgnoresThemEndsItsPageAmongThem() {
        for (boolean reverse : new boolean[] {false, true}) {
            var page = MvccReader.scan(
                    data, KeySpan.ALL, reverse, new MvccReader.PageLimits(10, 1000), 9, new long[] {START_TS});
            assertNull(page.locked());
            assertEquals(
                    reverse ? LOCKS - 1 - MvccReader.MAX_KEYS : MvccReader.MAX_KEYS,
                    ByteBuffer.wrap(page.resumeKey()).getInt());
        }
    }
}
