package org.flotilladb.region.client.read;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.KeyValue;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.ReadNewestRequest;
import org.flotilladb.proto.ReadNewestResponse;
import org.flotilladb.proto.RegionPeers;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.RowReferences;
import org.flotilladb.proto.ScanRequest;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.common.ProtoBytes;
import org.flotilladb.region.client.routing.RegionCache.Route;
import org.flotilladb.region.client.routing.RegionClient;

/**
 * Reads the newest versions of one Region for one statement, with a single request to the nearest replica and without a
 * timestamp. A second read would be of another moment, so it fails with READ_AGAIN. A read that the replica cannot
 * serve fails in the same way. One thread at a time uses an instance.
 */
public final class RemoteNewestReader {
    private static final Envelope PROBE = Envelope.newBuilder()
            .setRegionRequest(RegionRequest.newBuilder().setReadNewest(ReadNewestRequest.getDefaultInstance()))
            .build();

    /** Response times on one machine differ by this much without a reason. */
    private static final long QUERY_MIN_GAIN_NS = 50_000L;

    /** The lease of a follower costs each write further messages, so the read of a write leaves only a distant leader. */
    private static final long WRITE_MIN_GAIN_NS = 5_000_000L;

    private final RegionClient client;
    private final long minGainNs;
    private final ByteString besideKey;
    private boolean used;
    private volatile byte[] besideValue;

    /** @param besideKey a key whose newest value is returned with the rows; it is of the same moment or a later one */
    public RemoteNewestReader(RegionClient client, byte[] besideKey) {
        this(client, ProtoBytes.wrap(besideKey), QUERY_MIN_GAIN_NS);
    }

    private RemoteNewestReader(RegionClient client, ByteString besideKey, long minGainNs) {
        this.client = client;
        this.besideKey = besideKey;
        this.minGainNs = minGainNs;
    }

    /** For the early read of a statement that writes. */
    static RemoteNewestReader beforeWrite(RegionClient client) {
        return new RemoteNewestReader(client, ByteString.EMPTY, WRITE_MIN_GAIN_NS);
    }

    private static ClientException readAgain() {
        return new ClientException(RemoteReadReason.NO_NODE);
    }

    /** The newest value of the additional key, or null; set by the response. */
    public byte[] besideValue() {
        return besideValue;
    }

    /** The values of keys of one Region, in the order of the keys; null for a key without a value. */
    public CompletableFuture<List<byte[]>> getAll(List<byte[]> keys) {
        ReadNewestRequest.Builder request = ReadNewestRequest.newBuilder();
        keys.forEach(key -> request.addKeys(ProtoBytes.wrap(key)));
        return send(client.cache().locate(keys.get(0)), request).thenApply(response -> {
            TreeMap<byte[], byte[]> found = new TreeMap<>(Arrays::compareUnsigned);
            for (KeyValue row : response.getRowsList()) {
                found.put(row.getKey().toByteArray(), row.getValue().toByteArray());
            }
            return keys.stream().map(found::get).toList();
        });
    }

    /**
     * A page of rows in ascending order, without locks.
     *
     * @param references null unless the replica should add the rows to which the page refers
     */
    public CompletableFuture<PushdownPage> scan(
            byte[] start, byte[] end, int limit, int maxBytes, RowReferences references) {
        CompletableFuture<Route> route = client.cache().locate(start);
        ScanRequest.Builder scan = ScanRequest.newBuilder()
                .setStart(ProtoBytes.wrap(start))
                .setLimit(limit)
                .setMaxBytes(maxBytes);
        if (end != null) {
            scan.setEnd(ProtoBytes.wrap(end));
        }
        ReadNewestRequest.Builder request = ReadNewestRequest.newBuilder().setScan(scan);
        if (references != null) {
            request.setReferences(references);
        }
        return send(route, request)
                .thenCombine(
                        route,
                        (response, found) -> new PushdownPage(
                                TimestampReader.page(response.getScan(), found, start, end, false),
                                null,
                                TimestampReader.pairs(response.getRowsList())));
    }

    private CompletableFuture<ReadNewestResponse> send(
            CompletableFuture<Route> route, ReadNewestRequest.Builder request) {
        if (used) {
            return CompletableFuture.failedFuture(readAgain());
        }
        used = true;
        request.setBeside(besideKey);
        return route.thenCompose(found -> {
            CompletableFuture<ReadNewestResponse> result = new CompletableFuture<>();
            if (client.replicas().isProbeDue()) {
                found.region().getPeersList().forEach(peer -> probe(peer.getStoreId()));
            }
            Peer nearest = client.replicas().nearest(found.region(), found.leaderStoreId(), minGainNs);
            sendTo(found, nearest, request, result, nearest.getStoreId() != found.leaderStoreId());
            return result;
        });
    }

    /** Each Store rejects a read without keys at once, and requests no lease for it. */
    private void probe(long storeId) {
        String address = client.cache().address(storeId);
        if (address == null) {
            return;
        }
        long sentNs = client.nowNs();
        long timeoutMs = client.settings().requestTimeoutMs();
        Consumer<Envelope> answered = response -> client.replicas().answered(storeId, client.nowNs() - sentNs);
        MessageTransport transport = client.environment().transport();
        transport.request(
                address,
                PROBE,
                timeoutMs,
                answered,
                failure -> client.replicas().refused(storeId));
    }

    /**
     * Sends the request to one replica.
     *
     * @param thenLeader whether to try the leader if this replica cannot serve the read
     */
    private void sendTo(
            Route route,
            Peer peer,
            ReadNewestRequest.Builder request,
            CompletableFuture<ReadNewestResponse> result,
            boolean thenLeader) {
        String address = client.cache().address(peer.getStoreId());
        if (address == null) {
            result.completeExceptionally(readAgain());
            return;
        }
        RegionRequest command = RegionPeers.request(route.region(), peer.getId())
                .setReadNewest(request)
                .build();
        Envelope message = Envelope.newBuilder().setRegionRequest(command).build();
        long timeoutMs = client.settings().requestTimeoutMs();
        client.environment().transport().request(address, message, timeoutMs, new MessageTransport.ResponseHandler() {
            @Override
            public void onResponse(Envelope envelope) {
                RegionResponse response = envelope.getRegionResponse();
                if (response.hasReadNewest()) {
                    ReadNewestResponse rows = response.getReadNewest();
                    besideValue = rows.getBesideFound() ? rows.getBesideValue().toByteArray() : null;
                    result.complete(rows);
                } else if (response.getError().hasChangeRefused() || peer.getStoreId() == route.leaderStoreId()) {
                    // A leader that responds stays the first choice.
                    result.completeExceptionally(readAgain());
                } else {
                    refused();
                }
            }

            @Override
            public void onFailure(MessageTransport.Failure failure) {
                refused();
            }

            private void refused() {
                client.replicas().refused(peer.getStoreId());
                Peer leader = thenLeader ? RegionPeers.onStore(route.region(), route.leaderStoreId()) : null;
                if (leader == null) {
                    result.completeExceptionally(readAgain());
                } else {
                    sendTo(route, leader, request, result, false);
                }
            }
        });
    }
}
