package org.flotilladb.region.store.recovery;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.KnownCluster;
import org.flotilladb.proto.Region;
import org.flotilladb.raft.HardState;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.LogStore.GroupState;
import org.flotilladb.region.runtime.LogStore.LogBatch;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.common.ClusterRecord;
import org.flotilladb.region.store.common.RegionData;

/**
 * Repairs Raft logs that end before an acknowledged entry, for a Store that has the only copy. The operator must accept
 * the loss.
 */
public final class LogLossRecovery {
    private LogLossRecovery() {}

    /**
     * Continues from the applied data: a log that ends before the applied index restarts after that index. Durable on
     * return. Called before the Store is opened.
     *
     * @throws StorageException REFUSED when the cluster has other Stores; nothing is changed
     */
    public static void accept(LogStore logs, KvReader data) {
        KnownCluster known = ClusterRecord.read(data);
        if (known != null && stores(known) > 1) {
            // Other replicas rely on this peer's votes and acknowledgements: without them committed entries could be
            // lost.
            throw new StorageException(
                    StorageException.Kind.REFUSED,
                    "Store " + Long.toHexString(known.getStoreId())
                            + " is not the only Store of its cluster. The loss of a log can be accepted only for a single Store."
                            + " Declare this Store gone on another node (./flotilla cluster HOST:PORT gone "
                            + Long.toHexString(known.getStoreId())
                            + "), then start this one with an empty directory and --join or --discover.");
        }
        List<Long> groups = new ArrayList<>(List.of(PlacementGroup.GROUP_ID));
        RegionData.regions(data).stream().map(Region::getId).forEach(groups::add);
        LogBatch batch = logs.batch();
        for (long group : groups) {
            long applied = RaftGroup.readApplied(data, group);
            GroupState state = logs.load(group);
            if (applied > (state == null ? 0 : state.lastIndex())) {
                long term = Math.max(1, state == null ? 0 : state.hardState().term());
                batch.beginAfter(group, applied, term);
                batch.setHardState(group, new HardState(term, 0, applied));
            }
        }
        logs.write(batch, true);
    }

    /** The list of current Stores, if known: initial members may have left the cluster since. */
    private static int stores(KnownCluster known) {
        return known.getStoresCount() > 0
                ? known.getStoresCount()
                : known.getInit().getStoreIdsCount();
    }
}
