package org.flotilladb.region.store.replica;

import org.flotilladb.proto.Peer;
import org.flotilladb.proto.Region;

/**
 * What a peer knows about the witnesses of its Region. A witness votes and keeps the log, but applies no rows.
 *
 * <p>A witness must be able to win an election: if the leader fails, the witness may be the only other peer with the last
 * committed entries. As the leader it serves nothing and offers no Raft snapshot. It sends its log to a peer with rows,
 * and transfers the leadership there. Used by the loop alone.
 */
public final class WitnessRules {
    /** The log that a Region with a witness keeps at least for a peer with rows that lags or is down. */
    static final long KEPT_LOG_BYTES = 64L << 20;

    private final ReplicaState replica;
    private final ClusterDirectory cluster;

    WitnessRules(ReplicaState replica, ClusterDirectory cluster) {
        this.replica = replica;
        this.cluster = cluster;
    }

    /** Whether this peer is a witness. */
    public boolean isHere() {
        return replica.isWitness();
    }

    boolean isInRegion() {
        return replica.region().getPeersList().stream().anyMatch(this::isWitness);
    }

    private boolean isWitness(Peer member) {
        return cluster.isWitness(member.getStoreId());
    }

    public boolean hasRows(long peerId) {
        return !cluster.isWitness(replica.liveness.storeOf(replica.region(), peerId));
    }

    /** The record of the Region without its witnesses. */
    public Region replicas() {
        Region.Builder replicas = replica.region().toBuilder().clearPeers();
        replica.region().getPeersList().stream()
                .filter(each -> !isWitness(each))
                .forEach(replicas::addPeers);
        return replicas.build();
    }

    void tick(long nowNs) {
        if (isHere() && replica.node().isLeader()) {
            // A hibernated leader would not notice that a peer with rows has returned.
            replica.wake();
            replica.group().transferToLongestLog(this::hasRows, () -> true, nowNs);
        }
    }
}
