package org.flotilladb.region.placement.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.flotilladb.proto.ChangePeersRequest;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerChange;
import org.flotilladb.proto.PeerChangeKind;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.PlacementSettings;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEpoch;
import org.flotilladb.proto.RegionPeers;
import org.flotilladb.proto.StoreHeartbeat;
import org.flotilladb.proto.StoreLabel;
import org.flotilladb.proto.StoreRecord;
import org.flotilladb.proto.StoreState;
import org.flotilladb.region.group.GroupMembership;
import org.flotilladb.region.placement.engine.view.PlacementPolicy;
import org.flotilladb.region.placement.engine.view.RegionTable;
import org.flotilladb.region.runtime.FailPoints;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The members of the Placement Driver. Each step that the check returns is executed immediately. */
class MembersCheckTest {
    private static final int MAX_STEPS = 40;

    private final PlacementEngine engine = new PlacementEngine(new RegionTable(), count -> 0, FailPoints.OFF);
    private final TreeMap<Long, StoreRecord> stores = new TreeMap<>();
    private final TreeSet<Long> slowDisks = new TreeSet<>();
    /** The peers that have not caught up with the leader. */
    private final TreeSet<Long> lagging = new TreeSet<>();

    private long nowNs = 1;
    private long nextPeer = 2;
    private long leader = 1;
    private long term = 1;
    private Region members = Region.newBuilder()
            .setEpoch(RegionEpoch.newBuilder().setConfVersion(1))
            .addPeers(Peer.newBuilder().setId(1).setStoreId(1))
            .build();

    private void store(long id, String zone, StoreState state) {
        stores.put(
                id,
                StoreRecord.newBuilder()
                        .setId(id)
                        .setAddress("s" + id + ":7411")
                        .setState(state)
                        .setRegistered(true)
                        .addLabels(StoreLabel.newBuilder().setKey("zone").setValue(zone))
                        .build());
    }

    @Test
    void memberMovesOutOfASharedZoneWhenAFurtherZoneIsAvailable() {
        store(1, "a", StoreState.STORE_UP);
        store(2, "b", StoreState.STORE_UP);
        store(3, "b", StoreState.STORE_UP);
        assertEquals(new TreeSet<>(List.of(1L, 2L, 3L)), settle());
        store(4, "c", StoreState.STORE_UP);
        assertEquals(new TreeSet<>(List.of(1L, 3L, 4L)), settle());
    }

    /** Executes steps until none is left. Returns the Stores with voters. */
    private TreeSet<Long> settle() {
        engine.stores(stores.values(), nowNs);
        engine.lead(1, nowNs);
        for (int i = 0; i < MAX_STEPS; i++) {
            MembersCheck.Plan plan = next();
            if (plan == null) {
                TreeSet<Long> keepers = new TreeSet<>();
                members.getPeersList().forEach(peer -> keepers.add(peer.getStoreId()));
                assertTrue(members.getPeersList().stream().allMatch(peer -> peer.getRole() == PeerRole.VOTER));
                return keepers;
            }
            if (plan.transferTo() != 0) {
                leader = plan.transferTo();
            } else {
                change(plan);
            }
        }
        throw new AssertionError("not stable after " + MAX_STEPS + " steps: " + members);
    }

    /** The step that the check returns one second later, when all Stores have sent a heartbeat. */
    private MembersCheck.Plan next() {
        nowNs += 1_000_000_000L;
        for (long id : stores.keySet()) {
            engine.heartbeat(
                    StoreHeartbeat.newBuilder()
                            .setStoreId(id)
                            .setDiskSlow(slowDisks.contains(id))
                            .build(),
                    nowNs);
        }
        return engine.members(nowNs).look(members, leader, peer -> !lagging.contains(peer));
    }

    /** Lets time pass and executes leader transfers. Returns their number. */
    private int transfersIn(int seconds) {
        int transfers = 0;
        for (int i = 0; i < seconds; i++) {
            MembersCheck.Plan plan = next();
            if (plan != null) {
                assertTrue(plan.changes().isEmpty(), plan::toString);
                leader = plan.transferTo();
                engine.lead(++term, nowNs);
                transfers++;
            }
        }
        return transfers;
    }

    private long leaderStore() {
        return GroupMembership.peer(members, leader).getStoreId();
    }

    private void change(MembersCheck.Plan plan) {
        ChangePeersRequest.Builder request = ChangePeersRequest.newBuilder();
        for (PeerChange change : plan.changes()) {
            request.addChanges(
                    change.getKind() == PeerChangeKind.ADD_LEARNER
                            ? change.toBuilder()
                                    .setPeer(change.getPeer().toBuilder().setId(nextPeer++))
                                    .build()
                            : change);
        }
        assertNull(GroupMembership.refusal(members, request.build(), leader), plan.toString());
        Region next = GroupMembership.after(members, request.build());
        members = GroupMembership.isJoint(next) ? GroupMembership.left(next) : next;
        boolean healthy = stores.values().stream().allMatch(store -> store.getState() == StoreState.STORE_UP);
        // A leader that must be removed stays until another one is elected.
        assertTrue(
                !healthy || GroupMembership.confState(members).voters().size() % 2 == 1,
                () -> "an even number: " + plan);
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "2, 1", "3, 3", "4, 3", "6, 3", "7, 5", "9, 5"})
    void numberOfMembersDependsOnNumberOfStores(int storeCount, int expected) {
        for (long id = 1; id <= storeCount; id++) {
            store(id, "", StoreState.STORE_UP);
        }
        assertEquals(expected, settle().size());
    }

    @Test
    void fiveReplicasNeedFiveStoresForFiveMembers() {
        engine.policy(
                PlacementPolicy.of(PlacementSettings.newBuilder().setReplicas(5).build()));
        for (long id = 1; id <= 5; id++) {
            store(id, "", StoreState.STORE_UP);
        }
        assertEquals(5, settle().size());
    }

    @Test
    void unresponsiveMemberStaysUntilAnotherStoreExists() {
        for (long id = 1; id <= 3; id++) {
            store(id, "", StoreState.STORE_UP);
        }
        settle();
        silence(3);
        assertNull(engine.members(nowNs).look(members, leader, peer -> true));

        store(4, "", StoreState.STORE_UP);
        engine.stores(stores.values(), nowNs);
        engine.heartbeat(StoreHeartbeat.newBuilder().setStoreId(4).build(), nowNs);
        MembersCheck.Plan plan = engine.members(nowNs).look(members, leader, peer -> true);
        assertEquals(4, plan.changes().get(0).getPeer().getStoreId());
    }

    /** All Stores except one send heartbeats until this one counts as gone. */
    private void silence(long storeId) {
        nowNs += PlacementPolicy.DEFAULT.goneAfterNs();
        stores.keySet().stream()
                .filter(id -> id != storeId)
                .forEach(id -> engine.heartbeat(
                        StoreHeartbeat.newBuilder().setStoreId(id).build(), nowNs));
    }

    @Test
    void membersAreInDifferentZones() {
        String zones = "aaabbc";
        for (int i = 0; i < zones.length(); i++) {
            store(i + 1, zones.substring(i, i + 1), StoreState.STORE_UP);
        }
        TreeSet<String> covered = new TreeSet<>();
        settle().forEach(id -> covered.add(stores.get(id).getLabels(0).getValue()));
        assertEquals("[a, b, c]", covered.toString());
    }

    @Test
    void drainedOrGoneMemberIsReplacedEvenAsLeader() {
        for (long id = 1; id <= 9; id++) {
            store(id, "", StoreState.STORE_UP);
        }
        TreeSet<Long> before = settle();
        assertTrue(before.contains(1L), before::toString);
        store(1, "", StoreState.STORE_DRAINING);
        store(before.last(), "", StoreState.STORE_GONE);
        TreeSet<Long> after = settle();
        assertEquals(5, after.size());
        assertFalse(after.contains(1L) || after.contains(before.last()), after::toString);

        for (long id = 5; id <= 9; id++) {
            store(id, "", StoreState.STORE_REMOVED);
        }
        assertEquals(3, settle().size(), "fewer Stores, fewer members");
    }

    @Test
    void leadershipMovesFromSlowDiskToCaughtUpMemberWithFastDisk() {
        threeMembers();
        slowDisks.addAll(Set.of(1L, 2L));
        assertEquals(1, transfersIn(60));
        assertEquals(3, leaderStore());

        slowDisks.clear();
        assertEquals(0, transfersIn(60), "all disks are fast again");

        slowDisks.add(3L);
        lagging.add(RegionPeers.onStore(members, 1).getId());
        assertEquals(1, transfersIn(60));
        assertEquals(2, leaderStore());
    }

    @Test
    void leadershipStaysWhenAllDisksAreSlow() {
        threeMembers();
        slowDisks.addAll(stores.keySet());
        assertEquals(0, transfersIn(60));
    }

    @Test
    void leadershipStaysWhenDisksAreSlowForMomentsOnly() {
        threeMembers();
        int transfers = 0;
        for (int i = 0; i < 60; i++) {
            slowDisks.clear();
            slowDisks.add(1L + i % 3);
            transfers += transfersIn(2);
        }
        assertEquals(0, transfers);
    }

    @Test
    void drainedLeaderPrefersMemberWithFastDisk() {
        threeMembers();
        slowDisks.add(2L);
        next();
        store(1, "", StoreState.STORE_DRAINING);
        store(4, "", StoreState.STORE_UP);
        settle();
        assertEquals(3, leaderStore());
    }

    private void threeMembers() {
        for (long id = 1; id <= 3; id++) {
            store(id, "", StoreState.STORE_UP);
        }
        assertEquals(3, settle().size());
        transfersIn(20);
        assertEquals(1, leaderStore());
    }
}
