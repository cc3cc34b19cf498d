package org.flotilladb.region.store.command;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.runtime.ClosedIndexes;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.KvSnapshot;
import org.flotilladb.region.runtime.LocalReads;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.common.QuorumCheck;
import org.flotilladb.region.store.common.StoreCounters;
import org.flotilladb.region.store.mvcc.MvccReader;
import org.flotilladb.region.store.replica.RegionPeer;
import org.flotilladb.region.store.replica.ServingState;
import org.flotilladb.region.store.txn.RegionReadCache;

/**
 * Serves reads of this process on the thread of the caller, without the loop. It shares only the published state of a
 * {@link RegionPeer}, its range, its latches and {@code max_ts} with the loop. The order of the checks is a safety
 * rule, which the module's DESIGN.md explains.
 */
public final class LocalReader implements LocalReads {
    /** Larger requests are not prefetched: the calling thread may be a network thread that serves other connections. */
    private static final int MAX_PREFETCHED = 64;

    private final ConcurrentSkipListMap<byte[], RegionPeer> byStart =
            new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
    private final KvStore data;
    private final Failed failed;
    private final StoreCounters counters;

    /** Is notified on the reader's thread that rows of a peer cannot be read. */
    public interface Failed {
        void read(RegionPeer peer, long rangeVersion, StorageException why);
    }

    public LocalReader(KvStore data, StoreCounters counters, Failed failed) {
        this.data = data;
        this.counters = counters;
        this.failed = failed;
    }

    /** Adds a peer. It is read as soon as it serves. Called by the loop. */
    public void add(RegionPeer peer) {
        byStart.put(peer.region().getStart().toByteArray(), peer);
    }

    /** Removes a peer. Called by the loop. */
    public void remove(RegionPeer peer) {
        byStart.remove(peer.region().getStart().toByteArray(), peer);
    }

    /** Adapts to a new start key of a Region. Called by the loop. */
    public void moved(byte[] start, RegionPeer peer) {
        byStart.remove(start, peer);
        add(peer);
    }

    /** See {@link org.flotilladb.region.runtime.LocalNode#closed}. */
    public LocalReads closed(ClosedIndexes closed) {
        return new ClosedReader(this, data, counters, closed);
    }

    /** The number of Regions on this Store, and the number that it leads. The result may be slightly outdated. */
    public long[] regionsAndLeaders() {
        long leaders = 0;
        long regions = 0;
        for (RegionPeer peer : byStart.values()) {
            regions++;
            leaders += peer.publishedState().term() != 0 ? 1 : 0;
        }
        return new long[] {regions, leaders};
    }

    /** The peer whose Region contains the key, or null. Any thread. */
    public RegionPeer find(byte[] key) {
        Map.Entry<byte[], RegionPeer> entry = byStart.floorEntry(key);
        return entry != null && entry.getValue().contains(key) ? entry.getValue() : null;
    }

    @Override
    public Read get(byte[] key, long readTs) {
        RegionPeer peer = find(key);
        if (peer == null) {
            return Read.NOT_SERVED;
        }
        ServingState.Published before = peer.publishedState();
        // The range is checked after the published state was read: a split between the two changes one of them.
        if (before.term() == 0 || !peer.contains(key)) {
            return Read.NOT_SERVED;
        }
        peer.raiseMaxTs(readTs);
        if (peer.latches.hides(key, readTs)) {
            return Read.NOT_SERVED;
        }
        Read read;
        try {
            RegionReadCache known = peer.readCache();
            read = known == null ? null : known.get(key, readTs);
            if (read == null) {
                read = readSnapshot(key, readTs);
            }
        } catch (StorageException e) {
            report(peer, before.rangeVersion(), e);
            return Read.NOT_SERVED;
        }
        if (!stillServes(peer, before, readTs)) {
            return Read.NOT_SERVED;
        }
        peer.load().readLocally();
        counters.timestampRead();
        return read;
    }

    /**
     * Looks up the rows of a prewrite or lock request on the thread of the caller. Otherwise the loop would wait for
     * the disk.
     */
    public void prefetch(RegionRequest request) {
        if (data.isInMemory()) {
            return;
        }
        if (request.getPrewrite().getMutationsCount() <= MAX_PREFETCHED) {
            request.getPrewrite().getMutationsList().forEach(mutation -> prefetch(mutation.getKey()));
        }
        if (request.getLockKeys().getKeysCount() <= MAX_PREFETCHED) {
            request.getLockKeys().getKeysList().forEach(this::prefetch);
        }
    }

    private void prefetch(ByteString wanted) {
        byte[] key = wanted.toByteArray();
        RegionPeer peer = find(key);
        RegionReadCache known = peer == null ? null : peer.readCache();
        if (known == null) {
            return;
        }
        try {
            known.prefetch(key);
        } catch (StorageException e) {
            // The loop reads the same row later, and handles the error.
        }
    }

    private Read readSnapshot(byte[] key, long readTs) {
        try (KvSnapshot snapshot = data.snapshot()) {
            return MvccReader.get(snapshot, key, readTs);
        }
    }

    @Override
    public Page scan(byte[] start, byte[] end, boolean reverse, int limit, int maxBytes, long readTs) {
        RegionPeer peer = reverse ? findBefore(end) : find(start);
        if (peer == null) {
            return Page.NOT_SERVED;
        }
        ServingState.Published before = peer.publishedState();
        Region region = peer.region();
        if (before.term() == 0 || !(reverse ? reaches(region, end) : peer.contains(start))) {
            return Page.NOT_SERVED;
        }
        byte[] regionStart = region.getStart().toByteArray();
        byte[] regionEnd = region.getEnd().toByteArray();
        byte[] from = Arrays.compareUnsigned(start, regionStart) < 0 ? regionStart : start;
        byte[] to = earlierEnd(end, regionEnd);
        peer.raiseMaxTs(readTs);
        if (peer.latches.firstHiding(from, to, readTs) != null) {
            return Page.NOT_SERVED;
        }
        Page page;
        try (KvSnapshot snapshot = data.snapshot()) {
            page = MvccReader.scan(snapshot, from, to, reverse, limit, maxBytes, readTs, new long[0], false);
        } catch (StorageException e) {
            report(peer, before.rangeVersion(), e);
            return Page.NOT_SERVED;
        }
        if (!stillServes(peer, before, readTs)) {
            return Page.NOT_SERVED;
        }
        peer.load().readLocally();
        counters.timestampRead();
        return withNextRegion(page, region, start, end, reverse);
    }

    /** Scans the part of a range that is in the Region, in one storage snapshot. See {@link #withNextRegion}. */
    static Page scanWithin(
            Region region,
            KvSnapshot snapshot,
            byte[] start,
            byte[] end,
            boolean reverse,
            int limit,
            int maxBytes,
            long readTs) {
        byte[] regionStart = region.getStart().toByteArray();
        byte[] from = Arrays.compareUnsigned(start, regionStart) < 0 ? regionStart : start;
        byte[] to = earlierEnd(end, region.getEnd().toByteArray());
        Page page = MvccReader.scan(snapshot, from, to, reverse, limit, maxBytes, readTs, new long[0], false);
        return withNextRegion(page, region, start, end, reverse);
    }

    /** The lower one of two range ends. An empty end means the end of the key space. */
    static byte[] earlierEnd(byte[] end, byte[] regionEnd) {
        return isCut(end, regionEnd) ? regionEnd : end;
    }

    private static boolean isCut(byte[] end, byte[] regionEnd) {
        return regionEnd.length > 0 && (end == null || end.length == 0 || Arrays.compareUnsigned(end, regionEnd) > 0);
    }

    /** Adds the key at which the scan continues, if the range extends into the next Region. */
    static Page withNextRegion(Page page, Region region, byte[] start, byte[] end, boolean reverse) {
        if (page.resumeKey() != null || page.locked() != null) {
            return page;
        }
        byte[] regionStart = region.getStart().toByteArray();
        byte[] regionEnd = region.getEnd().toByteArray();
        byte[] next;
        if (reverse) {
            next = Arrays.compareUnsigned(start, regionStart) < 0 ? regionStart : null;
        } else {
            next = isCut(end, regionEnd) ? regionEnd : null;
        }
        return next == null ? page : new Page(page.rows(), next, null);
    }

    /** Reports that rows of a peer cannot be read. Throws the exception again if no other replica can have them. */
    public void report(RegionPeer peer, long rangeVersion, StorageException e) {
        failed.read(peer, rangeVersion, e);
        if (e.kind() != StorageException.Kind.DAMAGED_ROWS || QuorumCheck.isOnlyVoter(peer.region(), peer.peerId())) {
            throw e;
        }
    }

    /** The peer whose Region contains the last keys before this end, or null. Any thread. */
    public RegionPeer findBefore(byte[] end) {
        Map.Entry<byte[], RegionPeer> entry =
                end == null || end.length == 0 ? byStart.lastEntry() : byStart.lowerEntry(end);
        if (entry == null) {
            return null;
        }
        return reaches(entry.getValue().region(), end) ? entry.getValue() : null;
    }

    /** Whether the Region contains the last keys before this end. An empty end means the end of the key space. */
    static boolean reaches(Region region, byte[] end) {
        byte[] regionEnd = region.getEnd().toByteArray();
        return end == null || end.length == 0
                ? regionEnd.length == 0
                : Arrays.compareUnsigned(end, region.getStart().toByteArray()) > 0
                        && (regionEnd.length == 0 || Arrays.compareUnsigned(end, regionEnd) <= 0);
    }

    /**
     * The last checks of a read: no version was deleted that it needs, the term and the range are unchanged, and the
     * lease is valid.
     */
    private boolean stillServes(RegionPeer peer, ServingState.Published before, long readTs) {
        if (!peer.safePoint.allowsRead(readTs)) {
            return false;
        }
        ServingState.Published now = peer.publishedState();
        return now.term() == before.term()
                && (now.rangeVersion() == before.rangeVersion() || peer.failPoint("range-unchecked-after-read"))
                && now.term() != 0
                // The lease must belong to this term: another term may have started in the meantime.
                && peer.holds(now);
    }
}
