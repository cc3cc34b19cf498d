package org.flotilladb.tools.simulation;

import static org.flotilladb.tools.simulation.SimSnapshots.ALL;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.tools.simulation.SimSnapshots.Disks;
import org.flotilladb.tools.simulation.check.SimulationFailure;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Whatever happens to the disks, each state that a client sees belongs to one history. */
class SetBackSimulationTest {
    private static final long FIRST_SEED = Long.getLong("flotilla.seed", 1);
    private static final int SEEDS = Integer.getInteger("flotilla.seeds", 6);
    private static final long SETTLE_MS = 6000;

    /** No message, lease or transaction outlasts the restore of a disk. */
    private static final long PAUSE_MS = 2000;

    private static List<Disks> snapshots(SimSnapshots world) {
        return ALL.stream().map(world::snapshot).toList();
    }

    private static void restart(SimSnapshots world, List<Integer> nodes) {
        ALL.forEach(world::kill);
        world.run(PAUSE_MS);
        nodes.forEach(world::start);
        world.work(SETTLE_MS);
    }

    private static void assertCommitsAfter(SimSnapshots world, Set<Integer> before) {
        int commits = world.commits;
        world.work(SETTLE_MS);
        assertTrue(world.commits > commits, "the cluster commits");
        assertTrue(world.history().containsAll(before), "the cluster has kept its commits");
    }

    @Test
    void nodeOfAbandonedHistoryStopsAlsoIfItMeetsTheOthersOneByOne() {
        SimSnapshots world = new SimSnapshots(1);
        List<Disks> earlier = snapshots(world);
        restart(world, ALL);
        world.setBack(0, earlier.get(0));
        world.setBack(1, earlier.get(1));
        restart(world, List.of(0, 1));
        Set<Integer> second = world.history();

        world.kill(1);
        world.start(2);
        world.work(SETTLE_MS);
        world.start(1);

        assertCommitsAfter(world, second);
        assertTrue(world.whyStopped(2).contains("committed entries that the cluster lacks"), world.whyStopped(2));
    }

    @Test
    void minorityThatWasSetBackStopsAndTheOthersKeepTheirCommits() {
        SimSnapshots world = new SimSnapshots(2);
        Disks earlier = world.snapshot(0);
        world.work(SETTLE_MS);
        Set<Integer> before = world.history();

        world.setBack(0, earlier);
        restart(world, ALL);

        assertCommitsAfter(world, before);
        assertTrue(world.whyStopped(0).contains("the disk of this Store was set back"), world.whyStopped(0));
    }

    @Test
    void nodeThatWasDownLearnsOfTheSetBackFromTheThird() {
        SimSnapshots world = new SimSnapshots(3);
        world.kill(2);
        Disks earlier = world.snapshot(0);
        world.work(SETTLE_MS);
        Set<Integer> before = world.history();

        world.setBack(0, earlier);
        restart(world, ALL);

        assertCommitsAfter(world, before);
        assertEquals(List.of(false, true, true), ALL.stream().map(world::runs).toList());
    }

    @Test
    void allDisksOfOneMomentContinue() {
        SimSnapshots world = new SimSnapshots(4);
        Set<Integer> before = world.history();
        List<Disks> earlier = snapshots(world);
        for (int times = 0; times < 2; times++) {
            world.work(SETTLE_MS);
            ALL.forEach(node -> world.setBack(node, earlier.get(node)));
            restart(world, ALL);
            assertCommitsAfter(world, before);
            assertTrue(ALL.stream().allMatch(world::runs));
        }
    }

    @Test
    void cloneBesideItsOriginalStopsNoNode() {
        SimSnapshots world = new SimSnapshots(5);
        Disks earlier = world.snapshot(0);
        world.work(SETTLE_MS);
        Set<Integer> before = world.history();

        world.startClone(earlier);

        assertCommitsAfter(world, before);
        assertTrue(ALL.stream().allMatch(world::runs));
    }

    /** The third node was down all the time, so only the terms tell the two histories apart. */
    @Test
    void raftAloneNoticesTheSecondHistoryByItsTerms() {
        assertFalse(everyNodeRunsAfterTwoHistories("histories-ignored"));
    }

    @Test
    void withRepeatedTermsTheLogsAreMixed() {
        assertThrows(
                SimulationFailure.class, () -> everyNodeRunsAfterTwoHistories("histories-ignored", "terms-repeat"));
    }

    private static boolean everyNodeRunsAfterTwoHistories(String... bugs) {
        SimSnapshots world = new SimSnapshots(1, bugs);
        List<Disks> earlier = snapshots(world);
        restart(world, ALL);
        world.work(SETTLE_MS);
        world.setBack(0, earlier.get(0));
        world.setBack(1, earlier.get(1));
        restart(world, List.of(0, 1));
        restart(world, List.of(0, 2));
        world.work(SETTLE_MS);
        boolean allRan = world.runs(0) && world.runs(2);
        restart(world, List.of(0, 1));
        return allRan;
    }

    @Test
    @Tag("simulation")
    void noStateMixesTwoHistories() {
        for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
            try {
                operate(new SimSnapshots(seed));
            } catch (RuntimeException e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
    }

    @Test
    @Tag("simulation")
    void searchFindsTheMixWithoutTheComparisonOfHistories() {
        assertThrows(SimulationFailure.class, () -> {
            for (long seed = 1; seed <= 200; seed++) {
                operate(new SimSnapshots(seed, "histories-ignored"));
            }
        });
    }

    /** Saves all disks at several moments, and sets any of them back to any of these, again and again. */
    private static void operate(SimSnapshots world) {
        RandomSource random = world.random.fork("operator");
        List<List<Disks>> saved = new ArrayList<>();
        for (int round = 0; round < 8; round++) {
            saved.add(snapshots(world));
            // A power failure soon after the snapshot may leave no Store that knows of a later write.
            world.work(3000 + random.nextInt(2000));
            List<Disks> moment = random.pick(saved);
            boolean setsBack = round > 0 && random.nextInt(3) == 0;
            boolean stopsAll = random.nextInt(2) == 0;
            for (int node : ALL) {
                if (setsBack && random.nextInt(2) == 0) {
                    world.setBack(node, (random.nextInt(4) == 0 ? random.pick(saved) : moment).get(node));
                } else if (stopsAll || random.nextInt(4) == 0) {
                    world.kill(node);
                }
            }
            world.run(PAUSE_MS);
            if (random.nextInt(8) == 0) {
                world.startClone(random.pick(moment));
            }
            for (int node : ALL) {
                if (random.nextInt(4) > 0) {
                    world.start(node);
                    world.work(random.nextInt(2) * (long) random.nextInt(2000));
                }
            }
            world.work(3000 + random.nextInt(3000));
        }
    }
}
