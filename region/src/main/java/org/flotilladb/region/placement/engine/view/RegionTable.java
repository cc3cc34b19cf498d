package org.flotilladb.region.placement.engine.view;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionHeartbeat;
import org.flotilladb.proto.RegionRoute;

/**
 * All Regions as their leaders have reported them, indexed by key, ID and Store. The locations are hints for clients: a
 * Store validates the epoch in each request. Not thread-safe.
 */
public final class RegionTable {
    /** A limit far above the size of any cluster. Beyond it, new Regions are ignored. */
    static final int MAX_REGIONS = 1_000_000;

    private final TreeMap<byte[], RegionView> byStart = new TreeMap<>(Arrays::compareUnsigned);
    private final TreeMap<Long, RegionView> byId = new TreeMap<>();
    private final TreeMap<Long, Load> byStore = new TreeMap<>();
    /**
     * The number of Regions whose right neighbor in the table starts at their end key, and the number of Regions
     * without a known leader.
     */
    private int joined;

    private int leaderless;
    private long sizeBytes;

    /** The peers and the load of one Store. */
    private static final class Load {
        private final TreeSet<Long> regions = new TreeSet<>();
        private final TreeSet<Long> led = new TreeSet<>();
        private long sizeBytes;
        private long reads;
        private long writes;
    }

    /** Adds the heartbeat of a Region. Returns false if it is invalid or older than the known state. */
    public boolean report(RegionHeartbeat report, long nowNs) {
        if (!RegionView.plausible(report)) {
            return false;
        }
        Region region = report.getRegion();
        List<RegionView> replaced = overlapping(region);
        RegionView same = byId.get(region.getId());
        if (same != null && !replaced.contains(same)) {
            replaced.add(same);
        }
        for (RegionView known : replaced) {
            if (newer(known, report)) {
                return false;
            }
        }
        if (replaced.isEmpty() && byId.size() >= MAX_REGIONS) {
            return false;
        }
        replaced.forEach(this::remove);
        boolean sameRange = same != null
                && same.region().getStart().equals(region.getStart())
                && same.region().getEnd().equals(region.getEnd());
        add(new RegionView(report, nowNs, sameRange ? same.rangeSinceNs() : nowNs));
        return true;
    }

    private static boolean newer(RegionView known, RegionHeartbeat report) {
        long knownVersion = known.region().getEpoch().getRangeVersion();
        long version = report.getRegion().getEpoch().getRangeVersion();
        if (knownVersion != version || known.id() != report.getRegion().getId()) {
            return knownVersion > version;
        }
        return known.report().getTerm() > report.getTerm()
                || known.region().getEpoch().getConfVersion()
                        > report.getRegion().getEpoch().getConfVersion();
    }

    private void add(RegionView view) {
        byte[] start = view.region().getStart().toByteArray();
        joined -= isJoined(byStart.lowerEntry(start), byStart.higherEntry(start));
        byStart.put(start, view);
        joined += isJoined(byStart.lowerEntry(start), view) + isJoined(view, byStart.higherEntry(start));
        leaderless += view.leaderStoreId() == 0 ? 1 : 0;
        byId.put(view.id(), view);
        sizeBytes += view.report().getSizeBytes();
        for (Peer peer : view.peers()) {
            Load load = byStore.computeIfAbsent(peer.getStoreId(), id -> new Load());
            load.regions.add(view.id());
            load.sizeBytes += view.report().getSizeBytes();
        }
        if (view.leaderStoreId() != 0) {
            Load load = byStore.get(view.leaderStoreId());
            load.led.add(view.id());
            load.reads += view.report().getReadsPerSecond();
            load.writes += view.report().getWritesPerSecond();
        }
    }

    private void remove(RegionView view) {
        byte[] start = view.region().getStart().toByteArray();
        joined -= isJoined(byStart.lowerEntry(start), view) + isJoined(view, byStart.higherEntry(start));
        byStart.remove(start);
        joined += isJoined(byStart.lowerEntry(start), byStart.higherEntry(start));
        leaderless -= view.leaderStoreId() == 0 ? 1 : 0;
        byId.remove(view.id());
        sizeBytes -= view.report().getSizeBytes();
        if (view.leaderStoreId() != 0) {
            Load load = byStore.get(view.leaderStoreId());
            load.led.remove(view.id());
            load.reads -= view.report().getReadsPerSecond();
            load.writes -= view.report().getWritesPerSecond();
        }
        for (Peer peer : view.peers()) {
            Load load = byStore.get(peer.getStoreId());
            load.regions.remove(view.id());
            load.sizeBytes -= view.report().getSizeBytes();
            if (load.regions.isEmpty()) {
                byStore.remove(peer.getStoreId());
            }
        }
    }

    private static int isJoined(Map.Entry<byte[], RegionView> left, Map.Entry<byte[], RegionView> right) {
        return left == null || right == null ? 0 : isJoined(left.getValue(), right.getValue());
    }

    private static int isJoined(Map.Entry<byte[], RegionView> left, RegionView right) {
        return left == null ? 0 : isJoined(left.getValue(), right);
    }

    private static int isJoined(RegionView left, Map.Entry<byte[], RegionView> right) {
        return right == null ? 0 : isJoined(left, right.getValue());
    }

    /** 1 if the right Region starts at the end of the left one, otherwise 0. */
    private static int isJoined(RegionView left, RegionView right) {
        return left.region().getEnd().equals(right.region().getStart()) ? 1 : 0;
    }

    private List<RegionView> overlapping(Region region) {
        List<RegionView> result = new ArrayList<>();
        byte[] start = region.getStart().toByteArray();
        byte[] end = region.getEnd().toByteArray();
        Map.Entry<byte[], RegionView> entry = byStart.floorEntry(start);
        if (entry == null) {
            entry = byStart.ceilingEntry(start);
        }
        while (entry != null && (end.length == 0 || Arrays.compareUnsigned(entry.getKey(), end) < 0)) {
            ByteString itsEnd = entry.getValue().region().getEnd();
            if (itsEnd.isEmpty() || Arrays.compareUnsigned(itsEnd.toByteArray(), start) > 0) {
                result.add(entry.getValue());
            }
            entry = byStart.higherEntry(entry.getKey());
        }
        return result;
    }

    /** The Region with this ID, or null. */
    public RegionView get(long regionId) {
        return byId.get(regionId);
    }

    /** The Region that contains the key, or null. */
    public RegionView find(byte[] key) {
        Map.Entry<byte[], RegionView> entry = byStart.floorEntry(key);
        return entry != null && entry.getValue().contains(ByteString.copyFrom(key)) ? entry.getValue() : null;
    }

    /**
     * The locations of the Region that contains the key and of the Regions after it; empty if the first one is unknown.
     */
    public List<RegionRoute> locate(byte[] key, int limit) {
        List<RegionRoute> routes = new ArrayList<>();
        RegionView first = find(key);
        if (first == null) {
            return routes;
        }
        for (RegionView each :
                byStart.tailMap(first.region().getStart().toByteArray(), true).values()) {
            if (routes.size() >= limit) {
                break;
            }
            routes.add(route(each));
        }
        return routes;
    }

    /** Whether the Regions share a boundary. */
    public boolean areAdjacent(RegionView one, RegionView other) {
        return other == adjacent(one, true) || other == adjacent(one, false);
    }

    /** The adjacent Region on the left or right, or null if it is unknown. */
    public RegionView adjacent(RegionView view, boolean left) {
        Map.Entry<byte[], RegionView> entry =
                left ? byStart.lowerEntry(view.region().getStart().toByteArray()) : null;
        if (!left && !view.region().getEnd().isEmpty()) {
            entry = byStart.ceilingEntry(view.region().getEnd().toByteArray());
        }
        if (entry == null) {
            return null;
        }
        Region other = entry.getValue().region();
        boolean touches = left
                ? other.getEnd().equals(view.region().getStart())
                : other.getStart().equals(view.region().getEnd());
        return touches ? entry.getValue() : null;
    }

    /** The location of a Region. */
    public static RegionRoute route(RegionView view) {
        return RegionRoute.newBuilder()
                .setRegion(view.region())
                .setLeaderStoreId(view.leaderStoreId())
                .build();
    }

    /** The Regions in key order, starting with the one that contains the key or, if it is unknown, the next one. */
    public Collection<RegionView> from(byte[] key) {
        RegionView first = find(key);
        return byStart.tailMap(first == null ? key : first.region().getStart().toByteArray(), true)
                .values();
    }

    /** The Regions in the order of their IDs, from one ID on. */
    public Collection<RegionView> fromId(long regionId) {
        return byId.tailMap(regionId, true).values();
    }

    public int size() {
        return byId.size();
    }

    /** The size of all Regions, with one replica of each. */
    public long sizeBytes() {
        return sizeBytes;
    }

    /** Whether the table covers the whole key space and knows all leaders. */
    public boolean complete() {
        return leaderless == 0
                && !byStart.isEmpty()
                && joined == byStart.size() - 1
                && byStart.firstEntry().getValue().region().getStart().isEmpty()
                && byStart.lastEntry().getValue().region().getEnd().isEmpty();
    }

    // ---- by Store --------------------------------------------------------------------------------------------------

    /** IDs of the Regions with a peer on the Store, ascending. */
    public SortedSet<Long> regionsOn(long storeId) {
        Load load = byStore.get(storeId);
        return load == null ? Collections.emptySortedSet() : load.regions;
    }

    /** IDs of the Regions with their leader on the Store, ascending. */
    public SortedSet<Long> ledBy(long storeId) {
        Load load = byStore.get(storeId);
        return load == null ? Collections.emptySortedSet() : load.led;
    }

    public int regionCount(long storeId) {
        return regionsOn(storeId).size();
    }

    public int leaderCount(long storeId) {
        return ledBy(storeId).size();
    }

    public long sizeBytes(long storeId) {
        Load load = byStore.get(storeId);
        return load == null ? 0 : load.sizeBytes;
    }

    /** Reads per second of the Regions with their leader on the Store. */
    public long reads(long storeId) {
        Load load = byStore.get(storeId);
        return load == null ? 0 : load.reads;
    }

    /** Writes per second of the Regions with their leader on the Store. */
    public long writes(long storeId) {
        Load load = byStore.get(storeId);
        return load == null ? 0 : load.writes;
    }
}
