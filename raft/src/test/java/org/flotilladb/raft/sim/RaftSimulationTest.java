package org.flotilladb.raft.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.flotilladb.raft.RaftInvariantException;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs the simulation with several seeds. The full test is {@code -Dflotilla.seeds=1000
 * -Dflotilla.events=100000}. To repeat one seed, use {@code -Dflotilla.seed=N -Dflotilla.seeds=1}.
 */
@DisplayName("Simulation of a group with faults")
class RaftSimulationTest {
    private static final long FIRST_SEED = Long.getLong("flotilla.seed", 1);
    private static final long SEEDS = Long.getLong("flotilla.seeds", 20);
    private static final long EVENTS = Long.getLong("flotilla.events", 20_000);
    /** The events of the full test: seeds times events per seed. */
    private static final long ALL_EVENTS = 1_000L * 100_000;
    /** Seeds with fewer elections do not count. */
    private static final int MIN_ELECTIONS = 5;

    private static final int BUG_SEEDS = 1000;

    @Test
    void invariantsHold() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long beganNs = threads.getCurrentThreadCpuTime();
        long counted = 0;
        long replicaReads = 0;
        long hibernations = 0;
        long seed = FIRST_SEED;
        for (; counted < SEEDS && seed < FIRST_SEED + 10 * SEEDS; seed++) {
            RaftSimulation simulation = run(seed, SeededBug.NONE, EVENTS);
            replicaReads += simulation.replicaReads;
            hibernations += simulation.hibernations;
            if (simulation.elections() >= MIN_ELECTIONS) {
                counted++;
            }
        }
        long tried = seed - FIRST_SEED;
        System.out.printf(
                "Raft simulation: %d of %d seeds from %d counted, %d events each, %.1f %% of all; %d ms of processor time"
                        + " a seed; %d reads by replica leases, %d hibernations%n",
                counted,
                tried,
                FIRST_SEED,
                EVENTS,
                100.0 * counted * EVENTS / ALL_EVENTS,
                (threads.getCurrentThreadCpuTime() - beganNs) / 1_000_000 / tried,
                replicaReads,
                hibernations);
        assertEquals(SEEDS, counted, "seeds with at least " + MIN_ELECTIONS + " elections");
    }

    /** In this seed, a removed voter raises its term without pre-vote, and a learner passes the term to each leader. */
    @Test
    void groupWithoutPreVoteProgressesOnceRemovedPeersAreIsolated() {
        run(8_430_150, SeededBug.NONE, 100_000);
    }

    @Test
    void seedIsReproducible() {
        for (long seed = FIRST_SEED; seed < FIRST_SEED + 5; seed++) {
            assertEquals(
                    run(seed, SeededBug.NONE, 5_000).summary(),
                    run(seed, SeededBug.NONE, 5_000).summary());
        }
    }

    @Test
    @Tag("process")
    void seedIsReproducibleInAnotherJvm() throws Exception {
        Process other = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        SimulationHash.class.getName(),
                        Long.toString(FIRST_SEED),
                        "10",
                        "5000")
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        String there = new String(other.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        assertEquals(0, other.waitFor());
        assertEquals(SimulationHash.of(FIRST_SEED, 10, 5000), there);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @Tag("bugs")
    void invariantsDetectSeededBug(SeededBug bug) {
        for (long seed = 1, tried = 0; tried < BUG_SEEDS; seed++) {
            RaftSimulation simulation = new RaftSimulation(seed, bug);
            if (!simulation.mayShowBug()) {
                continue;
            }
            tried++;
            try {
                simulation.run(20_000);
            } catch (RaftInvariants.Violation | RaftInvariantException caught) {
                System.out.println(bug + " caught by seed " + seed + ": " + caught.getMessage());
                return;
            }
        }
        fail(bug + " (" + bug.description() + ") survived " + BUG_SEEDS + " seeds");
    }

    private static RaftSimulation run(long seed, SeededBug bug, long events) {
        RaftSimulation simulation = new RaftSimulation(seed, bug);
        try {
            return simulation.run(events);
        } catch (RuntimeException e) {
            throw new AssertionError(
                    "seed " + seed + ": " + e.getMessage() + " after " + simulation.summary()
                            + "\n  again: mvn -pl raft test -Dtest='RaftSimulationTest#invariantsHold'"
                            + " -Dflotilla.seed=" + seed
                            + " -Dflotilla.seeds=1 -Dflotilla.events=" + events,
                    e);
        }
    }
}
