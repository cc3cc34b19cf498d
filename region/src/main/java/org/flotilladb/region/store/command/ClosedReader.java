package org.flotilladb.region.store.command;

import org.flotilladb.proto.Region;
import org.flotilladb.region.runtime.ClosedIndexes;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.KvSnapshot;
import org.flotilladb.region.runtime.LocalReads;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.StoreCounters;
import org.flotilladb.region.store.mvcc.MvccReader;
import org.flotilladb.region.store.replica.RegionPeer;
import org.flotilladb.region.store.replica.ReplicaReads.Rows;

/**
 * Reads at closed timestamps from this Store's replicas, on the caller's thread, also where another Store leads the
 * Region. Such a read needs no lease, because the versions at or below a closed timestamp never change. The order of
 * the steps is a safety rule (region/DESIGN.md, "Closed timestamps").
 */
final class ClosedReader implements LocalReads {
    private final LocalReader peers;
    private final KvStore data;
    private final StoreCounters counters;
    private final ClosedIndexes closed;

    ClosedReader(LocalReader peers, KvStore data, StoreCounters counters, ClosedIndexes closed) {
        this.peers = peers;
        this.data = data;
        this.counters = counters;
        this.closed = closed;
    }

    /** Reads from a storage snapshot. */
    private interface Work<T> {
        T read(KvSnapshot snapshot);
    }

    @Override
    public Read get(byte[] key, long readTs) {
        RegionPeer peer = peers.find(key);
        if (peer == null) {
            return Read.NOT_SERVED;
        }
        Rows before = peer.reads.rows();
        Region region = peer.region();
        return RegionData.contains(region, key) && isApplied(peer, region, before, readTs)
                ? read(peer, before, readTs, Read.NOT_SERVED, snapshot -> MvccReader.get(snapshot, key, readTs))
                : Read.NOT_SERVED;
    }

    @Override
    public Page scan(byte[] start, byte[] end, boolean reverse, int limit, int maxBytes, long readTs) {
        RegionPeer peer = reverse ? peers.findBefore(end) : peers.find(start);
        if (peer == null) {
            return Page.NOT_SERVED;
        }
        Rows before = peer.reads.rows();
        Region region = peer.region();
        boolean isWithin = reverse ? LocalReader.reaches(region, end) : RegionData.contains(region, start);
        if (!isWithin || !isApplied(peer, region, before, readTs)) {
            return Page.NOT_SERVED;
        }
        return read(
                peer,
                before,
                readTs,
                Page.NOT_SERVED,
                snapshot -> LocalReader.scanWithin(region, snapshot, start, end, reverse, limit, maxBytes, readTs));
    }

    /** Whether every storage snapshot from now on contains all versions at or below the timestamp. */
    private boolean isApplied(RegionPeer peer, Region region, Rows rows, long readTs) {
        if (rows == null || rows.rangeVersion() != region.getEpoch().getRangeVersion()) {
            return false;
        }
        long index = closed.indexFor(region.getId(), rows.rangeVersion(), readTs);
        return index != 0 && (peer.reads.visibleIndex() >= index || peer.failPoint("closed-index-not-awaited"));
    }

    private <T> T read(RegionPeer peer, Rows before, long readTs, T notServed, Work<T> work) {
        T result;
        try (KvSnapshot snapshot = data.snapshot()) {
            result = work.read(snapshot);
        } catch (StorageException e) {
            peers.report(peer, before.rangeVersion(), e);
            return notServed;
        }
        if (!before.equals(peer.reads.rows()) || !peer.safePoint.allowsRead(readTs)) {
            return notServed;
        }
        counters.closedRead();
        peer.load().readLocally();
        return result;
    }
}
