package org.flotilladb.region.store.txn;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.flotilladb.proto.Fence;
import org.flotilladb.proto.Region;
import org.flotilladb.region.runtime.FailPoints;

/**
 * The schema fences of a Region. A fence rejects writes of transactions that were planned before the fence was raised.
 *
 * <p>The fences are part of the Region's record, so splits, merges and Raft snapshots transfer them. A leader applies a
 * fence from its proposal on: entries before the fence in the log are unaffected, and later proposals come after it.
 * Used by the loop alone.
 */
public final class PeerFences {
    /**
     * The safe point removes fences. This limit keeps the record below 2 MB while a transaction holds the safe point. With more fences,
     * the oldest ones are replaced by their highest timestamp, which then counts for every key.
     */
    static final int MAX_NAMED = 1 << 16;

    public static final String REJECTION = "a DDL statement has changed a table that the transaction writes";

    private final FailPoints failPoints;
    /** The fences that this leader has proposed. They may not be applied yet. */
    private final List<Fence> proposed = new ArrayList<>();

    private long renewedTs;

    PeerFences(FailPoints failPoints) {
        this.failPoints = failPoints;
    }

    /** Whether a fence was raised after one of these plans was made. */
    boolean rejects(Region region, List<Fence> plans) {
        for (int i = 0; i < plans.size(); i++) {
            Fence plan = plans.get(i);
            if (plan.getTimestamp() < region.getFencedBefore()
                    || isOlder(plan, region.getFencesList(), true)
                    || isOlder(plan, proposed, false)) {
                return !failPoints.hit("fence-unchecked");
            }
        }
        return false;
    }

    /** @param ascending whether the fences are sorted. A write then passes only those that were raised after its plan */
    private static boolean isOlder(Fence plan, List<Fence> fences, boolean ascending) {
        for (int i = fences.size() - 1; i >= 0; i--) {
            Fence fence = fences.get(i);
            if (ascending && fence.getTimestamp() <= plan.getTimestamp()) {
                return false;
            }
            if (plan.getTimestamp() < fence.getTimestamp() && plan.getPrefix().equals(fence.getPrefix())) {
                return true;
            }
        }
        return false;
    }

    /** Notes that plans up to this timestamp may stand for older ones. */
    void renews(long timestamp) {
        renewedTs = Math.max(renewedTs, timestamp);
    }

    long renewedTs() {
        return renewedTs;
    }

    /** Returns the fence for the log. It is above the plans that were renewed while the request was on its way. */
    Fence proposes(Region region, Fence requested) {
        Fence fence = requested.getTimestamp() > renewedTs || failPoints.hit("fence-below-renewal")
                ? requested
                : requested.toBuilder().setTimestamp(renewedTs + 1).build();
        proposed.removeIf(each -> isCovered(each, region));
        proposed.add(fence);
        return fence;
    }

    static boolean isCovered(Fence fence, Region region) {
        return fence.getTimestamp() <= region.getFencedBefore()
                || region.getFencesList().stream()
                        .anyMatch(each -> each.getPrefix().equals(fence.getPrefix())
                                && each.getTimestamp() >= fence.getTimestamp());
    }

    /** Forgets the proposed fences when this peer stops serving. The next leader uses the applied ones. */
    void reset() {
        proposed.clear();
    }

    // ---- the Region's record ---------------------------------------------------------------------------------------

    /** The record with one more fence. */
    public static Region raised(Region region, Fence fence) {
        return with(region, List.of(fence), 0);
    }

    /** The record without the fences that the safe point has made unnecessary. */
    public static Region trimmed(Region region) {
        return region.getFencesCount() == 0 ? region : with(region, List.of(), 0);
    }

    /** The record for the Placement Driver, which checks no writes. The fences may be many. */
    public static Region withoutFences(Region region) {
        return region.getFencesCount() == 0
                ? region
                : region.toBuilder().clearFences().build();
    }

    /** The Regions after a split, with the fences of the old one. */
    public static List<Region> afterSplit(Region old, List<Region> parts, FailPoints failPoints) {
        return failPoints.hit("fence-lost-by-split")
                ? parts
                : parts.stream()
                        .map(part -> with(part, old.getFencesList(), old.getFencedBefore()))
                        .toList();
    }

    /** The Region after a merge, with the fences of both Regions. */
    public static Region afterMerge(Region merged, Region source, FailPoints failPoints) {
        return failPoints.hit("fence-lost-by-merge")
                ? merged
                : with(merged, source.getFencesList(), source.getFencedBefore());
    }

    private static Region with(Region region, List<Fence> more, long before) {
        Map<ByteString, Fence> newest = new LinkedHashMap<>();
        for (List<Fence> fences : List.of(region.getFencesList(), more)) {
            for (Fence fence : fences) {
                newest.merge(fence.getPrefix(), fence, (a, b) -> a.getTimestamp() < b.getTimestamp() ? b : a);
            }
        }
        List<Fence> all = new ArrayList<>(newest.values());
        long fencedBefore = Math.max(region.getFencedBefore(), before);
        // A transaction that was planned before the safe point cannot start to write.
        long needless = Math.max(region.getSafePoint(), fencedBefore);
        all.removeIf(fence -> fence.getTimestamp() <= needless || !touches(fence.getPrefix(), region));
        all.sort(Comparator.comparingLong(Fence::getTimestamp)
                .thenComparing(Fence::getPrefix, ByteString.unsignedLexicographicalComparator()));
        int unnamed = Math.max(0, all.size() - MAX_NAMED);
        if (unnamed > 0) {
            fencedBefore = Math.max(fencedBefore, all.get(unnamed - 1).getTimestamp());
        }
        return region.toBuilder()
                .clearFences()
                .addAllFences(all.subList(unnamed, all.size()))
                .setFencedBefore(fencedBefore)
                .build();
    }

    /** Whether the Region may contain keys with that prefix. */
    private static boolean touches(ByteString prefix, Region region) {
        byte[] start = region.getStart().toByteArray();
        byte[] end = region.getEnd().toByteArray();
        byte[] first = prefix.toByteArray();
        int common = Math.min(first.length, start.length);
        return Arrays.compareUnsigned(first, 0, first.length, start, 0, common) >= 0
                && (end.length == 0 || Arrays.compareUnsigned(first, end) < 0);
    }
}
