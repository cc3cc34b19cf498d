package org.flotilladb.tools.simulation;

import java.util.List;
import java.util.function.Predicate;
import org.flotilladb.proto.RegionPeers;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.store.common.PeerView;

/** A peer on a node that is up. */
record SimReplica(SimServer server, PeerView peer) {
    /** The first such peer in the order of the nodes, or null. */
    static SimReplica first(SimWorld world, Predicate<PeerView> wanted) {
        for (SimServer server : world.servers()) {
            for (PeerView peer : server.up() ? server.peers() : List.<PeerView>of()) {
                if (wanted.test(peer)) {
                    return new SimReplica(server, peer);
                }
            }
        }
        return null;
    }

    /** Null if no leader serves the Region. */
    static SimReplica leader(SimWorld world, long regionId) {
        return first(world, peer -> peer.groupId() == regionId && peer.serves());
    }

    /** Begins a request to this peer, for the epoch that it knows. */
    RegionRequest.Builder request() {
        return RegionPeers.request(peer.region(), peer.peerId());
    }
}
