package org.flotilladb.region.placement.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.StoreState;
import org.flotilladb.region.placement.engine.ModelCluster.ModelRegion;
import org.flotilladb.region.placement.engine.ModelCluster.ModelStore;
import org.flotilladb.region.runtime.FailPoints;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the engine with model clusters that execute its requests. A failure prints its seed.
 */
class PlacementEngineTest {
    private static final int SEEDS = 40;
    private static final long CHAOS_MS = 240_000;
    private static final long MEND_MS = 900_000;

    @Test
    @Tag("slow")
    void clusterStaysAvailableAndBecomesBalanced() {
        long first = Long.getLong("flotilla.seed", 1);
        long seeds = Long.getLong("flotilla.seeds", SEEDS);
        TreeMap<String, Integer> kinds = new TreeMap<>();
        long executed = 0;
        long longestMs = 0;
        for (long seed = first; seed < first + seeds; seed++) {
            try {
                ModelCluster cluster = cluster(seed, FailPoints.OFF);
                longestMs = Math.max(longestMs, live(cluster, kinds));
                executed += cluster.executed;
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError(
                        "seed " + seed + ": " + e.getMessage() + "; repeat with -Dtest=PlacementEngineTest"
                                + " -Dflotilla.seeds=1 -Dflotilla.seed=" + seed,
                        e);
            }
        }
        System.out.println("Placement: " + seeds + " seeds from " + first + ", " + executed
                + " commands done, operators " + kinds + ", balanced after " + longestMs / 1000 + " s at most");
        if (seeds >= SEEDS) {
            for (PlacementOperator.Kind kind : PlacementOperator.Kind.values()) {
                // Merges are switched off by default: see MergeCheckTest. The model has no applications: see
                // ReadDemandTest. Its Stores announce no end and are not ephemeral: see DeploymentSimulationTest.
                assertTrue(
                        kind == PlacementOperator.Kind.MERGE
                                || kind == PlacementOperator.Kind.READ_REPLICA
                                || kind == PlacementOperator.Kind.HAND_OVER
                                || kind == PlacementOperator.Kind.STANDBY
                                || kinds.getOrDefault(kind.name(), 0) > 0,
                        "no seed has needed an operator of kind " + kind.name());
            }
        }
    }

    private static ModelCluster cluster(long seed, FailPoints broken) {
        return new ModelCluster(seed, 3 + (int) (seed % 4), seed % 3 == 0 ? 3 : 0, broken);
    }

    /** Runs random events on a cluster. Returns the time until it is balanced. */
    private static long live(ModelCluster cluster, TreeMap<String, Integer> kinds) {
        new Chaos(cluster, kinds).run();
        long settledMs = settle(cluster);
        assertStable(cluster);
        return settledMs;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "silent-store-takes-peers",
                "no-look-before-a-change",
                "what-is-under-way-not-counted",
                "old-peer-removed-first",
                "useless-learner-stays",
                "balance-without-end"
            })
    @Tag("bugs")
    void seededBugIsDetected(String rule) {
        for (long seed = 1; seed <= SEEDS; seed++) {
            boolean[] hit = new boolean[1];
            try {
                live(cluster(seed, FailPoints.of(name -> name.equals(rule) && (hit[0] = true))), new TreeMap<>());
            } catch (AssertionError noticed) {
                assertTrue(hit[0], "seed " + seed + " fails without it: " + noticed.getMessage());
                System.out.println("Seeded bug " + rule + ": detected with seed " + seed + ", "
                        + noticed.getMessage().lines().findFirst().orElse(""));
                return;
            }
        }
        fail("not detected: " + rule);
    }

    private static ModelCluster fourStoresWithNineRegions() {
        ModelCluster cluster = new ModelCluster(1, 4, 0, FailPoints.OFF);
        ModelRegion only = cluster.regions.get(1L);
        only.splitKeys =
                LongStream.rangeClosed(1, 8).mapToObj(ModelCluster::key).toList();
        cluster.run(10_000);
        settle(cluster);
        assertEquals(9, cluster.regions.size());
        return cluster;
    }

    @Test
    void peersMoveOnlyWhenFreeSpaceIsNearReserve() {
        ModelCluster cluster = fourStoresWithNineRegions();
        ModelStore store = cluster.stores.get(1L);
        int before = cluster.count(store.id, false);
        store.availableBytes = 3 * ModelCluster.RESERVE_BYTES;
        assertStable(cluster);

        store.availableBytes = ModelCluster.RESERVE_BYTES;
        cluster.run(60_000);
        assertTrue(cluster.count(store.id, false) < before, "the Store with little free space keeps its peers");
    }

    @Test
    void newStoreGetsNoRegionThatIsAboutToBeSplit() {
        ModelCluster cluster = fourStoresWithNineRegions();
        cluster.regions.values().forEach(region -> region.sizeBytes = 2L << 30);
        cluster.run(5000);
        cluster.stores.put(5L, cluster.new ModelStore(5, ""));
        cluster.tellStores();
        cluster.run(60_000);
        assertEquals(0, cluster.count(5, false));

        cluster.regions.values().forEach(region -> region.sizeBytes = 48 << 20);
        cluster.run(60_000);
        assertTrue(cluster.count(5, false) > 0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void storeWithItsShareGetsOnlyThePeersOfAFullOneWhileANewOneIsBusy(boolean isOneFull) {
        ModelCluster cluster = new ModelCluster(1, 3, 0, FailPoints.OFF);
        for (int first = 91; first > 0; first -= 10) {
            cluster.regions.get(1L).splitKeys = LongStream.range(first, first + 10)
                    .mapToObj(ModelCluster::key)
                    .toList();
            cluster.run(10_000);
        }
        cluster.stores.put(4L, cluster.new ModelStore(4, ""));
        cluster.tellStores();
        for (int step = 0; step < 10_000 && cluster.count(4, false) < 60; step++) {
            cluster.step();
        }
        assertEquals(101, cluster.regions.size());
        cluster.stores.put(5L, cluster.new ModelStore(5, ""));
        cluster.tellStores();
        if (isOneFull) {
            cluster.stores.get(1L).availableBytes = ModelCluster.RESERVE_BYTES;
        }
        int most = 0;
        for (int step = 0; step < 400; step++) {
            cluster.step();
            most = Math.max(most, cluster.count(4, false));
        }
        assertEquals(isOneFull, most >= 68, most + " peers");
    }

    @Test
    void newLeaderAcceptsARestartBeforeTheFirstHeartbeats() {
        ModelCluster cluster = fourStoresWithNineRegions();
        cluster.engine.lead(2, cluster.nowNs());
        assertNull(cluster.engine
                .steering(cluster.nowNs())
                .checkState(1, StoreState.STORE_WITHOUT_LEADERS)
                .refused());

        long laterNs = cluster.nowNs() + 2 * ModelCluster.SILENT_AFTER_MS * 1_000_000;
        String why = cluster.engine
                .steering(laterNs)
                .checkState(1, StoreState.STORE_WITHOUT_LEADERS)
                .refused();
        assertTrue(why.startsWith("no other Store"), why);
    }

    @Test
    void peersStayWhenAllStoresShareFullDisk() {
        ModelCluster cluster = fourStoresWithNineRegions();
        cluster.stores.values().forEach(store -> store.availableBytes = ModelCluster.RESERVE_BYTES);
        assertStable(cluster);
    }

    @Test
    void drainIsRejectedWhileReplacementIsUnresponsive() {
        ModelCluster cluster = fourStoresWithNineRegions();
        assertNull(cluster.engine
                .steering(cluster.nowNs())
                .checkState(1, StoreState.STORE_DRAINING)
                .refused());
        ModelStore free = cluster.stores.get(4L);
        free.up = false;
        free.changedMs = cluster.nowMs;
        cluster.run(2 * ModelCluster.SILENT_AFTER_MS);
        String refused = cluster.engine
                .steering(cluster.nowNs())
                .checkState(1, StoreState.STORE_DRAINING)
                .refused();
        assertTrue(refused.contains("2 would remain; start Store 4 at store4:7411, which does not respond"), refused);
    }

    @Test
    void leadersMoveAwayFromASlowDiskAndComeBackWhenItIsFast() {
        ModelCluster cluster = fourStoresWithNineRegions();
        cluster.regions.values().forEach(region -> region.load = 10);
        ModelStore slow = cluster.stores.get(1L);
        assertTrue(cluster.count(slow.id, true) > 0);
        slow.isDiskSlow = true;
        cluster.run(60_000);
        assertEquals(0, cluster.count(slow.id, true), "leaders on the slow disk");
        slow.isDiskSlow = false;
        cluster.run(60_000);
        assertTrue(cluster.count(slow.id, true) > 0, "leaders after the disk is fast again");
    }

    @Test
    void leadersStayWhenAllDisksAreSlow() {
        ModelCluster cluster = fourStoresWithNineRegions();
        cluster.stores.values().forEach(store -> store.isDiskSlow = true);
        assertStable(cluster);
    }

    /** Runs until the cluster is in the desired state. Returns the time. */
    private static long settle(ModelCluster cluster) {
        long from = cluster.nowMs;
        String trouble = "";
        while (trouble != null) {
            assertTrue(
                    cluster.nowMs - from < MEND_MS,
                    "not stable after " + (cluster.nowMs - from) / 1000 + " s: " + trouble + "; running "
                            + cluster.engine.operators().running() + "; ended "
                            + cluster.engine.operators().finished().stream()
                                    .limit(5)
                                    .toList());
            cluster.step();
            trouble = cluster.nowMs % 1000 == 0 ? cluster.trouble() : "not looked at";
        }
        return cluster.nowMs - from;
    }

    /** When the running operators have ended, no new ones start. */
    private static void assertStable(ModelCluster cluster) {
        cluster.run(120_000);
        List<PlacementOperator> running = List.copyOf(cluster.engine.operators().running());
        List<PlacementOperator> before = cluster.engine.operators().finished();
        cluster.run(120_000);
        assertEquals(List.of(), running, "something runs without need");
        List<PlacementOperator> after = cluster.engine.operators().finished();
        assertEquals(before.size(), after.size(), () -> "moved without need: " + after.get(0));
        assertTrue(before.isEmpty() || before.get(0) == after.get(0), () -> "moved without need: " + after.get(0));
        assertEquals(null, cluster.trouble());
    }

    /** Random events of a cluster. */
    private static final class Chaos {
        private final ModelCluster cluster;
        private final TreeMap<String, Integer> kinds;
        private final TreeSet<Long> seen = new TreeSet<>();
        private long nextKey = 1;

        Chaos(ModelCluster cluster, TreeMap<String, Integer> kinds) {
            this.cluster = cluster;
            this.kinds = kinds;
        }

        void run() {
            for (long until = cluster.nowMs + CHAOS_MS; cluster.nowMs < until; ) {
                cluster.step();
                note();
                if (cluster.random.nextInt(20) == 0) {
                    something();
                }
            }
            for (ModelStore store : cluster.stores.values()) {
                if (!store.up && !store.forGood) {
                    start(store);
                }
                if (store.state == StoreState.STORE_WITHOUT_LEADERS) {
                    store.state = StoreState.STORE_UP;
                }
            }
            cluster.regions.values().forEach(region -> region.load = 0);
            cluster.tellStores();
        }

        private void note() {
            for (PlacementOperator operator : cluster.engine.operators().running()) {
                if (seen.add(operator.id())) {
                    kinds.merge(operator.kind().name(), 1, Integer::sum);
                }
            }
        }

        private <T> T pick(List<T> from) {
            return from.isEmpty() ? null : from.get(cluster.random.nextInt(from.size()));
        }

        private void something() {
            ModelStore store = pick(List.copyOf(cluster.stores.values()));
            ModelRegion region = pick(List.copyOf(cluster.regions.values()));
            switch (cluster.random.nextInt(12)) {
                case 0 -> kill(store);
                case 1 -> {
                    if (!store.up && !store.forGood) {
                        start(store);
                    }
                }
                case 2 -> join();
                case 3 -> steer(store, StoreState.STORE_DRAINING);
                case 4 -> steer(store, StoreState.STORE_WITHOUT_LEADERS);
                case 5 -> steer(store, StoreState.STORE_UP);
                case 6 -> steer(store, StoreState.STORE_GONE);
                case 7 -> cluster.settings(cluster.random.nextInt(4) == 0 ? 5 : 3);
                case 8 -> region.load = cluster.random.nextInt(5000);
                case 9 -> {
                    if (cluster.random.nextInt(3) == 0) {
                        cluster.engine.lead(cluster.nowMs, cluster.nowNs());
                        seen.clear();
                    }
                }
                case 10 ->
                    cluster.engine
                            .steering(cluster.nowNs())
                            .movePeer(
                                    region.region.getId(),
                                    pick(region.region.getPeersList()).getStoreId(),
                                    store.id);
                default -> split(region);
            }
        }

        private void kill(ModelStore store) {
            boolean harmless = store.up
                    && cluster.stores.values().stream()
                                    .filter(each -> !each.up && !each.forGood)
                                    .count()
                            == 0
                    && cluster.regions.values().stream().allMatch(each -> cluster.hasQuorumWithout(each, store));
            if (!harmless) {
                return;
            }
            store.up = false;
            store.changedMs = cluster.nowMs;
            // Some Stores are lost permanently, as long as enough remain.
            store.forGood = cluster.usable().size() >= 5 && cluster.random.nextBoolean();
        }

        private void start(ModelStore store) {
            store.up = true;
            store.changedMs = cluster.nowMs;
            for (ModelRegion region : cluster.regions.values()) {
                Peer peer = region.on(store.id);
                if (peer != null) {
                    region.inStepAtMs.put(peer.getId(), cluster.nowMs + cluster.random.nextInt(2000));
                }
            }
        }

        private void join() {
            if (cluster.stores.size() < 9) {
                long id = cluster.stores.lastKey() + 1;
                ModelStore store = cluster
                .new ModelStore(id, cluster.stores.firstEntry().getValue().zone.isEmpty() ? "" : "zone" + id % 3);
                cluster.stores.put(id, store);
                cluster.tellStores();
            }
        }

        private void steer(ModelStore store, StoreState wanted) {
            if (cluster.engine
                                    .steering(cluster.nowNs())
                                    .checkState(store.id, wanted)
                                    .refused()
                            == null
                    && !(wanted == StoreState.STORE_GONE && !store.forGood)) {
                store.state = wanted;
                cluster.tellStores();
            }
        }

        private void split(ModelRegion region) {
            if (cluster.regions.size() >= 90) {
                return;
            }
            List<ByteString> keys = new ArrayList<>();
            ByteString last = cluster.regions.values().stream()
                    .filter(each -> each.region.getEnd().isEmpty())
                    .findFirst()
                    .orElseThrow()
                    .region
                    .getStart();
            ModelRegion tail = cluster.regions.values().stream()
                    .filter(each -> each.region.getStart().equals(last))
                    .findFirst()
                    .orElseThrow();
            for (int i = cluster.random.nextInt(6); i >= 0; i--) {
                keys.add(ModelCluster.key(nextKey++));
            }
            if (tail.splitKeys.isEmpty()) {
                tail.splitKeys = keys;
                tail.changed = true;
            }
            if (cluster.random.nextInt(4) == 0) {
                cluster.engine.steering(cluster.nowNs()).split(region.region.getStart());
            }
        }
    }
}
