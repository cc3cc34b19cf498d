package org.flotilladb.tools.simulation;

import static org.flotilladb.region.store.common.StoreRole.APPLICATION;
import static org.flotilladb.region.store.common.StoreRole.SERVER;
import static org.flotilladb.region.store.common.StoreRole.WITNESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.flotilladb.proto.HandOverState;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionPeers;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.store.common.StoreRole;
import org.flotilladb.tools.simulation.check.SimulationFailure;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Discovery, the hand-over of votes and ephemeral Stores, with the real Stores in virtual time. */
@Tag("simulation")
class DeploymentSimulationTest {
    private static final long FIRST_SEED = Long.getLong("flotilla.seed", 1);
    private static final long SEEDS = Long.getLong("flotilla.seeds", 2);
    private static final int STEPS = 8;

    /** A founding takes a fraction of the time of a whole run. */
    private static final int FOUNDINGS_FOR_EACH_SEED = 10;

    private static long voters(Region group) {
        return group.getPeersList().stream()
                .filter(peer -> peer.getRole() != PeerRole.LEARNER)
                .count();
    }

    private static void assertVoters(long count, SimDeployment world) {
        world.awaitComplete();
        world.groups().forEach(group -> assertEquals(count, voters(group), group::toString));
    }

    @Test
    void permanentInstanceExchangesRolesWithLearnerAndKeepsItsReplicas() {
        SimDeployment world = SimDeployment.of(1, false, APPLICATION, APPLICATION, APPLICATION);
        for (int i = 0; i < 3; i++) {
            SimInstance old = world.running().get(0);
            world.add(APPLICATION, false);
            world.awaitStores();
            world.end(List.of(old));

            assertVoters(3, world);
            assertTrue(world.groups().stream()
                    .skip(1)
                    .allMatch(region -> RegionPeers.onStore(region, old.storeId()) != null));
        }
        world.verify();
        assertEquals(0, world.faults.count("write failed"));
    }

    @Test
    void permanentServerKeepsItsVotesWithoutLearners() {
        SimDeployment world = SimDeployment.of(1, false, SERVER, SERVER, SERVER);
        List<Region> before = world.groups();
        SimInstance restarted = world.running().get(0);
        world.end(List.of(restarted));
        restarted.start();
        world.awaitComplete();

        assertEquals(
                before.stream().map(Region::getPeersList).toList(),
                world.groups().stream().map(Region::getPeersList).toList());
    }

    @Test
    void ephemeralGroupsShrinkToOneVoterAndGrowAgain() {
        SimDeployment world = SimDeployment.of(1, true, SERVER, SERVER, SERVER);
        for (int left = 2; left > 0; left--) {
            world.end(world.running().subList(0, 1));
            assertVoters(left, world);
            assertEquals(left, world.stores().size());
        }
        world.add(SERVER, true);
        world.awaitStores();
        world.end(world.running().subList(0, 1));
        assertVoters(1, world);
        world.add(SERVER, true);
        world.add(SERVER, true);
        assertVoters(3, world);
        world.verify();
        assertEquals(0, world.faults.count("write failed"));

        List<SimInstance> last = world.running();
        last.get(0).end();
        last.get(1).end();
        world.await("one instance", () -> world.running().size() == 1);
        world.end(world.running());
        assertEquals(HandOverState.HAND_OVER_NO_SUCCESSOR, last.get(2).handOver);
    }

    @Test
    void witnessLeavesGroupsThatHaveOnlyOneVoterWithRows() {
        SimDeployment world = SimDeployment.of(1, true, SERVER, SERVER, WITNESS);
        world.end(world.running().subList(0, 1));
        world.verify();

        world.groups().stream().skip(1).forEach(region -> assertEquals(1, voters(region)));
    }

    @Test
    void furtherEphemeralServerBecomesStandbyOfEachRegion() {
        SimDeployment world = SimDeployment.of(1, true, SERVER, SERVER, SERVER);
        SimInstance further = world.add(SERVER, true);
        world.await("a replica of each Region", () -> further.peers().size() == 3);
        world.run(10_000);

        world.groups().stream().skip(1).forEach(region -> assertEquals(4, region.getPeersCount()));
    }

    @Test
    void killedEphemeralInstanceIsReplacedWithinAMinute() {
        SimDeployment world = SimDeployment.of(1, true, SERVER, SERVER, SERVER);
        world.running().get(0).kill();
        world.add(SERVER, true);
        world.run(60_000);

        assertTrue(world.groups().stream().allMatch(group -> voters(group) == 3));
        assertEquals(world.running().stream().map(SimInstance::storeId).sorted().toList(), world.stores());
        world.verify();
    }

    @Test
    void instanceThatWakesLastAfterPauseOfAllStays() {
        for (int last = 0; last < 3; last++) {
            SimDeployment world = SimDeployment.of(1, true, SERVER, SERVER, SERVER);
            List<Long> stores = world.stores();
            world.running().forEach(instance -> instance.pause(60_000));
            world.running().get(last).pause(62_000);
            world.run(80_000);

            assertEquals(stores, world.stores());
            assertVoters(3, world);
        }
    }

    @Test
    void instanceThatDiesInPauseOfAllIsRemoved() {
        SimDeployment world = SimDeployment.of(1, true, SERVER, SERVER, SERVER, SERVER);
        world.running().forEach(instance -> instance.pause(60_000));
        world.running().get(3).kill();
        world.run(120_000);

        assertEquals(3, world.stores().size());
        assertVoters(3, world);
    }

    @Test
    void instanceDoesNotLeaveItsGroupsToOneThatWasKilledAtTheSameTime() {
        killOneAndEndAnother();
        assertThrows(SimulationFailure.class, () -> killOneAndEndAnother("vote-handed-to-silent-store"));
    }

    private static void killOneAndEndAnother(String... bugs) {
        SimDeployment world = new SimDeployment(1, bugs);
        IntStream.range(0, 3).forEach(i -> world.add(SERVER, true));
        world.beginWrites();
        world.run(3000);
        List<SimInstance> followers = world.running().stream()
                .filter(instance -> instance.peers().stream().noneMatch(peer -> peer.groupId() == 0 && peer.leads()))
                .toList();
        followers.get(0).kill();
        world.end(followers.subList(1, 2));
        world.verify();
    }

    @Test
    void fewerInstancesThanExpectedFoundNoCluster() {
        SimDeployment world = new SimDeployment(1);
        world.add(SERVER, true);
        SimInstance early = world.add(SERVER, true);
        world.run(30_000);
        early.kill();
        world.add(SERVER, true);
        world.run(30_000);
        assertFalse(world.isFounded());

        world.add(SERVER, true);
        world.awaitStores();
    }

    @Test
    void wrongAnswersOfTheNameServerFoundOneCluster() {
        LongStream.range(0, SEEDS * FOUNDINGS_FOR_EACH_SEED)
                .forEach(i -> run(
                        FIRST_SEED + i / FOUNDINGS_FOR_EACH_SEED,
                        () -> found(FIRST_SEED * FOUNDINGS_FOR_EACH_SEED + i)));
    }

    @Test
    void discoveryThatTrustsTheNameServerFoundsTwoClusters() {
        SimulationFailure failure = assertThrows(
                SimulationFailure.class,
                () -> LongStream.range(0, 500).forEach(seed -> found(seed, "discovery-trusts-name-server")));
        assertEquals("there are two clusters", failure.getMessage());
    }

    /** Fewer than twice the expected instances, so that there are no two sets that do not see each other. */
    private static void found(long seed, String... bugs) {
        SimDeployment world = new SimDeployment(seed, bugs);
        world.confuseNameServer();
        world.network.faults(world.random.nextInt(100), 0, world.random.nextInt(200));
        for (int i = 0; i < 2 * SimDeployment.EXPECTED - 1; i++) {
            world.add(i == 1 ? WITNESS : SERVER, true);
            world.run(world.random.nextInt(2) * world.random.nextInt(2000));
        }
        world.awaitStores();
    }

    @Test
    void randomDeploymentsLoseNoCommit() {
        LongStream.range(FIRST_SEED, FIRST_SEED + SEEDS).forEach(seed -> run(seed, () -> deploy(seed)));
    }

    /** In virtual time the instances do not wait for a processor, so only the protocol can delay a write. */
    @Test
    void randomEndsOfEightInstancesDelayNoWriteForASecond() {
        LongStream.range(FIRST_SEED, FIRST_SEED + SEEDS).forEach(seed -> run(seed, () -> endEightOfTen(seed)));
    }

    private static void endEightOfTen(long seed) {
        SimDeployment world = SimDeployment.of(seed, true, APPLICATION, APPLICATION, APPLICATION);
        IntStream.range(0, 7).forEach(i -> world.add(APPLICATION, true));
        world.awaitComplete();
        world.run(world.random.nextInt(10_000));

        world.longestWriteMs = 0;
        world.end(world.running().subList(0, 8));
        world.verify();

        assertTrue(world.longestWriteMs < 1000, world.longestWriteMs + " ms");
        assertEquals(0, world.faults.count("write failed"));
    }

    private static void run(long seed, Runnable simulation) {
        try {
            simulation.run();
        } catch (RuntimeException | AssertionError e) {
            throw new SimulationFailure(
                    "Seed " + seed + ": " + e.getMessage()
                            + "\n  repeat this run: mvn -pl tools -am test -Dtest=DeploymentSimulationTest -Dflotilla.seeds=1 -Dflotilla.seed="
                            + seed,
                    e);
        }
    }

    private static void deploy(long seed) {
        SimDeployment world = new SimDeployment(seed);
        RandomSource random = world.random.fork("steps");
        StoreRole role = random.nextInt(2) == 0 ? APPLICATION : SERVER;
        boolean ephemeral = random.nextInt(4) > 0;
        world.confuseNameServer();
        Stream.of(role, role, random.nextInt(3) == 0 ? WITNESS : role).forEach(each -> world.add(each, ephemeral));
        world.beginWrites();
        for (int step = 0; step < STEPS; step++) {
            world.network.faults(random.nextInt(2) * random.nextInt(20), random.nextInt(20), random.nextInt(20));
            for (int more = world.running().size() > 6 ? 0 : random.nextInt(4); more > 0; more--) {
                world.add(role, ephemeral);
            }
            world.awaitComplete();
            world.run(random.nextInt(3000));
            disturb(world, random, ephemeral);
            world.network.heal();
            world.awaitComplete();
        }
        world.verify();
    }

    /** Ends some instances at once. One may be killed or cut off meanwhile, if each group can spare a voter. */
    private static void disturb(SimDeployment world, RandomSource random, boolean ephemeral) {
        List<SimInstance> others = new ArrayList<>(world.running());
        List<SimInstance> withRows =
                others.stream().filter(instance -> instance.role != WITNESS).toList();
        others.remove(withRows.get(random.nextInt(withRows.size())));
        boolean canSpare = world.running().size() >= SimDeployment.EXPECTED;
        if (canSpare && random.nextInt(2) == 0) {
            SimInstance victim = others.remove(random.nextInt(others.size()));
            if (random.nextInt(2) == 0) {
                isolate(world, victim, 1000 + random.nextInt(6000));
            } else {
                victim.kill();
                if (!ephemeral) {
                    world.run(random.nextInt(3000));
                    victim.start();
                }
            }
        }
        // Without a successor, a permanent instance ends with its votes.
        int most = ephemeral ? others.size() : 1;
        List<SimInstance> ending = new ArrayList<>();
        for (int count = random.nextInt(most + 1); count > 0; count--) {
            ending.add(others.remove(random.nextInt(others.size())));
        }
        world.end(ending);
        if (!ephemeral) {
            ending.forEach(SimInstance::start);
        }
    }

    private static void isolate(SimDeployment world, SimInstance victim, long forMs) {
        for (SimInstance other : world.running()) {
            world.network.cutFor(forMs * 1_000_000, victim.address, other.address);
            world.network.cutFor(forMs * 1_000_000, other.address, victim.address);
        }
    }
}
