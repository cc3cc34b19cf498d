package org.flotilladb.server.node;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.flotilladb.driver.metrics.MetricSource;
import org.flotilladb.driver.metrics.PrometheusText;
import org.flotilladb.engine.keyspace.ClusterAdmin;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.ReadinessCheck;
import org.flotilladb.region.runtime.system.ThreadScheduler;
import org.flotilladb.region.store.Store;
import org.flotilladb.server.node.http.HttpPort.Page;
import org.flotilladb.server.node.monitor.BoundedWait;
import org.flotilladb.server.node.monitor.NodeDeparture;

/** Answers whether a node lives and whether it is ready, and shows its metrics, from the first moment of its start. Safe for use by many threads. */
final class NodeProbes implements AutoCloseable {
    private static final long MAX_SILENT_MS = 3000;

    /** Probes have time limits of their own, and a late answer is of no use. */
    private static final long TIMEOUT_MS = 2000;

    private static final Optional<String> NO_ANSWER = Optional.of("the cluster does not answer");

    private final ThreadScheduler timer = new ThreadScheduler("flotilla-probe-timer", 1);
    private final ThreadScheduler thread = new ThreadScheduler("flotilla-probes", 1);
    private volatile Supplier<String> waitsFor = () -> "the start of its Store";
    private volatile Running running;
    private final ThreadScheduler metricsThread = new ThreadScheduler("flotilla-metrics-page", 1);

    /** Guarded by this. */
    private CompletableFuture<Page> metrics = CompletableFuture.completedFuture(null);

    /** The check that has not begun yet, or null. Probes share it, so they cannot pile up. Guarded by this. */
    private CompletableFuture<Optional<String>> next;

    private record Running(Store store, NodeDeparture departure, Supplier<KeySpace> cluster, MetricSource metrics) {}

    /** Sets the reason why the node has not started yet. */
    void startWaitsFor(Supplier<String> reason) {
        waitsFor = reason;
    }

    /** @param cluster is called on the thread of the checks */
    void started(Store store, NodeDeparture departure, Supplier<KeySpace> cluster, MetricSource metrics) {
        running = new Running(store, departure, cluster, metrics);
    }

    boolean isReady() {
        return BoundedWait.of(whyNotReady(), TIMEOUT_MS, NO_ANSWER).isEmpty();
    }

    Map<String, Supplier<CompletableFuture<Page>>> pages() {
        return Map.of(
                "/live", () -> CompletableFuture.completedFuture(page("live", whyNotLive())),
                "/ready", () -> whyNotReady().thenApply(why -> page("ready", why)),
                "/metrics", this::metrics);
    }

    /** Requests share a page that is being written, so they cannot pile up. */
    private synchronized CompletableFuture<Page> metrics() {
        Running node = running;
        if (node == null) {
            return CompletableFuture.completedFuture(
                    new Page(503, "no metrics yet: this node waits for " + waitsFor.get()));
        }
        if (metrics.isDone()) {
            metrics = CompletableFuture.supplyAsync(
                    () -> new Page(200, PrometheusText.of(node.metrics)), metricsThread::execute);
        }
        return metrics;
    }

    private static Page page(String state, Optional<String> obstacle) {
        return obstacle.map(why -> new Page(503, "not " + state + ": " + why)).orElse(new Page(200, state));
    }

    /** Depends on no other node: a restart does not bring back a majority, and loses the data of an ephemeral node. */
    private Optional<String> whyNotLive() {
        return Optional.ofNullable(running)
                .map(node -> node.store.failure())
                .map(cause -> "the Store has stopped: " + cause.getMessage());
    }

    /** Completes within a few seconds with the reason why no other node may end now; empty if one may. */
    private CompletableFuture<Optional<String>> whyNotReady() {
        Running node = running;
        Optional<String> local = whyNotLive().or(() -> localObstacle(node));
        if (local.isPresent()) {
            return CompletableFuture.completedFuture(local);
        }
        synchronized (this) {
            if (next == null) {
                next = new CompletableFuture<>();
                thread.execute(() -> check(node));
            }
            CompletableFuture<Optional<String>> answer = next.copy();
            timer.schedule(TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MS), () -> answer.complete(NO_ANSWER));
            return answer;
        }
    }

    private Optional<String> localObstacle(Running node) {
        if (node == null || node.store.storeId() == 0) {
            return Optional.of("this node waits for " + waitsFor.get());
        }
        if (node.departure.hasBegun()) {
            return Optional.of("this node is ending");
        }
        return node.store.placementSilentMs() > MAX_SILENT_MS
                ? Optional.of("this node reaches no majority of the nodes")
                : node.store.gate().forbiddenInsert();
    }

    private void check(Running node) {
        CompletableFuture<Optional<String>> result;
        synchronized (this) {
            result = next;
            next = null;
        }
        try {
            ClusterAdmin admin = node.cluster.get().clusterAdmin();
            result.complete(Optional.ofNullable(ReadinessCheck.missing(
                    admin.stores(), admin.settings(), admin::regions, Set.of(node.store.storeId()))));
        } catch (KeySpaceException e) {
            result.complete(Optional.of(e.getMessage()));
        }
    }

    @Override
    public void close() {
        thread.close();
        metricsThread.close();
        timer.close();
    }
}
