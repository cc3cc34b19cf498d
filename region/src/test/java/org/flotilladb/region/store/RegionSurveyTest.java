package org.flotilladb.region.store;

import static org.flotilladb.proto.Family.FAMILY_LOCK;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import org.flotilladb.proto.KeyWrite;
import org.flotilladb.proto.Region;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.store.maintenance.SplitKeyEstimate;
import org.flotilladb.region.store.maintenance.SplitKeyFinder;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.region.store.replica.RegionLoad;
import org.flotilladb.region.store.replica.RegionLoad.Size;
import org.junit.jupiter.api.Test;

/** The choice of split keys, and the measurement of a Region's size. */
class RegionSurveyTest {
    private static final int VALUE_BYTES = 100;
    /** The size of a row in this test: a key of six bytes with its terminator and timestamp, and the value. */
    private static final int ROW_BYTES = 6 + 2 + 8 + VALUE_BYTES;

    private final KvStore data = new MemoryKvStore();

    @Test
    void surveySplitsIntoPiecesOfHalfTheLimit() {
        write(0, 9000, 1);
        SplitKeyFinder.Found found = survey(region(1000, 5000), 1000 * ROW_BYTES);
        assertTrue(found.complete());
        assertEquals(new Size(4000L * ROW_BYTES, 4000), found.total());
        assertEquals(7, found.borders().size());
        for (int i = 0; i < 7; i++) {
            assertEquals(
                    ByteString.copyFrom(key(1500 + 500 * i)), found.borders().get(i));
            assertEquals(500, found.pieces().get(i).keys());
        }
    }

    @Test
    void surveySplitsBetweenTablesInsteadOfInTheMiddle() {
        write(0, 680, 1);
        write(30_000, 30_330, 1);
        write(70_000, 70_700, 1);

        assertEquals(
                List.of(ByteString.copyFrom(key(30_000)), ByteString.copyFrom(key(70_000))),
                survey(region(0, 99_999), 1000 * ROW_BYTES).borders());
    }

    @Test
    void estimateSplitsInTheMiddleHalfOfTheLimit() {
        Random random = new Random(Long.getLong("flotilla.seed", 1));
        write(0, 9000, 1);
        for (int round = 0; round < 50; round++) {
            int from = random.nextInt(4000);
            int rows = 2000 + random.nextInt(3000);
            int start = from;
            for (ByteString key : SplitKeyEstimate.find(data, region(from, from + rows), 1000.0 / rows)) {
                int end = Integer.parseInt(key.toStringUtf8().substring(1));
                assertTrue(end - start > 150 && end - start < 850, start + " to " + end);
                start = end;
            }
            assertTrue(from + rows - start < 1300, "the rest begins at " + start);
        }
    }

    @Test
    void estimateSplitsBetweenTablesAndNeverWithinOneKey() {
        write(0, 600, 1);
        write(30_000, 31_000, 1);
        write(70_000, 70_001, 2000);
        assertEquals(
                ByteString.copyFrom(key(30_000)),
                SplitKeyEstimate.find(data, region(0, 70_000), 1000.0 / 1600).getFirst());
        assertEquals(List.of(), SplitKeyEstimate.find(data, region(70_000, 99_999), 0.5));
        assertEquals(List.of(), SplitKeyEstimate.find(data, region(80_000, 99_999), 0.5));
    }

    @Test
    void locksOfALargeCommitCountBeforeTheyAreVersions() {
        write(0, 200, 1);
        KvBatch batch = data.batch();
        for (int i = 200; i < 2000; i++) {
            batch.put(Family.LOCK, MvccKeys.prefix(key(i)), new byte[VALUE_BYTES]);
        }
        data.write(batch);

        assertEquals(
                List.of(ByteString.copyFrom(key(500)), ByteString.copyFrom(key(1000)), ByteString.copyFrom(key(1500))),
                survey(region(0, 2000), 1000 * ROW_BYTES).borders());
    }

    @Test
    void sizeHasALockUntilItIsDeleted() {
        RegionLoad load = new RegionLoad(0);
        KeyWrite.Builder lock = KeyWrite.newBuilder().setFamily(FAMILY_LOCK).setKey(ByteString.copyFrom(key(1)));
        load.wrote(List.of(
                lock.setValue(ByteString.copyFrom(new byte[VALUE_BYTES])).build()));
        assertEquals(new Size(key(1).length + VALUE_BYTES, 1), load.size());
        load.wrote(List.of(lock.clearValue().setDelete(true).build()));
        assertEquals(Size.NONE, load.size());
    }

    private static byte[] key(int number) {
        return String.format("k%05d", number).getBytes(StandardCharsets.UTF_8);
    }

    private void write(int from, int to, int versions) {
        KvBatch batch = data.batch();
        for (int i = from; i < to; i++) {
            for (int version = 1; version <= versions; version++) {
                batch.put(Family.WRITE, MvccKeys.write(key(i), version), new byte[VALUE_BYTES]);
            }
        }
        data.write(batch);
    }

    private static Region region(int from, int to) {
        return Region.newBuilder()
                .setStart(ByteString.copyFrom(key(from)))
                .setEnd(ByteString.copyFrom(key(to)))
                .build();
    }

    private SplitKeyFinder.Found survey(Region region, long maxBytes) {
        SplitKeyFinder survey = new SplitKeyFinder(data, region, maxBytes);
        int steps = 1;
        while (survey.step()) {
            steps++;
            assertTrue(steps < 10_000, "no end after " + steps + " steps");
        }
        return survey.found();
    }

    @Test
    void surveyJoinsSmallLastPieceToPrevious() {
        write(0, 1100, 1);
        SplitKeyFinder.Found found = survey(region(0, 2000), 1000 * ROW_BYTES);
        assertEquals(1, found.borders().size());
        assertEquals(500, found.pieces().get(0).keys());
        assertEquals(600, found.pieces().get(1).keys());
    }

    @Test
    void surveyFindsNoSplitKeyWithinLimits() {
        write(0, 1000, 1);
        SplitKeyFinder.Found found = survey(region(0, 2000), 1000 * ROW_BYTES);
        assertEquals(0, found.borders().size());
        assertEquals(new Size(1000L * ROW_BYTES, 1000), found.total());
    }

    @Test
    void surveyKeepsVersionsOfKeyTogether() {
        write(0, 1, 5000);
        assertEquals(0, survey(region(0, 1), 100 * ROW_BYTES).borders().size());
        write(1, 2, 5000);
        SplitKeyFinder.Found found = survey(region(0, 2), 100 * ROW_BYTES);
        assertEquals(1, found.borders().size());
        assertEquals(ByteString.copyFrom(key(1)), found.borders().get(0));
        assertEquals(5000, found.pieces().get(0).keys());
    }

    @Test
    void surveyCountsLargeValuesWithTheirKeys() {
        write(0, 10, 1);
        KvBatch batch = data.batch();
        for (int i = 0; i < 10; i++) {
            batch.put(Family.DEFAULT, MvccKeys.large(key(i), 7), new byte[100_000]);
        }
        // The value of an uncommitted transaction has no version yet.
        batch.put(Family.DEFAULT, MvccKeys.large(key(50), 7), new byte[100_000]);
        data.write(batch);
        SplitKeyFinder.Found found = survey(region(0, 100), 600_000);
        assertEquals(11, found.pieces().stream().mapToLong(Size::bytes).sum() / 100_000);
        assertEquals(10, found.total().keys());
        assertEquals(2, found.borders().size());
        assertEquals(ByteString.copyFrom(key(3)), found.borders().get(0));
    }

    @Test
    void surveyReportsIncompleteWalk() {
        write(0, 5000, 1);
        SplitKeyFinder.Found found = survey(region(0, 9000), 100 * ROW_BYTES);
        assertFalse(found.complete());
        assertEquals(16, found.borders().size());
        assertEquals(17, found.pieces().size());
    }

    @Test
    void estimateIsCloseToActualSize() {
        write(0, 9000, 1);
        Size size = SplitKeyFinder.estimate(data, region(1000, 5000));
        assertEquals(4000.0 * ROW_BYTES, size.bytes(), 400.0 * ROW_BYTES);
        assertEquals(4000, size.keys(), 400);
        assertEquals(Size.NONE, SplitKeyFinder.estimate(data, region(9500, 9900)));
    }
}
