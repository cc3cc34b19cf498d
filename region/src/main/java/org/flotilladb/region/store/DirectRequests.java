package org.flotilladb.region.store;

import com.google.protobuf.ByteString;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.TimestampRequest;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.region.store.cluster.PlacementConnection;
import org.flotilladb.region.store.common.EventLoop;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.region.store.host.PlacementHost;
import org.flotilladb.region.store.read.LocalReader;
import org.flotilladb.region.store.read.NewestReader;
import org.flotilladb.region.store.read.NewestRequests;
import org.flotilladb.region.store.read.TimestampRequests;
import org.flotilladb.region.store.replica.PeersByKey;
import org.flotilladb.region.store.replica.RegionPeer;

/** The requests that the calling thread may answer without the loop: reads and timestamps. Thread-safe. */
final class DirectRequests {
    /** One of so many reads outside the loop is reported to it, so that a busy Region can choose its split key. */
    private static final int SAMPLED_READS = 32;

    private final LocalReader reader;
    private final NewestRequests newest;
    private final TimestampRequests reads;
    private final LateRequests late;
    private final PlacementHost placement;
    private final PlacementConnection cluster;
    private final EventLoop loop;
    private final PeersByKey peers;
    private final AtomicInteger directReads = new AtomicInteger();

    DirectRequests(
            StoreSettings settings,
            LocalReader reader,
            NewestReader newest,
            PeersByKey peers,
            PlacementHost placement,
            PlacementConnection cluster,
            EventLoop loop) {
        this.reader = reader;
        this.newest = new NewestRequests(newest);
        this.reads = new TimestampRequests(peers, reader, settings.rowPrograms());
        this.late = new LateRequests(this::tryTimestamps, reader, settings.failPoints());
        this.placement = placement;
        this.cluster = cluster;
        this.loop = loop;
        this.peers = peers;
    }

    /**
     * Returns false if the loop must execute the request.
     *
     * @param dispatcher executes a request that has received its late timestamp
     */
    boolean handle(RegionRequest request, Consumer<RegionResponse> answer, RequestDispatcher dispatcher) {
        if (request.hasLate()) {
            late.handle(request, answer, dispatcher::region);
        } else if (request.hasConfirm()) {
            answer.accept(RegionErrors.unknownRequest());
        } else if (request.hasReadNewest()) {
            newest.answer(request.getReadNewest(), answer);
        } else if (!answersRead(request, answer)) {
            reader.prefetch(request);
            return false;
        }
        return true;
    }

    private boolean answersRead(RegionRequest request, Consumer<RegionResponse> answer) {
        RegionResponse response =
                TimestampRequests.isRead(request) && cluster.timestamps().isKnownToAllow(request)
                        ? reads.tryAnswer(request)
                        : null;
        if (response == null) {
            return false;
        }
        answer.accept(response);
        if (directReads.incrementAndGet() % SAMPLED_READS == 0) {
            ByteString key = TimestampRequests.keyOf(request);
            loop.submit(() -> {
                RegionPeer peer = peers.find(key.toByteArray());
                if (peer != null) {
                    peer.load().sampled(key, SAMPLED_READS);
                }
            });
        }
        return true;
    }

    /** Null if only the loop can answer. It must first store the id of a new cluster, for which a client requests timestamps. */
    PlacementResponse tryTimestamps(TimestampRequest request) {
        PlacementGroup group = cluster.isKnown() ? placement.group() : null;
        return group == null ? null : group.tryTimestamps(request);
    }
}
