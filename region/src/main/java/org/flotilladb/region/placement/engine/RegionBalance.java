package org.flotilladb.region.placement.engine;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;
import org.flotilladb.proto.Peer;
import org.flotilladb.region.placement.engine.PlacementOperator.Kind;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.RegionView;
import org.flotilladb.region.placement.engine.view.StoreView;

/**
 * Distributes peers evenly over the Stores. A Store whose disk is nearly full always gives peers away. If the source
 * also has more data than the target, larger Regions are moved first.
 */
public final class RegionBalance {
    /** Smaller differences, relative to the mean, are ignored. */
    private static final double TOLERANCE = 0.05;
    /**
     * The maximum number of Regions to examine for one move, and of moves to start in one pass. They limit the time in
     * the event loop.
     */
    private static final int MAX_LOOKED_AT = 256;

    private static final int MAX_BEGUN = 16;
    private static final int CANDIDATES = 16;

    private final ClusterView cluster;
    private final OperatorController operators;
    private final PeerMovePlanner moves;
    private final LeaderGathering gathering;
    private final RegionSizes sizes;
    /** The last Region of each Store that was examined. */
    private final TreeMap<Long, Long> cursors = new TreeMap<>();

    public RegionBalance(
            ClusterView cluster,
            OperatorController operators,
            PeerMovePlanner moves,
            LeaderGathering gathering,
            RegionSizes sizes) {
        this.sizes = sizes;
        this.cluster = cluster;
        this.operators = operators;
        this.moves = moves;
        this.gathering = gathering;
    }

    /** Starts moves, up to the limits of the Stores. */
    public void balance() {
        if (cluster.waitsForStores()) {
            return;
        }
        cursors.keySet().retainAll(cluster.byId().keySet());
        for (int begun = 0; begun < MAX_BEGUN && one(); begun++) {
            // The next iteration includes the effect of this move.
        }
    }

    private boolean one() {
        List<StoreView> sources = new ArrayList<>();
        for (StoreView store : cluster.stores()) {
            if (cluster.isConnected(store) && cluster.mayHavePeers(store) && !store.isWitness()) {
                sources.add(store);
            }
        }
        double sum = 0;
        for (StoreView store : sources) {
            sum += count(store);
        }
        double mean = sources.isEmpty() ? 0 : sum / sources.size();
        double threshold = TOLERANCE * mean;
        sources.sort(Comparator.comparing(cluster::isFull)
                .thenComparingInt(this::count)
                .reversed()
                .thenComparingLong(StoreView::id));
        List<StoreView> targets = new ArrayList<>(sources);
        targets.removeIf(store -> !cluster.acceptsPeers(store));
        boolean areSomeBusy = targets.removeIf(store -> !moves.mayReceive(store, false));
        targets.sort(Comparator.comparingInt(this::count).thenComparingLong(StoreView::id));
        for (StoreView source : sources) {
            for (StoreView target : targets) {
                // While the emptier Stores are busy, a fuller one would get peers only to pass them on.
                boolean waits = areSomeBusy && count(target) >= mean && !cluster.isFull(source);
                if (source == target || waits || !worth(source, target, threshold)) {
                    break;
                }
                if (move(source, target)) {
                    return true;
                }
            }
        }
        return false;
    }

    private int count(StoreView store) {
        return operators.outlook().regions(store.id());
    }

    /** Whether the source still has at least as many peers as the target after a move. */
    private boolean worth(StoreView source, StoreView target, double threshold) {
        int difference = count(source) - count(target);
        return cluster.isFull(source)
                || (difference >= (cluster.fails("balance-without-end") ? 1 : 2) && difference >= threshold);
    }

    private boolean move(StoreView source, StoreView target) {
        boolean large =
                cluster.regions().sizeBytes(source.id()) >= cluster.regions().sizeBytes(target.id());
        RegionView best = null;
        int found = 0;
        SortedSet<Long> all = cluster.regions().regionsOn(source.id());
        SortedSet<Long> after = all.tailSet(cursors.getOrDefault(source.id(), 0L) + 1);
        List<Long> order = new ArrayList<>(MAX_LOOKED_AT);
        after.stream().limit(MAX_LOOKED_AT).forEach(order::add);
        all.stream()
                .limit(Math.min(MAX_LOOKED_AT - order.size(), all.size() - order.size()))
                .forEach(order::add);
        for (long regionId : order) {
            cursors.put(source.id(), regionId);
            RegionView region = cluster.regions().get(regionId);
            if (!movable(region, source, target)) {
                continue;
            }
            if (best == null || better(region, best, source, large)) {
                best = region;
            }
            if (++found >= CANDIDATES) {
                break;
            }
        }
        if (best == null) {
            return false;
        }
        List<OperatorStep> steps = moves.replace(best, best.peerOn(source.id()), target);
        if (steps == null) {
            return false;
        }
        operators.start(
                best,
                Kind.BALANCE_REGIONS,
                source.name() + " has " + count(source) + ", " + target.name() + " " + count(target),
                steps);
        return true;
    }

    private boolean movable(RegionView region, StoreView source, StoreView target) {
        if (!operators.freeForBalance(region.id())
                || region.peerOn(target.id()) != null
                || gathering.keeps(region, source)
                || (sizes.awaitsSpreading(region) && !cluster.isFull(source))
                || !cluster.isSettled(region)
                || !moves.maySend(region, false)) {
            return false;
        }
        Peer leaving = region.peerOn(source.id());
        return !cluster.isReadReplica(leaving)
                && LabelSpread.shared(cluster, region, target, leaving)
                        <= LabelSpread.shared(cluster, region, source, leaving);
    }

    /**
     * Prefers Regions whose leader is on another Store, because a leader must be transferred first; then decides by
     * size.
     */
    private static boolean better(RegionView a, RegionView b, StoreView source, boolean large) {
        boolean leadsA = a.leaderStoreId() == source.id();
        boolean leadsB = b.leaderStoreId() == source.id();
        if (leadsA != leadsB) {
            return leadsB;
        }
        long sizeA = a.report().getSizeBytes();
        long sizeB = b.report().getSizeBytes();
        return large ? sizeA > sizeB : sizeA < sizeB;
    }
}
