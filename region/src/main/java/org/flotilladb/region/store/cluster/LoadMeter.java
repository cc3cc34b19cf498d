package org.flotilladb.region.store.cluster;

import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntSupplier;
import org.flotilladb.proto.StoreLoad;
import org.flotilladb.region.runtime.Clock;

/** Measures the load that the heartbeats of a Store report. Used by the loop alone, except for {@link #countOwnCommit}. */
final class LoadMeter {
    /** The loop uses one processor at a time. With so many waiting inputs it is saturated, however many others are idle. */
    private static final int SATURATING_INPUTS = 32;

    /** With few processors, the start of an application and its compilers take most of them for about this time. */
    private static final long WARM_UP_NS = 60_000_000_000L;

    /** The median of the last three values ignores a single burst or stall. */
    private static final class Median {
        private int older;
        private int old;

        int add(int value) {
            int median = Math.max(Math.min(older, old), Math.min(Math.max(older, old), value));
            older = old;
            old = value;
            return median;
        }
    }

    private final Clock clock;
    private final IntSupplier processorPercent;
    private final LongAdder ownCommits = new LongAdder();
    private final Median own = new Median();
    private final Median led = new Median();
    private final Median busy = new Median();
    private final long openedNs;
    private long ledBefore;
    private long measuredNs;

    LoadMeter(Clock clock, IntSupplier processorPercent) {
        this.clock = clock;
        this.processorPercent = processorPercent;
        this.openedNs = clock.nanoTime();
        this.measuredNs = openedNs;
    }

    boolean isWarmingUp() {
        return measuredNs - openedNs < WARM_UP_NS;
    }

    void countOwnCommit() {
        ownCommits.increment();
    }

    /** @param ledCommits the commits at leaders on this Store since it was opened */
    StoreLoad measure(long ledCommits, int waitingInputs) {
        long nowNs = clock.nanoTime();
        float seconds = Math.max(1, nowNs - measuredNs) / 1e9f;
        StoreLoad.Builder load = StoreLoad.newBuilder()
                .setOwnCommitsPerSecond(own.add(Math.round(ownCommits.sumThenReset() / seconds)))
                .setLedCommitsPerSecond(led.add(Math.round((ledCommits - ledBefore) / seconds)));
        measuredNs = nowNs;
        ledBefore = ledCommits;
        int percent = processorPercent.getAsInt();
        if (percent >= 0) {
            load.setBusyPercent(busy.add(Math.max(percent, Math.min(100, 100 * waitingInputs / SATURATING_INPUTS))));
        }
        return load.build();
    }
}
