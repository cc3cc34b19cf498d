package org.flotilladb.region.placement;

import com.google.protobuf.Descriptors.FieldDescriptor;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.flotilladb.proto.CancelOperatorResponse;
import org.flotilladb.proto.ListRegionsRequest;
import org.flotilladb.proto.ListRegionsResponse;
import org.flotilladb.proto.ListStoresResponse;
import org.flotilladb.proto.MergeRegionRequest;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.PlacementEntry;
import org.flotilladb.proto.PlacementError;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.PlacementSettings;
import org.flotilladb.proto.RegionPeers;
import org.flotilladb.proto.SafePointStatus;
import org.flotilladb.proto.SetSettingsResponse;
import org.flotilladb.proto.SetStoreStateRequest;
import org.flotilladb.proto.SetStoreStateResponse;
import org.flotilladb.proto.SteerResponse;
import org.flotilladb.proto.StoreChange;
import org.flotilladb.proto.StoreRecord;
import org.flotilladb.proto.StoreState;
import org.flotilladb.proto.StoreStatus;
import org.flotilladb.proto.Versions;
import org.flotilladb.region.placement.engine.AdminOperators;
import org.flotilladb.region.placement.engine.PlacementEngine;
import org.flotilladb.region.placement.engine.view.PlacementPolicy;
import org.flotilladb.region.placement.engine.view.RegionView;
import org.flotilladb.region.runtime.Clock;

/**
 * Handles the admin commands at the leader of the Placement Driver: lists of Stores, Regions and operators, changes of
 * settings, and manual operators. Only the event loop uses it.
 */
final class AdminRequestHandler {
    private static final int MAX_LISTED = 1000;
    /**
     * The maximum number of Regions that are examined for one page. With a filter, a page can be empty although there
     * is a next one.
     */
    private static final int MAX_LOOKED_AT = 20_000;

    private final PlacementState state;
    private final PlacementEngine engine;
    private final PlacementLeader leader;
    private final PlacementLog log;
    private final Clock clock;
    private final Supplier<SafePointStatus> safePoint;

    AdminRequestHandler(
            PlacementState state,
            PlacementLeader leader,
            PlacementLog log,
            Clock clock,
            Supplier<SafePointStatus> safePoint) {
        this.state = state;
        this.leader = leader;
        this.engine = leader.engine();
        this.log = log;
        this.clock = clock;
        this.safePoint = safePoint;
    }

    void handle(PlacementRequest request, Consumer<PlacementResponse> response, Consumer<PlacementError> failed) {
        AdminOperators steering = engine.steering(clock.nanoTime());
        switch (request.getCommandCase()) {
            case LIST_STORES ->
                response.accept(PlacementResponse.newBuilder()
                        .setListStores(ListStoresResponse.newBuilder()
                                .addAllStores(storeStatus())
                                .addAllChosenSettings(chosenSettings())
                                .setSettings(settingsInEffect())
                                .setClusterId(state.init().getClusterId())
                                .setSafePoint(safePoint.get()))
                        .build());
            case LIST_REGIONS -> response.accept(listRegions(request.getListRegions()));
            case LIST_OPERATORS ->
                response.accept(PlacementResponse.newBuilder()
                        .setListOperators(engine.operatorStatus(clock.nanoTime()))
                        .build());
            case SPLIT_AT -> respond(steering.split(request.getSplitAt().getKey()), response, failed);
            case MERGE_REGION -> respond(merge(steering, request.getMergeRegion()), response, failed);
            case MOVE_LEADER ->
                respond(
                        steering.moveLeader(
                                request.getMoveLeader().getRegionId(),
                                request.getMoveLeader().getToStoreId()),
                        response,
                        failed);
            case MOVE_PEER ->
                respond(
                        steering.movePeer(
                                request.getMovePeer().getRegionId(),
                                request.getMovePeer().getFromStoreId(),
                                request.getMovePeer().getToStoreId()),
                        response,
                        failed);
            case CANCEL_OPERATOR ->
                response.accept(PlacementResponse.newBuilder()
                        .setCancelOperator(CancelOperatorResponse.newBuilder()
                                .setCancelled(steering.cancel(
                                        request.getCancelOperator().getOperatorId())))
                        .build());
            case SET_SETTINGS -> set(request.getSetSettings().getSettings(), response, failed);
            case SET_STORE_STATE -> set(steering, request.getSetStoreState(), response, failed);
            default -> throw new IllegalStateException("not an admin command: " + request.getCommandCase());
        }
    }

    private static AdminOperators.Outcome merge(AdminOperators steering, MergeRegionRequest request) {
        return request.getTargetRegionId() == 0
                ? steering.merge(request.getRegionId(), request.getLeft())
                : steering.mergeInto(request.getRegionId(), request.getTargetRegionId());
    }

    private static void respond(
            AdminOperators.Outcome outcome, Consumer<PlacementResponse> response, Consumer<PlacementError> failed) {
        if (outcome.refused() == null) {
            response.accept(PlacementResponse.newBuilder()
                    .setSteer(SteerResponse.newBuilder().setOperatorId(outcome.operatorId()))
                    .build());
        } else if (outcome.retry()) {
            failed.accept(PlacementErrors.notReady(outcome.refused()));
        } else {
            failed.accept(PlacementErrors.refused(outcome.refused()));
        }
    }

    private List<StoreStatus> storeStatus() {
        return engine.storeStatus(clock.nanoTime()).stream()
                .map(status -> status.toBuilder()
                        .setKeepsPlacement(isVoter(RegionPeers.onStore(
                                state.members(), status.getStore().getId())))
                        .build())
                .toList();
    }

    private PlacementResponse listRegions(ListRegionsRequest request) {
        int limit = request.getLimit() <= 0 ? MAX_LISTED : Math.min(request.getLimit(), MAX_LISTED);
        ListRegionsResponse.Builder page = ListRegionsResponse.newBuilder();
        int lookedAt = 0;
        for (RegionView region : leader.regions().from(request.getKey().toByteArray())) {
            if (page.getRegionsCount() >= limit || lookedAt++ >= MAX_LOOKED_AT) {
                page.setMore(true).setNext(region.region().getStart());
                break;
            }
            boolean wanted = request.getStoreId() == 0
                    || region.peers().stream().anyMatch(peer -> peer.getStoreId() == request.getStoreId());
            if (wanted) {
                page.addRegions(region.report());
            }
        }
        return PlacementResponse.newBuilder().setListRegions(page).build();
    }

    private PlacementSettings settingsInEffect() {
        PlacementSettings all = PlacementPolicy.of(state.settings()).toSettings();
        PlacementSettings.Builder known = all.toBuilder();
        aboveClusterVersion(all).forEach(known::clearField);
        return known.build();
    }

    private List<String> chosenSettings() {
        return state.settings().getAllFields().keySet().stream()
                .map(FieldDescriptor::getName)
                .toList();
    }

    private Stream<FieldDescriptor> aboveClusterVersion(PlacementSettings settings) {
        return settings.getAllFields().keySet().stream()
                .filter(field -> field.getOptions().getExtension(Versions.since) > state.clusterVersion());
    }

    private void set(PlacementSettings wanted, Consumer<PlacementResponse> response, Consumer<PlacementError> failed) {
        String wrong = aboveClusterVersion(wanted)
                .map(field -> field.getName() + " needs this release on all nodes: complete the upgrade first")
                .findFirst()
                .orElseGet(() -> PlacementPolicy.validate(wanted));
        if (wrong != null) {
            failed.accept(PlacementErrors.refused(wrong));
            return;
        }
        log.propose(
                PlacementEntry.newBuilder().setSettings(wanted).build(),
                () -> response.accept(PlacementResponse.newBuilder()
                        .setSetSettings(SetSettingsResponse.newBuilder().setSettings(settingsInEffect()))
                        .build()),
                failed);
    }

    private void set(
            AdminOperators steering,
            SetStoreStateRequest request,
            Consumer<PlacementResponse> response,
            Consumer<PlacementError> failed) {
        AdminOperators.Outcome check = steering.checkState(request.getStoreId(), request.getState());
        if (check.refused() != null) {
            respond(check, response, failed);
            return;
        }
        log.propose(
                PlacementEntry.newBuilder()
                        .addStores(StoreChange.newBuilder()
                                .setId(request.getStoreId())
                                .setState(request.getState()))
                        .build(),
                () -> respondWithStore(request, response, failed),
                failed);
    }

    /** Called when the change is applied. It had no effect if the Store was removed in the meantime. */
    private void respondWithStore(
            SetStoreStateRequest request, Consumer<PlacementResponse> response, Consumer<PlacementError> failed) {
        StoreRecord store = state.stores().get(request.getStoreId());
        if (store == null || store.getState() == StoreState.STORE_REMOVED) {
            failed.accept(PlacementErrors.refused(AdminOperators.hasLeft(request.getStoreId())));
        } else {
            response.accept(PlacementResponse.newBuilder()
                    .setSetStoreState(SetStoreStateResponse.newBuilder().setStore(store))
                    .build());
        }
    }

    /** A learner cannot take part in an election yet, so its Store does not count as one with a member. */
    private static boolean isVoter(Peer member) {
        return member != null && member.getRole() == PeerRole.VOTER;
    }
}
