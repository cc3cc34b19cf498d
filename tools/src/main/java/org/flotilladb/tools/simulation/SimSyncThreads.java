package org.flotilladb.tools.simulation;

import java.util.function.LongSupplier;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.store.common.CommitSettings;

/**
 * Runs the fsync of a simulated Store after a random time, so that messages, requests and crashes arrive while entries are
 * written and not durable.
 */
final class SimSyncThreads implements Scheduler {
    private static final int USUAL_MAX_NS = 2_000_000;
    private static final int SLOW_MAX_NS = 500_000_000;
    private static final int SLOW_ONE_IN = 500;

    private final Scheduler node;
    private final RandomSource random;
    private final LongSupplier delayNs;

    /** @param delayNs the time that each fsync takes longer at present */
    SimSyncThreads(Scheduler node, RandomSource random, LongSupplier delayNs) {
        this.delayNs = delayNs;
        this.node = node;
        this.random = random;
    }

    /** Selects one of the ways in which a Store with a disk runs its fsync. */
    static CommitSettings draw(Scheduler node, RandomSource random, LongSupplier delayNs) {
        return switch (random.nextInt(4)) {
            case 0 -> CommitSettings.IN_LOOP;
            case 1 -> CommitSettings.syncedByCallerOr(new SimSyncThreads(node, random, delayNs), 1 + random.nextInt(4));
            default ->
                CommitSettings.syncedBy(new SimSyncThreads(node, random, delayNs), 1 + random.nextInt(4))
                        .withPeerThread(() -> random.nextInt(2) == 0);
        };
    }

    @Override
    public void execute(Runnable task) {
        node.schedule(
                delayNs.getAsLong() + random.nextInt(random.nextInt(SLOW_ONE_IN) == 0 ? SLOW_MAX_NS : USUAL_MAX_NS),
                task);
    }

    @Override
    public Cancellable schedule(long delayNs, Runnable task) {
        return node.schedule(delayNs, task);
    }
}
