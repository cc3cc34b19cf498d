package org.flotilladb.server.node.monitor;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.flotilladb.base.threads.Waits;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.store.Store;

/** Two nodes look like replication, but commits wait for only one of them. This monitor says which one, also when that changes. Thread-safe. */
public final class OnlyCopyMonitor extends TimedMonitor {
    private static final long ANSWER_MS = 1000;

    private final Store store;
    private final long intervalNs;
    private final Consumer<String> log;
    private final AtomicBoolean hasOnlyCopy = new AtomicBoolean();

    public OnlyCopyMonitor(Scheduler scheduler, long intervalMs, Store store, Consumer<String> log) {
        super(scheduler);
        this.store = store;
        this.intervalNs = intervalMs * 1_000_000;
        this.log = log;
    }

    public OnlyCopyMonitor start() {
        later(
                intervalNs,
                () -> store.hasOnlyVote(has -> {
                    if (!hasOnlyCopy.getAndSet(has) && has) {
                        log.accept(warning());
                    }
                    start();
                }));
        return this;
    }

    /** Empty unless this node has the only copy. */
    public String warning() {
        return hasOnlyCopy.get()
                ? "The disk of " + store.address()
                        + " has the only replica that commits wait for, so no node may fail: add a third node or a witness."
                : "";
    }

    /** Runs the hand-over of an ending node, and reports if the only copy has moved with it. */
    public void watch(Runnable handOver) {
        boolean had = ask(false);
        handOver.run();
        if (had && !ask(true)) {
            log.accept(
                    "The only replica of the data has moved from " + store.address()
                            + " to another node. Keep the directory of that node: this one lacks its commits, and does not open without it.");
        }
    }

    private boolean ask(boolean withoutAnswer) {
        CompletableFuture<Boolean> has = new CompletableFuture<>();
        store.hasOnlyVote(has::complete);
        return Waits.resultOr(has, ANSWER_MS, withoutAnswer);
    }
}
