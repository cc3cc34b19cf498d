package org.flotilladb.region.placement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.group.LeaseClock;
import org.flotilladb.region.group.LeaseClock.Lease;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.store.mvcc.TimestampFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TimestampOracleTest {
    private static final long START_MS = 1_700_000_000_000L;
    private static final long HOUR_MS = 3_600_000L;

    private final TestClock clock = new TestClock();
    private int extensions;
    private final LeaseClock leases = new LeaseClock(clock, GroupSettings.DEFAULT, FailPoints.OFF);
    private final TimestampOracle oracle = new TimestampOracle(clock, leases, () -> extensions++);

    private static final class TestClock implements Clock {
        long ns;
        long wallMs = START_MS;

        @Override
        public long nanoTime() {
            return ns;
        }

        @Override
        public long wallMs() {
            return wallMs;
        }

        void pass(long ms) {
            ns += ms * 1_000_000L;
            wallMs += ms;
        }
    }

    private void lead(long bound) {
        oracle.lead(bound, false, 0);
        oracle.lease(Lease.FOREVER);
        oracle.committed(oracle.nextBound());
    }

    private long next() {
        long ts = oracle.tryAllocate(1);
        if (ts < 0) {
            oracle.committed(oracle.nextBound());
            ts = oracle.tryAllocate(1);
        }
        assertTrue(ts > 0, "no timestamp after the bound was moved");
        return ts;
    }

    @Test
    void followerAllocatesNoTimestamps() {
        assertEquals(-1, oracle.tryAllocate(1));
        oracle.committed(TimestampFormat.of(START_MS + 10_000, 0));
        assertEquals(-1, oracle.tryAllocate(1));
    }

    @Test
    void timestampsStayBelowCommittedBound() {
        lead(0);
        clock.pass(TimestampOracle.AHEAD_MS + 1);
        assertEquals(-1, oracle.tryAllocate(1));
        assertTrue(extensions > 0, "no higher bound was requested");
        oracle.committed(oracle.nextBound());
        assertTrue(oracle.tryAllocate(1) >= TimestampFormat.of(clock.wallMs, 0));
    }

    @Test
    void expiredLeaseStopsAllocation() {
        lead(0);
        oracle.lease(new Lease(clock.ns + 1_000_000, clock.ns, clock.wallMs * 1_000_000 - clock.ns));
        assertTrue(oracle.tryAllocate(1) > 0);
        clock.pass(2);
        assertEquals(-1, oracle.tryAllocate(1));
    }

    @Test
    void suspensionStopsAllocation() {
        lead(0);
        oracle.lease(new Lease(clock.ns + 500_000_000, clock.ns, clock.wallMs * 1_000_000 - clock.ns));
        assertTrue(oracle.tryAllocate(1) > 0);
        clock.wallMs += 1000;
        assertEquals(-1, oracle.tryAllocate(1));
    }

    @Test
    void newLeaderStartsAboveBoundOfPredecessors() {
        long bound = TimestampFormat.of(START_MS + HOUR_MS, 5);
        lead(bound);
        assertTrue(next() > bound);
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void afterAStopOfDaysOnlyALoneMemberTrustsItsClock(boolean isAlone) {
        clock.pass(64 * HOUR_MS);
        oracle.lead(TimestampFormat.of(START_MS, 0), isAlone, 0);
        assertEquals(isAlone, oracle.followsClock());
    }

    @Test
    void loneMemberWhoseClockWasYearsAheadKeepsItsOrderAndAdmitsTheDistance() {
        clock.wallMs += 20_000 * HOUR_MS;
        oracle.lead(TimestampFormat.of(START_MS, 0), true, 0);
        long bound = oracle.nextBound();
        clock.wallMs = START_MS;
        lead(bound);

        assertTrue(next() > bound);
        assertFalse(oracle.followsClock());
    }

    @Test
    void allocatedRangesDoNotOverlap() {
        lead(0);
        long first = oracle.tryAllocate(10);
        assertTrue(oracle.tryAllocate(1) >= first + 10);
    }

    @ParameterizedTest
    @CsvSource({"0, -1", "0, 1", "10, -1", "10, 1"})
    void timeAdvancesWhenWallClockJumps(long hoursBefore, long hoursAhead) {
        lead(0);
        clock.pass(hoursBefore * HOUR_MS);
        long before = next();
        long jumpMs = hoursAhead * HOUR_MS;
        clock.wallMs += jumpMs;
        long last = before;
        for (int i = 0; i < 100; i++) {
            clock.pass(100);
            long ts = next();
            assertTrue(ts > last, ts + " after " + last);
            last = ts;
        }
        long passedMs = TimestampFormat.physicalMs(last) - TimestampFormat.physicalMs(before);
        assertTrue(passedMs >= 4_950 && passedMs <= 20_100, "10 s made " + passedMs + " ms");
    }

    @Test
    void timeAdvancesFromBoundAheadOfWallClock() {
        lead(TimestampFormat.of(START_MS + HOUR_MS, 0));
        long before = next();
        clock.pass(5000);
        assertTrue(TimestampFormat.physicalMs(next()) - TimestampFormat.physicalMs(before) >= 2_490);
    }

    @ParameterizedTest
    @ValueSource(longs = {Long.MAX_VALUE, 1L << 50, 1L << 45, -1, Long.MIN_VALUE})
    void wrongWallClockOfNewLeaderDoesNotExhaustTimestamps(long wallMs) {
        clock.wallMs = wallMs;
        lead(0);
        long first = next();
        assertTrue(first > 0 && first < Long.MAX_VALUE / 2, "the first is " + first);
        clock.pass(1000);
        assertTrue(next() > first);
    }

    @Test
    void newLeaderStartsAtMostOneDayAfterBound() {
        clock.wallMs = START_MS + 30 * 24 * HOUR_MS;
        lead(TimestampFormat.of(START_MS, 0));
        long first = next();
        assertEquals(24 * HOUR_MS, TimestampFormat.physicalMs(first) - START_MS);
        // The cluster may have been stopped for this time, and its timestamps catch up.
        clock.pass(HOUR_MS);
        assertEquals(2 * HOUR_MS, TimestampFormat.physicalMs(next()) - TimestampFormat.physicalMs(first));
    }

    @ParameterizedTest
    @ValueSource(longs = {9000, -64})
    void largeDistanceFromTheClockBecomesAnOffset(long boundAheadHours) {
        lead(TimestampFormat.of(START_MS + boundAheadHours * HOUR_MS, 0));
        long offsetMs = oracle.align();
        clock.pass(HOUR_MS);
        assertTrue(oracle.followsClock());
        assertEquals(offsetMs, oracle.align());
        assertEquals(clock.wallMs + offsetMs, TimestampFormat.physicalMs(next()));
    }

    @Test
    void offsetOutlastsARestartUntilTheClockHasPassedTheTimestamps() {
        long bound = TimestampFormat.of(START_MS + 5 * HOUR_MS, 0);
        clock.pass(HOUR_MS);
        oracle.lead(bound, true, 5 * HOUR_MS);
        assertEquals(5 * HOUR_MS, oracle.align());
        clock.pass(5 * HOUR_MS);
        oracle.lead(bound, true, 5 * HOUR_MS);
        assertEquals(0, oracle.align());
    }
}
