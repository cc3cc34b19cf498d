package org.flotilladb.proto;

/** Finds and addresses the peers of a Region. */
public final class RegionPeers {
    private RegionPeers() {}

    /** The peer on this Store, or null. */
    public static Peer onStore(Region region, long storeId) {
        for (Peer peer : region.getPeersList()) {
            if (peer.getStoreId() == storeId) {
                return peer;
            }
        }
        return null;
    }

    /** Begins a request that the peer serves only in this epoch of the Region. */
    public static RegionRequest.Builder request(Region region, long peerId) {
        return RegionRequest.newBuilder()
                .setContext(Context.newBuilder()
                        .setRegionId(region.getId())
                        .setEpoch(region.getEpoch())
                        .setPeerId(peerId));
    }
}
