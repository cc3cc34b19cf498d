package org.flotilladb.server.node.monitor;

import java.util.function.Consumer;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.store.Store;

/**
 * Reports that a drained node may be stopped, and stops a node that its cluster has removed or whose directory is a
 * copy. Runs on the Store's thread.
 */
public final class RemovalMonitor extends TimedMonitor {
    private static final long CHECK_INTERVAL_NS = 500_000_000L;

    private final Store store;
    private final Consumer<String> notice;
    private final Consumer<String> fatal;
    private boolean reported;

    public RemovalMonitor(Scheduler scheduler, Store store, Consumer<String> notice, Consumer<String> fatal) {
        super(scheduler);
        this.store = store;
        this.notice = notice;
        this.fatal = fatal;
        later(CHECK_INTERVAL_NS, this::check);
    }

    private void check() {

        if (store.hasLeft()) {
            fatal.accept("Store " + Long.toHexString(store.storeId())
                    + " has left the cluster, and its data directory cannot be used again. To add the node again,"
                    + " start it with an empty directory and --join or --discover.");
            return;
        }
        if (store.isCopy()) {
            fatal.accept("Another process runs Store " + Long.toHexString(store.storeId())
                    + " and started earlier, so this node stops. One data directory is a copy of the other. To add"
                    + " a node, start it with an empty directory and --join or --discover.");
            return;
        }
        if (store.isDrained() && !reported) {
            notice.accept("This node is drained. It holds no replicas and may be stopped permanently.");
        }
        reported = store.isDrained();
        later(CHECK_INTERVAL_NS, this::check);
    }
}
