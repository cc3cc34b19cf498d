package org.flotilladb.tools.bench;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;

/**
 * Runs one workload with a number of clients. Each client starts its next operation when the previous one has ended.
 * After a warm-up it measures for a fixed time.
 */
public final class LoadRunner {

    private static final int RETRIES = 1000;
    private static final long LONGEST_NS = 600_000_000_000L;

    private final ConnectionSource source;
    private final ProcessorTime processorTime;
    private final NodeCounters nodes;
    private final BenchmarkWorkload.Size size;
    private final long warmUpNs;
    private final long measureNs;
    private long seed;

    /** @param nodes the counters of the nodes; null if the database has none */
    LoadRunner(
            ConnectionSource source,
            ProcessorTime processorTime,
            NodeCounters nodes,
            BenchmarkWorkload.Size size,
            double warmUpSeconds,
            double seconds,
            long seed) {
        this.source = source;
        this.processorTime = processorTime;
        this.nodes = nodes;
        this.size = size;
        this.warmUpNs = (long) (warmUpSeconds * 1e9);
        this.measureNs = (long) (seconds * 1e9);
        this.seed = seed;
    }

    BenchResult run(BenchmarkWorkload workload, int clients) throws SQLException, InterruptedException {
        List<Connection> connections = new ArrayList<>();
        ExecutorService threads = Executors.newFixedThreadPool(clients);
        try {
            for (int i = 0; i < clients; i++) {
                connections.add(source.open());
            }
            phase(threads, workload, connections, warmUpNs);
            return phase(threads, workload, connections, measureNs);
        } finally {
            threads.shutdownNow();
            for (Connection connection : connections) {
                connection.close();
            }
        }
    }

    private BenchResult phase(
            ExecutorService threads, BenchmarkWorkload workload, List<Connection> connections, long durationNs)
            throws SQLException, InterruptedException {
        ProcessorTime.Sample before = processorTime.sample();
        NodeCounters.Sample countedBefore = nodes == null ? null : nodes.sample();
        Phase phase = new Phase();
        CyclicBarrier start = new CyclicBarrier(connections.size(), phase::begin);
        List<Callable<Histogram>> loops = new ArrayList<>();

        for (Connection connection : connections) {
            // Each phase has other keys. Repeated keys would all be in the caches.
            seed += 7919;
            BenchmarkWorkload.Client client = workload.client(
                    new BenchConnection(connection, size.preparesOnce()), size, new SplittableRandom(seed));
            loops.add(() -> {
                start.await();
                return phase.loop(client, connection, durationNs);
            });
        }
        for (Future<Histogram> done : threads.invokeAll(loops)) {
            try {
                phase.latencies.add(done.get());
            } catch (ExecutionException e) {
                throw e.getCause() instanceof SQLException sql ? sql : new SQLException(e.getCause());
            }
        }
        long elapsedNs = System.nanoTime() - phase.startNs;
        ProcessorTime.Sample used = processorTime.sample().minus(before);
        NodeCounters.Sample counted = nodes == null ? null : nodes.sample().minus(countedBefore);
        return new BenchResult(
                workload, connections.size(), elapsedNs, phase.latencies, phase.retries.get(), used, counted);
    }

    /** The state that the clients of a phase share. */
    private static final class Phase {
        private final Histogram latencies = new Histogram(LONGEST_NS, 3);
        private final AtomicLong retries = new AtomicLong();
        private volatile long startNs;
        private volatile boolean failed;

        /** Starts the measurement. Called directly before the clients start. */
        void begin() {
            startNs = System.nanoTime();
        }

        Histogram loop(BenchmarkWorkload.Client client, Connection connection, long durationNs) throws SQLException {
            Histogram mine = new Histogram(LONGEST_NS, 3);
            long endNs = startNs + durationNs;
            long beganNs = System.nanoTime();
            while (beganNs < endNs && !failed) {
                runOnce(client, connection);
                long nowNs = System.nanoTime();
                mine.recordValue(Math.min(nowNs - beganNs, LONGEST_NS));
                beganNs = nowNs;
            }
            return mine;
        }

        /** Runs an operation until it succeeds. Its latency includes all retries. */
        private void runOnce(BenchmarkWorkload.Client client, Connection connection) throws SQLException {
            for (int attempt = 1; ; attempt++) {
                try {
                    client.run();
                    return;
                } catch (SQLException e) {
                    boolean again = isConflict(e) && attempt < RETRIES;
                    if (!connection.getAutoCommit()) {
                        connection.rollback();
                    }
                    if (!again) {
                        failed = true;
                        throw e;
                    }
                    retries.incrementAndGet();
                }
            }
        }
    }

    /**
     * Whether the error is a conflict (SQLState class 40 or a lock timeout). Nothing was committed, so the operation is
     * repeated.
     */
    private static boolean isConflict(SQLException e) {
        String state = e.getSQLState();
        return state != null && (state.startsWith("40") || state.equals("HYT00"));
    }
}
