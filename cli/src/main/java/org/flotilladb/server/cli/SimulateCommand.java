package org.flotilladb.server.cli;

import java.io.PrintWriter;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.UsageException;
import org.flotilladb.tools.simulation.FaultKind;
import org.flotilladb.tools.simulation.SimulationReport;
import org.flotilladb.tools.simulation.SimulationRunner;
import org.flotilladb.tools.simulation.SimulationSettings;
import org.flotilladb.tools.simulation.check.SimulationFailure;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The command {@code simulate} runs the simulator. A seed gives the same run on every machine, so a failure of CI can
 * be reproduced.
 */
@Command(
        name = "simulate",
        description = "Simulate a cluster with clients and faults. Each seed always gives the same run.",
        footer = {
            "",
            "The exit code is 1 if an invariant was violated. Each failure prints the command that",
            "runs that seed again."
        })
final class SimulateCommand implements Callable<Integer> {

    @Option(
            names = "--seed",
            defaultValue = "1",
            paramLabel = "N",
            description = "The first seed (default: ${DEFAULT-VALUE}).")
    private long seed;

    @Option(
            names = "--seeds",
            paramLabel = "N",
            description = "Number of seeds; by default 1, or as many as fit into --minutes.")
    private Long seeds;

    @Option(names = "--minutes", paramLabel = "M", description = "Start no further run after this time.")
    private Long minutes;

    @Option(names = "--trace", description = "Print every message and event.")
    private boolean trace;

    @Option(
            names = "--bug",
            paramLabel = "NAME",
            description = "Switch off a rule, to check that the simulation detects it.")
    private String bug;

    @Option(
            names = "--faults",
            split = ",",
            paramLabel = "KIND",
            description = "Use these kinds of faults instead of those that the seed selects.")
    private List<String> faults;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() {
        check("--seeds", seeds);
        check("--minutes", minutes);
        long maxRuns = seeds != null ? seeds : minutes != null ? Long.MAX_VALUE : 1;
        long beganNs = System.nanoTime();
        long limitNs = minutes == null ? Long.MAX_VALUE : TimeUnit.MINUTES.toNanos(minutes);
        PrintWriter out = spec.commandLine().getOut();
        long run = 0;
        long counted = 0;
        long failed = 0;
        while (run < maxRuns && System.nanoTime() - beganNs < limitNs) {
            try {
                SimulationReport report = SimulationRunner.run(settings(seed + run));
                counted += report.counts() ? 1 : 0;
                out.println(report);
            } catch (SimulationFailure e) {
                failed++;
                spec.commandLine().getErr().println(e.getMessage());
            }
            run++;
        }
        if (run > 1) {
            out.println(run + " runs, " + counted + " with enough events, " + failed + " failed.");
        }
        if (failed > 0) {
            throw new CliException(failed + " of " + run + " runs violated an invariant");
        }
        return 0;
    }

    private static void check(String option, Long value) {
        if (value != null && value < 1) {
            throw new UsageException(option + " must be at least 1, it is " + value);
        }
    }

    private SimulationSettings settings(long each) {
        SimulationSettings settings = SimulationSettings.of(each);
        settings = bug == null ? settings : settings.withBug(bug);
        settings = faults == null ? settings : settings.withFaults(kinds());
        return trace ? settings.withTrace(System.out) : settings;
    }

    private TreeSet<FaultKind> kinds() {
        TreeSet<FaultKind> kinds = new TreeSet<>();
        for (String name : faults) {
            kinds.add(Arrays.stream(FaultKind.values())
                    .filter(kind -> kind.name().equalsIgnoreCase(name.strip()))
                    .findAny()
                    .orElseThrow(() -> new UsageException("there is no fault " + name + "; there are "
                            + Arrays.stream(FaultKind.values()).map(Enum::name).collect(Collectors.joining(", ")))));
        }
        return kinds;
    }
}
