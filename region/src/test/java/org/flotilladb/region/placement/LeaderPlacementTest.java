package org.flotilladb.region.placement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.flotilladb.proto.HandOverState;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.PlacementSettings;
import org.flotilladb.proto.StorePhase;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.placement.RoleCluster.Node;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.region.store.common.SplitSettings;
import org.flotilladb.region.store.common.StoreRole;
import org.flotilladb.region.store.common.StoreSettings;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Where real Stores have their leaders, in virtual time. HomeChoiceTest has the cases that take hours. */
@Tag("heavy")
class LeaderPlacementTest {
    private static final int KEYS_PER_REGION = 100;

    private RoleCluster cluster;
    private int regions;
    private long longestWriteMs;

    private void open(int stores, StoreRole role, int regionCount) {
        open(stores, role, regionCount, UnaryOperator.identity());
    }

    private void open(int stores, StoreRole role, int regionCount, UnaryOperator<StoreSettings> settings) {
        StoreRole[] roles = new StoreRole[stores];
        Arrays.fill(roles, role);
        cluster = new RoleCluster(1, settings, roles);
        for (regions = 1; regions < regionCount; regions++) {
            cluster.done(cluster.client.split(RoleCluster.key(regions * KEYS_PER_REGION)));
        }
        cluster.run(stores > 3 ? 15_000 : 1000);
    }

    /** Each client commits about five transactions a second, over two Regions. All replicas are read, so they have leases. */
    private void write(int seconds, TransactionClient... clients) {
        for (long untilMs = cluster.nowMs() + 1000L * seconds; cluster.nowMs() < untilMs; cluster.run(200)) {
            for (TransactionClient client : clients) {
                long beganMs = cluster.nowMs();
                Transaction write = client.begin(false);
                for (int i = 0; i < 2; i++) {
                    byte[] key = RoleCluster.key(cluster.random.nextInt(regions * KEYS_PER_REGION));
                    cluster.nodes.forEach(node -> node.store.newest(key, false).close());
                    write.put(key, key);
                }
                cluster.done(write.commit());
                longestWriteMs = Math.max(longestWriteMs, cluster.nowMs() - beganMs);
            }
        }
    }

    private Node home() {
        return cluster.nodes.stream()
                .filter(node -> node.store.peers().stream().anyMatch(peer -> peer.groupId() == 0 && peer.leads()))
                .findFirst()
                .orElseThrow();
    }

    private static long leaders(Node node) {
        return node.peers().stream().filter(PeerView::serves).count();
    }

    private Node follower() {
        return cluster.nodes.stream()
                .filter(node -> node != home() && leaders(node) == 0)
                .findFirst()
                .orElseThrow();
    }

    private void assertGatheredAt(Node node) {
        assertEquals(node.address, home().address);
        assertEquals(
                cluster.regions().size(),
                leaders(node),
                () -> cluster.done(cluster.admin().operators()).toString());
        assertTrue(longestWriteMs < 500, "a write has waited for " + longestWriteMs + " virtual ms");
    }

    private List<Long> terms() {
        return home().store.peers().stream().map(PeerView::term).toList();
    }

    private void assertNoTransfers(int seconds, TransactionClient... clients) {
        List<Long> before = terms();
        write(seconds, clients);
        assertEquals(before, terms());
    }

    @Test
    void leadersAndPlacementDriverFollowTheWriter() {
        open(3, StoreRole.APPLICATION, 5);
        for (int i = 0; i < 2; i++) {
            Node writer = follower();
            write(10, writer.application);
            assertGatheredAt(writer);
        }
    }

    @Test
    void leadersGatherOnceWhenAllInstancesWrite() {
        open(3, StoreRole.APPLICATION, 5);
        TransactionClient[] all =
                cluster.nodes.stream().map(node -> node.application).toArray(TransactionClient[]::new);
        write(10, all);
        assertGatheredAt(home());
        assertNoTransfers(10, all);
    }

    @ParameterizedTest
    @EnumSource(names = {"APPLICATION", "SERVER"})
    void writerWithoutVotesGetsThem(StoreRole role) {
        open(5, role, 4);
        Node writer = cluster.nodes.stream()
                .filter(node -> node.store.placementMembers().getPeersCount() == 0)
                .findFirst()
                .orElseThrow();
        write(20, writer.application);
        assertGatheredAt(writer);
        assertNoTransfers(10, writer.application);
        assertEquals(3, writer.store.placementMembers().getPeersCount());
        cluster.regions()
                .forEach(region -> assertEquals(
                        3,
                        region.getPeersList().stream()
                                .filter(peer -> peer.getRole() == PeerRole.VOTER)
                                .count()));
    }

    @Test
    void writerThatEndsLeavesTheLeadersTogether() {
        open(4, StoreRole.APPLICATION, 4);
        Node writer = follower();
        write(15, writer.application);
        writer.store.enter(StorePhase.PHASE_ENDING);
        write(8, writer.application);
        assertEquals(HandOverState.HAND_OVER_DONE, writer.store.handOverState());
        assertNotEquals(writer, home());
        assertTrue(cluster.nodes.stream().anyMatch(node -> node != writer && leaders(node) == regions));
        assertTrue(longestWriteMs < 500, longestWriteMs + " virtual ms");
    }

    @Test
    void instancesThatEndShortlyAfterOneAnotherExchangeNoLeaders() {
        open(3, StoreRole.APPLICATION, 2, settings -> settings.withEphemeral(true));
        Node first = home();
        write(8, first.application);
        Node second = follower();
        first.store.enter(StorePhase.PHASE_ENDING);
        cluster.run(900);
        assertGatheredAt(first);
        second.store.enter(StorePhase.PHASE_ENDING);
        for (int ms = 0; ms < 8000; ms += 20) {
            cluster.run(20);
            assertEquals(0, leaders(second));
        }
        assertEquals(HandOverState.HAND_OVER_DONE, first.store.handOverState());
    }

    @Test
    void leadersStayWithoutBalance() {
        open(3, StoreRole.APPLICATION, 2);
        cluster.done(cluster.admin()
                .set(PlacementSettings.newBuilder().setBalance(false).build()));
        assertNoTransfers(10, follower().application);
    }

    @Test
    @Tag("slow")
    void manualTransferHoldsForTenMinutes() {
        open(3, StoreRole.APPLICATION, 2);
        Node writer = home();
        Node chosen = follower();
        cluster.done(cluster.admin().moveLeader(cluster.regions().get(0).getId(), chosen.store.storeId()));
        write(10, writer.application);
        assertEquals(1, leaders(chosen));
        cluster.run(600_000);
        write(10, writer.application);
        assertGatheredAt(writer);
    }

    @Test
    void busyRegionIsSplitAndSpreadOnlyFromASaturatedNodeToIdleOnes() {
        open(3, StoreRole.SERVER, 1, settings -> settings.withSplits(new SplitSettings(1 << 30, 150)));
        cluster.nodes.forEach(node -> node.processorPercent = () -> 100);
        readAndWrite(15);
        assertEquals(1, cluster.regions().size());
        assertGatheredAt(home());

        cluster.nodes.forEach(node ->
                node.processorPercent = () -> leaders(node) == node.peers().size() ? 100 : 30);
        readAndWrite(25);
        assertTrue(cluster.nodes.stream().filter(node -> leaders(node) > 0).count() > 1);

        cluster.run(75_000);
        write(10, cluster.client);
        assertGatheredAt(home());
    }

    @Test
    void largeRegionIsSplitWhileItsLeaderIsSaturatedAndMergedAfterwards() {
        open(3, StoreRole.SERVER, 1);
        cluster.done(cluster.admin()
                .set(PlacementSettings.newBuilder()
                        .setSpreadRegionBytes(64 << 10)
                        .setMergeAfterMs(5000)
                        .build()));
        Transaction load = cluster.client.begin(false);
        IntStream.range(0, 250).forEach(row -> load.put(RoleCluster.key(row), new byte[500]));
        cluster.done(load.commit());
        readAndWrite(3);
        assertEquals(1, cluster.regions().size());

        cluster.nodes.forEach(node ->
                node.processorPercent = () -> leaders(node) == node.peers().size() ? 100 : 30);
        readAndWrite(20);
        assertTrue(cluster.nodes.stream().filter(node -> leaders(node) > 0).count() > 1);

        cluster.nodes.forEach(node -> node.processorPercent = () -> 30);
        cluster.await("one Region", () -> {
            cluster.run(1000);
            return cluster.regions().size() == 1;
        });
    }

    private void readAndWrite(int seconds) {
        for (int i = 0; i < seconds; i++) {
            CompletableFuture<?>[] reads = IntStream.range(0, 250)
                    .mapToObj(read -> cluster.client.begin(false).get(RoleCluster.key(read)))
                    .toArray(CompletableFuture[]::new);
            write(1, cluster.client);
            cluster.done(CompletableFuture.allOf(reads));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 200})
    @Tag("slow")
    void lossOfAllLeadersCostsOneElectionTime(int regionCount) {
        open(3, StoreRole.APPLICATION, regionCount);
        Node writer = follower();
        write(10 + regionCount / 8, writer.application);
        assertGatheredAt(writer);
        long crashedMs = cluster.nowMs();
        writer.crash();
        cluster.done(CompletableFuture.allOf(IntStream.range(0, regions)
                .mapToObj(region -> cluster.put(region * KEYS_PER_REGION))
                .toArray(CompletableFuture[]::new)));
        // An election starts after 1 to 2 s, and a client repeats its requests every 200 ms.
        assertTrue(cluster.nowMs() - crashedMs < 2500, (cluster.nowMs() - crashedMs) + " virtual ms");
    }
}
