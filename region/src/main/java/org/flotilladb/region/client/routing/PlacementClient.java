package org.flotilladb.region.client.routing;

import com.google.protobuf.UnsafeByteOperations;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.AllocateIdsRequest;
import org.flotilladb.proto.AuditRequest;
import org.flotilladb.proto.ClusterInfoRequest;
import org.flotilladb.proto.ClusterInfoResponse;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.LateTimestampResponse;
import org.flotilladb.proto.LocateRequest;
import org.flotilladb.proto.LocateResponse;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.PlacementError;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.RaiseCatalogEpochRequest;
import org.flotilladb.proto.SequenceValuesRequest;
import org.flotilladb.proto.SequenceValuesResponse;
import org.flotilladb.proto.TimestampRequest;
import org.flotilladb.proto.TimestampResponse;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.client.common.RetryBackoff;

/**
 * Sends requests to the Placement Driver: timestamps, ids, Region routes and the catalog epoch. It follows the leader
 * and retries until the operation timeout. Thread-safe and non-blocking.
 */
public final class PlacementClient {
    private static final int MAX_SHARED = 10_000;

    private final ClientSettings settings;
    private final ClientEnvironment environment;
    private final AdminClient admin = new AdminClient(this);
    private volatile String leader;
    private final NodeList nodes;
    private volatile long catalogEpoch;
    private volatile int clusterVersion = ClusterVersion.OLDEST;
    private boolean updatingNodes;

    private final SpareTimestamps spares;
    private final AtomicInteger wantedSpares = new AtomicInteger();

    /** The timestamp in the response to a request for the values of a sequence, with the number of this request. */
    private record SequenceTimestamp(long request, long timestamp) {}

    private final AtomicLong sequenceRequests = new AtomicLong();
    private volatile SequenceTimestamp lastOfSequence = new SequenceTimestamp(0, 0);

    /** Callers that requested a timestamp while a request was in flight. They share the next request. */
    private List<CompletableFuture<Long>> queuedCallers = new ArrayList<>();

    private boolean inFlight;
    /** Only with a seeded bug: an unused timestamp of the last request; otherwise 0. */
    private long unusedTimestamp;
    /** Callers whose request is in flight. */
    private List<CompletableFuture<Long>> inFlightCallers = List.of();

    public PlacementClient(ClientSettings settings, ClientEnvironment environment) {
        this.settings = settings;
        this.environment = environment;
        this.spares = new SpareTimestamps(environment.clock());
        this.nodes = new NodeList(settings.addresses(), settings.requestTimeoutMs() * 1_000_000L);
    }

    /** The known addresses of the cluster's nodes; never empty. */
    public List<String> nodes() {
        return nodes.all();
    }

    /** The admin commands. */
    public AdminClient steering() {
        return admin;
    }

    /** The newest catalog epoch that this process knows. */
    public long catalogEpoch() {
        return environment.local() == null
                ? catalogEpoch
                : Math.max(catalogEpoch, environment.local().catalogEpoch());
    }

    /**
     * The version of the cluster, which determines the requests that this client may send, see {@link ClusterVersion}.
     * Each timestamp response contains it, and it never decreases.
     */
    public int clusterVersion() {
        return environment.local() == null
                ? clusterVersion
                : Math.max(clusterVersion, environment.local().clusterVersion());
    }

    /** The address of the leader, if it is known and in another process. Otherwise null. */
    public String lateTimestampNode() {
        String known = leader;
        boolean isHere =
                environment.local() != null && environment.local().address().equals(known);
        return isHere ? null : known;
    }

    public SpareTimestamps spares() {
        return spares;
    }

    /** Like {@link #timestamp}. The request also brings a spare timestamp. */
    public CompletableFuture<Long> timestampAndSpare() {
        wantedSpares.incrementAndGet();
        return timestamp();
    }

    /** Learns from the response of a Store what a response of the Placement Driver would have said. */
    public void received(LateTimestampResponse response) {
        noteVersion(response.getClusterVersion());
        updateNodes(response.getStoresVersion());
        if (response.getSpare() != 0) {
            spares.add(response.getSpare());
        }
    }

    /** A timestamp without a request, or -1 if the Placement Driver's leader is not in this process. */
    public long tryTimestamp() {
        return environment.local() == null ? -1 : environment.local().tryTimestamp();
    }

    /** A unique timestamp that was assigned after the start of this call. Concurrent callers share requests. */
    public CompletableFuture<Long> timestamp() {
        long direct = tryTimestamp();
        if (direct > 0) {
            return CompletableFuture.completedFuture(direct);
        }
        CompletableFuture<Long> mine = new CompletableFuture<>();
        synchronized (this) {
            if (unusedTimestamp > 0) {
                mine.complete(unusedTimestamp);
                unusedTimestamp = 0;
                return mine;
            }
            if (queuedCallers.size() >= MAX_SHARED) {
                mine.completeExceptionally(new ClientException(
                        FailureKind.UNAVAILABLE, MAX_SHARED + " callers already wait for a timestamp"));
                return mine;
            }
            if (inFlight && environment.failPoints().hit("timestamp-request-joined")) {
                inFlightCallers.add(mine);
                return mine;
            }
            queuedCallers.add(mine);
            if (inFlight) {
                return mine;
            }
            inFlight = true;
        }
        requestTimestamps();
        return mine;
    }

    /** A second request in flight does no harm: each one serves only the callers that have come before it. */
    public void resume() {
        synchronized (this) {
            updatingNodes = false;
            inFlight = true;
        }
        requestTimestamps();
    }

    private void requestTimestamps() {
        List<CompletableFuture<Long>> callers;
        synchronized (this) {
            if (queuedCallers.isEmpty()) {
                inFlight = false;
                return;
            }
            callers = queuedCallers;
            inFlightCallers = callers;
            queuedCallers = new ArrayList<>();
        }
        int more = environment.failPoints().hit("timestamps-in-store") ? 1 : 0;
        int spareCount = Math.min(wantedSpares.getAndSet(0), callers.size());
        PlacementRequest request = PlacementRequest.newBuilder()
                .setTimestamp(TimestampRequest.newBuilder().setCount(spareCount + callers.size() + more))
                .build();
        call(request).whenComplete((response, failure) -> {
            // Sends the next request first, because the completion of the callers may take long.
            requestTimestamps();
            if (failure != null) {
                callers.forEach(caller -> caller.completeExceptionally(failure));
                return;
            }
            TimestampResponse timestamps = received(response.getTimestamp());
            for (int i = 0; i < spareCount; i++) {
                spares.add(timestamps.getFirst() + i);
            }
            long first = timestamps.getFirst() + spareCount;
            if (more > 0) {
                keepUnused(first + callers.size());
            }
            for (int i = 0; i < callers.size(); i++) {
                callers.get(i).complete(first + i);
            }
        });
    }

    private TimestampResponse received(TimestampResponse timestamps) {
        noteEpoch(timestamps.getCatalogEpoch());
        noteVersion(timestamps.getClusterVersion());
        updateNodes(timestamps.getStoresVersion());
        return timestamps;
    }

    private synchronized void keepUnused(long timestamp) {
        unusedTimestamp = timestamp;
    }

    private synchronized void noteEpoch(long epoch) {
        if (epoch > catalogEpoch) {
            catalogEpoch = epoch;
        }
    }

    private synchronized void noteVersion(int version) {
        clusterVersion = Math.max(clusterVersion, version);
    }

    /** Requests the node list if it has changed. Only one such request is in flight at a time. */
    private void updateNodes(long newestVersion) {
        synchronized (this) {
            if (updatingNodes || !nodes.isOutdated(newestVersion)) {
                return;
            }
            updatingNodes = true;
        }
        call(PlacementRequest.newBuilder()
                        .setClusterInfo(ClusterInfoRequest.getDefaultInstance())
                        .build())
                .whenComplete((response, failure) -> {
                    if (failure == null) {
                        ClusterInfoResponse info = response.getClusterInfo();
                        nodes.update(info.getStoresVersion(), info.getStoresList());
                    }
                    synchronized (this) {
                        updatingNodes = false;
                    }
                });
    }

    /** Uses the leader's range of a sequence.  */
    public CompletableFuture<SequenceValuesResponse> sequenceValues(SequenceValuesRequest request) {
        long number = sequenceRequests.incrementAndGet();
        TimestampRequest.Builder withSpare =
                TimestampRequest.newBuilder().setCount(2).setSequence(request);
        return call(PlacementRequest.newBuilder().setTimestamp(withSpare).build())
                .thenApply(response -> {
                    TimestampResponse timestamps = received(response.getTimestamp());
                    spares.add(timestamps.getFirst());
                    lastOfSequence = new SequenceTimestamp(number, timestamps.getFirst() + 1);
                    return timestamps.getSequence();
                });
    }

    /** How often {@link #sequenceValues} has been called. */
    public long sequenceRequests() {
        return sequenceRequests.get();
    }

    /** The timestamp that a later call of {@link #sequenceValues} has received, or 0. Other transactions may read at it, too. */
    public long timestampAfter(long earlierRequests) {
        SequenceTimestamp last = lastOfSequence;
        return last.request > earlierRequests ? last.timestamp : 0;
    }

    /** Allocates {@code count} consecutive unique ids and returns the first. */
    public CompletableFuture<Long> allocateIds(int count) {
        return call(PlacementRequest.newBuilder()
                        .setAllocateIds(AllocateIdsRequest.newBuilder().setCount(count))
                        .build())
                .thenApply(response -> response.getAllocateIds().getFirst());
    }

    /** Increments the catalog epoch of the cluster. The new epoch is durable when the future completes. */
    public CompletableFuture<Long> raiseCatalogEpoch() {
        return call(PlacementRequest.newBuilder()
                        .setRaiseCatalogEpoch(RaiseCatalogEpochRequest.getDefaultInstance())
                        .build())
                .thenApply(response -> {
                    long epoch = response.getRaiseCatalogEpoch().getCatalogEpoch();
                    noteEpoch(epoch);
                    return epoch;
                });
    }

    /** Writes an event to the audit log of a node. */
    public CompletableFuture<?> audit(AuditRequest event) {
        return call(PlacementRequest.newBuilder().setAudit(event).build());
    }

    public CompletableFuture<LocateResponse> locate(byte[] key, int limit) {
        return locate(key, limit, Long.MAX_VALUE);
    }

    /** As {@link #locate(byte[], int)}, for an operation that began earlier and ends at {@code deadlineNs}. */
    CompletableFuture<LocateResponse> locate(byte[] key, int limit, long deadlineNs) {
        PlacementRequest request = PlacementRequest.newBuilder()
                .setLocate(LocateRequest.newBuilder()
                        .setKey(UnsafeByteOperations.unsafeWrap(key))
                        .setLimit(limit))
                .build();
        return call(request, deadlineNs).thenApply(PlacementResponse::getLocate);
    }

    /** Sends a request and retries until the operation timeout. All requests are idempotent. */
    public CompletableFuture<PlacementResponse> call(PlacementRequest request) {
        return call(request, Long.MAX_VALUE);
    }

    private CompletableFuture<PlacementResponse> call(PlacementRequest request, long deadlineNs) {
        Call call = new Call(request, deadlineNs);
        call.send();
        return call.result;
    }

    /** Whether followers can answer the request, too. */
    private static boolean isForAnyPeer(PlacementRequest request) {
        return request.hasLocate() || request.hasClusterInfo() || request.hasFindRegion() || request.hasAudit();
    }

    private static String sentence(String words) {
        String text = words.isEmpty() ? words : Character.toUpperCase(words.charAt(0)) + words.substring(1);
        return text.endsWith(".") ? text : text + ".";
    }

    private final class Call implements MessageTransport.ResponseHandler {
        private final PlacementRequest request;
        private final CompletableFuture<PlacementResponse> result = new CompletableFuture<>();
        private final RetryBackoff backoff = new RetryBackoff(environment.random());
        private final long deadlineNs;
        private final TreeMap<String, String> errors = new TreeMap<>();
        /** Nodes that belong to another cluster. */
        private final TreeSet<String> otherClusterNodes = new TreeSet<>();

        private String target = "";
        /** Whether the last attempt began without a pause. */
        private boolean hasHurried;
        /** The last "not ready" error of the leader, or null. */
        private String notReadyReason;

        Call(PlacementRequest request, long deadlineNs) {
            this.request = request;
            this.deadlineNs =
                    Math.min(deadlineNs, environment.clock().nanoTime() + settings.operationTimeoutMs() * 1_000_000L);
        }

        void send() {
            String to = leader;
            if (to == null) {
                to = nodes.next(environment.clock().nanoTime());
            }
            target = to;
            environment
                    .transport()
                    .request(
                            to,
                            Envelope.newBuilder().setPlacementRequest(request).build(),
                            settings.requestTimeoutMs(),
                            this);
        }

        @Override
        public void onResponse(Envelope envelope) {
            otherClusterNodes.remove(target);
            PlacementResponse response = envelope.getPlacementResponse();
            if (!response.hasError()) {
                if (!isForAnyPeer(request)) {
                    leader = target;
                }
                result.complete(response);
                return;
            }
            PlacementError error = response.getError();
            errors.put(target, error.getMessage());
            notReadyReason = error.getNotReady() ? error.getMessage() : null;
            if (error.getNotLeader()) {
                leader = error.getLeaderAddress().isEmpty() ? null : error.getLeaderAddress();
            } else if (!error.getNotReady()) {
                result.completeExceptionally(
                        error.getRefused()
                                ? new ClientException(FailureKind.REFUSED, sentence(error.getMessage()))
                                : new ClientException(FailureKind.INTERNAL, error.getMessage()));
                return;
            } else if (request.hasLocate() || backoff.attempts() > 0) {
                // This node may never be ready again: another node knows the current leader.
                leader = null;
            }
            retry();
        }

        @Override
        public void onFailure(MessageTransport.Failure failure) {
            errors.put(target, failure.message());
            notReadyReason = null;
            if (target.equals(leader)) {
                // Other nodes may know the next leader.
                leader = null;
            }
            boolean otherCluster = failure.kind() == MessageTransport.Failure.Kind.OTHER_CLUSTER;
            if (otherCluster || failure.kind() == MessageTransport.Failure.Kind.TIMED_OUT) {
                nodes.markUnresponsive(target, environment.clock().nanoTime());
            }
            if (otherCluster) {
                otherClusterNodes.add(target);
            } else {
                otherClusterNodes.remove(target);
            }
            if (otherCluster && otherClusterNodes.containsAll(nodes.all())) {
                result.completeExceptionally(new ClientException(FailureKind.UNAVAILABLE, sentence(failure.message())));
            } else if (failure.kind() == MessageTransport.Failure.Kind.REFUSED) {
                result.completeExceptionally(new ClientException(FailureKind.INTERNAL, failure.message()));
            } else if (failure.kind() == MessageTransport.Failure.Kind.CLOSED) {
                result.completeExceptionally(new ClientException(FailureKind.CLOSED, failure.message()));
            } else {
                retry();
            }
        }

        private String timeoutMessage() {
            double seconds = settings.operationTimeoutMs() / 1000.0;
            return notReadyReason != null && AdminClient.isAdminRequest(request)
                    ? "The cluster could not execute the command within " + seconds + " s (" + notReadyReason
                            + "): try again."
                    : "The cluster at " + String.join(",", settings.addresses()) + " did not answer within " + seconds
                            + " s (" + describeErrors()
                            + "): check that its nodes run and that the addresses are correct.";
        }

        /** The last error of each node. */
        private String describeErrors() {
            StringBuilder text = new StringBuilder();
            errors.forEach((address, error) -> text.append(text.isEmpty() ? "" : "; ")
                    .append(error.contains(address) ? "" : address + ": ")
                    .append(error));
            return text.isEmpty() ? "no response" : text.toString();
        }

        private void retry() {
            String named = leader;
            // Two nodes may name each other, so every second attempt has a pause.
            hasHurried = !hasHurried && named != null && (backoff.attempts() == 0 || !named.equals(target));
            long pauseNs = hasHurried ? 0 : backoff.nextNs();
            if (environment.clock().nanoTime() + pauseNs > deadlineNs) {
                result.completeExceptionally(new ClientException(FailureKind.UNAVAILABLE, timeoutMessage()));
                return;
            }
            if (pauseNs == 0) {
                backoff.nextNs();
                send();
            } else {
                environment.scheduler().schedule(pauseNs, this::send);
            }
        }
    }
}
