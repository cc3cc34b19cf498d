package org.flotilladb.region.client.routing;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.Context;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionError;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.client.common.RetryBackoff;
import org.flotilladb.region.client.routing.RegionCache.Route;
import org.flotilladb.region.runtime.LocalCall;
import org.flotilladb.region.runtime.LocalNode;

/**
 * Sends requests to the leader of a Region. It follows leader changes, waits for elections, and repeats requests
 * without a response. All requests are idempotent. Thread-safe.
 */
public final class RequestRouter {
    private static final int FORGET_AFTER_FAILURES = 3;
    /** After this many rounds through the peers of a Region without a leader, the first pause doubles. */
    private static final int ROUNDS_BETWEEN_DOUBLINGS = 8;

    private static final int MAX_FIRST_DOUBLINGS = 4;

    private final ClientSettings settings;
    private final ClientEnvironment environment;
    private final RegionCache cache;
    /** Null unless the database is one Store in this process. */
    private final LocalNode onlyStore;

    private final AtomicLong retries = new AtomicLong();

    public RequestRouter(ClientSettings settings, ClientEnvironment environment, RegionCache cache) {
        this.settings = settings;
        this.environment = environment;
        this.cache = cache;
        LocalNode local = environment.local();
        this.onlyStore = local == null || LocalNode.isReached(local.address()) ? null : local;
    }

    /**
     * The result of a call.
     *
     * @param response null if the Region has changed, so that the keys must be grouped by Region again, or if the call
     *     failed
     * @param maybeExecuted whether an earlier attempt may have been executed, so that an error in the response does not
     *     determine the outcome
     * @param failure the reason why there is no response, or null
     */
    public record Result(RegionResponse response, boolean maybeExecuted, ClientException failure) {
        public boolean regroup() {
            return response == null && failure == null;
        }
    }

    /** The number of repeated requests, to the same Region or to a new Region of its keys. */
    public long retries() {
        return retries.get();
    }

    public long deadlineNs() {
        return environment.clock().nanoTime() + settings.operationTimeoutMs() * 1_000_000L;
    }

    /** Sends a request to a Region. The future never completes exceptionally. */
    public CompletableFuture<Result> call(Route route, RegionRequest.Builder request, long deadlineNs) {
        return call(route, request, deadlineNs, settings.requestTimeoutMs());
    }

    public CompletableFuture<Result> call(
            Route route, RegionRequest.Builder request, long deadlineNs, long requestTimeoutMs) {
        return callWhile(() -> true, route, request, deadlineNs, requestTimeoutMs);
    }

    /**
     * Sends a request that must not reach a leader after its purpose has ended. Instead of sending it then, the call ends
     * like one whose Region has changed.
     */
    public CompletableFuture<Result> callWhile(
            BooleanSupplier isWanted,
            Route route,
            RegionRequest.Builder request,
            long deadlineNs,
            long requestTimeoutMs) {
        return start(new Call(route, request, deadlineNs, requestTimeoutMs, () -> {}, isWanted));
    }

    /** @param progress runs on any thread when the call takes longer because of a slow transfer that advances */
    public CompletableFuture<Result> call(
            Route route, RegionRequest.Builder request, long deadlineNs, Runnable progress) {
        return start(new Call(route, request, deadlineNs, settings.requestTimeoutMs(), progress, () -> true));
    }

    private static CompletableFuture<Result> start(Call call) {
        call.send();
        return call.result;
    }

    private final class Call implements MessageTransport.ResponseHandler {
        private final CompletableFuture<Result> result = new CompletableFuture<>();
        private final RegionRequest.Builder request;
        private volatile long deadlineNs;
        private final long allowedNs;
        private final Runnable progress;
        private final BooleanSupplier isWanted;
        private final long requestTimeoutMs;
        private final Route route;
        private long leaderStoreId;
        private int nextPeer;
        private int failures;
        private boolean maybeExecuted;
        private RetryBackoff backoff;
        private String lastError = "no response";

        Call(
                Route route,
                RegionRequest.Builder request,
                long deadlineNs,
                long requestTimeoutMs,
                Runnable progress,
                BooleanSupplier isWanted) {
            this.progress = progress;
            this.isWanted = isWanted;
            this.allowedNs =
                    Math.min(deadlineNs - environment.clock().nanoTime(), settings.operationTimeoutMs() * 1_000_000L);
            this.route = route;
            this.request = request;
            this.deadlineNs = deadlineNs;
            this.requestTimeoutMs = requestTimeoutMs;
            this.leaderStoreId = route.leaderStoreId();
        }

        void send() {
            if (!isWanted.getAsBoolean()) {
                result.complete(new Result(null, maybeExecuted, null));
                return;
            }
            Region region = route.region();
            Peer target = null;
            for (int i = 0; i < region.getPeersCount(); i++) {
                if (region.getPeers(i).getStoreId() == leaderStoreId) {
                    target = region.getPeers(i);
                    // After an error, the next peer receives the request.
                    nextPeer = i + 1;
                }
            }
            if (target == null) {
                target = region.getPeers(nextPeer++ % region.getPeersCount());
                leaderStoreId = target.getStoreId();
            }
            String address = cache.address(target.getStoreId());
            if (address == null) {
                onOutdatedRoute(List.of());
                return;
            }
            Context.Builder context = request.getContextBuilder()
                    .setRegionId(region.getId())
                    .setEpoch(region.getEpoch())
                    .setPeerId(target.getId());
            request.setContext(context);
            // A repeated request takes the transport, which fails it if the database has stopped.
            if (onlyStore != null && backoff == null) {
                LocalCall.<RegionResponse>run(
                        address,
                        answer -> onlyStore.execute(request.build(), answer),
                        this::onResponse,
                        this::onFailure);
                return;
            }
            environment
                    .transport()
                    .request(
                            address,
                            Envelope.newBuilder().setRegionRequest(request).build(),
                            requestTimeoutMs,
                            this);
        }

        @Override
        public void onResponse(Envelope envelope) {
            onResponse(envelope.getRegionResponse());
        }

        private void onResponse(RegionResponse response) {
            if (!response.hasError()) {
                if (leaderStoreId != route.leaderStoreId()) {
                    cache.leader(route, leaderStoreId, null);
                }
                cache.serves(route);
                result.complete(new Result(response, maybeExecuted, null));
                return;
            }
            RegionError error = response.getError();
            lastError = error.getMessage();
            switch (error.getKindCase()) {
                case NOT_LEADER -> {
                    long leader = error.getNotLeader().getLeaderStoreId();
                    if (leader != 0 && !isMember(leader)) {
                        // The peers have moved since the route was cached.
                        cache.forget(route);
                        pauseThen(this::regroup);
                    } else if (leader != 0 && leader != leaderStoreId) {
                        leaderStoreId = leader;
                        cache.leader(route, leader, error.getNotLeader().getLeaderAddress());
                        retry(failures++ == 0);
                    } else {
                        leaderStoreId = 0;
                        retryOrRegroup();
                    }
                }
                case EPOCH_NOT_MATCH -> onOutdatedRoute(error.getEpochNotMatch().getCurrentRegionsList());
                case KEY_NOT_IN_REGION, PEER_MISMATCH -> onOutdatedRoute(List.of());
                case REGION_NOT_FOUND -> {
                    leaderStoreId = 0;
                    retryOrRegroup();
                }
                case OUTCOME_UNKNOWN -> {
                    maybeExecuted = true;
                    leaderStoreId = 0;
                    retry(false);
                }
                case UNKNOWN_REQUEST -> fail(FailureKind.INTERNAL, error.getMessage());
                case CHANGE_REFUSED -> fail(FailureKind.REFUSED, error.getMessage());
                case UNCONFIRMED -> fail(FailureKind.UNCONFIRMED, error.getMessage());
                case TOO_OLD -> fail(FailureKind.TOO_OLD, tooOldMessage(error));
                case DISK_FULL -> fail(FailureKind.FULL, error.getMessage());
                case ENTRY_TOO_LARGE -> fail(FailureKind.TOO_LARGE, error.getMessage());
                case BUSY -> {
                    retries.incrementAndGet();
                    pauseThen(this::send, error.getBusy().getRetryAfterMs());
                }
                default -> retry(false);
            }
        }

        @Override
        public void onFailure(MessageTransport.Failure failure) {
            lastError = failure.message();
            switch (failure.kind()) {
                case NOT_SENT, OTHER_CLUSTER, NOT_AUTHENTICATED, LOGIN_UNAVAILABLE -> {}
                case LOST, TIMED_OUT -> maybeExecuted = true;
                case REFUSED -> {
                    fail(FailureKind.INTERNAL, failure.message());
                    return;
                }
                case CLOSED -> {
                    maybeExecuted = true;
                    fail(FailureKind.CLOSED, failure.message());
                    return;
                }
            }
            leaderStoreId = 0;
            retryOrRegroup();
        }

        @Override
        public void onProgress() {
            deadlineNs = Math.max(deadlineNs, environment.clock().nanoTime() + allowedNs);
            progress.run();
        }

        private static String tooOldMessage(RegionError error) {
            return "The transaction was open for too long (" + error.getMessage()
                    + "): run it again. If it needs this much time, check the connection to the cluster,"
                    + " or raise the placement setting retention_ms.";
        }

        private boolean isMember(long storeId) {
            return route.region().getPeersList().stream().anyMatch(peer -> peer.getStoreId() == storeId);
        }

        /** Retries with the next peer. After several failures, the caller must locate the Region again. */
        private void retryOrRegroup() {
            if (++failures > FORGET_AFTER_FAILURES) {
                cache.forget(route);
                pauseThen(this::regroup);
            } else {
                retry(false);
            }
        }

        private void retry(boolean immediately) {
            retries.incrementAndGet();
            if (immediately) {
                send();
            } else {
                pauseThen(this::send);
            }
        }

        /**
         * Handles an outdated route. The caller regroups the keys immediately. If the Placement Driver has returned the
         * same outdated route again, the caller waits first, because the Placement Driver does not know the change yet.
         *
         * @param currentRegions the current Regions of the range
         */
        private void onOutdatedRoute(List<Region> currentRegions) {
            cache.forget(route);
            currentRegions.forEach(region -> cache.insert(Route.of(region, leaderStoreId)));
            if (route.rejections() == 0) {
                regroup();
            } else {
                backoff = new RetryBackoff(environment.random(), route.rejections());
                pauseThen(this::regroup);
            }
        }

        /** Completes the call without a response: the caller must group the keys by Region again. */
        private void regroup() {
            retries.incrementAndGet();
            result.complete(new Result(null, maybeExecuted, null));
        }

        private void pauseThen(Runnable next) {
            pauseThen(next, 0);
        }

        /** @param leastMs the pause that the Store has requested, unsigned, limited to the operation timeout */
        private void pauseThen(Runnable next, long leastMs) {
            if (backoff == null) {
                backoff = new RetryBackoff(
                        environment.random(),
                        Math.min(route.rejections() / ROUNDS_BETWEEN_DOUBLINGS, MAX_FIRST_DOUBLINGS));
            }
            long mostMs = settings.operationTimeoutMs();
            long askedMs = leastMs < 0 ? mostMs : Math.min(leastMs, mostMs);
            long pauseNs = Math.max(backoff.nextNs(), askedMs * 1_000_000L);
            if (environment.clock().nanoTime() + pauseNs > deadlineNs) {
                // Otherwise each later call with so little time would again wait for a leader that is gone.
                cache.forget(route);
                fail(
                        FailureKind.UNAVAILABLE,
                        "Region " + route.region().getId() + " did not respond in time (" + lastError + ")");
            } else {
                environment.scheduler().schedule(pauseNs, next);
            }
        }

        private void fail(FailureKind kind, String message) {
            result.complete(new Result(null, maybeExecuted, new ClientException(kind, message)));
        }
    }
}
