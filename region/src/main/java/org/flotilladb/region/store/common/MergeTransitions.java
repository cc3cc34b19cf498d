package org.flotilladb.region.store.common;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.flotilladb.proto.MergeState;
import org.flotilladb.proto.MergedRegion;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEpoch;
import org.flotilladb.proto.RegionPeers;

/**
 * The rules of a merge, as functions of the two Regions' records: whether it is possible, what has become of it, and
 * how it changes the records. A merge joins the source to the target; both are adjacent.
 */
public final class MergeTransitions {
    /** The state of a prepared merge, according to a record of the target. */
    public enum Verdict {
        /** The target has not changed since the preparation: the merge may still be committed. */
        PENDING,
        /** The target has changed in another way: the merge can no longer be committed. */
        REFUSED,
        /** The merge is committed. */
        MERGED
    }

    private MergeTransitions() {}

    // ---- state of a merge ------------------------------------------------------------------------------------------

    /** Why these two Regions cannot be merged now, or null. */
    public static String refusal(Region source, Region target) {
        if (source.getId() == target.getId() || !areAdjacent(source, target)) {
            return "Regions " + source.getId() + " and " + target.getId() + " are not adjacent";
        }
        for (Region each : List.of(source, target)) {
            if (each.hasMerging()) {
                return "Region " + each.getId() + " is being merged into Region "
                        + each.getMerging().getTarget().getId();
            }
            for (Peer peer : each.getPeersList()) {
                if (peer.getRole() != PeerRole.VOTER && peer.getRole() != PeerRole.LEARNER) {
                    return "the membership of Region " + each.getId() + " is being changed";
                }
            }
        }
        for (Peer peer : source.getPeersList()) {
            if (RegionPeers.onStore(target, peer.getStoreId()) == null) {
                return "Regions " + source.getId() + " and " + target.getId() + " are not on the same Stores";
            }
        }
        return source.getPeersCount() == target.getPeersCount()
                ? null
                : "Regions " + source.getId() + " and " + target.getId() + " are not on the same Stores";
    }

    private static boolean areAdjacent(Region one, Region other) {
        return endsAtStartOf(one, other) || endsAtStartOf(other, one);
    }

    private static boolean endsAtStartOf(Region left, Region right) {
        return !left.getEnd().isEmpty() && left.getEnd().equals(right.getStart());
    }

    /** Whether the target's record lists the source as merged into it. Peers of the source may still exist. */
    public static boolean names(Region target, long sourceId) {
        return target.getMergedList().stream().anyMatch(each -> each.getRegionId() == sourceId);
    }

    /**
     * The state of a prepared merge.
     *
     * @param source the prepared source, as a remaining peer of it knows it. A target that has merged it therefore
     *     still lists it
     * @param target any applied record of the target, of any replica and time
     */
    public static Verdict verdict(Region source, Region target) {
        RegionEpoch noted = source.getMerging().getTarget().getEpoch();
        RegionEpoch now = target.getEpoch();
        if (now.getConfVersion() <= noted.getConfVersion() && now.getRangeVersion() <= noted.getRangeVersion()) {
            return Verdict.PENDING;
        }
        return names(target, source.getId()) ? Verdict.MERGED : Verdict.REFUSED;
    }

    // ---- changes of the records ------------------------------------------------------------------------------------

    /** The target's record as the source's leader stores it in the preparation. */
    public static Region noted(Region target) {
        return target.toBuilder().clearMerged().build();
    }

    /** The source after the preparation was applied at that log index. */
    public static Region prepared(Region source, MergeState state, long index) {
        return source.toBuilder()
                .setEpoch(RegionEpoch.newBuilder()
                        .setConfVersion(source.getEpoch().getConfVersion() + 1)
                        .setRangeVersion(source.getEpoch().getRangeVersion() + 1))
                .setMerging(state.toBuilder().setPrepareIndex(index))
                .build();
    }

    /** The source after a rollback. */
    public static Region rolledBack(Region source) {
        return raised(source).clearMerging().build();
    }

    /** The target after it has refused a merge. */
    public static Region refused(Region target) {
        return raised(target).build();
    }

    private static Region.Builder raised(Region region) {
        return region.toBuilder()
                .setEpoch(region.getEpoch().toBuilder()
                        .setRangeVersion(region.getEpoch().getRangeVersion() + 1));
    }

    /** The target after the merge. */
    public static Region merged(Region target, Region source) {
        long version = 1
                + Math.max(
                        target.getEpoch().getRangeVersion(), source.getEpoch().getRangeVersion());
        Region.Builder both =
                target.toBuilder().setEpoch(target.getEpoch().toBuilder().setRangeVersion(version));
        if (endsAtStartOf(source, target)) {
            both.setStart(source.getStart()).setKeepsStart(source.getKeepsStart());
        } else {
            both.setEnd(source.getEnd());
        }
        List<MergedRegion> named = new ArrayList<>(target.getMergedList());
        named.addAll(source.getMergedList());
        named.sort((a, b) -> a.getRangeVersion() != b.getRangeVersion()
                ? Long.compare(a.getRangeVersion(), b.getRangeVersion())
                : Long.compare(a.getRegionId(), b.getRegionId()));
        named.add(MergedRegion.newBuilder()
                .setRegionId(source.getId())
                .setRangeVersion(version)
                .build());
        return both.clearMerged().addAllMerged(named).build();
    }

    /** The target without the merged Regions up to that range version, of which no peer exists any more. */
    public static Region forgotten(Region target, long upToVersion) {
        return naming(target, each -> each.getRangeVersion() > upToVersion);
    }

    /** A copy of the record that lists only some of the merged Regions. */
    public static Region naming(Region target, Predicate<MergedRegion> which) {
        return target.toBuilder()
                .clearMerged()
                .addAllMerged(target.getMergedList().stream().filter(which).toList())
                .build();
    }
}
