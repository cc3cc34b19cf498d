package org.flotilladb.tools.simulation;

import java.util.stream.Collectors;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.tools.simulation.check.ClusterInvariants;
import org.flotilladb.tools.simulation.check.SimulationFailure;
import org.flotilladb.tools.simulation.workload.SimHistory;

/**
 * Runs the real Stores, Placement Driver and transaction clients in a simulated cluster, in one thread. The same seed
 * gives the same run in every process. {@link SimWorld} describes the phases of a run; {@link ClusterInvariants}, {@link
 * Snapshots} and {@link SimHistory} check it.
 */
public final class SimulationRunner {
    static {
        System.setProperty(FailPoints.PROPERTY, "true");
    }

    private SimulationRunner() {}

    /**
     * Runs one seed.
     *
     * @throws SimulationFailure if an invariant is violated; the message has the seed and the command that repeats the
     *     run
     */
    public static SimulationReport run(SimulationSettings settings) {
        SimWorld world = new SimWorld(settings);
        try {
            return world.run();
        } catch (RuntimeException | Error e) {
            throw new SimulationFailure(
                    "Seed " + settings.seed() + " after " + world.time().nowNs() / 1_000_000 + " ms of virtual time: "
                            + (e instanceof SimulationFailure ? e.getMessage() : e.toString())
                            + "\n  faults so far: " + world.faultCounts()
                            + "\n  repeat this run: " + command(settings),
                    e);
        }
    }

    /** The command that repeats a run with these settings, as far as it has options for them. */
    static String command(SimulationSettings settings) {
        StringBuilder command = new StringBuilder("./flotilla simulate --seed ").append(settings.seed());
        settings.bugs().forEach(bug -> command.append(" --bug ").append(bug));
        if (settings.faults() != null) {
            command.append(" --faults ")
                    .append(settings.faults().stream().map(Enum::name).collect(Collectors.joining(",")));
        }
        return command.toString();
    }
}
