package org.flotilladb.region.store.replica;

import org.flotilladb.proto.Region;
import org.flotilladb.region.store.maintenance.SafePointPropagator;

/**
 * The steps of one Region that this Store leads towards the safe point, maintained by {@link SafePointPropagator}. Used by
 * the loop only.
 */
public final class SafePointProgress {
    private boolean busy;
    private long lookAgainNs;
    private long resolvedAt;
    private long resolvedRange;

    /** Whether a step is running for this Region, or its next step is not due yet. */
    public boolean rests(long nowNs) {
        return busy || nowNs < lookAgainNs;
    }

    public void begins() {
        busy = true;
    }

    /** @param againNs the earliest time of the next step */
    public void ended(long againNs) {
        busy = false;
        lookAgainNs = againNs;
    }

    /** Whether the Region, with its present range, has no lock at or below the safe point. */
    public boolean isResolved(Region region, long safePoint) {
        return resolvedAt == safePoint && resolvedRange == region.getEpoch().getRangeVersion();
    }

    public void resolved(Region region, long safePoint) {
        resolvedAt = safePoint;
        resolvedRange = region.getEpoch().getRangeVersion();
    }
}
