package org.flotilladb.region.store.maintenance;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.Arrays;
import java.util.function.Consumer;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionPeers;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.RemoveRangeRequest;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.store.cluster.PlacementConnection;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreCounters;
import org.flotilladb.region.store.mvcc.DroppedRange;
import org.flotilladb.region.store.replica.RegionPeer;

/**
 * Removes the keys of dropped ranges, one range at a time per Store. The leader of the Region in which the range begins
 * visits the following Regions in key order and requests each leader to remove its part. It removes its own part last,
 * together with the version that marks the range as dropped. After a leader change or a crash, the next leader
 * therefore finds that version and repeats the work. A part without rows needs no log entry. Used by the loop only.
 */
public final class RangeDeleter {
    private static final long MS = 1_000_000L;
    /** Delay before a retry: a Region may have to wait for its safe point, or for a leader. */
    private static final long AGAIN_NS = 300 * MS;
    /** Longer than any request takes. After that no response is expected. */
    private static final long RESPONSE_TIMEOUT_NS = 3000 * MS;

    private final Clock clock;
    private final PlacementConnection cluster;
    private final StaleLockResolver.Local local;
    private final Consumer<Runnable> loop;
    private final StoreCounters counters;
    private final FailPoints failPoints;
    /** The range that is being removed, or null. */
    private Walk walk;

    public RangeDeleter(
            Clock clock,
            PlacementConnection cluster,
            StaleLockResolver.Local local,
            Consumer<Runnable> loop,
            StoreCounters counters,
            FailPoints failPoints) {
        this.clock = clock;
        this.cluster = cluster;
        this.local = local;
        this.loop = loop;
        this.counters = counters;
        this.failPoints = failPoints;
    }

    /**
     * Starts to remove a range that was dropped in the peer's Region, if one is due and no other removal is running.
     * Called periodically.
     */
    void look(RegionPeer peer, long nowNs) {
        if (walk != null && nowNs - walk.askedNs > RESPONSE_TIMEOUT_NS) {
            walk.finish(false);
        }
        DroppedRange next = walk == null ? peer.droppedRanges().next(peer.safePoint()::allowsRemoval, nowNs) : null;
        if (next != null && !peer.contains(next.start())) {
            // A split moved the range to another Region, whose leader finds it.
            peer.droppedRanges().remove(next);
        } else if (next != null) {
            walk = new Walk(peer, next);
            walk.removeFrom(peer.region().getEnd());
        }
    }

    /** Removes the parts after the first Region in key order, and then the part in the first Region. */
    private final class Walk {
        private final RegionPeer peer;
        private final Region first;
        private final DroppedRange range;
        private long askedNs;

        Walk(RegionPeer peer, DroppedRange range) {
            this.peer = peer;
            this.first = peer.region();
            this.range = range;
        }

        /**
         * @param from all keys of the range between the first Region and this key are removed; empty: the end of the
         *     key space
         */
        void removeFrom(ByteString from) {
            askedNs = clock.nanoTime();
            boolean more = !from.isEmpty() && Arrays.compareUnsigned(from.toByteArray(), range.end()) < 0;
            if (!more || failPoints.hit("first-part-removed-first")) {
                // Uses the epoch from the start of the walk. If a split has moved a part away since, the request fails
                // and is retried: otherwise no leader would remove that part.
                ask(first, cluster.storeId(), peer.peerId(), range.start(), response -> finish(!response.hasError()));
                return;
            }
            cluster.route(from, route -> {
                Region region = route.getRegion();
                long storeId =
                        route.getLeaderStoreId() == 0 ? region.getPeers(0).getStoreId() : route.getLeaderStoreId();
                Peer leader = RegionPeers.onStore(region, storeId);
                if (leader != null && walk == this) {
                    ask(region, storeId, leader.getId(), from.toByteArray(), response -> {
                        if (response.hasRemoveRange()) {
                            removeFrom(response.getRemoveRange().getNext());
                        } else {
                            finish(false);
                        }
                    });
                }
            });
        }

        private void ask(Region region, long storeId, long peerId, byte[] start, Consumer<RegionResponse> answer) {
            RegionRequest request = RegionPeers.request(region, peerId)
                    .setRemoveRange(RemoveRangeRequest.newBuilder()
                            .setStart(UnsafeByteOperations.unsafeWrap(start))
                            .setEnd(UnsafeByteOperations.unsafeWrap(range.end()))
                            .setDropTs(range.dropTs()))
                    .build();
            Consumer<RegionResponse> inLoop = response -> loop.accept(() -> {
                if (walk == this) {
                    answer.accept(response);
                }
            });
            if (storeId == cluster.storeId()) {
                local.ask(request, inLoop);
            } else {
                cluster.request(storeId, request, inLoop);
            }
        }

        void finish(boolean removed) {
            walk = null;
            if (removed) {
                peer.droppedRanges().remove(range);
                counters.count(StoreCounter.DROPPED_RANGES_REMOVED);
                // Each large object is a range of its own, so thousands may be due.
                if (SafePointPropagator.mayPropose(peer)) {
                    look(peer, clock.nanoTime());
                }
            } else {
                peer.droppedRanges().postpone(range, clock.nanoTime() + AGAIN_NS);
            }
        }
    }
}
