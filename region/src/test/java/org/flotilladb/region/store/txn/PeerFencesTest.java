package org.flotilladb.region.store.txn;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.stream.IntStream;
import org.flotilladb.proto.Fence;
import org.flotilladb.proto.Region;
import org.flotilladb.region.runtime.FailPoints;
import org.junit.jupiter.api.Test;

class PeerFencesTest {
    private final PeerFences fences = new PeerFences(FailPoints.OFF);

    @Test
    void mergeKeepsTheFencesOfBothRegionsUntilTheSafePoint() {
        Region merged = PeerFences.afterMerge(region(2, 1000), region(500, 2000), FailPoints.OFF);

        assertFalse(fences.rejects(merged, List.of(fence("other", 1), fence("t700", 700))));
        assertTrue(fences.rejects(merged, List.of(fence("t2", 1))));
        assertTrue(fences.rejects(merged, List.of(fence("t1500", 1499))));
        assertEquals(
                10,
                PeerFences.trimmed(merged.toBuilder().setSafePoint(1990).build())
                        .getFencesCount());
    }

    @Test
    void fenceAboveTheLimitAppliesToAllKeys() {
        Region full = region(2, PeerFences.MAX_NAMED + 1);
        Region over = PeerFences.raised(full, fence("last", PeerFences.MAX_NAMED + 2));

        assertEquals(PeerFences.MAX_NAMED, over.getFencesCount());
        assertTrue(fences.rejects(over, List.of(fence("other", 1))));
        assertFalse(fences.rejects(over, List.of(fence("other", 2))));
    }

    private static Region region(int firstTs, int lastTs) {
        return Region.newBuilder()
                .addAllFences(IntStream.rangeClosed(firstTs, lastTs)
                        .mapToObj(ts -> fence("t" + ts, ts))
                        .toList())
                .build();
    }

    private static Fence fence(String prefix, long timestamp) {
        return Fence.newBuilder()
                .setPrefix(ByteString.copyFromUtf8(prefix))
                .setTimestamp(timestamp)
                .build();
    }
}
