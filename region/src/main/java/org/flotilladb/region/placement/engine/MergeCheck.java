package org.flotilladb.region.placement.engine;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.Region;
import org.flotilladb.region.placement.engine.PlacementOperator.Kind;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.RegionView;

/**
 * Merges two adjacent Regions that need not be apart, see {@link RegionSizes}. First it moves the peers of the Region that
 * ends to the Stores of the other one.
 */
public final class MergeCheck implements RegionCheck {
    /** The maximum number of concurrent merges. Each one blocks two Regions for a moment. */
    private static final int MAX_MERGES = 8;
    /** A Region with fewer reads and writes per second is idle. */
    private static final long IDLE_LOAD = 10;

    private final ClusterView cluster;
    private final OperatorController operators;
    private final PeerColocator gathering;
    private final RegionSizes sizes;

    public MergeCheck(ClusterView cluster, OperatorController operators, PeerColocator gathering, RegionSizes sizes) {
        this.cluster = cluster;
        this.operators = operators;
        this.gathering = gathering;
        this.sizes = sizes;
    }

    @Override
    public Plan check(RegionView region) {
        if (operators.count(Kind.MERGE) >= MAX_MERGES) {
            return null;
        }
        // Prefers the Region on the left, so that the Regions of a table are merged towards its start.
        for (boolean left : new boolean[] {true, false}) {
            RegionView target = cluster.regions().adjacent(region, left);
            if (target != null && !(left ? region : target).region().getKeepsStart() && fits(region, target)) {
                List<OperatorStep> steps = merge(gathering, region, target);
                return steps == null
                        ? null
                        : new Plan(
                                Kind.MERGE,
                                "it and " + target + " have a total of " + bytes(region, target) + " bytes",
                                steps);
            }
        }
        return null;
    }

    private boolean fits(RegionView region, RegionView target) {
        // The source serves nothing for a moment, so it is the one with less load.
        return isCandidate(region)
                && isCandidate(target)
                && (region.load() < IDLE_LOAD || region.load() <= target.load())
                && bytes(region, target) < sizes.mergeBelowBytes()
                && StepSafetyCheck.rejectsMerge(cluster, region, target) == null
                && gathering.rejects(region, target) == null
                && gathering.fits(region, target);
    }

    private boolean isCandidate(RegionView region) {
        return (hasJustGrown(region.region())
                        || cluster.nowNs() - region.rangeSinceNs()
                                >= cluster.policy().mergeAfterNs())
                && !region.report().getUnmeasured()
                && (region.load() < IDLE_LOAD || sizes.belongTogether())
                && operators.freeForBalance(region.id());
    }

    /** Whether the last change of the range was a merge. Many Regions would otherwise need many waits to become one. */
    private static boolean hasJustGrown(Region region) {
        return region.getMergedList().stream()
                .anyMatch(each -> each.getRangeVersion() == region.getEpoch().getRangeVersion());
    }

    private static long bytes(RegionView region, RegionView target) {
        return region.report().getSizeBytes() + target.report().getSizeBytes();
    }

    /** Whether the target records that the Region was merged into it. */
    public static boolean hasTaken(RegionView target, long regionId) {
        return target.region().getMergedList().stream().anyMatch(each -> each.getRegionId() == regionId);
    }

    /** The steps of a merge, or null if no IDs are available. */
    public static List<OperatorStep> merge(PeerColocator gathering, RegionView region, RegionView target) {
        List<OperatorStep> moves = gathering.steps(region, target);
        if (moves == null) {
            return null;
        }
        List<OperatorStep> steps = new ArrayList<>(moves);
        steps.add(new OperatorStep.Merge(target.id(), region.region().getEpoch().getRangeVersion()));
        return steps;
    }
}
