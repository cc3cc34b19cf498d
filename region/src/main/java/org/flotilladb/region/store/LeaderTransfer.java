package org.flotilladb.region.store;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.store.replica.RegionPeer;

/**
 * Transfers the leadership of all groups to other Stores before this one stops, so that clients need not wait for
 * elections. Used by the loop only.
 */
final class LeaderTransfer {
    private LeaderTransfer() {}

    /**
     * Starts the transfers that are not running yet.
     *
     * @param placement the Placement Driver's group, or null if this node has no peer of it
     * @return the groups that this Store still leads and another Store could lead
     */
    static List<RaftGroup> begin(RaftGroup placement, Collection<RegionPeer> peers, long nowNs) {
        List<RaftGroup> left = new ArrayList<>();
        if (leads(placement) && placement.transferToLongestLog(id -> true, nowNs)) {
            left.add(placement);
        }
        for (RegionPeer peer : peers) {
            if (leads(peer.group()) && peer.group().transferToLongestLog(peer.witness()::hasRows, nowNs)) {
                left.add(peer.group());
            }
        }
        return left;
    }

    /** A Store that failed while it opened its peers has some without a Raft group. */
    private static boolean leads(RaftGroup group) {
        return group != null && group.node().isLeader();
    }
}
