package org.flotilladb.region.client.routing;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.SplitRequest;
import org.flotilladb.region.client.common.ProtoBytes;
import org.flotilladb.region.client.routing.RegionCache.Route;

/**
 * Splits Regions at keys, and marks these borders so that the Placement Driver keeps them. One command splits a Region at up
 * to 128 keys. Thread-safe.
 */
public final class RegionSplitter {
    /** Each replica creates all new Regions of a command in one round of its event loop. */
    private static final int MAX_KEYS = 128;

    private final RegionClient client;

    public RegionSplitter(RegionClient client) {
        this.client = client;
    }

    /**
     * Splits Regions so that each key is the first of a Region. Each command may take the time of one operation.
     *
     * @param keys in ascending order
     */
    public CompletableFuture<Void> splitAt(List<byte[]> keys) {
        return keys.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : splitAt(keys, client.router().deadlineNs());
    }

    private CompletableFuture<Void> splitAt(List<byte[]> keys, long deadlineNs) {
        return locate(keys.get(0)).thenCompose(route -> {
            boolean isBorder = Arrays.equals(route.start(), keys.get(0));
            if (isBorder && route.region().getKeepsStart()) {
                return splitAt(keys.subList(1, keys.size()));
            }
            int count = 1;
            while (!isBorder && count < keys.size() && count < MAX_KEYS && route.contains(keys.get(count))) {
                count++;
            }
            List<byte[]> later = keys.subList(count, keys.size());
            return (isBorder
                            ? send(route, SplitRequest.newBuilder(), deadlineNs)
                            : split(route, keys.subList(0, count), deadlineNs))
                    .thenCompose(done ->
                            done ? splitAt(later) : client.regroup(deadlineNs, () -> splitAt(keys, deadlineNs)));
        });
    }

    /**
     * The Region of a key. If a cached Region starts at the key, requests the current route, because the Region may
     * have been merged.
     */
    private CompletableFuture<Route> locate(byte[] key) {
        return client.cache()
                .locate(key)
                .thenCompose(known -> Arrays.equals(known.start(), key)
                        ? client.cache().refresh(known, key)
                        : CompletableFuture.completedFuture(known));
    }

    /** Returns false if the route is outdated. */
    private CompletableFuture<Boolean> split(Route route, List<byte[]> keys, long deadlineNs) {
        int peers = route.region().getPeersCount();
        return client.placement().allocateIds(keys.size() * (1 + peers)).thenCompose(first -> {
            SplitRequest.Builder split = SplitRequest.newBuilder();
            long id = first;
            for (byte[] key : keys) {
                split.addKeys(ProtoBytes.wrap(key)).addNewRegionIds(id++);
                for (int i = 0; i < peers; i++) {
                    split.addNewPeerIds(id++);
                }
            }
            return send(route, split, deadlineNs);
        });
    }

    private CompletableFuture<Boolean> send(Route route, SplitRequest.Builder split, long deadlineNs) {
        return client.router()
                .call(route, RegionRequest.newBuilder().setSplit(split.setByHand(true)), deadlineNs)
                .thenCompose(result -> onResponse(route, result));
    }

    private CompletableFuture<Boolean> onResponse(Route route, RequestRouter.Result result) {
        if (result.failure() != null) {
            return CompletableFuture.failedFuture(result.failure());
        }
        if (result.regroup()) {
            return CompletableFuture.completedFuture(false);
        }
        for (Region region : result.response().getSplit().getRegionsList()) {
            client.cache().insert(Route.of(region, route.leaderStoreId()));
        }
        return CompletableFuture.completedFuture(true);
    }
}
