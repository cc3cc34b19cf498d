package org.flotilladb.tools.bench;

import java.util.Locale;
import org.HdrHistogram.Histogram;

/**
 * The measurements of one workload with one number of clients.
 *
 * @param elapsedNs the time from the start of the first client to the end of the last
 * @param latencies the latencies in nanoseconds
 * @param retries the number of operations that were repeated after a conflict
 * @param processor the processor time during the measurement
 * @param nodes the counters of the nodes during the measurement; null if the database has none
 */
public record BenchResult(
        BenchmarkWorkload workload,
        int clients,
        long elapsedNs,
        Histogram latencies,
        long retries,
        ProcessorTime.Sample processor,
        NodeCounters.Sample nodes) {

    private static final String HEADER = String.format(
            Locale.ROOT,
            "%-18s %7s %10s %9s %9s %9s %9s %9s %8s %10s %11s",
            "workload",
            "clients",
            "ops/s",
            "p50 us",
            "p95 us",
            "p99 us",
            "p99.9 us",
            "max us",
            "retries",
            "own us/op",
            "nodes us/op");

    private static final String NODES_HEADER =
            String.format(Locale.ROOT, " %8s %10s %7s %11s", "syncs/op", "entries/op", "msgs/op", "requests/op");

    /** @param counted whether the nodes report counters */
    static String header(boolean counted) {
        return counted ? HEADER + NODES_HEADER : HEADER;
    }

    long operations() {
        return latencies.getTotalCount();
    }

    double perSecond() {
        return operations() / (elapsedNs / 1e9);
    }

    private double microsAt(double percentile) {
        return latencies.getValueAtPercentile(percentile) / 1e3;
    }

    private double microsPerOperation(long ns) {
        return operations() == 0 ? 0 : ns / 1e3 / operations();
    }

    private double perOperation(long count) {
        return operations() == 0 ? 0 : (double) count / operations();
    }

    String row(boolean hasOthers) {
        return own(hasOthers)
                + (nodes == null
                        ? ""
                        : String.format(
                                Locale.ROOT,
                                " %8.2f %10.2f %7.2f %11.2f",
                                perOperation(nodes.syncs()),
                                perOperation(nodes.logEntries()),
                                perOperation(nodes.messages()),
                                perOperation(nodes.requests())));
    }

    private String own(boolean hasOthers) {
        return String.format(
                Locale.ROOT,
                "%-18s %7d %10.0f %9.1f %9.1f %9.1f %9.1f %9.1f %8d %10.1f %11s",
                workload.label(),
                clients,
                perSecond(),
                microsAt(50),
                microsAt(95),
                microsAt(99),
                microsAt(99.9),
                latencies.getMaxValue() / 1e3,
                retries,
                microsPerOperation(processor.ownNs()),
                hasOthers ? String.format(Locale.ROOT, "%.1f", microsPerOperation(processor.othersNs())) : "-");
    }

    String json(boolean hasOthers) {
        return String.format(
                Locale.ROOT,
                "{\"workload\":\"%s\",\"clients\":%d,\"operations\":%d,\"seconds\":%.3f,\"opsPerSecond\":%.1f,"
                        + "\"latencyUs\":{\"mean\":%.1f,\"p50\":%.1f,\"p95\":%.1f,\"p99\":%.1f,\"p999\":%.1f,\"max\":%.1f},"
                        + "\"retries\":%d,\"ownCpuUsPerOp\":%.2f,\"nodesCpuUsPerOp\":%s%s}",
                workload.label(),
                clients,
                operations(),
                elapsedNs / 1e9,
                perSecond(),
                latencies.getMean() / 1e3,
                microsAt(50),
                microsAt(95),
                microsAt(99),
                microsAt(99.9),
                latencies.getMaxValue() / 1e3,
                retries,
                microsPerOperation(processor.ownNs()),
                hasOthers ? String.format(Locale.ROOT, "%.2f", microsPerOperation(processor.othersNs())) : "null",
                nodes == null
                        ? ""
                        : String.format(
                                Locale.ROOT,
                                ",\"syncsPerOp\":%.3f,\"logEntriesPerOp\":%.3f,\"messagesPerOp\":%.3f,\"requestsPerOp\":%.3f",
                                perOperation(nodes.syncs()),
                                perOperation(nodes.logEntries()),
                                perOperation(nodes.messages()),
                                perOperation(nodes.requests())));
    }
}
