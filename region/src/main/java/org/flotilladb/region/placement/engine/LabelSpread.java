package org.flotilladb.region.placement.engine;

import java.util.List;
import org.flotilladb.proto.Peer;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.RegionView;
import org.flotilladb.region.placement.engine.view.StoreView;

/**
 * Measures how well the peers of a Region are spread over failure domains, by the Store labels {@code zone} and {@code
 * host}.
 */
final class LabelSpread {
    /** The penalty for a shared zone. It exceeds any number of shared hosts. */
    private static final int ZONE = 1000;

    private LabelSpread() {}

    /**
     * The penalty for a peer on this Store next to the Region's other peers, without {@code except}. 0 means that no
     * label is shared.
     *
     * @param except a peer to ignore, or null
     */
    static int shared(ClusterView cluster, RegionView region, StoreView store, Peer except) {
        int shared = 0;
        for (Peer peer : region.peers()) {
            StoreView other = cluster.store(peer.getStoreId());
            if (other != null
                    && other != store
                    && !cluster.isReadReplica(peer)
                    && (except == null || peer.getId() != except.getId())) {
                shared += shared(store, other);
            }
        }
        return shared;
    }

    /**
     * The voter of a group whose vote can move to the Store, so that the group survives the same failures; or null. A follower is
     * preferred. The only voter stays, because users rely on its place.
     */
    static Peer replaceable(ClusterView cluster, List<Peer> voters, long leaderStoreId, StoreView store) {
        Peer found = null;
        for (Peer voter : voters) {
            StoreView from = cluster.store(voter.getStoreId());
            int moreShared = voters.stream()
                    .map(other -> cluster.store(other.getStoreId()))
                    .filter(other -> other != from)
                    .mapToInt(other -> shared(store, other) - shared(from, other))
                    .sum();
            boolean isAsSafe = moreShared <= 0 && !from.isWitness() && (from.isEphemeral() || !store.isEphemeral());
            if (isAsSafe && (found == null || found.getStoreId() == leaderStoreId)) {
                found = voter;
            }
        }
        return voters.size() > 1 && cluster.acceptsPeers(store) ? found : null;
    }

    private static int shared(StoreView a, StoreView b) {
        String zone = a.label("zone");
        if (!zone.equals(b.label("zone"))) {
            return 0;
        }
        String host = a.label("host");
        return (zone.isEmpty() ? 0 : ZONE) + (!host.isEmpty() && host.equals(b.label("host")) ? 1 : 0);
    }
}
