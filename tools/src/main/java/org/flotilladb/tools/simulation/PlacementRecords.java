package org.flotilladb.tools.simulation;

import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionPeers;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.region.store.Store;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.tools.simulation.check.SimulationFailure;

/**
 * Checks the members of the Placement Driver on all nodes: records of the same version are equal, and a removed peer
 * does not return with the same ID.
 */
final class PlacementRecords {
    private final TreeMap<Long, Region> byVersion = new TreeMap<>();
    /** For each node, the last peer that knew its group, and the removed peers. */
    private final TreeMap<Integer, Long> present = new TreeMap<>();

    private final TreeMap<Integer, TreeSet<Long>> gone = new TreeMap<>();

    /** Checks a node after one of its tasks. */
    void look(int node, Store store, List<PeerView> peers) {
        if (store.storeId() == 0) {
            return;
        }
        PeerView peer = peer(peers);
        Long before = present.get(node);
        if (before != null && (peer == null || peer.peerId() != before)) {
            gone.computeIfAbsent(node, n -> new TreeSet<>()).add(before);
            present.remove(node);
        }
        if (peer == null) {
            return;
        }
        if (gone.getOrDefault(node, new TreeSet<>()).contains(peer.peerId())) {
            throw new SimulationFailure("node " + node + ": peer " + peer.peerId()
                    + " of the Placement Driver was removed and has returned");
        }
        Region record = store.placementMembers();
        if (record.getPeersCount() > 0) {
            present.put(node, peer.peerId());
            Region known = byVersion.putIfAbsent(record.getEpoch().getConfVersion(), record);
            if (known != null && !known.equals(record)) {
                throw new SimulationFailure(
                        "node " + node + " has other members of the Placement Driver than were recorded" + " before: "
                                + record + ", " + known);
            }
        }
    }

    private static PeerView peer(List<PeerView> peers) {
        for (PeerView peer : peers) {
            if (peer.groupId() == PlacementGroup.GROUP_ID) {
                return peer;
            }
        }
        return null;
    }

    /** Whether the members of the newest record exist and know this record, and there are no other peers. */
    boolean isCaughtUp(List<SimServer> servers) {
        if (byVersion.isEmpty()) {
            return true;
        }
        Region newest = byVersion.lastEntry().getValue();
        int found = 0;
        for (SimServer server : servers) {
            if (peer(server.store().peers()) != null) {
                Peer member = RegionPeers.onStore(newest, server.storeId());
                boolean settled = member != null
                        && member.getRole().getNumber() <= PeerRole.LEARNER_VALUE
                        && server.store().placementMembers().equals(newest);
                if (!settled) {
                    return false;
                }
                found++;
            }
        }
        return found == newest.getPeersCount();
    }
}
