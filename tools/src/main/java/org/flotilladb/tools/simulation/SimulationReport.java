package org.flotilladb.tools.simulation;

import java.util.Map;

/**
 * The result of a run without violations.
 *
 * @param hash a hash of all events, which is the same for each run of a seed
 * @param faulty whether the seed selected any faults
 * @param commits the number of acknowledged transactions
 * @param unknown the number of transactions with an unknown outcome, or whose client died
 * @param elections the number of leaders that were elected after the cluster was formed
 */
public record SimulationReport(
        long seed,
        long hash,
        long events,
        boolean faulty,
        double virtualSeconds,
        long commits,
        Protocols protocols,
        long refused,
        long unknown,
        long snapshotsChecked,
        long replicasCompared,
        long regions,
        long elections,
        long crashes,
        Map<String, Long> faults) {

    private static final long MIN_COMMITS = 100;

    /** The number of commits with each protocol. */
    public record Protocols(long onePhase, long twoPhase, long async) {}

    /** Whether the run had enough commits, elections and crashes to count as a test of faults. */
    public boolean counts() {
        return faulty && commits >= MIN_COMMITS && elections > 0 && crashes > 0;
    }

    @Override
    public String toString() {
        return String.format(
                "seed %d: hash %016x, %d events, %.1f s of virtual time, %d Regions, %d commits (%d in one phase, %d in"
                        + " two, %d async), %d refused, %d unknown, %d snapshots checked, %d replicas compared, %d elections, %d"
                        + " crashes, %s",
                seed,
                hash,
                events,
                virtualSeconds,
                regions,
                commits,
                protocols.onePhase,
                protocols.twoPhase,
                protocols.async,
                refused,
                unknown,
                snapshotsChecked,
                replicasCompared,
                elections,
                crashes,
                faulty ? "faults " + faults : "no faults");
    }
}
