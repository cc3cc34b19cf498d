package org.flotilladb.region.placement.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.MergeState;
import org.flotilladb.proto.MergedRegion;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.PlacementSettings;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEpoch;
import org.flotilladb.proto.RegionHeartbeat;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.StoreHeartbeat;
import org.flotilladb.proto.StoreRecord;
import org.flotilladb.proto.StoreState;
import org.flotilladb.region.placement.engine.PlacementOperator.Kind;
import org.flotilladb.region.placement.engine.view.PlacementPolicy;
import org.flotilladb.region.placement.engine.view.RegionTable;
import org.flotilladb.region.runtime.FailPoints;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When the Placement Driver merges two adjacent Regions. */
class MergeCheckTest {
    private static final long MINUTE_NS = 60_000_000_000L;
    private static final long LIMIT_BYTES = 1000;

    private final RegionTable table = new RegionTable();
    private final PlacementEngine engine = new PlacementEngine(table, count -> 1_000_000, FailPoints.OFF);
    private long nowNs = MINUTE_NS;

    @BeforeEach
    void aClusterOfFour() {
        List<StoreRecord> stores = new ArrayList<>();
        for (long id = 1; id <= 4; id++) {
            stores.add(StoreRecord.newBuilder()
                    .setId(id)
                    .setAddress("store" + id)
                    .setState(StoreState.STORE_UP)
                    .build());
        }
        engine.policy(PlacementPolicy.of(
                PlacementSettings.newBuilder().setMergeBelowBytes(LIMIT_BYTES).build()));
        engine.stores(stores, nowNs);
        engine.lead(1, nowNs);
        beat();
    }

    private void beat() {
        for (long id = 1; id <= 4; id++) {
            engine.heartbeat(StoreHeartbeat.newBuilder().setStoreId(id).build(), nowNs);
        }
    }

    private void pass(long minutes) {
        nowNs += minutes * MINUTE_NS;
        beat();
    }

    /** A Region from one letter to another. "" is the end of the key space. */
    private static Region region(long id, String start, String end, long... stores) {
        Region.Builder region = Region.newBuilder()
                .setId(id)
                .setStart(ByteString.copyFromUtf8(start))
                .setEnd(ByteString.copyFromUtf8(end))
                .setEpoch(RegionEpoch.newBuilder().setConfVersion(1).setRangeVersion(1));
        for (long store : stores) {
            region.addPeers(Peer.newBuilder().setId(10 * id + store).setStoreId(store));
        }
        return region.build();
    }

    private RegionRequest report(Region region, long bytes, long reads) {
        return engine.report(
                RegionHeartbeat.newBuilder()
                        .setRegion(region)
                        .setLeaderStoreId(region.getPeers(0).getStoreId())
                        .setTerm(1)
                        .setSizeBytes(bytes)
                        .setReadsPerSecond(reads)
                        .build(),
                nowNs);
    }

    /** Reports the Region on the right first. */
    private RegionRequest reportBoth(Region left, Region right, long bytes, long reads) {
        RegionRequest first = report(right, bytes, reads);
        RegionRequest second = report(left, bytes, reads);
        return first != null ? first : second;
    }

    private final Region left = region(1, "", "m", 1, 2, 3);
    private final Region right = region(2, "m", "", 1, 2, 3);

    @Test
    void smallIdleRegionsAreMergedAfterMinimumAge() {
        assertNull(reportBoth(left, right, 100, 0));
        pass(5);
        assertNull(reportBoth(left, right, 100, 0), "one of them may just have been split off");
        pass(6);
        RegionRequest request = reportBoth(left, right, 100, 0);
        assertNotNull(request);
        assertEquals(2, request.getContext().getRegionId(), "into the left one");
        assertEquals(1, request.getPrepareMerge().getTargetRegionId());
        assertEquals(1, engine.operators().count(Kind.MERGE));

        Region prepared = right.toBuilder()
                .setEpoch(RegionEpoch.newBuilder().setConfVersion(2).setRangeVersion(2))
                .setMerging(MergeState.newBuilder().setTarget(left).setPrepareIndex(7))
                .build();
        assertNull(report(prepared, 100, 0), "the merge needs no further request");
        Region both = left.toBuilder()
                .clearEnd()
                .setEpoch(RegionEpoch.newBuilder().setConfVersion(1).setRangeVersion(3))
                .addMerged(MergedRegion.newBuilder().setRegionId(2).setRangeVersion(3))
                .build();
        assertNull(report(both, 200, 0));
        assertEquals(0, engine.operators().count(Kind.MERGE));
        assertEquals(
                PlacementOperator.State.DONE,
                engine.operators().finished().get(0).state());
        assertEquals(1, table.size());
    }

    @Test
    void rolledBackMergeIsRepeatedLater() {
        reportBoth(left, right, 100, 0);
        pass(11);
        assertNotNull(reportBoth(left, right, 100, 0));
        Region rolledBack = right.toBuilder()
                .setEpoch(RegionEpoch.newBuilder().setConfVersion(2).setRangeVersion(3))
                .build();
        assertNull(report(rolledBack, 100, 0));
        assertEquals(
                PlacementOperator.State.STALE,
                engine.operators().finished().get(0).state());
        pass(1);
        RegionRequest again = report(rolledBack, 100, 0);
        assertNotNull(again);
        assertEquals(3, again.getContext().getEpoch().getRangeVersion());
    }

    private void staysApart(Region one, Region other, long bytes, long reads) {
        assertNull(reportBoth(one, other, bytes, reads));
        pass(11);
        assertNull(reportBoth(one, other, bytes, reads));
    }

    @Test
    void totalSizeMustBeBelowLimit() {
        staysApart(left, right, LIMIT_BYTES / 2, 0);
    }

    @Test
    void busyRegionsAreNotMerged() {
        staysApart(left, right, 100, 1000);
    }

    /** The Region after some membership changes, with its first peer as the leader. */
    private static Region at(Region region, long confVersion, Peer... peers) {
        return region.toBuilder()
                .clearPeers()
                .addAllPeers(List.of(peers))
                .setEpoch(region.getEpoch().toBuilder().setConfVersion(confVersion))
                .build();
    }

    private static Peer voter(long id, long store) {
        return Peer.newBuilder().setId(id).setStoreId(store).build();
    }

    private static Peer learner(long id, long store) {
        return voter(id, store).toBuilder().setRole(PeerRole.LEARNER).build();
    }

    @Test
    void peersAreMovedToSameStoresFirst() {
        Region apart = region(2, "m", "", 4, 1, 2);
        assertNull(reportBoth(left, apart, 100, 0));
        pass(11);
        RegionRequest add = report(apart, 100, 0);
        Peer added = add.getChangePeers().getChanges(0).getPeer();
        assertEquals(3, added.getStoreId(), add::toString);

        RegionRequest transfer =
                report(at(apart, 2, voter(24, 4), voter(21, 1), voter(22, 2), learner(added.getId(), 3)), 100, 0);
        assertTrue(transfer.hasTransferLeader(), "the peer to remove is the leader: " + transfer);
        Peer next = transfer.getTransferLeader().getPeerId() == 21 ? voter(21, 1) : voter(22, 2);
        Peer other = next.getStoreId() == 1 ? voter(22, 2) : voter(21, 1);
        RegionRequest exchange = report(at(apart, 2, next, other, voter(24, 4), learner(added.getId(), 3)), 100, 0);
        assertEquals(2, exchange.getChangePeers().getChangesCount(), exchange::toString);

        assertEquals(1, engine.operators().count(Kind.MERGE), "and all of this is one operator");
        RegionRequest merge = report(at(apart, 4, next, other, voter(added.getId(), 3)), 100, 0);
        assertEquals(1, merge.getPrepareMerge().getTargetRegionId());
    }

    @Test
    void singleReplicaIsMovedWithoutLossOfAvailability() {
        engine.policy(PlacementPolicy.of(PlacementSettings.newBuilder()
                .setReplicas(1)
                .setMergeBelowBytes(LIMIT_BYTES)
                .build()));
        Region one = region(1, "", "m", 1);
        Region two = region(2, "m", "", 2);
        report(one, 100, 0);
        report(two, 100, 0);
        assertTrue(engine.steering(nowNs).mergeInto(2, 1).operatorId() > 0);
        assertEquals(
                List.of(
                        "add learner peer 1000000 on Store 1",
                        "promote peer 1000000 on Store 1",
                        "transfer leader to Store 1",
                        "remove peer 22 on Store 2",
                        "merge into Region 1"),
                engine.operators().of(2).steps().stream().map(Object::toString).toList());
    }

    @Test
    void mergeWaitsForStoresThatAcceptNoPeers() {
        Region apart = region(2, "m", "", 1, 2, 4);
        assertNull(reportBoth(left, apart, 100, 0));
        pass(11);
        for (long id = 3; id <= 4; id++) {
            engine.heartbeat(
                    StoreHeartbeat.newBuilder()
                            .setStoreId(id)
                            .setReserveBytes(100)
                            .setAvailableBytes(120)
                            .build(),
                    nowNs);
        }
        assertNull(reportBoth(left, apart, 100, 0));
        String refused = engine.steering(nowNs).mergeInto(2, 1).refused();
        assertTrue(refused.contains("Store 3 accepts no peers"), refused);
        beat();
        assertNotNull(report(apart, 100, 0));
    }

    @Test
    void mergeTargetIsNeitherMergedNorMoved() {
        Region middle = region(2, "m", "t", 1, 2, 4);
        Region last = region(3, "t", "", 1, 2, 4);
        report(left, 100, 0);
        report(middle, 100, 0);
        report(last, 100, 0);
        assertTrue(engine.steering(nowNs).mergeInto(3, 2).operatorId() > 0);
        assertTrue(engine.steering(nowNs).mergeInto(2, 1).retry(), "another Region is being merged into it");
        pass(11);
        report(left, 100, 0);
        assertNull(report(middle, 100, 0), "nor does a check move it");
        assertTrue(!engine.operators().freeForBalance(2) && engine.operators().freeForBalance(1));
    }

    @Test
    void movedTargetCancelsMerge() {
        report(left, 100, 0);
        report(right, 100, 0);
        assertTrue(engine.steering(nowNs).mergeInto(2, 1).operatorId() > 0);
        report(region(1, "", "m", 1, 2, 4), 100, 0);
        assertNull(report(right, 100, 0));
        assertTrue(
                engine.operators().finished().get(0).ended().contains("no longer on the same Stores"),
                () -> engine.operators().finished().toString());
    }

    @Test
    void splitTargetCancelsMerge() {
        report(left, 100, 0);
        report(right, 100, 0);
        assertTrue(engine.steering(nowNs).mergeInto(2, 1).operatorId() > 0);
        Region shorter = region(1, "", "g", 1, 2, 3).toBuilder()
                .setEpoch(RegionEpoch.newBuilder().setConfVersion(1).setRangeVersion(2))
                .build();
        report(shorter, 100, 0);
        assertNull(report(right, 100, 0));
        assertTrue(
                engine.operators().finished().get(0).ended().contains("no longer adjacent"),
                () -> engine.operators().finished().toString());
    }

    @Test
    void nothingIsMergedWithoutLimit() {
        engine.policy(PlacementPolicy.of(
                PlacementSettings.newBuilder().setMergeBelowBytes(0).build()));
        staysApart(left, right, 100, 0);
    }

    @Test
    void splitOfAnAdministratorStays() {
        staysApart(left, right.toBuilder().setKeepsStart(true).build(), 100, 0);
    }

    @Test
    void regionOfUnknownSizeIsNotMerged() {
        reportBoth(left, right, 100, 0);
        pass(11);
        RegionHeartbeat ofNewLeader =
                table.get(2).report().toBuilder().setUnmeasured(true).build();
        assertNull(engine.report(ofNewLeader, nowNs));
        assertNull(report(left, 100, 0));
    }

    @Test
    void regionsThatOneStoreWouldSplitAgainAreNotMerged() {
        reportBoth(left, right, 100, 0);
        pass(11);
        engine.heartbeat(
                StoreHeartbeat.newBuilder().setStoreId(3).setSplitBytes(300).build(), nowNs);
        assertNull(reportBoth(left, right, 100, 0));
    }

    @Test
    void sourceGetsTheLearnersOfTheTarget() {
        for (long id = 1; id <= 4; id++) {
            engine.heartbeat(
                    StoreHeartbeat.newBuilder()
                            .setStoreId(id)
                            .setReadsLocally(true)
                            .build(),
                    nowNs);
        }
        Region withLearner = left.toBuilder().addPeers(learner(14, 4)).build();

        assertEquals(
                List.of("add learner peer 1000000 on Store 4", "merge into Region 1"), mergeSteps(right, withLearner));
        assertEquals(List.of("remove peer 14 on Store 4", "merge into Region 2"), mergeSteps(withLearner, right));
    }

    private List<String> mergeSteps(Region source, Region target) {
        reportBoth(source, target, 100, 0);
        List.copyOf(engine.operators().running())
                .forEach(each -> engine.operators().cancel(each, "test"));
        assertNull(
                engine.steering(nowNs).mergeInto(source.getId(), target.getId()).refused());
        return engine.operators().of(source.getId()).steps().stream()
                .map(Object::toString)
                .toList();
    }

    @Test
    void mergeCommandStartsOperatorOrIsRejected() {
        reportBoth(left, right, 1 << 20, 1000);
        assertTrue(engine.steering(nowNs).merge(7, false).refused().contains("no Region 7"));
        assertTrue(engine.steering(nowNs).merge(1, true).refused().contains("no adjacent Region"));
        assertTrue(engine.steering(nowNs).merge(1, false).operatorId() > 0);
        assertEquals(1, engine.operators().running().size());
    }

    @Test
    void mergeCommandWithTargetStartsOperatorOrIsRejected() {
        reportBoth(left, right, 1 << 20, 1000);
        assertTrue(engine.steering(nowNs).mergeInto(2, 7).refused().contains("no Region 7"));
        assertTrue(engine.steering(nowNs).mergeInto(2, 2).refused().contains("not adjacent"));
        long operator = engine.steering(nowNs).mergeInto(2, 1).operatorId();
        assertEquals(operator, engine.steering(nowNs).mergeInto(2, 1).operatorId(), "asked twice");
        report(
                left.toBuilder()
                        .clearEnd()
                        .setEpoch(RegionEpoch.newBuilder().setConfVersion(1).setRangeVersion(3))
                        .addMerged(MergedRegion.newBuilder().setRegionId(2).setRangeVersion(3))
                        .build(),
                100,
                0);
        assertEquals(0, engine.steering(nowNs).mergeInto(2, 1).operatorId());
        assertNull(engine.steering(nowNs).mergeInto(2, 1).refused(), "already merged");
    }
}
