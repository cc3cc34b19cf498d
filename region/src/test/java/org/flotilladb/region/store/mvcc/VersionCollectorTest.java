package org.flotilladb.region.store.mvcc;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.KeyWrite;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.store.mvcc.MvccCommands.Writes;
import org.flotilladb.region.store.mvcc.VersionCollector.Old;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VersionCollectorTest {
    private static final int KEYS = 6;

    private final KvStore store = new MemoryKvStore();

    private static byte[] key(int number) {
        return new byte[] {'k', 0, (byte) number};
    }

    private void write(Iterable<KeyWrite> writes) {
        KvBatch batch = store.batch();
        for (KeyWrite write : writes) {
            byte[] key = write.getKey().toByteArray();
            if (write.getDelete()) {
                batch.delete(MvccCommands.family(write.getFamily()), key);
            } else {
                batch.put(
                        MvccCommands.family(write.getFamily()),
                        key,
                        write.getValue().toByteArray());
            }
        }
        store.write(batch);
    }

    private void commit(MutationKind kind, int key, long commitTs, int valueBytes) {
        Writes writes = new Writes();
        Mutation mutation = Mutation.newBuilder()
                .setKind(kind)
                .setKey(ByteString.copyFrom(key(key)))
                .setValue(ByteString.copyFrom(new byte[valueBytes]).concat(ByteString.copyFromUtf8("v" + commitTs)))
                .build();
        MvccCommands.onePhase(store, mutation, commitTs - 1, commitTs, writes);
        write(writes.list());
    }

    private long removeBelow(long safePoint) {
        VersionCollector walk = new VersionCollector(store, new byte[0], null, safePoint, Long.MAX_VALUE);
        while (!walk.isOver()) {
            Old old = walk.step();
            // Applies each removal separately: at no point may a read return a deleted value.
            for (KeyWrite each : old.removals()) {
                write(List.of(each));
            }
        }
        return walk.left();
    }

    private long rows(Family family) {
        long rows = 0;
        try (KvCursor cursor = store.cursor(family, new byte[0], null)) {
            for (boolean more = cursor.seek(new byte[0]); more; more = cursor.next()) {
                rows++;
            }
        }
        return rows;
    }

    private byte[][][] everything(long from, long to) {
        byte[][][] values = new byte[(int) (to - from)][KEYS][];
        for (long ts = from; ts < to; ts++) {
            for (int key = 0; key < KEYS; key++) {
                values[(int) (ts - from)][key] = MvccReader.get(store, key(key), ts, MvccReader.NO_BYPASS)
                        .value();
            }
        }
        return values;
    }

    @Test
    void readsAboveSafePointAreUnchanged() {
        long seed = Long.getLong("flotilla.seed", 1);
        System.out.println("Seed " + seed);
        RandomSource random = new SeededRandom(seed);
        MutationKind[] kinds = {MutationKind.PUT, MutationKind.PUT, MutationKind.DELETE, MutationKind.LOCK};
        for (long ts = 10; ts < 400; ts += 2) {
            int large = random.nextInt(5) == 0 ? WriteRecord.MAX_INLINE_BYTES : 0;
            commit(kinds[random.nextInt(kinds.length)], random.nextInt(KEYS), ts, large);
        }
        for (long safePoint : new long[] {9, 57, 200, 201, 399, 500}) {
            byte[][][] before = everything(safePoint + 1, 520);
            removeBelow(safePoint);
            assertArrayEquals(before, everything(safePoint + 1, 520), "safe point " + safePoint);
        }
        long alive = 0;
        for (byte[] value : everything(519, 520)[0]) {
            alive += value == null ? 0 : 1;
        }
        assertEquals(alive, rows(Family.WRITE), "one version of each existing row");
        assertTrue(rows(Family.DEFAULT) <= alive, "values of removed versions remain");
    }

    @Test
    void keyWithManyVersionsKeepsNewest() {
        for (long ts = 2; ts <= 20_000; ts += 2) {
            commit(MutationKind.PUT, 1, ts, 0);
        }
        commit(MutationKind.DELETE, 1, 20_002, 0);
        assertEquals(5002, removeBelow(10_001), "the remaining versions are counted");
        assertEquals(5002, rows(Family.WRITE));
        assertEquals(0, removeBelow(20_002));
        assertEquals(0, rows(Family.WRITE));
    }

    @Test
    void droppedRangeIsReportedAndSkipped() {
        for (int key = 0; key < KEYS; key++) {
            commit(MutationKind.PUT, key, 10, 0);
            commit(MutationKind.PUT, key, 20, 0);
        }
        Mutation drop = Mutation.newBuilder()
                .setKind(MutationKind.DROP_RANGE)
                .setKey(ByteString.copyFrom(key(2)))
                .setValue(ByteString.copyFrom(key(4)))
                .build();
        Writes writes = new Writes();
        MvccCommands.onePhase(store, drop, 29, 30, writes);
        write(writes.list());
        assertArrayEquals(
                key(4), MvccReader.get(store, key(2), 30, MvccReader.NO_BYPASS).value());
        List<DroppedRange> dropped = new ArrayList<>();
        VersionCollector walk = new VersionCollector(store, new byte[0], null, 40, Long.MAX_VALUE);
        while (!walk.isOver()) {
            Old old = walk.step();
            write(old.removals());
            dropped.addAll(old.dropped());
        }
        assertEquals(1, dropped.size());
        assertArrayEquals(key(2), dropped.get(0).start());
        assertArrayEquals(key(4), dropped.get(0).end());
        assertEquals(30, dropped.get(0).dropTs());
        assertEquals(
                KEYS - 2 + 2 * 2 + 1,
                rows(Family.WRITE),
                "two versions of each dropped row, and the record of the drop");
    }

    @ParameterizedTest
    @CsvSource({"9, 2, 2", "10, 1, 1", "20, 0, 0"})
    void rollbackRecordsAreRemoved(long safePoint, long rows, long left) {
        Writes writes = new Writes();
        MvccCommands.rollback(store, key(1), 10, writes);
        MvccCommands.rollback(store, key(1), 20, writes);
        write(writes.list());
        assertEquals(left, removeBelow(safePoint));
        assertEquals(rows, rows(Family.ROLLBACK));
    }
}
