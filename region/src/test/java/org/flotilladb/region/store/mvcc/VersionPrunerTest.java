package org.flotilladb.region.store.mvcc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.region.client.common.ProtoBytes;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.junit.jupiter.api.Test;

class VersionPrunerTest {
    private static final byte[] KEY = "a".getBytes(UTF_8);

    private final KvStore data = new MemoryKvStore();
    /** The same versions, without removals. */
    private final KvStore complete = new MemoryKvStore();

    private long oldestReadTs = Long.MAX_VALUE;
    private final VersionPruner pruner = new VersionPruner(data, () -> oldestReadTs);

    @Test
    void onlyTheNewestVersionStaysWithoutReaders() {
        put(KEY, 10);
        put(KEY, 20);
        put(KEY, 30);
        pruner.prune();
        assertEquals(List.of(30L), commitTimestamps());
        assertFalse(pruner.allowsRead(29));
        assertTrue(pruner.allowsRead(30));
    }

    @Test
    void versionOfTheOldestReaderStaysUntilItEnds() {
        put(KEY, 10);
        put(KEY, 20);
        put(KEY, 30);
        oldestReadTs = 29;
        pruner.prune();
        assertEquals(List.of(30L, 20L), commitTimestamps());
        assertTrue(pruner.allowsRead(29));
        oldestReadTs = 30;
        pruner.prune();
        assertEquals(List.of(30L), commitTimestamps());
    }

    @Test
    void nothingIsRemovedWhileTheOldestReaderIsUnknown() {
        put(KEY, 10);
        put(KEY, 20);
        oldestReadTs = 0;
        pruner.prune();
        assertEquals(List.of(20L, 10L), commitTimestamps());
    }

    @Test
    void deletedRowLeavesNoVersion() {
        put(KEY, 10);
        write(KEY, 20, WriteRecord.delete(19));
        pruner.prune();
        assertEquals(List.of(), commitTimestamps());
    }

    @Test
    void primaryStaysWithItsDeletionWhileItsTransactionHasLocks() {
        put(KEY, 10);
        MvccCommands.Writes lock = new MvccCommands.Writes();
        Mutation secondary = Mutation.newBuilder()
                .setKind(MutationKind.DELETE)
                .setKey(ProtoBytes.wrap("b".getBytes(UTF_8)))
                .build();
        MvccCommands.prewrite(secondary, KEY, 9, 1000, 10, null, null, lock);
        KvBatch batch = data.batch();
        lock.list()
                .forEach(each -> batch.put(
                        Family.LOCK,
                        each.getKey().toByteArray(),
                        each.getValue().toByteArray()));
        data.write(batch);
        write(KEY, 20, WriteRecord.delete(19));
        pruner.prune();
        assertEquals(List.of(20L, 10L), commitTimestamps());
        assertNull(MvccReader.get(data, KEY, 20, MvccReader.NO_BYPASS).value());
    }

    @Test
    void everyAllowedReadFindsWhatItWouldFindWithoutRemovals() {
        long seed = Long.getLong("flotilla.seed", 1);
        System.out.println("seed " + seed);
        SplittableRandom random = new SplittableRandom(seed);
        oldestReadTs = 0;
        for (long ts = 2; ts < 4000; ts += 2) {
            byte[] key = {(byte) random.nextInt(4)};
            switch (random.nextInt(5)) {
                case 0 -> write(key, ts, WriteRecord.delete(ts - 1));
                case 1 -> write(key, ts, WriteRecord.lock(ts - 1));
                default -> put(key, ts);
            }
            if (random.nextInt(10) == 0) {
                oldestReadTs = random.nextLong(oldestReadTs, ts + 1);
                pruner.prune();
            }
            long readTs = random.nextLong(oldestReadTs, ts + 1);
            assertTrue(pruner.allowsRead(readTs));
            assertArrayEquals(
                    MvccReader.get(complete, key, readTs, MvccReader.NO_BYPASS).value(),
                    MvccReader.get(data, key, readTs, MvccReader.NO_BYPASS).value());
        }
        assertTrue(commitTimestamps().size() < 200, "most versions are removed");
    }

    private void put(byte[] key, long commitTs) {
        write(
                key,
                commitTs,
                WriteRecord.put(commitTs - 1, Long.toString(commitTs).getBytes(UTF_8)));
    }

    private void write(byte[] key, long commitTs, byte[] record) {
        byte[] stored = MvccKeys.write(key, commitTs);
        for (KvStore store : List.of(data, complete)) {
            KvBatch batch = store.batch();
            batch.put(Family.WRITE, stored, record);
            store.write(batch);
        }
        pruner.add(stored, record, (bytes, keys) -> {});
    }

    private List<Long> commitTimestamps() {
        List<Long> found = new ArrayList<>();
        try (KvCursor cursor = data.cursor(Family.WRITE, null, null)) {
            for (boolean more = cursor.seek(new byte[0]); more; more = cursor.next()) {
                found.add(MvccKeys.commitTs(cursor.key()));
            }
        }
        return found;
    }
}
