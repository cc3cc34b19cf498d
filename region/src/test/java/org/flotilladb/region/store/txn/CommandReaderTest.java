package org.flotilladb.region.store.txn;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.BitSet;
import java.util.stream.IntStream;
import org.flotilladb.proto.Region;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.ManualClock;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.store.blocks.BlockMemory;
import org.flotilladb.region.store.blocks.BlockSettings;
import org.flotilladb.region.store.blocks.BlockStore;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.region.store.mvcc.WriteRecord;
import org.junit.jupiter.api.Test;

class CommandReaderTest {
    private static final byte[] KEY = {1};

    @Test
    void onlyRunsWithoutVersionsAreFoundToBeNew() {
        MemoryKvStore data = new MemoryKvStore();
        var batch = data.batch();
        batch.put(Family.WRITE, MvccKeys.write(new byte[] {2, 19}, 2), WriteRecord.put(1, KEY));
        data.write(batch);
        BlockStore blocks = new BlockStore(data, BlockSettings.of(new BlockMemory(0)), Runnable::run, FailPoints.OFF);
        StoredLocks locks = new StoredLocks(data, new ManualClock(), new LockMemory(() -> 0), new byte[0], null);
        CommandReader reader =
                new CommandReader(blocks, locks, (from, to) -> true, FailPoints.OFF, Region.getDefaultInstance(), 0);

        BitSet areNew = reader.findNewKeys(IntStream.range(0, 60)
                .mapToObj(i -> LatchedKey.exclusive(new byte[] {(byte) (1 + i / 20), (byte) (i % 20)}))
                .toList());

        assertEquals(
                IntStream.range(0, 60).filter(i -> i / 20 != 1).boxed().toList(),
                areNew.stream().boxed().toList());
    }
}
