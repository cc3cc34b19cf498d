package org.flotilladb.engine.internal.job;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The throttle with a simulated clock and a simulated load. */
class JobThrottleTest {

    private static final long STEP_NS = 20_000_000L;

    private long nowNs;
    private long workedNs;
    private double statements;
    private double otherReads;

    /**
     * Runs a job for a minute.
     *
     * @param loss the share of its throughput that the load loses during the job's steps
     */
    private void runBeside(double statementsPerSecond, double readsPerSecond, double loss) {
        JobThrottle throttle = new JobThrottle(
                () -> nowNs,
                pauseNs -> pass(pauseNs, statementsPerSecond, readsPerSecond),
                () -> new ClusterActivity((long) statements, (long) otherReads));
        for (int steps = 0; nowNs < 60_000_000_000L; steps++) {
            if (throttle.isPauseDue()) {
                throttle.pause(steps);
                steps = 0;
            }
            pass(STEP_NS, statementsPerSecond * (1 - loss), readsPerSecond * (1 - loss));
            statements++;
            workedNs += STEP_NS;
        }
    }

    private void pass(long durationNs, double statementsPerSecond, double readsPerSecond) {
        nowNs += durationNs;
        statements += statementsPerSecond * durationNs / 1e9;
        otherReads += readsPerSecond * durationNs / 1e9;
    }

    @ParameterizedTest
    @ValueSource(doubles = {0.3, 0.6, 1})
    void loadKeepsMostOfItsThroughputAndTheJobUsesTheRest(double loss) {
        runBeside(2000, 0, loss);
        assertEquals(JobThrottle.ALLOWED_LOSS, loss * workedNs / nowNs, 0.02);
    }

    @Test
    void loadOfReadsAtTimestampsIsProtectedToo() {
        runBeside(0, 2000, 1);
        assertEquals(JobThrottle.ALLOWED_LOSS, (double) workedNs / nowNs, 0.02);
    }

    @Test
    void jobHardlyPausesWithoutALoad() {
        runBeside(0, 0, 0);
        assertTrue(workedNs > 0.95 * nowNs, workedNs + " of " + nowNs);
    }

    @Test
    void jobMostlyWorksBesideALoadThatLosesNothing() {
        runBeside(2000, 0, 0);
        assertTrue(workedNs > 0.5 * nowNs, workedNs + " of " + nowNs);
    }
}
