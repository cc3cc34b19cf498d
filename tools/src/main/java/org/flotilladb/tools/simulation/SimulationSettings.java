package org.flotilladb.tools.simulation;

import java.io.PrintStream;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.simulated.SimLogStore;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.store.common.SplitSettings;

/**
 * The settings of a run. The seed determines everything else.
 *
 * @param seed the seed of all random numbers
 * @param workMs the duration of the clients' work, in virtual time
 * @param faults the kinds of faults; null: selected by the seed, which selects none in a quarter of all cases
 * @param bugs the seeded bugs: names of fail points that are switched on
 * @param defect the defect of the log disks, or null
 * @param trace receives every message, or null
 * @param memory creates an empty store, the basis of the simulated data disks
 * @param moving whether there are additional Stores and peers are moved among them; null: selected by the seed
 * @param directed whether the Stores execute the decisions of the Placement Driver, and Regions are split
 *     automatically; null: selected by the seed
 * @param retentionMs how long overwritten versions are kept; null: selected by the seed, and unlimited if there are no
 *     faults
 */
public record SimulationSettings(
        long seed,
        long workMs,
        Set<FaultKind> faults,
        Set<String> bugs,
        SimLogStore.DiskDefect defect,
        PrintStream trace,
        Supplier<KvStore> memory,
        Boolean moving,
        Boolean directed,
        Long retentionMs) {

    private static final long WORK_MS = 12_000;

    /** The default settings for a seed. */
    public static SimulationSettings of(long seed) {
        return new SimulationSettings(
                seed, WORK_MS, null, new TreeSet<>(), null, null, MemoryKvStore::new, null, null, null);
    }

    /** The same settings with a seeded bug. */
    public SimulationSettings withBug(String name) {
        TreeSet<String> more = new TreeSet<>(bugs);
        more.add(name);
        return new SimulationSettings(seed, workMs, faults, more, defect, trace, memory, moving, directed, retentionMs);
    }

    /** The same settings with defective log disks. */
    public SimulationSettings withDefect(SimLogStore.DiskDefect seeded) {
        return new SimulationSettings(seed, workMs, faults, bugs, seeded, trace, memory, moving, directed, retentionMs);
    }

    /** The same settings with exactly these kinds of faults. */
    public SimulationSettings withFaults(Set<FaultKind> kinds) {
        return new SimulationSettings(
                seed, workMs, new TreeSet<>(kinds), bugs, defect, trace, memory, moving, directed, retentionMs);
    }

    /** The same settings with another duration. */
    public SimulationSettings withWorkMs(long virtualMs) {
        return new SimulationSettings(
                seed, virtualMs, faults, bugs, defect, trace, memory, moving, directed, retentionMs);
    }

    /** The same settings with a trace of all messages. */
    public SimulationSettings withTrace(PrintStream printed) {
        return new SimulationSettings(
                seed, workMs, faults, bugs, defect, printed, memory, moving, directed, retentionMs);
    }

    /** The same settings with another store for the data disks. */
    public SimulationSettings withMemory(Supplier<KvStore> maker) {
        return new SimulationSettings(seed, workMs, faults, bugs, defect, trace, maker, moving, directed, retentionMs);
    }

    /** The same settings with or without moving peers. */
    public SimulationSettings withMoving(boolean moved) {
        return new SimulationSettings(seed, workMs, faults, bugs, defect, trace, memory, moved, directed, retentionMs);
    }

    /** The same settings with or without decisions of the Placement Driver. */
    public SimulationSettings withDirected(boolean obedient) {
        return new SimulationSettings(seed, workMs, faults, bugs, defect, trace, memory, moving, obedient, retentionMs);
    }

    /** Whether a test controls all faults. */
    boolean isScripted() {
        return faults != null && faults.isEmpty();
    }

    /** The same settings with another retention time. */
    public SimulationSettings withRetentionMs(long virtualMs) {
        return new SimulationSettings(seed, workMs, faults, bugs, defect, trace, memory, moving, directed, virtualMs);
    }

    FailPoints failPoints() {
        return bugs.isEmpty() ? FailPoints.OFF : FailPoints.of(bugs::contains);
    }

    /** Draws the limits for splits. The work of a run exceeds the size. */
    static SplitSettings smallRegions(RandomSource draws) {
        return new SplitSettings(10_000 + draws.nextInt(12_000), 1 << 20);
    }
}
