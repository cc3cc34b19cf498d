package org.flotilladb.region.client;

import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.CheckRegionRequest;
import org.flotilladb.proto.CheckRegionResponse;
import org.flotilladb.proto.FindRegionRequest;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.routing.RegionCache.Route;
import org.flotilladb.region.client.routing.RegionClient;

/** Compares the replicas of a Region on demand, for the consistency check of an administrator. Thread-safe. */
public final class ConsistencyCheckClient {
    private static final long NS_PER_MS = 1_000_000L;

    private final RegionClient client;
    private final long timeoutMs;

    /** @param timeoutMs the timeout of one check. Each Store reads all rows of the Region at a low rate */
    public ConsistencyCheckClient(TransactionClient client, long timeoutMs) {
        this.client = client.regionClient();
        this.timeoutMs = timeoutMs;
    }

    /**
     * Compares all replicas of a Region at one log index. Replicas that differ from the majority are quarantined, and
     * the Placement Driver replaces them.
     *
     * @return the checksum of each replica and the result. Fails with a {@link ClientException} if the Region is
     *     unknown or does not respond in time
     */
    public CompletableFuture<CheckRegionResponse> check(long regionId) {
        return check(regionId, client.nowNs() + timeoutMs * NS_PER_MS);
    }

    private CompletableFuture<CheckRegionResponse> check(long regionId, long deadlineNs) {
        return client.placement()
                .call(PlacementRequest.newBuilder()
                        .setFindRegion(FindRegionRequest.newBuilder().setRegionId(regionId))
                        .build())
                .thenCompose(found -> {
                    if (!found.getFindRegion().hasRoute()) {
                        return CompletableFuture.failedFuture(new ClientException(
                                FailureKind.REFUSED,
                                "There is no Region " + regionId + ": see the list of Regions for valid ids."));
                    }
                    return requestCheck(
                            Route.of(
                                    found.getFindRegion().getRoute().getRegion(),
                                    found.getFindRegion().getRoute().getLeaderStoreId()),
                            deadlineNs);
                });
    }

    private CompletableFuture<CheckRegionResponse> requestCheck(Route route, long deadlineNs) {
        RegionRequest.Builder request =
                RegionRequest.newBuilder().setCheckRegion(CheckRegionRequest.getDefaultInstance());
        return client.cache()
                // This loads the addresses of the Region's Stores.
                .locate(route.start())
                .thenCompose(known -> client.router().call(route, request, deadlineNs, timeoutMs))
                .thenCompose(result -> {
                    if (result.failure() != null) {
                        return CompletableFuture.failedFuture(result.failure());
                    }
                    if (result.regroup()) {
                        return client.regroup(
                                deadlineNs, () -> check(route.region().getId(), deadlineNs));
                    }
                    return CompletableFuture.completedFuture(result.response().getCheckRegion());
                });
    }
}
