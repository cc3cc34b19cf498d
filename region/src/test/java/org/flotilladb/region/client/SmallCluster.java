package org.flotilladb.region.client;

import com.google.protobuf.ByteString;
import java.util.List;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.LocateResponse;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEpoch;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.RegionRoute;
import org.flotilladb.proto.StoreInfo;
import org.flotilladb.proto.TimestampResponse;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.simulated.EventHash;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.simulated.SimTime;

/**
 * A simulated cluster with one Store. The Placement Driver responds immediately, and each test implements the Regions.
 */
abstract class SmallCluster implements MessageTransport {
    /** The only Region, unless a test defines others. */
    static final Region REGION = region(9, "", "");

    final SimTime time = new SimTime(new SeededRandom(1), new EventHash());
    private final List<Region> regions;
    private long nextTs = 100;

    SmallCluster() {
        this(List.of(REGION));
    }

    SmallCluster(List<Region> regions) {
        this.regions = regions;
    }

    static Region region(long id, String start, String end) {
        return Region.newBuilder()
                .setId(id)
                .setStart(ByteString.copyFromUtf8(start))
                .setEnd(ByteString.copyFromUtf8(end))
                .setEpoch(RegionEpoch.newBuilder().setRangeVersion(1))
                .addPeers(Peer.newBuilder().setId(10 + id).setStoreId(1))
                .build();
    }

    TransactionClient client() {
        return client(1000);
    }

    TransactionClient client(long operationTimeoutMs) {
        return client(operationTimeoutMs, true);
    }

    TransactionClient client(long operationTimeoutMs, boolean asyncCommit) {
        SimNode node = new SimNode(time, 0, 1, 0);
        return new TransactionClient(
                new ClientSettings(List.of("s1"), operationTimeoutMs, 100, 100).withAsyncCommit(asyncCommit),
                new ClientEnvironment(node, node, new SeededRandom(2), this, null));
    }

    /** Handles a request to a Region. */
    abstract void command(RegionRequest request, ResponseHandler handler);

    /** Delivers a response of the Placement Driver. */
    void placed(PlacementResponse answer, ResponseHandler handler) {
        handler.onResponse(Envelope.newBuilder().setPlacementResponse(answer).build());
    }

    static void answer(ResponseHandler handler, RegionResponse.Builder response) {
        handler.onResponse(Envelope.newBuilder().setRegionResponse(response).build());
    }

    /** Allocates new timestamps and returns the first. */
    final long timestamps(int count) {
        nextTs += count;
        return nextTs - count;
    }

    @Override
    public final void request(String address, Envelope request, long timeoutMs, ResponseHandler handler) {
        if (!request.hasPlacementRequest()) {
            command(request.getRegionRequest(), handler);
        } else if (request.getPlacementRequest().hasLocate()) {
            LocateResponse.Builder places = LocateResponse.newBuilder()
                    .addStores(StoreInfo.newBuilder().setId(1).setAddress("s1"));
            regions.forEach(region ->
                    places.addRoutes(RegionRoute.newBuilder().setRegion(region).setLeaderStoreId(1)));
            placed(PlacementResponse.newBuilder().setLocate(places).build(), handler);
        } else {
            int count = request.getPlacementRequest().getTimestamp().getCount();
            placed(
                    PlacementResponse.newBuilder()
                            .setTimestamp(TimestampResponse.newBuilder()
                                    .setFirst(timestamps(count))
                                    .setCount(count))
                            .build(),
                    handler);
        }
    }

    @Override
    public final void send(String address, Envelope message) {}

    @Override
    public final void close() {}
}
