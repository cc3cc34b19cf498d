package org.flotilladb.region.placement.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.flotilladb.proto.EphemeralLabel;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionHeartbeat;
import org.flotilladb.proto.StoreHeartbeat;
import org.flotilladb.proto.StoreLabel;
import org.flotilladb.proto.StoreLoad;
import org.flotilladb.proto.StoreRecord;
import org.flotilladb.proto.WitnessLabel;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.RegionTable;
import org.flotilladb.region.placement.engine.view.StoreView;
import org.flotilladb.region.runtime.FailPoints;
import org.junit.jupiter.api.Test;

/** Four Stores whose heartbeats the tests dictate. Arrays are by Store ID, and the first home is Store 1. */
class HomeChoiceTest {
    private final ClusterView cluster = new ClusterView(new RegionTable(), FailPoints.OFF);
    private final HomeChoice[] choices = new HomeChoice[5];
    private final StoreHeartbeat.Builder[] heartbeats = new StoreHeartbeat.Builder[5];
    private int home = 1;

    HomeChoiceTest() {
        for (int id = 1; id <= 4; id++) {
            label(id);
            choices[id] = new HomeChoice(cluster, new OperatorController(cluster));
            heartbeats[id] = StoreHeartbeat.newBuilder();
            load(id).setBusyPercent(10).setLedCommitsPerSecond(100);
        }
        Region.Builder region = Region.newBuilder().setId(1).addAllPeers(voters());
        cluster.regions()
                .report(
                        RegionHeartbeat.newBuilder()
                                .setRegion(region)
                                .setLeaderStoreId(1)
                                .setWritesPerSecond(400)
                                .build(),
                        0);
    }

    private static List<Peer> voters() {
        return LongStream.rangeClosed(1, 3)
                .mapToObj(id -> Peer.newBuilder().setId(id).setStoreId(id).build())
                .toList();
    }

    private void label(long id, StoreLabel... labels) {
        cluster.byId()
                .put(
                        id,
                        new StoreView(
                                StoreRecord.newBuilder()
                                        .setId(id)
                                        .addAllLabels(List.of(labels))
                                        .build(),
                                cluster.nowNs()));
    }

    private StoreLoad.Builder load(int id) {
        return heartbeats[id].getLoadBuilder();
    }

    private void elect(int id) {
        home = id;
        choices[id].restart();
        cluster.stores().forEach(store -> store.restart(cluster.nowNs()));
    }

    /** Returns how often the home has moved. */
    private int run(int seconds) {
        int moves = 0;
        for (int i = 0; i < seconds; i++) {
            cluster.at(cluster.nowNs() + 1_000_000_000L);
            for (int id = 1; id <= 4; id++) {
                cluster.receive(cluster.store(id), heartbeats[id].build(), cluster.nowNs());
                heartbeats[id].setLeadersSpread(cluster.areLeadersSpread());
            }
            StoreView next = choices[home].look(cluster.store(home), store -> true);
            if (next != null) {
                elect((int) next.id());
                moves++;
            }
        }
        return moves;
    }

    @Test
    void homeMovesOnlyToAStoreThatWritesClearlyMore() {
        load(2).setOwnCommitsPerSecond(20);
        assertEquals(0, run(10), "remote clients write nearly everything");
        load(1).setOwnCommitsPerSecond(100);
        load(2).setOwnCommitsPerSecond(190);
        assertEquals(0, run(10));
        load(2).setOwnCommitsPerSecond(300);
        assertEquals(1, run(10));
        assertEquals(2, choices[home].gathersAt().id());
    }

    @Test
    void homeFollowsTheLeadersOfRemoteWrites() {
        load(3).setLedCommitsPerSecond(1000);
        assertEquals(1, run(10));
        assertEquals(3, home);
    }

    @Test
    void homeAvoidsWitnessesAndSlowDisks() {
        label(1, WitnessLabel.LABEL);
        load(1).setOwnCommitsPerSecond(200);
        heartbeats[2].setDiskSlow(true);
        load(2).setOwnCommitsPerSecond(200);
        assertEquals(1, run(30));
        assertEquals(3, home);
    }

    @Test
    void storeThatHasJoinedBecomesTheHomeOnlyWhenItIsWarm() {
        heartbeats[2].setWarmingUp(true);
        load(2).setOwnCommitsPerSecond(400);
        assertEquals(0, run(30));

        heartbeats[2].setWarmingUp(false);
        assertEquals(1, run(10));
        assertEquals(2, home);
    }

    @Test
    void storesThatWarmUpTogetherFollowTheWrites() {
        IntStream.rangeClosed(1, 4).forEach(id -> heartbeats[id].setWarmingUp(true));
        load(2).setOwnCommitsPerSecond(400);
        assertEquals(1, run(10));
        assertEquals(2, choices[home].gathersAt().id());
    }

    @Test
    void writersInTurnSoonMoveNothing() {
        for (int minute = 0; minute < 200; minute++) {
            load(1 + minute % 3).setOwnCommitsPerSecond(400);
            assertTrue(run(60) == 0 || minute < 12, "a move in minute " + minute);
            load(1 + minute % 3).setOwnCommitsPerSecond(0);
        }
    }

    @Test
    void leadersGatherEverMoreRarelyIfThatSaturatesTheHome() {
        int gatherings = 0;
        for (int second = 0; second < 3600; second++) {
            boolean spread = cluster.areLeadersSpread();
            load(1).setBusyPercent(spread ? 50 : 100);
            run(1);
            gatherings += spread && !cluster.areLeadersSpread() ? 1 : 0;
        }
        assertEquals(3, gatherings);
    }

    @Test
    void leadersStaySpreadAfterAnElection() {
        load(1).setBusyPercent(100);
        run(5);
        assertFalse(cluster.areLeadersSpread());
        run(10);
        load(1).setBusyPercent(70);
        load(2).setBusyPercent(70);
        elect(2);
        run(300);
        assertNull(choices[2].gathersAt());
    }

    @Test
    void voteMovesOnlyIfTheGroupSurvivesTheSameFailures() {
        assertEquals(2, replaceable().getId(), "a follower");
        assertNull(LabelSpread.replaceable(cluster, voters().subList(0, 1), 1, cluster.store(4)));
        StoreLabel zone = StoreLabel.newBuilder().setKey("zone").setValue("a").build();
        label(3, zone);
        label(4, zone);
        assertEquals(3, replaceable().getId());
        label(3, zone, WitnessLabel.LABEL);
        assertNull(replaceable());
        label(4, EphemeralLabel.LABEL);
        assertNull(replaceable());
    }

    private Peer replaceable() {
        run(1);
        return LabelSpread.replaceable(cluster, voters(), 1, cluster.store(4));
    }
}
