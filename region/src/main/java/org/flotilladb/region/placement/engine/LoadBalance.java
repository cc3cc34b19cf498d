package org.flotilladb.region.placement.engine;

import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import org.flotilladb.region.placement.engine.PlacementOperator.Kind;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.RegionView;
import org.flotilladb.region.placement.engine.view.StoreView;

/**
 * Transfers the leaders of busy Regions from saturated Stores to idle ones. A single Region that is too busy must be split
 * first, at the keys that its leader proposes.
 */
public final class LoadBalance {
    /** The rates of a new leader start at zero, and need this time to show the load of its Region. */
    private static final long MEASURED_NS = 15_000_000_000L;

    private record Transfer(long toStoreId, long load, long atNs) {}

    private final ClusterView cluster;
    private final OperatorController operators;
    /** By Region. */
    private final TreeMap<Long, Transfer> unmeasured = new TreeMap<>();

    public LoadBalance(ClusterView cluster, OperatorController operators) {
        this.cluster = cluster;
        this.operators = operators;
    }

    /** Starts transfers, up to the limit. */
    public void balance() {
        unmeasured.values().removeIf(transfer -> cluster.nowNs() - transfer.atNs > MEASURED_NS);
        cluster.stores().stream().filter(cluster::isOverloaded).forEach(this::relieve);
    }

    private void relieve(StoreView from) {
        TreeMap<Long, Long> loads = expectedLoads();
        List<RegionView> busiestFirst = cluster.regions().ledBy(from.id()).stream()
                .map(cluster.regions()::get)
                .filter(region -> region.load() > 0 && !region.joint())
                .sorted(Comparator.comparingLong(RegionView::load).reversed())
                .toList();
        for (RegionView region : busiestFirst) {
            if (operators.count(Kind.BALANCE_LOAD) >= cluster.policy().leaderMoves()) {
                return;
            }
            StoreView to = region.voters().stream()
                    .filter(peer -> cluster.isLive(region, peer))
                    .map(peer -> cluster.store(peer.getStoreId()))
                    .filter(store -> store.isIdle() && cluster.attractsLeaders(store))
                    .min(Comparator.comparingLong(store -> loads.get(store.id())))
                    .orElse(from);
            // The target must stay clearly below the present load of the source. Otherwise only the overload would
            // move.
            if (3 * region.load() <= 2 * (loads.get(from.id()) - loads.get(to.id()))
                    && operators.freeForTransfer(region.id())) {
                operators.start(
                        region,
                        Kind.BALANCE_LOAD,
                        from.name() + " is saturated, and " + to.name() + " is idle",
                        List.of(new OperatorStep.TransferLeader(to.id())));
                unmeasured.put(region.id(), new Transfer(to.id(), region.load(), cluster.nowNs()));
                loads.merge(from.id(), -region.load(), Long::sum);
                loads.merge(to.id(), region.load(), Long::sum);
            }
        }
    }

    /** The reads and writes per second of each Store after the recent transfers. */
    private TreeMap<Long, Long> expectedLoads() {
        TreeMap<Long, Long> loads = new TreeMap<>();
        cluster.byId()
                .keySet()
                .forEach(id -> loads.put(
                        id, cluster.regions().reads(id) + cluster.regions().writes(id)));
        unmeasured.forEach((regionId, transfer) -> {
            RegionView region = cluster.regions().get(regionId);
            if (region != null) {
                loads.merge(region.leaderStoreId(), -region.load(), Long::sum);
                loads.merge(transfer.toStoreId, transfer.load, Long::sum);
            }
        });
        return loads;
    }
}
