package org.flotilladb.region.placement.engine;

import java.util.List;
import java.util.function.Predicate;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.PlacementPolicy;
import org.flotilladb.region.placement.engine.view.RegionView;
import org.flotilladb.region.placement.engine.view.StoreView;

/**
 * Chooses the size at which Regions are split, and the size up to which they are merged. A commit in one Region is the
 * cheapest, so Regions are small only while other Stores can take a part of the data or of the load.
 */
public final class RegionSizes {
    /**
     * A further Store counts after this multiple of the time after which a Store is unresponsive. By then an application has
     * its learners, and the Store that it replaces has announced its end.
     */
    private static final int PATIENCE = 3;

    private static final int OVERSIZE = 4;

    private final ClusterView cluster;
    private long lastWithoutRoomNs;
    private long lastNeededApartNs;

    public RegionSizes(ClusterView cluster) {
        this.cluster = cluster;
    }

    /** Called when this peer becomes the leader. */
    public void restart() {
        lastWithoutRoomNs = cluster.nowNs();
        lastNeededApartNs = cluster.nowNs();
    }

    /** Called about once a second. */
    public void look() {
        if (!hasFurtherRoom(cluster::isConnected)) {
            lastWithoutRoomNs = cluster.nowNs();
        }
        if (areNeededApart()) {
            lastNeededApartNs = cluster.nowNs();
        }
    }

    /** An unresponsive Store counts, or each of its restarts would begin merges. */
    private boolean areNeededApart() {
        return cluster.areLeadersSpread() || hasFurtherRoom(store -> true);
    }

    /** Whether there are more Stores than replicas, and one of them lacks a Region. */
    private boolean hasFurtherRoom(Predicate<StoreView> counts) {
        List<StoreView> stores = storesWithRows().stream().filter(counts).toList();
        return stores.size() > cluster.policy().replicas()
                && stores.stream()
                        .anyMatch(store -> cluster.regions().regionCount(store.id())
                                < cluster.regions().size());
    }

    private List<StoreView> storesWithRows() {
        return cluster.stores().stream()
                .filter(store -> cluster.mayHavePeers(store) && !store.isWitness())
                .toList();
    }

    /** The size at which the Stores split Regions now. */
    public long splitBytes() {
        boolean hasRoom = cluster.nowNs() - lastWithoutRoomNs
                > PATIENCE * cluster.policy().unresponsiveAfterNs();
        return splitBytes(cluster.policy().balance() && (hasRoom || cluster.areLeadersSpread()));
    }

    private long splitBytes(boolean spreads) {
        PlacementPolicy policy = cluster.policy();
        return spreads ? Math.min(policy.spreadRegionBytes(), policy.maxRegionBytes()) : policy.maxRegionBytes();
    }

    /** Whether the Region is far above the size at which its leader will split it once a further Store can take a part. */
    boolean awaitsSpreading(RegionView region) {
        StoreView leader = cluster.byId().get(region.leaderStoreId());
        long ownBytes = leader == null ? 0 : leader.last().getSplitBytes();
        return region.report().getSizeBytes() / OVERSIZE > (ownBytes == 0 ? splitBytes(true) : ownBytes);
    }

    /** Whether no split has spread anything for a while, so that also busy Regions are merged. */
    boolean belongTogether() {
        return !areNeededApart()
                && cluster.nowNs() - lastNeededApartNs >= cluster.policy().mergeAfterNs();
    }

    /** Two Regions are merged below this total. It is half of the size at which any Store might split them again. */
    long mergeBelowBytes() {
        long ofClusterBytes = splitBytes(!belongTogether());
        long lowestBytes = storesWithRows().stream()
                .mapToLong(store -> store.last().getSplitBytes())
                .map(ownBytes -> ownBytes == 0 ? ofClusterBytes : ownBytes)
                .min()
                .orElse(0);
        return Math.min(cluster.policy().mergeBelowBytes(), lowestBytes / 2);
    }
}
