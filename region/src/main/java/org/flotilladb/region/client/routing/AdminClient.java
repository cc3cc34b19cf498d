package org.flotilladb.region.client.routing;

import com.google.protobuf.ByteString;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.CancelOperatorRequest;
import org.flotilladb.proto.FindRegionRequest;
import org.flotilladb.proto.ListOperatorsRequest;
import org.flotilladb.proto.ListOperatorsResponse;
import org.flotilladb.proto.ListRegionsRequest;
import org.flotilladb.proto.ListRegionsResponse;
import org.flotilladb.proto.ListStoresRequest;
import org.flotilladb.proto.ListStoresResponse;
import org.flotilladb.proto.MergeRegionRequest;
import org.flotilladb.proto.MoveLeaderRequest;
import org.flotilladb.proto.MovePeerRequest;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.PlacementSettings;
import org.flotilladb.proto.RegionRoute;
import org.flotilladb.proto.SetSettingsRequest;
import org.flotilladb.proto.SetStoreStateRequest;
import org.flotilladb.proto.StoreRecord;
import org.flotilladb.proto.StoreState;

/**
 * Admin commands of the Placement Driver: they show the state of the cluster and change it. All requests are idempotent
 * and are retried until there is a response. A command that the Placement Driver rejects fails with
 * {@link FailureKind#REFUSED} and a message for the administrator. Thread-safe.
 */
public final class AdminClient {
    private final PlacementClient placement;

    AdminClient(PlacementClient placement) {
        this.placement = placement;
    }

    /** Whether the request is an admin command. */
    static boolean isAdminRequest(PlacementRequest request) {
        return switch (request.getCommandCase()) {
            case SET_SETTINGS,
                    LIST_STORES,
                    LIST_REGIONS,
                    FIND_REGION,
                    LIST_OPERATORS,
                    SPLIT_AT,
                    MOVE_LEADER,
                    MOVE_PEER,
                    MERGE_REGION,
                    CANCEL_OPERATOR,
                    SET_STORE_STATE -> true;
            default -> false;
        };
    }

    /** All Stores that the cluster has ever had, with their last heartbeats, and the placement settings. */
    public CompletableFuture<ListStoresResponse> stores() {
        return placement
                .call(PlacementRequest.newBuilder()
                        .setListStores(ListStoresRequest.getDefaultInstance())
                        .build())
                .thenApply(PlacementResponse::getListStores);
    }

    /**
     * A page of Regions in key order, as their leaders have reported them.
     *
     * @param from a key in the first Region of the page
     * @param limit the maximum number of Regions, up to 1000; 0 means 1000
     */
    public CompletableFuture<ListRegionsResponse> regions(byte[] from, int limit) {
        return placement
                .call(PlacementRequest.newBuilder()
                        .setListRegions(ListRegionsRequest.newBuilder()
                                .setKey(ByteString.copyFrom(from))
                                .setLimit(limit))
                        .build())
                .thenApply(PlacementResponse::getListRegions);
    }

    /** The Region with this id, or null. */
    public CompletableFuture<RegionRoute> region(long regionId) {
        return placement
                .call(PlacementRequest.newBuilder()
                        .setFindRegion(FindRegionRequest.newBuilder().setRegionId(regionId))
                        .build())
                .thenApply(response -> response.getFindRegion().hasRoute()
                        ? response.getFindRegion().getRoute()
                        : null);
    }

    /** The active operators and the last completed ones. */
    public CompletableFuture<ListOperatorsResponse> operators() {
        return placement
                .call(PlacementRequest.newBuilder()
                        .setListOperators(ListOperatorsRequest.getDefaultInstance())
                        .build())
                .thenApply(PlacementResponse::getListOperators);
    }

    /**
     * Transfers the leadership of a Region.
     *
     * @return the id of the operator, or 0 if the Store already has the leader
     */
    public CompletableFuture<Long> moveLeader(long regionId, long toStoreId) {
        return operator(PlacementRequest.newBuilder()
                .setMoveLeader(
                        MoveLeaderRequest.newBuilder().setRegionId(regionId).setToStoreId(toStoreId)));
    }

    /**
     * Moves a peer to another Store.
     *
     * @return the id of the operator, or 0 if the peer is already there
     */
    public CompletableFuture<Long> movePeer(long regionId, long fromStoreId, long toStoreId) {
        return operator(PlacementRequest.newBuilder()
                .setMovePeer(MovePeerRequest.newBuilder()
                        .setRegionId(regionId)
                        .setFromStoreId(fromStoreId)
                        .setToStoreId(toStoreId)));
    }

    /**
     * Merges a Region into an adjacent Region.
     *
     * @return the id of the operator, or 0 if the Regions are already merged
     */
    public CompletableFuture<Long> merge(long regionId, long targetRegionId) {
        return operator(PlacementRequest.newBuilder()
                .setMergeRegion(
                        MergeRegionRequest.newBuilder().setRegionId(regionId).setTargetRegionId(targetRegionId)));
    }

    private CompletableFuture<Long> operator(PlacementRequest.Builder request) {
        return placement
                .call(request.build())
                .thenApply(response -> response.getSteer().getOperatorId());
    }

    /**
     * Cancels an operator. Its completed steps remain in effect.
     *
     * @return false if the operator is not active
     */
    public CompletableFuture<Boolean> cancelOperator(long operatorId) {
        return placement
                .call(PlacementRequest.newBuilder()
                        .setCancelOperator(CancelOperatorRequest.newBuilder().setOperatorId(operatorId))
                        .build())
                .thenApply(response -> response.getCancelOperator().getCancelled());
    }

    /** Sets the state of a Store. The state is durable when the future completes. */
    public CompletableFuture<StoreRecord> setStoreState(long storeId, StoreState state) {
        return placement
                .call(PlacementRequest.newBuilder()
                        .setSetStoreState(SetStoreStateRequest.newBuilder()
                                .setStoreId(storeId)
                                .setState(state))
                        .build())
                .thenApply(response -> response.getSetStoreState().getStore());
    }

    /**
     * Changes the settings that are present in the argument. The change is durable when the future completes.
     *
     * @return all settings after the change
     */
    public CompletableFuture<PlacementSettings> set(PlacementSettings settings) {
        return placement
                .call(PlacementRequest.newBuilder()
                        .setSetSettings(SetSettingsRequest.newBuilder().setSettings(settings))
                        .build())
                .thenApply(response -> response.getSetSettings().getSettings());
    }
}
