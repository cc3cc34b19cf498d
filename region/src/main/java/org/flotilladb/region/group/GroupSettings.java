package org.flotilladb.region.group;

/**
 * The timing of Raft groups.
 *
 * @param tickNs the time between two ticks
 * @param electionTicks the minimum number of ticks without a leader before an election
 * @param heartbeatTicks the number of ticks between heartbeats
 * @param promiseNs the election timeout E of the vote promises; 0 disables leases
 * @param clockRateError the maximum relative error of a clock's rate
 * @param marginNs a safety margin that shortens each lease. It is also about the difference by which wall time may run
 *     ahead of monotonic time before a lease ends
 * @param rest when idle groups hibernate
 */
public record GroupSettings(
        long tickNs,
        int electionTicks,
        int heartbeatTicks,
        long promiseNs,
        double clockRateError,
        long marginNs,
        HibernationSettings rest) {

    /** For production: an election starts after 1 to 2 s without a leader. */
    public static final GroupSettings DEFAULT =
            new GroupSettings(100_000_000L, 10, 2, 1_000_000_000L, 0.1, 10_000_000L, HibernationSettings.DEFAULT);

    /** The same settings with other hibernation settings. */
    public GroupSettings withRest(HibernationSettings other) {
        return new GroupSettings(tickNs, electionTicks, heartbeatTicks, promiseNs, clockRateError, marginNs, other);
    }
}
