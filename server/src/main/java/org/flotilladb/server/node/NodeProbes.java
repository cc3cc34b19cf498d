package org.flotilladb.server.node;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.base.threads.Waits;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.driver.metrics.MetricSource;
import org.flotilladb.driver.metrics.PrometheusText;
import org.flotilladb.engine.keyspace.ClusterAdmin;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.ReadinessCheck;
import org.flotilladb.region.runtime.system.ThreadScheduler;
import org.flotilladb.region.store.Store;
import org.flotilladb.server.node.http.WebResponse;
import org.flotilladb.server.node.monitor.NodeDeparture;

/** Answers whether a node lives, serves and is ready, and shows its metrics, from the first moment of its start. Safe for use by many threads. */
final class NodeProbes {
    private static final long MAX_SILENT_MS = 3000;

    /** Probes have time limits of their own, and a late answer is of no use. */
    private static final long TIMEOUT_MS = 2000;

    private static final Optional<String> NO_ANSWER = Optional.of("the cluster does not answer");

    private final NodeParts parts;
    private final BooleanSupplier warmsUp;
    private final ThreadScheduler timer;
    private final ClusterCheck readiness;
    private final ClusterCheck majority;
    private volatile Supplier<String> waitsFor = () -> "its own start";
    private volatile Running running;
    private final Workers metricsThread;

    /** Guarded by this. */
    private CompletableFuture<WebResponse> metrics = CompletableFuture.completedFuture(null);

    /** Whether the node has started with an empty directory, and has never been ready. */
    private volatile boolean isJoining;

    private record Running(Store store, NodeDeparture departure, Supplier<KeySpace> cluster, MetricSource metrics) {}

    NodeProbes(NodeParts parts, BooleanSupplier warmsUp) {
        this.warmsUp = warmsUp;
        this.parts = parts;
        timer = parts.scheduler("flotilla-probe-timer", 1);
        readiness = new ClusterCheck(NodeProbes::whatIsMissing);
        majority = new ClusterCheck(NodeProbes::requestTimestamp);
        metricsThread = parts.keep(new Workers("flotilla-metrics-page", 1));
    }

    /** Sets the reason why the node has not started yet. */
    void startWaitsFor(Supplier<String> reason) {
        waitsFor = reason;
    }

    /** A node must learn that it has joined also if no probe asks until another node has failed. */
    void startsEmpty() {
        isJoining = true;
        checkUntilJoined();
    }

    private void checkUntilJoined() {
        timer.schedule(TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MS), () -> {
            if (isJoining) {
                var unused = whyNotReady().thenRun(this::checkUntilJoined);
            }
        });
    }

    boolean isJoining() {
        return isJoining;
    }

    /** @param cluster is called on the threads of the checks */
    void started(Store store, NodeDeparture departure, Supplier<KeySpace> cluster, MetricSource metrics) {
        running = new Running(store, departure, cluster, metrics);
    }

    boolean isReady() {
        return Waits.resultOr(whyNotReady(), TIMEOUT_MS, NO_ANSWER).isEmpty();
    }

    Map<String, Supplier<CompletableFuture<WebResponse>>> pages() {
        return Map.of(
                "/live", () -> CompletableFuture.completedFuture(page("live", whyNotLive())),
                "/serving", () -> whyNotServing().thenApply(why -> page("serving", why)),
                "/ready", () -> whyNotReady().thenApply(why -> page("ready", why)),
                "/metrics", this::metrics);
    }

    /** Requests share a page that is being written, so they cannot pile up. */
    private synchronized CompletableFuture<WebResponse> metrics() {
        Running node = running;
        if (node == null) {
            return CompletableFuture.completedFuture(
                    WebResponse.text(503, "no metrics yet: this node waits for " + waitsFor.get()));
        }
        if (metrics.isDone()) {
            metrics = metricsThread.call(() -> WebResponse.text(200, PrometheusText.of(node.metrics)));
        }
        return metrics;
    }

    private static WebResponse page(String state, Optional<String> obstacle) {
        return obstacle.map(why -> WebResponse.text(503, "not " + state + ": " + why))
                .orElse(WebResponse.text(200, state));
    }

    /** Depends on no other node: a restart does not bring back a majority, and loses the data of an ephemeral node. */
    private Optional<String> whyNotLive() {
        return Optional.ofNullable(Mishaps.needOfNewJvm())
                .or(() -> Optional.ofNullable(running)
                        .map(node -> node.store.failure())
                        .map(cause -> "the Store has stopped: " + cause.getMessage()))
                .or(() -> Optional.ofNullable(parts.error()).map(error -> "the node stops after " + error));
    }

    /** Completes within a few seconds with the reason why no other node may end now; empty if one may. */
    private CompletableFuture<Optional<String>> whyNotReady() {
        Running node = running;
        if (node != null && node.departure.hasBegun() && whyNotLive().isEmpty()) {
            return CompletableFuture.completedFuture(Optional.of("this node is shutting down"));
        }
        return readiness.ask().thenApply(why -> {
            if (why.isEmpty()) {
                isJoining = false;
            }
            return why.or(this::warmUp);
        });
    }

    /** A rollout counts an instance that serves, and then ends another one. So a new node first waits until the cluster is complete with it. */
    private CompletableFuture<Optional<String>> whyNotServing() {
        return isJoining ? whyNotReady() : majority.ask().thenApply(why -> why.or(this::warmUp));
    }

    private Optional<String> warmUp() {
        return warmsUp.getAsBoolean() ? Optional.of("this node is warming up") : Optional.empty();
    }

    private Optional<String> localObstacle(Running node) {
        if (node == null || node.store.storeId() == 0) {
            return Optional.of("this node waits for " + waitsFor.get());
        }
        return node.store.placementSilentMs() > MAX_SILENT_MS
                ? Optional.of("this node reaches no majority of the nodes")
                : node.store.gate().forbiddenInsert();
    }

    private static Optional<String> whatIsMissing(Running node) {
        ClusterAdmin admin = node.cluster.get().clusterAdmin();
        return Optional.ofNullable(
                ReadinessCheck.missing(admin.stores(), admin.settings(), admin::regions, Set.of(node.store.storeId())));
    }

    /** The silence of the Placement Driver shows nothing in the first seconds of a node. Its answer proves a majority. */
    private static Optional<String> requestTimestamp(Running node) {
        node.cluster.get().catalogEpoch(true);
        return Optional.empty();
    }

    /** Asks the cluster on a thread of its own, unless this node knows an obstacle. Probes share a check, so they cannot pile up. */
    private final class ClusterCheck {
        private final ThreadScheduler thread = parts.scheduler("flotilla-probes", 1);
        private final Function<Running, Optional<String>> findObstacle;

        /** The check that has not begun yet, or null. It ends after the timeout also if the one before it hangs. Guarded by this. */
        private CompletableFuture<Optional<String>> next;

        private boolean isQueued;

        ClusterCheck(Function<Running, Optional<String>> findObstacle) {
            this.findObstacle = findObstacle;
        }

        synchronized CompletableFuture<Optional<String>> ask() {
            Running node = running;
            Optional<String> local = whyNotLive().or(() -> localObstacle(node));
            if (local.isPresent()) {
                return CompletableFuture.completedFuture(local);
            }
            if (next == null || next.isDone()) {
                CompletableFuture<Optional<String>> answer = new CompletableFuture<>();
                timer.schedule(TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MS), () -> answer.complete(NO_ANSWER));
                next = answer;
            }
            if (!isQueued) {
                thread.execute(() -> check(node));
                isQueued = true;
            }
            return next;
        }

        private void check(Running node) {
            CompletableFuture<Optional<String>> result;
            synchronized (this) {
                result = next;
                next = null;
                isQueued = false;
            }
            try {
                result.complete(findObstacle.apply(node));
            } catch (KeySpaceException e) {
                result.complete(Optional.of(e.getMessage()));
            }
        }
    }
}
