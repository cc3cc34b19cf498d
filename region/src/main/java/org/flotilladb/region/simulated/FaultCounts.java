package org.flotilladb.region.simulated;

import java.util.Map;
import java.util.TreeMap;

/** Counts the faults and other events of a run by kind. */
public final class FaultCounts {
    private final TreeMap<String, Long> counts = new TreeMap<>();

    public void add(String kind) {
        add(kind, 1);
    }

    /** Adds a number of events. 0 adds the kind to the report, too. */
    public void add(String kind, long times) {
        counts.merge(kind, times, Long::sum);
    }

    public long count(String kind) {
        return counts.getOrDefault(kind, 0L);
    }

    /** All counts, sorted by kind. */
    public Map<String, Long> all() {
        return new TreeMap<>(counts);
    }

    @Override
    public String toString() {
        return counts.toString();
    }
}
