package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.flotilladb.tools.history.AnomalyKind;
import org.flotilladb.tools.history.ClientHistory;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.ConsistencyLevel;
import org.flotilladb.tools.history.HistoryVerdict;
import org.flotilladb.tools.history.check.HistoryCheckers;
import org.flotilladb.tools.simulation.check.SimulationFailure;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Records what clients of simulated clusters see of lists, and checks the histories. Under all faults and at each
 * isolation level, there must be no anomaly that the level forbids, and SNAPSHOT must show the one that it allows.
 */
class ListHistoryTest {
    private static final List<ConsistencyLevel> LEVELS =
            List.of(ConsistencyLevel.READ_COMMITTED, ConsistencyLevel.SNAPSHOT, ConsistencyLevel.SERIALIZABLE);

    private static final int MAX_MORE_SEEDS = 40;

    private final Map<ConsistencyLevel, Totals> totals = new EnumMap<>(ConsistencyLevel.class);

    /** The totals of all histories at one level. */
    private static final class Totals {
        private int seeds;
        private long ok;
        private long unknown;
        private long all;
        private long spread;
        private long skews;

        void add(ClientHistory history, HistoryVerdict verdict) {
            seeds++;
            all += history.operations().size();
            ok += history.ok().size();
            unknown += history.operations().stream()
                    .filter(each -> each.isPossible() && !each.isOk())
                    .count();
            spread += history.ok().stream().filter(Totals::isSpread).count();
            skews += verdict.count(AnomalyKind.G2_ITEM);
        }

        private static boolean isSpread(ClientOperation operation) {
            return operation.steps().stream()
                            .mapToInt(step -> RecordedLists.branch(step.key()))
                            .distinct()
                            .count()
                    > 1;
        }

        @Override
        public String toString() {
            return String.format(
                    "%d seeds, %d transactions ok, %d of them over several branches, %.1f %% unknown, %d write skews"
                            + " (G2-item)",
                    seeds, ok, spread, 100.0 * unknown / all, skews);
        }
    }

    @Test
    @Tag("simulation")
    void listsKeepTheirIsolationLevelWhileNodesAreKilledPausedAndCutOff() {
        Set<FaultKind> faults =
                EnumSet.of(FaultKind.CRASH, FaultKind.PAUSE, FaultKind.PARTITION, FaultKind.LEADER_CUT_OFF);
        long first = Long.getLong("flotilla.seed", 1);
        long seed = first;
        do {
            assertTrue(seed < first + 3, "a level has no transaction in several Regions: " + totals);
            judge(SimulationSettings.of(seed++).withFaults(faults));
        } while (LEVELS.stream().anyMatch(level -> totals.get(level).spread == 0));
    }

    @Test
    @Tag("slow")
    void listsHaveNoAnomalyForbiddenByIsolationLevel() {
        long first = Long.getLong("flotilla.seed", 1);
        long seeds = Long.getLong("flotilla.seeds", 2);
        for (long seed = first; seed < first + seeds; seed++) {
            judge(SimulationSettings.of(seed));
        }
        // Write skew is rare, and a few seeds may have none.
        for (int more = 0; more < MAX_MORE_SEEDS && totals.get(ConsistencyLevel.SNAPSHOT).skews == 0; more++) {
            judge(SimulationSettings.of(first + seeds + more));
        }
        totals.forEach((level, each) -> System.out.println(
                "Lists in the simulator from seed " + first + " on, " + level.label() + ": " + each));
        assertTrue(totals.get(ConsistencyLevel.SNAPSHOT).skews > 0, "no write skew under SNAPSHOT: the test is blind");
    }

    private void judge(SimulationSettings settings) {
        long seed = settings.seed();
        List<ClientHistory> histories;
        try {
            histories = new Run(settings).toTheEnd().histories();
        } catch (RuntimeException | Error e) {
            throw new SimulationFailure("seed " + seed + " with lists: " + e.getMessage(), e);
        }
        for (ClientHistory history : histories) {
            HistoryVerdict verdict = HistoryCheckers.check(history);
            String where = "seed " + seed + " under " + history.level().label();
            assertEquals(List.of(), verdict.forbidden(history.level()), where);
            assertEquals(List.of(), verdict.undecided(), where);
            totals.computeIfAbsent(history.level(), level -> new Totals()).add(history, verdict);
        }
    }

    /** Each client has a session for each level, and each level has its own lists. */
    private static final class Run {
        private final SimWorld world;
        private final List<RecordedLists> lists;
        private int sessions;

        Run(SimulationSettings settings) {
            world = new SimWorld(settings);
            lists = LEVELS.stream()
                    .map(level -> new RecordedLists(level, world.time()))
                    .toList();
            world.withExternalWork(
                    (client, random) -> lists.get(sessions++ % lists.size()).ofSession(client, random));
        }

        /** Runs to the end, when all lists are read. */
        Run toTheEnd() {
            world.run();
            lists.forEach(each -> each.readAll(world, world.clients().get(0).client()));
            return this;
        }

        /** The history so far. */
        List<ClientHistory> histories() {
            return lists.stream().map(RecordedLists::history).toList();
        }
    }
}
