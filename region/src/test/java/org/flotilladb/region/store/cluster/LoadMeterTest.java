package org.flotilladb.region.store.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.flotilladb.proto.StoreLoad;
import org.flotilladb.region.runtime.ManualClock;
import org.junit.jupiter.api.Test;

class LoadMeterTest {
    private final ManualClock clock = new ManualClock();
    private int processorPercent = 10;
    private final LoadMeter meter = new LoadMeter(clock, () -> processorPercent);

    private StoreLoad nextSecond(long commits, int waitingInputs) {
        clock.advance(1_000_000_000L);
        return meter.measure(commits, waitingInputs);
    }

    @Test
    void meterIgnoresASingleBurstAndASingleStall() {
        assertEquals(0, nextSecond(100, 0).getLedCommitsPerSecond());
        assertEquals(100, nextSecond(200, 0).getLedCommitsPerSecond());
        assertEquals(100, nextSecond(200, 0).getLedCommitsPerSecond());
    }

    @Test
    void storeWarmsUpForAMinute() {
        for (int second = 0; second < 60; second++) {
            assertTrue(meter.isWarmingUp());
            nextSecond(0, 0);
        }
        assertFalse(meter.isWarmingUp());
    }

    @Test
    void backlogOfTheLoopSaturatesAStoreWithIdleProcessors() {
        nextSecond(0, 50);
        assertEquals(100, nextSecond(0, 50).getBusyPercent());
        processorPercent = -1;
        assertFalse(nextSecond(0, 50).hasBusyPercent());
    }
}
