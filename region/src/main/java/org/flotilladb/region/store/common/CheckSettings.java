package org.flotilladb.region.store.common;

/**
 * Settings of the consistency check, in which a Store compares the replicas of a Region.
 *
 * @param everyNs interval between two checks that a Store starts by itself; 0 disables them
 * @param sweepNs minimum interval between two checks of the same Region that a Store starts by itself
 * @param timeoutNs after which a check ends without the replicas that have not responded; a large Region gets more
 * @param stepBytes approximate size of the rows that are read in one step
 * @param pauseNs pause between two steps
 */
public record CheckSettings(long everyNs, long sweepNs, long timeoutNs, int stepBytes, long pauseNs) {
    /**
     * For production: one Region every five seconds, and each Region at most once an hour. A check reads up to about 50
     * MB a second.
     */
    public static final CheckSettings DEFAULT =
            new CheckSettings(5_000_000_000L, 3_600_000_000_000L, 60_000_000_000L, 1 << 20, 20_000_000L);

    /** Checks run only when a client requests them. */
    public static final CheckSettings ON_DEMAND =
            new CheckSettings(0, 0, DEFAULT.timeoutNs, DEFAULT.stepBytes, DEFAULT.pauseNs);
}
