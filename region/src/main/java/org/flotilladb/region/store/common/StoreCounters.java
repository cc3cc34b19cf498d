package org.flotilladb.region.store.common;

import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;

/** The counters of a Store since it was opened. Any thread. */
public final class StoreCounters {
    private final LongAdder[] values = new LongAdder[StoreCounter.values().length];
    private final Map<String, LongAdder> remoteQueries = new ConcurrentSkipListMap<>();

    public StoreCounters() {
        Arrays.setAll(values, i -> new LongAdder());
    }

    public void count(StoreCounter counter) {
        add(counter, 1);
    }

    public void add(StoreCounter counter, long amount) {
        values[counter.ordinal()].add(amount);
    }

    /** For a present value, which only the loop changes. */
    public void set(StoreCounter counter, long value) {
        add(counter, value - get(counter));
    }

    public long get(StoreCounter counter) {
        return values[counter.ordinal()].sum();
    }

    public void remoteQuery(String counter) {
        remoteQueries.computeIfAbsent(counter, name -> new LongAdder()).increment();
    }

    /** Queries of this process that read at a timestamp, by the name of the counter for their reason. */
    public Map<String, Long> remoteQueries() {
        Map<String, Long> sums = new TreeMap<>();
        remoteQueries.forEach((counter, count) -> sums.put(counter, count.sum()));
        return sums;
    }
}
