package org.flotilladb.region.client.routing;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.client.routing.RegionCache.Route;

/**
 * Sends requests to the Regions that hold their keys, also while Regions split, merge and move. The transactions of one
 * client share it, with its route cache and its connection to the Placement Driver. Thread-safe and non-blocking:
 * futures complete on the thread that receives the response, or within the call.
 */
public final class RegionClient {
    private final ClientSettings settings;
    private final ClientEnvironment environment;
    private final PlacementClient placement;
    private final RegionCache cache;
    private final RequestRouter router;
    private final ReplicaLatencies replicas = new ReplicaLatencies();

    public RegionClient(ClientSettings settings, ClientEnvironment environment) {
        this.settings = settings;
        this.environment = environment;
        this.placement = new PlacementClient(settings, environment);
        this.cache = new RegionCache(placement, environment);
        this.router = new RequestRouter(settings, environment, cache);
    }

    public ClientSettings settings() {
        return settings;
    }

    public ClientEnvironment environment() {
        return environment;
    }

    public PlacementClient placement() {
        return placement;
    }

    public RegionCache cache() {
        return cache;
    }

    public RequestRouter router() {
        return router;
    }

    public ReplicaLatencies replicas() {
        return replicas;
    }

    /** The monotonic clock of this process. */
    public long nowNs() {
        return environment.clock().nanoTime();
    }

    /** Starts an operation after a pause, without blocking a thread. */
    public <T> CompletableFuture<T> later(long pauseNs, Supplier<CompletableFuture<T>> next) {
        CompletableFuture<T> result = new CompletableFuture<>();
        environment.scheduler().schedule(pauseNs, () -> forward(next.get(), result));
        return result;
    }

    static <T> void forward(CompletableFuture<T> from, CompletableFuture<T> to) {
        from.whenComplete((value, failure) -> {
            if (failure != null) {
                to.completeExceptionally(failure);
            } else {
                to.complete(value);
            }
        });
    }

    /**
     * Sends a request about one key to the key's Region, and follows the key when the Region changes before the
     * deadline.
     */
    public CompletableFuture<RegionResponse> callKey(byte[] key, RegionRequest.Builder request, long deadlineNs) {
        return cache.locate(key, deadlineNs)
                .thenCompose(route -> router.call(route, request, deadlineNs))
                .thenCompose(result -> {
                    if (result.failure() != null) {
                        return CompletableFuture.failedFuture(result.failure());
                    }
                    if (result.regroup()) {
                        return regroup(deadlineNs, () -> callKey(key, request, deadlineNs));
                    }
                    return CompletableFuture.completedFuture(result.response());
                });
    }

    /** Repeats an operation after its Regions have changed. Fails with UNAVAILABLE after the deadline. */
    public <T> CompletableFuture<T> regroup(long deadlineNs, Supplier<CompletableFuture<T>> next) {
        if (environment.clock().nanoTime() > deadlineNs) {
            return CompletableFuture.failedFuture(
                    new ClientException(FailureKind.UNAVAILABLE, "the Regions of these keys did not respond in time"));
        }
        return next.get();
    }

    /**
     * Groups items by the Region of their key. The routes are in key order, the items of a Region in their original
     * order.
     *
     * @param deadlineNs the end of the operation that needs the groups
     */
    public <T> CompletableFuture<Map<Route, List<T>>> group(List<T> items, Function<T, byte[]> keyOf, long deadlineNs) {
        Map<Route, List<T>> groups = new TreeMap<>((a, b) -> Arrays.compareUnsigned(a.start(), b.start()));
        return groupFrom(items, 0, keyOf, deadlineNs, groups);
    }

    private <T> CompletableFuture<Map<Route, List<T>>> groupFrom(
            List<T> items, int from, Function<T, byte[]> keyOf, long deadlineNs, Map<Route, List<T>> groups) {
        Route last = null;
        for (int i = from; i < items.size(); i++) {
            byte[] key = keyOf.apply(items.get(i));
            if (last == null || !last.contains(key)) {
                CompletableFuture<Route> located = cache.locate(key, deadlineNs);
                if (!located.isDone() || located.isCompletedExceptionally()) {
                    int at = i;
                    return located.thenCompose(route -> {
                        groups.computeIfAbsent(route, r -> new ArrayList<>()).add(items.get(at));
                        return groupFrom(items, at + 1, keyOf, deadlineNs, groups);
                    });
                }
                last = located.join();
            }
            groups.computeIfAbsent(last, r -> new ArrayList<>()).add(items.get(i));
        }
        return CompletableFuture.completedFuture(groups);
    }
}
