package org.flotilladb.driver.metrics;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.flotilladb.base.threads.Waits;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.driver.metrics.FlotillaMetric.MetricScope;
import org.flotilladb.driver.metrics.FlotillaMetric.MetricSeries;
import org.flotilladb.engine.factory.BackgroundWork;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.ReadinessCheck;
import org.flotilladb.proto.NodeStatusResponse;

/** The values of this process, or of one of its nodes. It reads them when they are wanted, and keeps them briefly. Thread-safe. */
public final class MetricSource {
    public static final MetricSource PROCESS = new MetricSource(
            "",
            () -> NodeStatusResponse.newBuilder()
                    .putAllCounters(FlotillaMetric.ofProcess())
                    .build(),
            values -> {});

    /** JMX and Micrometer ask for one value at a time. */
    private static final long KEPT_NS = 500_000_000L;

    private static final long SURVEY_TIMEOUT_MS = 1000;

    private final String node;
    private final Supplier<NodeStatusResponse> status;
    private final Consumer<Map<String, Long>> survey;
    private NodeStatusResponse kept = NodeStatusResponse.getDefaultInstance();
    private long keptUntilNs = System.nanoTime();
    private boolean hasSurvey;

    /** Without a majority it may take long. No second one begins meanwhile. */
    private CompletableFuture<?> surveying = CompletableFuture.completedFuture(null);

    private final Map<String, Long> surveyed = new ConcurrentHashMap<>();

    /**
     * @param node its address
     * @param survey adds the values of the scope {@code SURVEY} one by one; may block and throw
     */
    public MetricSource(String node, Supplier<NodeStatusResponse> status, Consumer<Map<String, Long>> survey) {
        this.node = node;
        this.status = status;
        this.survey = survey;
    }

    /** Adds what any client of a cluster can find out. */
    public static void surveyCluster(KeySpace cluster, Map<String, Long> values) {
        values.put("regions_incomplete", ReadinessCheck.incompleteRegions(cluster.clusterAdmin()));
        Map<String, String> placement = cluster.clusterAdmin().settings();
        for (String key : List.of("safe_point_age_ms", "safe_point_held_back_ms")) {
            values.put(key, Long.parseLong(placement.getOrDefault(key, "0")));
        }
        BackgroundWork work = BackgroundWork.of(cluster);
        values.put("jobs_unfinished", work.unfinishedJobs());
        values.put("backups_failed", work.failedSchedules());
        values.put("schedules_failed", work.failedStatements());
        if (work.subscriptionLagMs() >= 0) {
            values.put("subscription_lag_ms", work.subscriptionLagMs());
        }
        if (work.backupLogLagMs() >= 0) {
            values.put("backup_log_lag_ms", work.backupLogLagMs());
        }
        if (work.backupAgeMs() >= 0) {
            values.put("backup_age_ms", work.backupAgeMs());
        }
    }

    /** Empty for the process. */
    public String node() {
        return node;
    }

    public List<FlotillaMetric> metrics() {
        return FlotillaMetric.ALL.stream()
                .filter(metric -> (metric.scope() == MetricScope.PROCESS) == node.isEmpty())
                .toList();
    }

    /** Returns {@link FlotillaMetric#ABSENT} for a value that is unknown. Blocks for a second at most. */
    public synchronized long value(FlotillaMetric metric, MetricSeries series) {
        if (System.nanoTime() - keptUntilNs >= 0) {
            keep(status.get());
            hasSurvey = false;
        }
        if (metric.scope() == MetricScope.SURVEY && !hasSurvey) {
            awaitSurvey();
            keep(kept.toBuilder().putAllCounters(surveyed).build());
            hasSurvey = true;
        }
        return series.reader().applyAsLong(kept);
    }

    private void keep(NodeStatusResponse values) {
        kept = values;
        keptUntilNs = System.nanoTime() + KEPT_NS;
    }

    private void awaitSurvey() {
        if (!surveying.isDone()) {
            return;
        }
        surveyed.clear();
        // After a failure the remaining values are absent, and other metrics show the cause.
        CompletableFuture<Boolean> next = Workers.onOwnThread("flotilla-metrics", () -> {
            survey.accept(surveyed);
            return true;
        });
        surveying = next;
        Waits.resultOr(next, SURVEY_TIMEOUT_MS, false);
    }
}
