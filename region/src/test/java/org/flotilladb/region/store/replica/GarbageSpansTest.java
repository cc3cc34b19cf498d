package org.flotilladb.region.store.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.stream.IntStream;
import org.flotilladb.proto.Family;
import org.flotilladb.proto.KeyWrite;
import org.flotilladb.proto.Region;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.region.store.mvcc.WriteRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class GarbageSpansTest {
    private static final int ROWS = 1000;
    private static final int SPANS = 10;
    private static final byte[] ROW = WriteRecord.put(1, new byte[50]);
    private static final long SPAN_BYTES = (long) ROWS / SPANS * (version(0, 1).length + ROW.length);

    private final KvStore data = new MemoryKvStore();
    private final GarbageSpans spans = new GarbageSpans();
    private int removed;

    @BeforeEach
    void load() {
        write(0, ROWS, 10, ROW);
    }

    private static byte[] version(int row, long commitTs) {
        return MvccKeys.write("k%04d".formatted(row).getBytes(StandardCharsets.UTF_8), commitTs);
    }

    private void write(int from, int to, long commitTs, byte[] record) {
        KvBatch batch = data.batch();
        IntStream.range(from, to).forEach(row -> {
            batch.put(KvStore.Family.WRITE, version(row, commitTs), record);
            spans.wrote(KeyWrite.newBuilder()
                    .setFamily(Family.FAMILY_WRITE)
                    .setKey(ByteString.copyFrom(version(row, commitTs)))
                    .setValue(ByteString.copyFrom(record))
                    .build());
        });
        data.write(batch);
    }

    private static Region closedAt(long safePoint) {
        return Region.newBuilder().setClosedSafePoint(safePoint).build();
    }

    /** Returns the number of scanned spans. */
    private int collect(long safePoint, long sweepsAt, int maxScans) {
        for (int scans = 0; scans < maxScans; scans++) {
            GarbageSpans.Sweep sweep =
                    spans.next(data, closedAt(safePoint), new RegionLoad(0), sweepsAt, SPAN_BYTES, 0);
            if (sweep == null) {
                return scans;
            }
            while (!sweep.collector().isOver()) {
                KvBatch batch = data.batch();
                for (KeyWrite each : sweep.collector().step().removals()) {
                    batch.delete(KvStore.Family.WRITE, each.getKey().toByteArray());
                    removed++;
                }
                data.write(batch);
            }
            sweep.complete(0);
        }
        return maxScans;
    }

    private int collect(long safePoint) {
        return collect(safePoint, 0, ROWS);
    }

    @Test
    void onlyTheSpanWithGarbageIsScannedAgain() {
        assertEquals(SPANS, collect(20));
        write(510, 520, 25, ROW);

        assertEquals(1, collect(30));
        assertEquals(10, removed);
        assertEquals(0, collect(40));
    }

    @Test
    void garbageAboveTheSafePointIsRemovedLater() {
        write(0, 10, 25, ROW);
        collect(20);
        assertEquals(0, removed);

        assertEquals(1, collect(30));
        assertEquals(10, removed);
    }

    @Test
    void interruptedPassContinuesAtItsLastSpan() {
        collect(20, 0, 4);
        assertFalse(spans.isSwept(closedAt(20), 20));

        assertEquals(SPANS - 4, collect(30));
        assertTrue(spans.isSwept(closedAt(30), 20));
    }

    @Test
    void emptiedSpansAreJoined() {
        collect(20);
        write(0, ROWS, 25, WriteRecord.delete(24));
        collect(30);

        assertEquals(2 * ROWS, removed);
        assertEquals(1, collect(40, 40, ROWS));
    }
}
