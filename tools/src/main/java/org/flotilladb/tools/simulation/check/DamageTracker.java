package org.flotilladb.tools.simulation.check;

import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.flotilladb.proto.Region;
import org.flotilladb.region.group.GroupMembership;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.region.store.mvcc.MvccKeys;

/**
 * Tracks damaged replicas. It checks that a Store stops using a replica after it has read a damaged row, and that it
 * quarantines no intact replica.
 */
public final class DamageTracker {
    /** Several reads may find the same row before the Store has handled the first error. */
    private static final int MAX_READS = 10;

    private final TreeMap<Integer, TreeMap<Long, Integer>> metByNode = new TreeMap<>();
    private final TreeMap<Integer, TreeSet<Long>> corruptedByNode = new TreeMap<>();

    private boolean isCommon;

    /** While all replicas have the same fault, their Region needs some of the damaged ones. */
    public void isCommon(boolean common) {
        isCommon = common;
    }

    public boolean isCommon() {
        return isCommon;
    }

    /** A node that starts again tries its replicas again. */
    public void restarted(int node) {
        metByNode.getOrDefault(node, new TreeMap<>()).replaceAll((_, _) -> 0);
    }

    /** Called when a node has read a damaged row. */
    public void met(int node, List<PeerView> peers, byte[] row) {
        for (PeerView peer : peers) {
            if (peer.region() != null && contains(peer.region(), row)) {
                int times =
                        metByNode.computeIfAbsent(node, n -> new TreeMap<>()).merge(peer.groupId(), 1, Integer::sum);
                if (times > MAX_READS && !isCommon && canBeSpared(peer.region())) {
                    throw new SimulationFailure("node " + node + " still uses its replica of Region " + peer.groupId()
                            + " after it has read a damaged row " + times + " times");
                }
            }
        }
    }

    /** With two voters, the Region needs both. */
    private static boolean canBeSpared(Region region) {
        return GroupMembership.confState(region).voters().size() > 2;
    }

    static boolean contains(Region region, byte[] row) {
        byte[] upper = MvccKeys.upperBound(region.getEnd().toByteArray());
        return Arrays.compareUnsigned(MvccKeys.lowerBound(region.getStart().toByteArray()), row) <= 0
                && (upper == null || Arrays.compareUnsigned(row, upper) < 0);
    }

    /** Called when a test has changed the data of a replica without a checksum error. */
    public void corrupted(int node, long regionId) {
        corruptedByNode.computeIfAbsent(node, n -> new TreeSet<>()).add(regionId);
    }

    /**
     * Checks the quarantined replicas of a node.
     *
     * @param peers the node's other peers; a quarantined leader is among them until it has handed over
     */
    public void look(int node, List<Region> quarantined, List<PeerView> peers) {
        for (Region region : quarantined) {
            Stream<Region> merging =
                    peers.stream().map(PeerView::region).filter(other -> other != null && other.hasMerging());
            if (Stream.concat(quarantined.stream(), merging)
                    .anyMatch(other -> areAdjacent(other, region) && isDamaged(node, other))) {
                corrupted(node, region.getId());
            }
            if (!isDamaged(node, region)) {
                throw new SimulationFailure("node " + node + " has quarantined its replica of Region " + region.getId()
                        + ", which is intact");
            }
        }
    }

    private boolean isDamaged(int node, Region region) {
        return metByNode.getOrDefault(node, new TreeMap<>()).containsKey(region.getId())
                || corruptedByNode.getOrDefault(node, new TreeSet<>()).contains(region.getId());
    }

    /** Whether the Regions are adjacent. A merge may have been about to join the damaged one with the other. */
    private static boolean areAdjacent(Region other, Region region) {
        return (!region.getStart().isEmpty() && other.getEnd().equals(region.getStart()))
                || (!region.getEnd().isEmpty() && other.getStart().equals(region.getEnd()));
    }
}
