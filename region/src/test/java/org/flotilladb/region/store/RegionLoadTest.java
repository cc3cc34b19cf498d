package org.flotilladb.region.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.List;
import org.flotilladb.proto.Family;
import org.flotilladb.proto.GetRequest;
import org.flotilladb.proto.KeyWrite;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.PrewriteRequest;
import org.flotilladb.proto.RegionHeartbeat;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.store.replica.RegionLoad;
import org.flotilladb.region.store.replica.RegionLoad.Size;
import org.junit.jupiter.api.Test;

/** The size and the request rates that a peer measures for its Region. */
class RegionLoadTest {
    private static final long SECOND_NS = 1_000_000_000L;

    private final RegionLoad load = new RegionLoad(0);

    @Test
    void sizeIncludesVersionsAndLargeValuesButNotLocks() {
        load.wrote(List.of(
                write(Family.FAMILY_WRITE, 10, 100, false),
                write(Family.FAMILY_DEFAULT, 10, 1000, false),
                write(Family.FAMILY_LOCK, 10, 50, false),
                write(Family.FAMILY_LOCK, 10, 0, true)));
        assertEquals(new Size(1120, 1), load.size());
        assertFalse(load.isMeasured());
    }

    private static KeyWrite write(Family family, int keyBytes, int valueBytes, boolean delete) {
        return KeyWrite.newBuilder()
                .setFamily(family)
                .setKey(ByteString.copyFrom(new byte[keyBytes]))
                .setValue(ByteString.copyFrom(new byte[valueBytes]))
                .setDelete(delete)
                .build();
    }

    private static RegionRequest get(String key) {
        return RegionRequest.newBuilder()
                .setGet(GetRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)))
                .build();
    }

    @Test
    void sizeIsMeasurementPlusLaterWrites() {
        load.wrote(List.of(write(Family.FAMILY_WRITE, 10, 90, false)));
        Size before = load.written();
        load.wrote(List.of(write(Family.FAMILY_WRITE, 10, 40, false)));
        load.measured(new Size(5000, 70), before);
        assertEquals(new Size(5050, 71), load.size());
        assertTrue(load.isMeasured());
        load.becomes(new Size(7, 1), false);
        assertEquals(new Size(7, 1), load.size());
        assertFalse(load.isMeasured());
    }

    @Test
    void regionIsNotSplitAgainUntilGrownByHalf() {
        load.becomes(new Size(1000, 10), true);
        assertTrue(load.needsSplitAt(200));
        load.cannotSplitAt(200);
        load.wrote(List.of(write(Family.FAMILY_WRITE, 0, 499, false)));
        assertFalse(load.needsSplitAt(200));
        assertTrue(load.needsSplitAt(100), "a lower limit needs another walk");
        load.wrote(List.of(write(Family.FAMILY_WRITE, 0, 2, false)));
        assertTrue(load.needsSplitAt(200));
    }

    @Test
    void ratesFollowRequestsAndDecay() {
        RegionRequest prewrite = RegionRequest.newBuilder()
                .setPrewrite(PrewriteRequest.newBuilder()
                        .addMutations(Mutation.getDefaultInstance())
                        .addMutations(Mutation.getDefaultInstance()))
                .build();
        long nowNs = 0;
        for (int second = 0; second < 60; second++) {
            for (int i = 0; i < 50; i++) {
                load.requested(get("k"));
                load.requested(prewrite);
                load.readLocally();
            }
            load.foundRow();
            nowNs += SECOND_NS;
            load.roll(nowNs);
        }
        RegionHeartbeat.Builder report = RegionHeartbeat.newBuilder();
        load.report(report);
        assertEquals(100, report.getReadsPerSecond(), 2, "requests and local reads");
        assertEquals(100, report.getWritesPerSecond(), 2, "one for each key");
        assertEquals(150, load.requestsPerSecond(), 3, "local reads do not count as requests");
        load.roll(nowNs + 300 * SECOND_NS);
        assertTrue(load.perSecond() < 10, load.perSecond() + " per second after five minutes without requests");
    }

    @Test
    void samplesAreSortedRecentKeys() {
        assertEquals(List.of(), load.samples());
        for (int i = 0; i < 5000; i++) {
            load.requested(get(i % 2 == 0 ? "b" : "a"));
        }
        List<ByteString> samples = load.samples();
        assertEquals(64, samples.size());
        assertEquals(
                samples.stream()
                        .sorted(ByteString.unsignedLexicographicalComparator())
                        .toList(),
                samples);
    }
}
