package org.flotilladb.engine.internal.job;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The throttle with a simulated clock and a simulated load. */
class JobThrottleTest {

    private static final long STEP_NS = 20_000_000L;

    private long nowNs;
    private long workedNs;
    private double statements;
    private double otherReads;
    private int commitsPerStep = 1;
    private int readsPerStep = 3;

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
                throttle.pause(steps, (long) steps * commitsPerStep);
                steps = 0;
            }
            pass(STEP_NS, statementsPerSecond * (1 - loss), readsPerSecond * (1 - loss));
            statements += commitsPerStep;
            otherReads += readsPerStep;
            workedNs += STEP_NS;
        }
    }

    private void pass(long durationNs, double statementsPerSecond, double readsPerSecond) {
        nowNs += durationNs;
        statements += statementsPerSecond * durationNs / 1e9;
        otherReads += readsPerSecond * durationNs / 1e9;
    }

    @ParameterizedTest
    @ValueSource(doubles = {0.3, 0.6, 0.95})
    void loadKeepsMostOfItsThroughputAndTheJobUsesTheRest(double loss) {
        runBeside(2000, 0, loss);
        assertEquals(JobThrottle.ALLOWED_LOSS, loss * workedNs / nowNs, 0.02);
    }

    @Test
    void workThatOutlastsALongStepCountsAsWork() {
        long stepNs = 200_000_000L;
        long[] aftermathNs = {0};
        JobThrottle throttle = new JobThrottle(
                () -> nowNs,
                pauseNs -> {
                    long slowNs = Math.min(pauseNs, aftermathNs[0]);
                    aftermathNs[0] -= slowNs;
                    pass(slowNs, 600, 0);
                    pass(pauseNs - slowNs, 2000, 0);
                },
                () -> new ClusterActivity((long) statements, 0));
        for (int steps = 0; nowNs < 60_000_000_000L; steps++) {
            if (throttle.isPauseDue()) {
                throttle.pause(steps, 0);
                steps = 0;
            }
            pass(stepNs, 600, 0);
            aftermathNs[0] = stepNs / 2;
        }
        assertEquals(1 - JobThrottle.ALLOWED_LOSS, statements / (2000 * nowNs / 1e9), 0.04);
    }

    @Test
    void loadOfReadsAtTimestampsIsProtectedToo() {
        runBeside(0, 5000, 0.6);
        assertEquals(JobThrottle.ALLOWED_LOSS, 0.6 * workedNs / nowNs, 0.02);
    }

    @Test
    void jobNeverPausesWithoutALoad() {
        runBeside(2, 3, 0);
        assertEquals(nowNs, workedNs);
    }

    @Test
    void jobWithManyReadsPausesOnceToLearnThatTheyAreItsOwn() {
        readsPerStep = 2000;
        runBeside(2, 3, 0);
        assertEquals(50_000_000L, nowNs - workedNs);
    }

    @ParameterizedTest
    @CsvSource({"2000, 0, 1", "200, 0, 0", "0, 5000, 1"})
    void jobHardlyPausesBesideALoadThatLosesNothing(int statementsPerSecond, int readsPerSecond, int commits) {
        commitsPerStep = commits;
        runBeside(statementsPerSecond, readsPerSecond, 0);
        assertTrue(workedNs > 0.95 * nowNs, workedNs + " of " + nowNs);
    }
}
