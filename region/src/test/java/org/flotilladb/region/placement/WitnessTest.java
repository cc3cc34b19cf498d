package org.flotilladb.region.placement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.flotilladb.proto.CheckRegionResponse;
import org.flotilladb.proto.CheckVerdict;
import org.flotilladb.proto.PlacementSettings;
import org.flotilladb.region.client.ConsistencyCheckClient;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.runtime.NewestRows;
import org.flotilladb.region.runtime.StaleReads;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreRole;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two Stores with rows and a witness. */
class WitnessTest {
    private RoleCluster cluster;
    private RoleCluster.Node first;
    private RoleCluster.Node second;
    private RoleCluster.Node witness;

    private void start(long seed) {
        cluster = new RoleCluster(seed, StoreRole.SERVER, StoreRole.SERVER, StoreRole.WITNESS);
        first = cluster.nodes.get(0);
        second = cluster.nodes.get(1);
        witness = cluster.nodes.get(2);
        cluster.write(0, 10);
    }

    @Test
    void witnessPassesCommitsOfLostLeaderToOtherReplica() {
        start(1);
        second.crash();
        // Without a witness, the leader would now truncate the entries that this peer lacks.
        writeSlowly(10, 200);
        cluster.done(cluster.client.split(RoleCluster.key(100)));
        cluster.write(200, 300);
        cluster.run(60_000);
        first.crash();
        second.start();

        cluster.assertRows(IntStream.range(0, 300));
        cluster.write(300, 310);
        assertFalse(witness.hasRows());
    }

    @Test
    void witnessPassesTheFilesOfRunsOn() {
        start(1);
        second.crash();
        Transaction load = cluster.client.begin(false);
        IntStream.range(10, 5000).mapToObj(RoleCluster::key).forEach(key -> load.insert(key, key));
        cluster.done(load.commit());
        first.crash();
        second.start();

        cluster.assertRows(IntStream.range(0, 5000));
        assertTrue(cluster.faults.toString().contains("run ingested"), cluster.faults::toString);
        assertFalse(witness.hasRows());
    }

    @Test
    void witnessInstallsSnapshotWithoutRowsAndVotesAgain() {
        start(2);
        witness.crash();
        writeSlowly(10, 300);
        cluster.run(60_000);
        witness.start();
        cluster.await("a Raft snapshot", () -> witness.store.counters().get(StoreCounter.SNAPSHOTS_INSTALLED) > 0);
        first.crash();

        cluster.write(300, 310);
        cluster.assertRows(IntStream.range(0, 310));
        assertFalse(witness.hasRows());
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    @Tag("heavy")
    void commitsSurviveCrashesAndPartitionsOfAnyNode(long seed) {
        start(seed);
        List<Integer> committed = new ArrayList<>();
        for (int round = 1; round <= 12; round++) {
            cluster.done(cluster.client.split(RoleCluster.key(round * 100 + 10)));
            RoleCluster.Node victim = cluster.nodes.get(cluster.random.nextInt(3));
            boolean crashes = cluster.random.nextInt(2) == 0;
            for (int i = 0; i < 40; i++) {
                int number = round * 100 + i;
                var unused = cluster.put(number).thenRun(() -> committed.add(number));
                cluster.run(cluster.random.nextInt(3));
            }
            if (crashes) {
                victim.crash();
            } else {
                victim.isolate();
            }
            int before = committed.size();
            int last = round * 100 + 50;
            cluster.await(
                    "a commit without " + victim.address,
                    () -> cluster.done(cluster.put(last).handle((none, failure) -> failure == null)));
            committed.add(before, last);
            cluster.network.healCuts();
            if (crashes) {
                victim.start();
            }
            cluster.run(cluster.random.nextInt(300));
            assertTrue(witness.peers().stream().noneMatch(PeerView::serves));
        }

        cluster.assertRows(committed.stream().mapToInt(Integer::intValue));
        assertFalse(witness.hasRows());
    }

    @Test
    void regionsWithWitnessAreMergedAndCompared() {
        start(3);
        cluster.done(cluster.client.split(RoleCluster.key(5)));
        cluster.run(10_000);
        cluster.done(cluster.admin().merge(cluster.regions().get(1).getId(), 1));
        cluster.await("the merge", () -> witness.peers().size() == 1);

        CheckRegionResponse check = cluster.done(new ConsistencyCheckClient(cluster.client, 10_000).check(1));
        assertEquals(CheckVerdict.CHECK_EQUAL, check.getVerdict());
        assertEquals(2, check.getChecksumsCount());
        cluster.assertRows(IntStream.range(0, 10));
    }

    @Test
    void witnessServesNoReadsAndReceivesNoLeader() {
        start(4);
        for (int i = 0; i < 30; i++) {
            StaleReads oldRows = new FixedStaleness(60_000_000_000L, Long.MIN_VALUE);
            try (NewestRows rows = witness.store.newest(RoleCluster.key(1), false, oldRows)) {
                assertNotNull(rows.obstacle());
            }
            cluster.run(100);
        }
        Exception rejected = assertThrows(
                CompletionException.class, () -> cluster.done(cluster.admin().moveLeader(1, witness.store.storeId())));
        assertTrue(rejected.getMessage().contains("is a witness"), rejected.getMessage());
    }

    @Test
    void directoryKeepsItsRole() {
        start(5);
        witness.crash();
        first.crash();

        assertTrue(assertThrows(StorageException.class, () -> witness.startAs(StoreRole.SERVER))
                .getMessage()
                .contains("with --witness"));
        assertTrue(assertThrows(StorageException.class, () -> first.startAs(StoreRole.WITNESS))
                .getMessage()
                .contains("without --witness"));
    }

    @Test
    void fewerReplicasRemoveWitnessFirst() {
        start(6);
        cluster.done(cluster.admin()
                .set(PlacementSettings.newBuilder().setReplicas(2).build()));
        cluster.await("the removal", () -> witness.peers().isEmpty());

        assertTrue(first.hasRows() && second.hasRows());
    }

    @Test
    void secondWitnessOfRegionIsReplacedByStoreWithRows() {
        cluster = new RoleCluster(
                7, StoreRole.WITNESS, StoreRole.WITNESS, StoreRole.SERVER, StoreRole.SERVER, StoreRole.SERVER);
        cluster.write(0, 10);
        cluster.run(60_000);

        assertEquals(2, cluster.nodes.stream().filter(RoleCluster.Node::hasRows).count());
        assertEquals(3, cluster.regions().get(0).getPeersCount());
    }

    /** Takes longer than a leader waits for a silent peer. The time of a hibernated group would not count. */
    private void writeSlowly(int from, int to) {
        for (int number = from; number < to; number++) {
            cluster.done(cluster.put(number));
            cluster.run(500);
        }
    }
}
