package org.flotilladb.region.store.host;

import com.google.protobuf.UnsafeByteOperations;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.flotilladb.proto.KeyValue;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.SnapshotChunkRequest;
import org.flotilladb.proto.SnapshotChunkResponse;
import org.flotilladb.proto.SnapshotOffer;
import org.flotilladb.raft.Snapshot;
import org.flotilladb.region.group.GroupMembership;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvSnapshot;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.common.MemberSettings;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.SnapshotChecksum;
import org.flotilladb.region.store.consistency.StoreReplicas;
import org.flotilladb.region.store.mvcc.MvccCommands;
import org.flotilladb.region.store.replica.RegionPeer;
import org.jspecify.annotations.Nullable;

/**
 * The Raft snapshots that this Store offers to other peers. Each is a storage snapshot at an applied index. It stays
 * open while the receivers request its rows. A receiver knows its position, and repeats a request without a response.
 *
 * <p>The loop creates and drops the snapshots. Rows are read on background threads.
 */
public final class OutgoingSnapshots {
    private final MemberSettings settings;
    private final KvStore data;
    private final Scheduler scheduler;
    private final RandomSource ids;
    private final Failed failed;
    private final TreeSet<Long> wanted = new TreeSet<>();
    /** By id. Guarded by itself. */
    private final TreeMap<Long, Offered> offered = new TreeMap<>();

    private long ticks;

    /** Is notified on any thread that rows of a Region cannot be read. */
    public interface Failed {
        void read(Region region, StorageException why);
    }

    private static final class Offered {
        private final Region region;
        private final Snapshot snapshot;
        private final KvSnapshot view;
        /** The tick of the last request. */
        private long usedAt;

        private long madeAt;
        /** The peers that received the offer. */
        private final TreeSet<Long> receivers = new TreeSet<>();

        private int readers;
        private boolean dropped;

        Offered(Region region, Snapshot snapshot, KvSnapshot view) {
            this.region = region;
            this.snapshot = snapshot;
            this.view = view;
        }
    }

    public OutgoingSnapshots(
            MemberSettings settings, KvStore data, Scheduler scheduler, RandomSource ids, Failed failed) {
        this.settings = settings;
        this.data = data;
        this.scheduler = scheduler;
        this.ids = ids;
        this.failed = failed;
    }

    /**
     * A snapshot of the current Region at that index or a higher one. Returns null if there is none; it is created at
     * the end of the round.
     */
    @Nullable
    Snapshot get(RegionPeer peer, long minIndex) {
        synchronized (offered) {
            for (Offered each : offered.values()) {
                if (each.region.getId() == peer.region().getId()
                        && each.region.getEpoch().equals(peer.region().getEpoch())
                        && each.snapshot.index() >= minIndex
                        && ticks - each.madeAt <= settings.idleTicks()) {
                    return each.snapshot;
                }
            }
        }
        wanted.add(peer.region().getId());
        return null;
    }

    /** Creates the requested snapshots. Called between rounds, when the data and the applied indexes match. */
    public void createRequested(StoreReplicas regions) {
        if (wanted.isEmpty()) {
            return;
        }
        synchronized (offered) {
            while (!wanted.isEmpty() && offered.size() < settings.maxOutgoing()) {
                RegionPeer peer = regions.get(wanted.pollFirst());
                if (peer == null
                        || !peer.isInitialized()
                        || peer.removed()
                        || peer.isQuarantined()
                        || !peer.group().node().isLeader()) {
                    continue;
                }
                long id = ids.nextLong();
                long index = peer.group().applied();
                SnapshotOffer offer = SnapshotOffer.newBuilder()
                        .setId(id)
                        .setStoreId(peer.liveness().storeOf(peer.region(), peer.peerId()))
                        .setRegion(peer.region())
                        .build();
                Snapshot snapshot = new Snapshot(
                        index,
                        peer.group().node().termOf(index),
                        GroupMembership.confState(peer.region()),
                        offer.toByteArray());
                Offered made = new Offered(peer.region(), snapshot, data.snapshot());
                made.usedAt = ticks;
                made.madeAt = ticks;
                offered.put(id, made);
            }
        }
        // The groups request the other ones again.
        wanted.clear();
    }

    /** Records that a peer receives an offer. */
    public void sent(long snapshotId, long peerId) {
        synchronized (offered) {
            Offered each = offered.get(snapshotId);
            if (each != null) {
                each.receivers.add(peerId);
                each.usedAt = ticks;
            }
        }
    }

    /** Drops the snapshots that no peer requests any more. Their receivers need a new offer. */
    void tick(StoreReplicas regions) {
        ticks++;
        List<Offered> idle = new ArrayList<>();
        synchronized (offered) {
            for (Offered each : offered.values()) {
                if (ticks - each.usedAt > settings.idleTicks()) {
                    idle.add(each);
                    drop(each);
                }
            }
            offered.values().removeAll(idle);
        }
        for (Offered each : idle) {
            for (long receiver : each.receivers) {
                reportLost(regions, each.region.getId(), receiver);
            }
        }
    }

    /** Tells a group that a peer has not received its snapshot. */
    public void reportLost(StoreReplicas regions, long regionId, long peerId) {
        RegionPeer peer = regions.get(regionId);
        if (peer != null) {
            peer.group().node().reportSnapshot(peerId, false);
            regions.touch(peer);
        }
    }

    /** Drops the snapshots of a Region, because its rows may be damaged. */
    void drop(long regionId) {
        synchronized (offered) {
            offered.values().removeIf(each -> {
                boolean of = each.region.getId() == regionId;
                if (of) {
                    drop(each);
                }
                return of;
            });
        }
    }

    void close() {
        synchronized (offered) {
            offered.values().forEach(this::drop);
            offered.clear();
        }
    }

    private void drop(Offered each) {
        each.dropped = true;
        if (each.readers == 0) {
            each.view.close();
        }
    }

    // ---- rows ------------------------------------------------------------------------------------------------------

    /** Sends rows of a snapshot, on a background thread. */
    public void answer(SnapshotChunkRequest request, Consumer<RegionResponse> answer) {
        Offered from;
        synchronized (offered) {
            from = RegionData.isRows(request.getFamily()) ? offered.get(request.getSnapshotId()) : null;
            if (from != null) {
                from.readers++;
                from.usedAt = ticks;
            }
        }
        if (from == null) {
            answer.accept(response(SnapshotChunkResponse.newBuilder().setUnknown(true)));
            return;
        }
        scheduler.execute(() -> {
            RegionResponse rows;
            try {
                rows = response(read(from, request));
            } catch (StorageException e) {
                failed.read(from.region, e);
                return;
            } finally {
                synchronized (offered) {
                    from.readers--;
                    if (from.dropped && from.readers == 0) {
                        from.view.close();
                    }
                }
            }
            answer.accept(rows);
        });
    }

    private static RegionResponse response(SnapshotChunkResponse.Builder rows) {
        return RegionResponse.newBuilder().setSnapshotChunk(rows).build();
    }

    private SnapshotChunkResponse.Builder read(Offered from, SnapshotChunkRequest request) {
        Family family = MvccCommands.family(request.getFamily());
        byte[] lower = RegionData.lower(from.region);
        byte[] start = request.getFrom().isEmpty() ? lower : request.getFrom().toByteArray();
        SnapshotChunkResponse.Builder chunk = SnapshotChunkResponse.newBuilder().setDone(true);
        int maxBytes = request.getMaxBytes() > 0
                ? Math.min(request.getMaxBytes(), settings.chunkBytes())
                : settings.chunkBytes();
        int bytes = 0;
        try (KvCursor cursor = from.view.passing(family, lower, RegionData.upper(from.region))) {
            for (boolean more = cursor.seek(start); more; more = cursor.next()) {
                if (bytes >= maxBytes) {
                    chunk.setDone(false).setNext(UnsafeByteOperations.unsafeWrap(cursor.key()));
                    break;
                }
                byte[] value = cursor.value();
                chunk.addRows(KeyValue.newBuilder()
                        .setKey(UnsafeByteOperations.unsafeWrap(cursor.key()))
                        .setValue(UnsafeByteOperations.unsafeWrap(value)));
                bytes += cursor.key().length + value.length;
            }
        }
        return chunk.setCrc32C(SnapshotChecksum.of(request, chunk));
    }
}
