package org.flotilladb.region.store.cluster;

import java.util.function.Consumer;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.Region;
import org.jspecify.annotations.Nullable;

/** The Placement Driver's peer on this Store, if there is one, as {@link PlacementConnection} uses it. */
public interface LocalPlacement {
    /** Passes a request to the peer. Without a peer, responds with the address of another node. */
    void handle(PlacementRequest request, Consumer<PlacementResponse> answer);

    /** The address of the leader: empty if it is this node, and null if it is unknown. */
    @Nullable
    String leader();

    /** The cluster version that the peer has applied. Any thread. */
    int clusterVersion();

    /** Removes the peer if newer members, which the entry at this index has decided, do not include it. */
    void learn(Region members, long index, long term);
}
