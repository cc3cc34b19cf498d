package org.flotilladb.server.node.monitor;

import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.storage.rocksdb.DatabaseRepair;

/**
 * Restarts a node that has damaged files which no replica needs: other nodes have replaced the affected replicas, or
 * there were none. The next start leaves the damaged files behind. Until then RocksDB does not compact them. Runs on
 * the Store's thread.
 */
public final class CorruptionRestart extends TimedMonitor {
    private static final long CHECK_INTERVAL_NS = 1_000_000_000L;
    /**
     * The Store learns shortly after the damage which replicas it affects. The restart waits for this number of checks
     * without a damaged replica.
     */
    private static final int CHECKS_WITHOUT_DAMAGE = 5;

    private final BooleanSupplier hasDamage;
    private final Path database;
    private final Consumer<String> fatal;
    /** False if the last start could not repair the files, and no new damage was found since. */
    private boolean restartHelps;

    private int checksWithoutDamage;
    private volatile boolean restartWanted;

    /** @param hasDamage whether a replica of the Store is damaged and has not been replaced yet */
    public CorruptionRestart(Scheduler scheduler, BooleanSupplier hasDamage, Path database, Consumer<String> fatal) {
        super(scheduler);
        this.hasDamage = hasDamage;
        this.database = database;
        this.fatal = fatal;
        restartHelps = !DatabaseRepair.isNoted(database);
        later(CHECK_INTERVAL_NS, this::check);
    }

    private void check() {
        boolean damaged = hasDamage.getAsBoolean();
        restartHelps |= damaged;
        checksWithoutDamage =
                restartHelps && !damaged && DatabaseRepair.isNoted(database) ? checksWithoutDamage + 1 : 0;
        if (checksWithoutDamage == CHECKS_WITHOUT_DAMAGE) {
            restartWanted = true;
            fatal.accept("Files of this node are damaged, and its replicas do not need them.");
        } else {
            later(CHECK_INTERVAL_NS, this::check);
        }
    }

    /** Whether this monitor has stopped the node. */
    public boolean isRestartWanted() {
        return restartWanted;
    }
}
