package org.flotilladb.region.store;

import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageHandler.Responder;
import org.flotilladb.proto.PlacementError;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.raft.RaftInvariantException;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.cluster.TimestampLimit;
import org.flotilladb.region.store.common.EventLoop;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreCounters;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.host.PlacementHost;
import org.flotilladb.region.store.host.ReplicaRegistry;
import org.flotilladb.region.store.maintenance.SpaceReclaimer;
import org.flotilladb.region.store.replica.RegionPeer;
import org.flotilladb.region.store.txn.PendingCommand;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers reads and requests for timestamps on the calling thread if it can, and passes all other requests to the loop.
 * Each request receives exactly one response: from its Region, or an error that states why
 * it was not processed.
 */
final class RequestDispatcher {
    private static final Logger LOG = LoggerFactory.getLogger(RequestDispatcher.class);

    private final EventLoop loop;
    private final RoundProcessor rounds;
    private final int maxQueued;
    private final Clock clock;
    private final ReplicaRegistry regions;
    private final DirectRequests direct;
    private final SpanningRequests spanning;
    private final PlacementHost placement;

    private final TimestampLimit limit;
    private final StoreCounters counters;
    private final SpaceReclaimer space;
    private final Supplier<String> whyStopped;

    /**
     * @param whyStopped returns null while the Store runs
     */
    RequestDispatcher(
            StoreResources resources,
            EventLoop loop,
            RoundProcessor rounds,
            ReplicaRegistry regions,
            DirectRequests direct,
            PlacementHost placement,
            TimestampLimit limit,
            SpaceReclaimer space,
            Supplier<String> whyStopped) {
        this.maxQueued = resources.settings().maxQueued();
        this.clock = resources.clock();
        this.counters = resources.counters();
        this.loop = loop;
        this.rounds = rounds;
        this.regions = regions;
        this.direct = direct;
        this.spanning = new SpanningRequests(regions.readStates(), resources.failPoints());
        this.placement = placement;
        this.limit = limit;
        this.space = space;
        this.whyStopped = whyStopped;
    }

    /** @param isConnected whether the connection of the sender is still open */
    void onRequest(Envelope request, BooleanSupplier isConnected, Responder responder) {
        counters.count(StoreCounter.REQUESTS);
        switch (request.getBodyCase()) {
            case REGION_REQUEST ->
                region(
                        request.getRegionRequest(),
                        response -> responder.respond(Envelope.newBuilder()
                                .setRegionResponse(response)
                                .build()));
            case PLACEMENT_REQUEST ->
                place(
                        request.getPlacementRequest(),
                        isConnected,
                        response -> responder.respond(Envelope.newBuilder()
                                .setPlacementResponse(response)
                                .build()));
            default ->
                responder.respond(Envelope.newBuilder()
                        .setRegionResponse(RegionErrors.unknownRequest())
                        .build());
        }
    }

    void region(RegionRequest request, Consumer<RegionResponse> answer) {
        long regionId = request.getContext().getRegionId();
        String stopped = whyStopped.get();
        if (stopped != null) {
            answer.accept(RegionErrors.stopped(regionId, stopped));
            return;
        }
        if (request.hasSnapshotChunk()) {
            regions.outgoing().answer(request.getSnapshotChunk(), answer);
            return;
        }
        if (loop.queued() >= maxQueued) {
            answer.accept(RegionErrors.busy(tooMany()));
            return;
        }
        if (request.getSpansRegions() && !request.getLockKeys().hasClaim()) {
            spanning.handle(request, answer, this::region);
            return;
        }
        if (request.getSpansRegions() && !request.hasLate()) {
            new SpanningClaim(regions.readStates(), clock, request, answer, this::region).next();
            return;
        }
        if (direct.handle(request, answer, this)) {
            return;
        }
        long arrivedNs = clock.nanoTime();
        loop.submit(() -> {
            String stoppedNow = whyStopped.get();
            if (stoppedNow != null) {
                answer.accept(RegionErrors.stopped(regionId, stoppedNow));
                return;
            }
            if (request.hasCompactStore()) {
                answer.accept(limit.allows(request) ? space.compact(request.getCompactStore()) : unallocated());
                return;
            }
            RegionPeer peer = regions.get(regionId);
            if (peer == null || !peer.isInitialized()) {
                Region successor = regions.merges().successor(regionId);
                answer.accept(successor == null ? RegionErrors.notFound(regionId) : RegionErrors.epoch(successor));
                return;
            }
            if (!limit.allows(request)) {
                answer.accept(unallocated());
                return;
            }
            if (peer.serving()) {
                peer.load().requested(request);
            }
            if (request.hasScan()) {
                regions.wakeAhead(peer, request.getScan());
            }
            Consumer<RegionResponse> respond = response -> {
                peer.load().answered(response);
                loop.respond(() -> answer.accept(response));
            };
            peer.handle(new PendingCommand(request, respond, arrivedNs));
            regions.executed(peer);
            rounds.finishCommand(request);
            if (!rounds.isNeeded()) {
                loop.omitRound();
            }
        });
    }

    private static RegionResponse unallocated() {
        return RegionErrors.notReady(
                "the request has a timestamp that the Placement Driver may not have allocated yet");
    }

    /** Executes an instruction of the Placement Driver. The driver sees the result in a later Region heartbeat. */
    void carryOut(RegionRequest instruction) {
        region(
                instruction,
                response -> LOG.debug(
                        "Instruction {} of the Placement Driver for Region {}: {}",
                        instruction.getCommandCase(),
                        instruction.getContext().getRegionId(),
                        response.hasError() ? response.getError().getMessage() : "done"));
    }

    void place(PlacementRequest request, BooleanSupplier isConnected, Consumer<PlacementResponse> answer) {
        String stopped = whyStopped.get();
        if (stopped != null || loop.queued() >= maxQueued) {
            answer.accept(notReady(stopped != null ? stopped : tooMany()));
            return;
        }
        PlacementResponse timestamps = request.hasTimestamp() ? direct.tryTimestamps(request.getTimestamp()) : null;
        if (timestamps != null) {
            answer.accept(timestamps);
            return;
        }
        loop.submit(() -> {
            String stoppedNow = whyStopped.get();
            if (stoppedNow != null) {
                answer.accept(notReady(stoppedNow));
                return;
            }
            try {
                if (request.hasListWaits()) {
                    answer.accept(PlacementResponse.newBuilder()
                            .setListWaits(regions.lockWaits()
                                    .list(request.getListWaits().getPrefixesList()))
                            .build());
                } else {
                    placement.handle(request, isConnected, answer);
                }
            } catch (StorageException | RaftInvariantException e) {
                throw e;
            } catch (RuntimeException e) {
                LOG.error("Processing a request to the Placement Driver failed", e);
                counters.count(StoreCounter.FAILED_REQUESTS);
                answer.accept(notReady("processing the request failed: " + e));
            }
        });
    }

    private String tooMany() {
        return "the Store is overloaded: " + loop.queued() + " requests are waiting";
    }

    private static PlacementResponse notReady(String reason) {
        return PlacementResponse.newBuilder()
                .setError(PlacementError.newBuilder().setNotReady(true).setMessage(reason))
                .build();
    }
}
