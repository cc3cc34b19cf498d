package org.flotilladb.engine.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.flotilladb.engine.keyspace.ClusterAdmin.PeerPlace;
import org.flotilladb.engine.keyspace.ClusterAdmin.RegionLine;
import org.flotilladb.engine.keyspace.ClusterAdmin.RegionPage;
import org.flotilladb.engine.keyspace.ClusterAdmin.RegionRange;
import org.flotilladb.engine.keyspace.ClusterAdmin.StoreLine;
import org.junit.jupiter.api.Test;

/** Stores 1 to 3 at the addresses n1 to n3. Peer 11 is on Store 1, and so on. */
class ReadinessCheckTest {
    private final List<StoreLine> stores =
            new ArrayList<>(List.of(store(1, "UP", true), store(2, "UP", true), store(3, "UP", true)));
    private final List<RegionLine> regions = new ArrayList<>(List.of(region(7, 3, List.of(), List.of())));

    private static StoreLine store(long id, String state, boolean alive) {
        return new StoreLine(id, "n" + id, state, alive, alive ? 10 : 20_000, "", 1, 0, 0, 0, 0, 0, 0, true);
    }

    private static RegionLine region(long id, int peers, List<Long> pending, List<Long> down) {
        List<PeerPlace> places = new ArrayList<>();
        for (long store = 1; store <= peers; store++) {
            places.add(new PeerPlace(10 + store, store, ""));
        }
        return new RegionLine(
                new RegionRange(id, new byte[0], new byte[0]), 1, 1, places, 1, 0, 0, 0, 0, pending, down);
    }

    private String missing(Long... asked) {
        return ReadinessCheck.missing(
                stores,
                Map.of("replicas", "3", "gone_after_ms", "1800000"),
                from -> new RegionPage(
                        regions.subList(from.length, from.length + 1),
                        from.length + 1 < regions.size() ? new byte[from.length + 1] : null),
                Set.of(asked));
    }

    @Test
    void clusterWithAllReplicasIsReady() {
        assertNull(missing(1L, 2L, 3L));
    }

    @Test
    void peersThatLackDataOrDoNotRespondAreNamed() {
        regions.add(region(8, 3, List.of(12L), List.of(13L)));
        assertEquals("1 of 2 Regions lack replicas: Region 8 waits for n2 and n3", missing());
        regions.set(1, region(8, 2, List.of(), List.of()));
        assertEquals("1 of 2 Regions lack replicas: Region 8 has 2 of 3 replicas", missing());
    }

    @Test
    void unresponsiveStoreWithReplicasIsMissing() {
        stores.set(2, store(3, "UP", false));
        assertEquals("n3 is silent or shutting down, so the cluster cannot spare another node", missing(1L));
        assertEquals("n3 has sent no heartbeat to the Placement Driver yet", missing(3L));
    }

    @Test
    void storeWithoutLeadersIsNotReadyBeforeItsRestart() {
        stores.set(1, store(2, "WITHOUT_LEADERS", true));
        assertEquals("n2 is prepared for a restart", missing(2L));
        assertNull(missing(1L));
    }

    @Test
    void voterThatEndsOrHasMissedHeartbeatsIsMissing() {
        stores.set(2, store(3, "ENDING", true));
        assertEquals("n3 is silent or shutting down, so the cluster cannot spare another node", missing(1L));
        assertEquals("n3 is shutting down", missing(3L));
        stores.set(2, new StoreLine(3, "n3", "UP", true, 4000, "", 1, 0, 0, 0, 0, 0, 0, true));
        assertEquals("n3 is silent or shutting down, so the cluster cannot spare another node", missing(1L));
    }

    @Test
    void newEphemeralStoreIsReadyWhenEachRegionHasACompleteLearner() {
        stores.clear();
        for (long id = 1; id <= 4; id++) {
            stores.add(new StoreLine(
                    id, "n" + id, "UP", true, 10, "zone=a,directory=ephemeral", 1, 0, 0, 0, 0, 0, 0, id < 4));
        }
        String lacking = "1 of 1 Regions have no complete replica that could take over a vote yet";
        assertEquals(lacking, missing(4L));
        assertNull(missing(1L));

        regions.set(0, region(7, 3, List.of(14L), List.of()));
        regions.get(0).peers().add(new PeerPlace(14, 4, "learner"));
        assertEquals(lacking, missing(4L));
        regions.set(0, region(7, 3, List.of(), List.of()));
        regions.get(0).peers().add(new PeerPlace(14, 4, "learner"));
        assertNull(missing(4L));
    }

    @Test
    void twoNodesNeedOnlyOneReplica() {
        stores.remove(2);
        regions.set(0, region(7, 1, List.of(), List.of()));
        assertNull(missing(1L, 2L));
    }
}
