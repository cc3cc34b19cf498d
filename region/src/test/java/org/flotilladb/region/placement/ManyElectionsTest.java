package org.flotilladb.region.placement;

import static org.flotilladb.region.store.common.StoreRole.SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.flotilladb.proto.RaftBatch;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.store.common.PeerView;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The loss of a node that leads many Regions, in virtual time. Each rule is also switched off once. */
@Tag("heavy")
class ManyElectionsTest {
    private static final int REGIONS = 300;
    private static final int TURNS = 32;

    private RoleCluster cluster;
    private RoleCluster.Node leader;
    private List<RoleCluster.Node> others;

    private void open(String bug) {
        cluster = new RoleCluster(
                1,
                settings -> settings.withFailPoints(FailPoints.of(name -> name.equals(bug))),
                SERVER,
                SERVER,
                SERVER);
        cluster.done(cluster.client.splitAll(
                IntStream.range(1, REGIONS).mapToObj(RoleCluster::key).toList()));
        cluster.run(1000);
        leader = cluster.nodes.stream()
                .filter(node -> count(List.of(node), PeerView::serves) == REGIONS)
                .findFirst()
                .orElseThrow();
        others = cluster.nodes.stream().filter(node -> node != leader).toList();
    }

    private void hibernate() {
        cluster.await("hibernation", () -> count(cluster.nodes, peer -> !peer.rests()) == 0);
    }

    private static long count(List<RoleCluster.Node> nodes, Predicate<PeerView> matches) {
        return nodes.stream()
                .flatMap(node -> node.peers().stream())
                .filter(matches)
                .count();
    }

    private long elected() {
        return count(others, PeerView::leads);
    }

    @ParameterizedTest
    @CsvSource({"true,", "false,", "true, elections-unbounded"})
    void eachStoreStartsFewElectionsInATick(boolean hibernates, String bug) {
        open(bug);
        if (hibernates) {
            hibernate();
        }
        leader.crash();
        long most = 0;
        for (int tick = 0; tick < 100 && elected() < REGIONS; tick++) {
            long before = elected();
            cluster.run(90);
            most = Math.max(most, elected() - before);
        }
        assertEquals(REGIONS, elected());
        assertEquals(bug == null, most <= 2 * TURNS, most + " elections in a tick");
    }

    @ParameterizedTest
    @NullSource
    @ValueSource(strings = {"demand-not-preferred", "waiting-voter-not-woken"})
    void regionThatIsReadIsElectedBeforeItsTurn(String bug) {
        open(bug);
        hibernate();
        leader.crash();
        cluster.await("the first elections", () -> elected() > 0);
        cluster.run(100);
        byte[] last = RoleCluster.key(REGIONS);
        others.getFirst().store.newest(last, false).close();
        cluster.run(100);
        assertEquals(
                bug == null ? 1 : 0,
                count(others, peer -> peer.leads() && peer.region().getEnd().isEmpty()));
    }

    @Test
    void regionsWithoutMajorityDoNotBlockTheOthers() {
        open(null);
        hibernate();
        Set<Long> cutOff =
                leader.peers().stream().limit(2 * TURNS).map(PeerView::groupId).collect(Collectors.toSet());
        cluster.network.filter(message -> {
            RaftBatch.Builder batch = message.getRaft().toBuilder().clearMessages();
            message.getRaft().getMessagesList().stream()
                    .filter(each -> !cutOff.contains(each.getGroupId()))
                    .forEach(batch::addMessages);
            return message.toBuilder().setRaft(batch).build();
        });
        leader.crash();
        cluster.await("the other Regions", () -> elected() == REGIONS - cutOff.size());
        cluster.network.filter(message -> message);
        cluster.await("all Regions", () -> elected() == REGIONS);
    }

    @ParameterizedTest
    @CsvSource({"false, 10, 10,", "true, 10, 10,", "false, 100, 33,", "false, 10, 1, scan-wakes-nothing-ahead"})
    void scanWakesTheNextRegionsOfItsRange(boolean descends, int inRange, long awake, String bug) {
        open(bug);
        hibernate();
        cluster.done(cluster.client
                .begin(false)
                .scan(RoleCluster.key(50), RoleCluster.key(50 + inRange), descends, 1, 1000));
        assertEquals(awake, count(List.of(leader), peer -> !peer.rests()));
    }
}
