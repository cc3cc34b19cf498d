package org.flotilladb.region.client;

import java.util.concurrent.CompletableFuture;
import org.flotilladb.proto.ChangesRequest;
import org.flotilladb.proto.HistoryHold;
import org.flotilladb.proto.HistoryRequest;
import org.flotilladb.proto.HistoryResponse;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.region.client.read.ChangeReader;

/** Reads and keeps the history of a cluster. Thread-safe. */
public final class VersionHistory {
    private final TransactionClient client;

    /** 0 before the first result of {@link #now}. */
    private volatile long firstTs;

    VersionHistory(TransactionClient client) {
        this.client = client;
    }

    /** A fresh timestamp. From the first one on, a Store in memory keeps its versions for the retention time like any other. */
    public CompletableFuture<Long> now() {
        client.open().keepAllVersions();
        return client.placement().timestamp().thenApply(now -> {
            firstTs = firstTs == 0 ? now : firstTs;
            return now;
        });
    }

    public long firstTs() {
        return firstTs;
    }

    /** Keeps the versions of a past timestamp, unless they are gone, as long as this client lives and the result has not run. */
    public Runnable keep(long timestamp) {
        client.open().pin(timestamp, 1);
        return () -> client.open().pin(timestamp, -1);
    }

    public ChangeReader changes(ChangesRequest request) {
        return new ChangeReader(client.regionClient(), client.resolver(), request);
    }

    public CompletableFuture<HistoryResponse> limits() {
        return call(HistoryRequest.newBuilder());
    }

    /** Sets a hold, which outlasts this client. */
    public CompletableFuture<?> hold(HistoryHold hold) {
        return call(HistoryRequest.newBuilder().setHold(hold));
    }

    private CompletableFuture<HistoryResponse> call(HistoryRequest.Builder request) {
        return client.placement()
                .call(PlacementRequest.newBuilder().setHistory(request).build())
                .thenApply(PlacementResponse::getHistory);
    }
}
