package org.flotilladb.region.placement;

import java.util.TreeMap;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.PlacementEntry;
import org.flotilladb.proto.StoreRecord;
import org.flotilladb.proto.StoreState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the version of the cluster, see {@link ClusterVersion}, and rejects Stores that do not know it. Only the
 * leader of the Placement Driver uses it, in the loop.
 *
 * <p>A Store that is gone or removed does not count, any other one does, also while it is down: it may return with the old
 * release. The members of the Placement Driver are on such Stores, so all of them understand the entry that raises the version.
 */
final class ClusterVersionUpgrade {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterVersionUpgrade.class);

    private final PlacementState state;
    private final PlacementLog log;
    /** The highest version that each Store has reported to this leader. */
    private final TreeMap<Long, Integer> reported = new TreeMap<>();

    /** The version that was last proposed in this term; 0 when none is. */
    private int proposed;

    private String lastObstacle = "";

    ClusterVersionUpgrade(PlacementState state, PlacementLog log) {
        this.state = state;
        this.log = log;
    }

    /** Starts a term of this leader. */
    void begin() {
        reported.clear();
        proposed = 0;
    }

    void report(long storeId, int highestVersion) {
        reported.put(storeId, highestVersion);
    }

    /** Returns the error if a Store is too old for the cluster version, or null. */
    String rejects(int highestVersion) {
        int version = Math.max(ClusterVersion.OLDEST, Math.max(state.clusterVersion(), proposed));
        return highestVersion >= version
                ? null
                : "this node runs an older release of Flotilla, which knows cluster version " + highestVersion
                        + ", but the cluster has version " + version
                        + ": start the node with the release that the other nodes run";
    }

    /** Proposes the highest version that all Stores know. Must not be called while a Store joins. */
    void look() {
        int common = Integer.MAX_VALUE;
        for (StoreRecord store : state.stores().records()) {
            if (store.getState() == StoreState.STORE_GONE || store.getState() == StoreState.STORE_REMOVED) {
                continue;
            }
            Integer highest = reported.get(store.getId());
            if (highest == null || highest <= state.clusterVersion()) {
                obstacle(store, highest);
                return;
            }
            common = Math.min(common, highest);
        }
        if (common == Integer.MAX_VALUE || common <= proposed) {
            return;
        }
        int version = common;
        proposed = version;
        log.propose(
                PlacementEntry.newBuilder().setClusterVersion(version).build(),
                () -> LOG.info("The cluster version is raised to {}", version),
                error -> proposed = 0);
    }

    /** Logs once which Store keeps the version low, if others know a higher one. */
    private void obstacle(StoreRecord store, Integer highest) {
        boolean others = reported.values().stream().anyMatch(each -> each > state.clusterVersion());
        String now = others ? Long.toHexString(store.getId()) + (highest == null ? " silent" : " old") : "";
        if (!now.equals(lastObstacle) && others) {
            LOG.info(
                    "The cluster version stays at {}: Store {} at {} {}",
                    state.clusterVersion(),
                    Long.toHexString(store.getId()),
                    store.getAddress(),
                    highest == null ? "has not reported yet" : "runs an older release");
        }
        lastObstacle = now;
    }
}
