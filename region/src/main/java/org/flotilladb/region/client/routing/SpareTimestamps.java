package org.flotilladb.region.client.routing;

import java.util.ArrayDeque;
import org.flotilladb.region.runtime.Clock;

/** Unused timestamps of a client. They can name a transaction, but are too old for a read. Thread-safe. */
public final class SpareTimestamps {
    private static final int MAX_COUNT = 256;

    /** Garbage collection waits a few seconds for the announcement of a start timestamp. */
    private static final long MAX_AGE_NS = 1_000_000_000L;

    private final Clock clock;
    private final ArrayDeque<Spare> spares = new ArrayDeque<>();

    /** A timestamp, and when it has arrived. */
    public record Spare(long timestamp, long receivedNs) {}

    SpareTimestamps(Clock clock) {
        this.clock = clock;
    }

    synchronized void add(long timestamp) {
        if (spares.size() == MAX_COUNT) {
            spares.removeFirst();
        }
        spares.addLast(new Spare(timestamp, clock.nanoTime()));
    }

    /** The newest one, or null. A leader searches all versions above a start timestamp for those of its transaction. */
    public synchronized Spare take() {
        Spare newest = spares.pollLast();
        return newest == null || clock.nanoTime() - newest.receivedNs > MAX_AGE_NS ? null : newest;
    }
}
