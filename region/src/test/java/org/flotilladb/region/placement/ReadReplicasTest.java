package org.flotilladb.region.placement;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.PlacementSettings;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.runtime.NewestRows;
import org.flotilladb.region.store.common.StoreRole;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Five applications with a Store each, and three voters for each Region. */
class ReadReplicasTest {
    private final RoleCluster cluster =
            new RoleCluster(1, Collections.nCopies(5, StoreRole.APPLICATION).toArray(StoreRole[]::new));

    @BeforeEach
    void awaitLearners() {
        cluster.write(0, 10);
        cluster.await("two learners", () -> hasPeers(3, 2));
    }

    @Test
    void eachApplicationReadsNewestRowsLocally() {
        for (int number = 10; number < 20; number++) {
            byte[] key = RoleCluster.key(number);
            cluster.done(cluster.put(number));
            for (RoleCluster.Node node : cluster.nodes) {
                cluster.await("a local read at " + node.address, () -> {
                    try (NewestRows rows = node.store.newest(key, false)) {
                        Read read = rows.get(key);
                        if (read != Read.NOT_SERVED) {
                            assertArrayEquals(key, read.value());
                        }
                        return read != Read.NOT_SERVED;
                    }
                });
            }
        }
    }

    @Test
    void learnerReplacesLostVoter() {
        cluster.done(cluster.admin()
                .set(PlacementSettings.newBuilder().setGoneAfterMs(15_000).build()));
        cluster.nodes.get(0).crash();

        cluster.await("a promotion", () -> hasPeers(3, 1));
        cluster.assertRows(IntStream.range(0, 10));
    }

    @Test
    void learnersSurviveRestartOfCluster() {
        List<Peer> before = cluster.regions().get(0).getPeersList();
        cluster.nodes.forEach(RoleCluster.Node::crash);
        cluster.nodes.forEach(RoleCluster.Node::start);
        cluster.run(60_000);

        assertEquals(before, cluster.regions().get(0).getPeersList());
    }

    @Test
    void learnersStayDuringMerge() {
        List<Peer> before = cluster.regions().get(0).getPeersList();
        cluster.done(cluster.client.split(RoleCluster.key(5)));
        cluster.run(10_000);
        cluster.done(cluster.admin().merge(cluster.regions().get(1).getId(), 1));

        cluster.await("one Region with learners", () -> cluster.regions().size() == 1);
        assertEquals(before, cluster.regions().get(0).getPeersList());
        cluster.assertRows(IntStream.range(0, 10));
    }

    private boolean hasPeers(int voters, int learners) {
        List<PeerRole> roles = cluster.regions().stream()
                .flatMap(region -> region.getPeersList().stream())
                .map(Peer::getRole)
                .toList();
        return roles.size() == voters + learners
                && Collections.frequency(roles, PeerRole.VOTER) == voters
                && Collections.frequency(roles, PeerRole.LEARNER) == learners;
    }
}
