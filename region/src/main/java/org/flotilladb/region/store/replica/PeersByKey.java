package org.flotilladb.region.store.replica;

import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.ScanRequest;

/**
 * Finds the peer of a key, also one that serves no reads. The loop changes the index. Any thread reads it, and may find it
 * slightly outdated: {@link ReadStates} decides what may be read.
 */
public final class PeersByKey {
    private final ConcurrentSkipListMap<byte[], RegionPeer> byStart =
            new ConcurrentSkipListMap<>(Arrays::compareUnsigned);

    public void add(RegionPeer peer) {
        byStart.put(peer.region().getStart().toByteArray(), peer);
    }

    public void remove(RegionPeer peer) {
        byStart.remove(peer.region().getStart().toByteArray(), peer);
    }

    /** Adapts to a new start key of a Region. */
    public void moved(byte[] start, RegionPeer peer) {
        byStart.remove(start, peer);
        add(peer);
    }

    /** The peer whose Region contains the key, or null. */
    public RegionPeer find(byte[] key) {
        Map.Entry<byte[], RegionPeer> entry = byStart.floorEntry(key);
        return entry != null && entry.getValue().contains(key) ? entry.getValue() : null;
    }

    /** The peers that a scan reaches after a Region, in its order. */
    public Stream<RegionPeer> after(Region region, ScanRequest scan) {
        byte[] start = region.getStart().toByteArray();
        byte[] scanStart = scan.getStart().toByteArray();
        byte[] scanEnd = scan.getEnd().toByteArray();
        return scan.getReverse()
                ? byStart.headMap(start, false).descendingMap().values().stream()
                        .takeWhile(peer -> Arrays.compareUnsigned(
                                        scanStart, peer.region().getEnd().toByteArray())
                                < 0)
                : byStart.tailMap(start, false).entrySet().stream()
                        .takeWhile(next -> scanEnd.length == 0 || Arrays.compareUnsigned(next.getKey(), scanEnd) < 0)
                        .map(Map.Entry::getValue);
    }

    /** The number of Regions on this Store, and the number that it leads. */
    public long[] regionsAndLeaders() {
        long leaders = 0;
        long regions = 0;
        for (RegionPeer peer : byStart.values()) {
            ReadState state = peer.reads().state();
            regions++;
            leaders += state != null && state.leads() ? 1 : 0;
        }
        return new long[] {regions, leaders};
    }
}
