package org.flotilladb.tools.simulation.check;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.Collection;
import java.util.TreeMap;
import java.util.TreeSet;
import org.flotilladb.proto.Fence;
import org.flotilladb.proto.MergedRegion;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEpoch;

/**
 * Checks the Region records of all nodes: records of the same epoch are equal, a removed peer does not return, and the
 * newest records of all Regions that were not merged into others cover the key space exactly once.
 */
public final class RegionRecords {
    private final TreeMap<Long, Region> newest = new TreeMap<>();
    private final TreeMap<Long, TreeMap<Long, Region>> byConfVersion = new TreeMap<>();
    private final TreeMap<Long, TreeSet<Long>> goneAt = new TreeMap<>();
    /** Regions that were merged into another one. */
    private final TreeSet<Long> merged = new TreeSet<>();

    /** Called when a node has applied this record. */
    void seen(Region region) {
        Region known = newest.get(region.getId());
        if (known == region) {
            return;
        }
        TreeMap<Long, Region> versions = byConfVersion.computeIfAbsent(region.getId(), id -> new TreeMap<>());
        Region same = versions.putIfAbsent(region.getEpoch().getConfVersion(), region);
        if (same == null) {
            checkRemovedPeers(region, versions);
        } else if (!same.getPeersList().equals(region.getPeersList())) {
            throw new SimulationFailure("Region " + region.getId() + " has two memberships of one conf_version: " + same
                    + " and " + region);
        }
        for (MergedRegion each : region.getMergedList()) {
            if (merged.add(each.getRegionId())) {
                checkSafePointOfMerge(newest.remove(each.getRegionId()), region);
            }
        }
        boolean newer = known == null
                || isNewer(region.getEpoch(), known.getEpoch())
                || (region.getEpoch().equals(known.getEpoch())
                        && (hasMore(region, known) || region.getMergedCount() < known.getMergedCount()));
        if (newer && !merged.contains(region.getId())) {
            newest.put(region.getId(), region);
        }
    }

    private static boolean isNewer(RegionEpoch one, RegionEpoch other) {
        return one.getRangeVersion() > other.getRangeVersion()
                || (one.getRangeVersion() == other.getRangeVersion() && one.getConfVersion() > other.getConfVersion());
    }

    /**
     * Whether the first of two records with the same epoch has a later safe point, or a fence or a mark of its start that the
     * second one does not have.
     */
    private static boolean hasMore(Region one, Region other) {
        return one.getSafePoint() > other.getSafePoint()
                || one.getClosedSafePoint() > other.getClosedSafePoint()
                || (one.getKeepsStart() && !other.getKeepsStart())
                || one.getFencesList().stream().anyMatch(fence -> !hasHadFence(other, fence));
    }

    static boolean hasHadFence(Region region, Fence fence) {
        return fence.getTimestamp() <= Math.max(region.getSafePoint(), region.getFencedBefore())
                || region.getFencesList().stream()
                        .anyMatch(each -> each.getPrefix().equals(fence.getPrefix())
                                && each.getTimestamp() >= fence.getTimestamp());
    }

    /** The merged Region must keep the source's safe point, because versions below it may have been removed. */
    private static void checkSafePointOfMerge(Region source, Region target) {
        if (source != null
                && (source.getSafePoint() > target.getSafePoint()
                        || source.getClosedSafePoint() > target.getClosedSafePoint())) {
            throw new SimulationFailure("Region " + target.getId() + " was merged with Region " + source.getId()
                    + " but did not keep its safe point: " + source + " and " + target);
        }
    }

    private void checkRemovedPeers(Region region, TreeMap<Long, Region> versions) {
        Region before = versions.get(region.getEpoch().getConfVersion() - 1);
        if (before == null) {
            return;
        }
        TreeSet<Long> gone = goneAt.computeIfAbsent(region.getId(), id -> new TreeSet<>());
        TreeSet<Long> now = new TreeSet<>();
        for (Peer peer : region.getPeersList()) {
            now.add(peer.getId());
            if (gone.contains(peer.getId())) {
                throw new SimulationFailure(
                        "peer " + peer.getId() + " was removed from Region " + region.getId() + " and has returned");
            }
        }
        for (Peer peer : before.getPeersList()) {
            if (!now.contains(peer.getId())) {
                gone.add(peer.getId());
            }
        }
    }

    /** Whether the peer was a member of the Region and was removed. */
    boolean isGone(long regionId, long peerId) {
        return goneAt.getOrDefault(regionId, new TreeSet<>()).contains(peerId);
    }

    /** Whether the Region was merged into another one. */
    public boolean isMerged(long regionId) {
        return merged.contains(regionId);
    }

    public Collection<Region> newest() {
        return newest.values();
    }

    public Region newest(long regionId) {
        return newest.get(regionId);
    }

    /** Checks that there are no gaps and no overlaps. */
    void check() {
        TreeMap<byte[], Region> byStart = new TreeMap<>(Arrays::compareUnsigned);
        for (Region region : newest.values()) {
            Region twin = byStart.put(region.getStart().toByteArray(), region);
            if (twin != null) {
                throw new SimulationFailure(
                        "Regions " + twin.getId() + " and " + region.getId() + " begin at the same key");
            }
        }
        ByteString reached = ByteString.EMPTY;
        for (Region region : byStart.values()) {
            if (reached == null || !reached.equals(region.getStart())) {
                throw new SimulationFailure(
                        "there is a gap or an overlap in the key space before Region " + region.getId());
            }
            reached = region.getEnd().isEmpty() ? null : region.getEnd();
        }
        if (!byStart.isEmpty() && reached != null) {
            throw new SimulationFailure("the last Region ends before the key space does");
        }
    }
}
