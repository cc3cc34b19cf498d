package org.flotilladb.region.placement;

import java.util.List;
import org.flotilladb.proto.ClusterApplicant;
import org.flotilladb.proto.ClusterInit;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PlacementEntry;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEpoch;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.RandomSource;

/**
 * Creates the first entry in the log of the Placement Driver: the IDs of a new cluster and of its Stores, and the first
 * Region.
 */
public final class ClusterBootstrap {
    private static final int REPLICAS = 3;

    private ClusterBootstrap() {}

    /**
     * @param nodeAddresses the sorted addresses of the initial members
     * @param version the highest cluster version that all of them are known to support
     */
    static PlacementEntry entry(List<String> nodeAddresses, int version, RandomSource random) {
        return PlacementEntry.newBuilder()
                .setInit(init(nodeAddresses, random))
                .setClusterVersion(version)
                .build();
    }

    /** The initial state of a cluster whose founders have found each other by discovery.
     *
     * @param version the highest one that all applicants know
     */
    public static ClusterInit of(List<ClusterApplicant> founders, int version, RandomSource random) {
        return init(founders.stream().map(ClusterApplicant::getAddress).toList(), random)
                .addAllFounders(founders)
                .setFirstVersion(version)
                .build();
    }

    /** Writes the state that the Placement Driver of such a cluster has before its first entry. */
    public static void install(ClusterInit init, KvReader stored, KvBatch batch) {
        new PlacementState(stored, List.of())
                .apply(
                        PlacementEntry.newBuilder()
                                .setInit(init)
                                .setClusterVersion(init.getFirstVersion())
                                .build(),
                        batch);
    }

    /** Replaces the initial state in the stored state of the Placement Driver, if this Store has a member of it. */
    public static void replace(ClusterInit init, KvReader stored, KvBatch batch) {
        if (PlacementGroup.initIn(stored) != null) {
            PlacementState.restoreInit(init, batch);
        }
    }

    private static ClusterInit.Builder init(List<String> nodeAddresses, RandomSource random) {
        ClusterInit.Builder cluster = ClusterInit.newBuilder().setClusterId(identity(random));
        Region.Builder first = Region.newBuilder()
                .setId(1)
                .setEpoch(RegionEpoch.newBuilder().setConfVersion(1).setRangeVersion(1));
        for (int i = 0; i < nodeAddresses.size(); i++) {
            long storeId = identity(random);
            cluster.addStoreIds(storeId).addNodeAddresses(nodeAddresses.get(i));
            if (i < REPLICAS) {
                first.addPeers(Peer.newBuilder().setId(i + 1).setStoreId(storeId));
            }
        }
        return cluster.setFirstRegion(first);
    }

    private static long identity(RandomSource random) {
        long id = random.nextLong();
        return id == 0 ? 1 : id;
    }
}
