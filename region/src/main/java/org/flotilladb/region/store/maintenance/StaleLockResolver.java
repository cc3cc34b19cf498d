package org.flotilladb.region.store.maintenance;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.flotilladb.proto.AsyncCommitTally;
import org.flotilladb.proto.CheckStatusRequest;
import org.flotilladb.proto.CheckStatusResponse;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionPeers;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.ResolveLockRequest;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.store.cluster.PlacementConnection;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.mvcc.LockRecord;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.region.store.mvcc.TimestampFormat;
import org.flotilladb.region.store.replica.RegionPeer;

/**
 * Resolves the locks at or below a safe point. For each lock, the leader checks the transaction status at the primary,
 * or at all keys of an async commit, and resolves all locks of that transaction in the Region accordingly. There are no retries here: the next scan finds
 * the remaining locks again. Used by the loop only, except {@link Walk}.
 */
public final class StaleLockResolver {
    private final PlacementConnection cluster;
    private final Local local;
    private final Consumer<Runnable> loop;

    /** Sends a request to a peer on this Store. The response arrives on any thread. */
    public interface Local {
        void ask(RegionRequest request, Consumer<RegionResponse> answer);
    }

    public StaleLockResolver(PlacementConnection cluster, Local local, Consumer<Runnable> loop) {
        this.cluster = cluster;
        this.local = local;
        this.loop = loop;
    }

    /** Scans the locks of a Region in small steps. Used by one thread at a time. */
    static final class Walk {
        private static final int STEP_ROWS = 1024;
        /** The maximum number of transactions that one step returns. */
        private static final int MAX_FOUND = 32;

        private final KvStore data;
        private final byte[] lower;
        private final byte[] upper;
        private final long safePoint;
        private byte[] from;

        Walk(KvStore data, Region region, long safePoint) {
            this.data = data;
            this.safePoint = safePoint;
            lower = RegionData.lower(region);
            upper = RegionData.upper(region);
            from = lower;
        }

        boolean isOver() {
            return from == null;
        }

        /** One old lock of each transaction that the next step finds. */
        List<LockInfo> step() {
            List<LockInfo> found = new ArrayList<>();
            TreeSet<Long> starts = new TreeSet<>();
            int rows = 0;
            try (KvCursor cursor = data.cursor(Family.LOCK, lower, upper)) {
                for (boolean more = cursor.seek(from); more; more = cursor.next()) {
                    if (rows++ == STEP_ROWS || found.size() == MAX_FOUND) {
                        from = cursor.key();
                        return found;
                    }
                    LockRecord lock = LockRecord.decode(cursor.value());
                    if (lock.startTs() <= safePoint
                            && !MvccKeys.isLockCopy(cursor.key())
                            && starts.add(lock.startTs())) {
                        found.add(lock.info(MvccKeys.userKey(cursor.key())));
                    }
                }
            }
            from = null;
            return found;
        }
    }

    /** Checks the status of the locks' transactions and resolves the locks in this Region. */
    void resolve(RegionPeer peer, List<LockInfo> found) {
        cluster.freshTimestamp(now -> found.forEach(lock -> ask(peer, lock, now)));
    }

    private void ask(RegionPeer peer, LockInfo lock, long nowTs) {
        boolean expired = isExpired(lock.getStartTs(), lock.getTtlMs(), nowTs);
        checkStatus(lock.getPrimary(), lock.getStartTs(), nowTs, expired, primary -> {
            if (primary.getAsyncCommit()) {
                checkSecondaries(peer, lock, primary, nowTs);
            } else {
                answered(peer, lock, primary);
            }
        });
    }

    private static boolean isExpired(long startTs, long ttlMs, long nowTs) {
        return TimestampFormat.physicalMs(startTs) + ttlMs < TimestampFormat.physicalMs(nowTs);
    }

    /** Determines the outcome of an async commit whose primary is still locked. */
    private void checkSecondaries(RegionPeer peer, LockInfo lock, CheckStatusResponse primary, long nowTs) {
        boolean expired = isExpired(lock.getStartTs(), primary.getTtlMs(), nowTs);
        AsyncCommitTally tally = new AsyncCommitTally(primary.getSecondariesCount(), primary.getMinCommitTs());
        if (tally.status() != null) {
            answered(peer, lock, tally.status());
        }
        for (ByteString key : primary.getSecondariesList()) {
            checkStatus(key, lock.getStartTs(), 0, expired, secondary -> {
                if (tally.add(secondary)) {
                    answered(peer, lock, tally.status());
                }
            });
        }
    }

    /** The callback runs in the loop, at most once. */
    private void checkStatus(
            ByteString key, long startTs, long nowTs, boolean rollbackIfMissing, Consumer<CheckStatusResponse> answer) {
        CheckStatusRequest statusRequest = CheckStatusRequest.newBuilder()
                .setPrimary(key)
                .setStartTs(startTs)
                .setCurrentTs(nowTs)
                .setRollbackIfMissing(rollbackIfMissing)
                .build();
        cluster.route(key, route -> {
            Region region = route.getRegion();
            // The Placement Driver may not know the leader yet.
            long storeId = route.getLeaderStoreId() == 0 ? region.getPeers(0).getStoreId() : route.getLeaderStoreId();
            Peer leader = RegionPeers.onStore(region, storeId);
            if (leader != null) {
                RegionRequest request = RegionPeers.request(region, leader.getId())
                        .setCheckStatus(statusRequest)
                        .build();
                send(storeId, request, response -> {
                    if (response.hasCheckStatus()) {
                        loop.accept(() -> answer.accept(response.getCheckStatus()));
                    }
                });
            }
        });
    }

    private void send(long storeId, RegionRequest request, Consumer<RegionResponse> answer) {
        if (storeId == cluster.storeId()) {
            local.ask(request, answer);
        } else {
            cluster.request(storeId, request, answer);
        }
    }

    private void answered(RegionPeer peer, LockInfo lock, CheckStatusResponse status) {
        boolean ended = status.getState() == CheckStatusResponse.State.COMMITTED
                || status.getState() == CheckStatusResponse.State.ROLLED_BACK;
        if (ended && peer.serving()) {
            RegionRequest request = RegionPeers.request(peer.region(), peer.peerId())
                    .setResolveLock(ResolveLockRequest.newBuilder()
                            .setStartTs(lock.getStartTs())
                            .setCommitTs(status.getCommitTs())
                            .setAsyncCommit(lock.getAsyncCommit()))
                    .build();
            local.ask(request, done -> {});
        }
    }
}
