package org.flotilladb.engine;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** What the sessions of this process have done since its start. Thread-safe. */
public final class SqlCounters {
    /** The upper bounds of the durations in a histogram. Longer statements are in one more bucket. */
    public static final List<Long> BOUNDS_US = List.of(
            30L, 100L, 300L, 1000L, 3000L, 10_000L, 30_000L, 100_000L, 300_000L, 1_000_000L, 3_000_000L, 10_000_000L);

    private static final long[] BOUNDS_NS =
            BOUNDS_US.stream().mapToLong(bound -> bound * 1000).toArray();

    /** Sessions share a few locks, so that a statement takes only one, and rarely waits for it. */
    public static final List<CounterStripe> STRIPES =
            IntStream.range(0, 8).mapToObj(CounterStripe::new).toList();

    private static final AtomicInteger TAKEN = new AtomicInteger();

    /** The kinds of statements. {@code COMMIT} is the end of a transaction through JDBC. */
    public enum StatementKind {
        QUERY,
        INSERT,
        UPDATE,
        DELETE,
        COMMIT,
        OTHER
    }

    /** What is counted besides statements. */
    public enum SqlEvent {
        COMMIT,
        ERROR,
        CONFLICT,
        LOCK_TIMEOUT,
        RETRY,
        SLOW_STATEMENT;

        private static final LongAdder[] COUNTS =
                Stream.generate(LongAdder::new).limit(values().length).toArray(LongAdder[]::new);

        public void count() {
            COUNTS[ordinal()].increment();
        }

        public long total() {
            return COUNTS[ordinal()].sum();
        }
    }

    /** @param buckets the number of statements for each bound, without those of lower bounds */
    public record Durations(List<Long> buckets, long totalNs) {
        public long count() {
            return buckets.stream().mapToLong(Long::longValue).sum();
        }
    }

    /** A part of the counters, guarded by its own monitor. */
    public static final class CounterStripe {
        private final int index;

        /** For each kind the buckets, and then the total time. */
        private final long[][] durations = new long[StatementKind.values().length][BOUNDS_NS.length + 2];

        private long localQueries;

        private CounterStripe(int index) {
            this.index = index;
        }

        public int index() {
            return index;
        }

        /** Requires the monitor. */
        public void add(StatementKind kind, long durationNs, boolean isLocalQuery) {
            localQueries += isLocalQuery ? 1 : 0;
            int bucket = 0;
            while (bucket < BOUNDS_NS.length && durationNs > BOUNDS_NS[bucket]) {
                bucket++;
            }
            long[] ofKind = durations[kind.ordinal()];
            ofKind[bucket]++;
            ofKind[ofKind.length - 1] += durationNs;
        }
    }

    private SqlCounters() {}

    public static CounterStripe nextStripe() {
        return STRIPES.get(Math.floorMod(TAKEN.getAndIncrement(), STRIPES.size()));
    }

    public static long localQueries() {
        long sum = 0;
        for (CounterStripe stripe : STRIPES) {
            synchronized (stripe) {
                sum += stripe.localQueries;
            }
        }
        return sum;
    }

    public static Durations durations(StatementKind kind) {
        long[] sums = new long[BOUNDS_NS.length + 2];
        for (CounterStripe stripe : STRIPES) {
            synchronized (stripe) {
                Arrays.setAll(sums, i -> sums[i] + stripe.durations[kind.ordinal()][i]);
            }
        }
        return new Durations(Arrays.stream(sums, 0, sums.length - 1).boxed().toList(), sums[sums.length - 1]);
    }
}
