package org.flotilladb.server.node;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.base.threads.Parts;
import org.flotilladb.base.threads.Repair;
import org.flotilladb.proto.netty.NettyThreads;
import org.flotilladb.region.runtime.system.ThreadScheduler;

/**
 * Owns the parts and threads of one node or embedded database. An Error in any of these threads may leave any state half changed, so it
 * stops the whole node, and so does a thread that stalls. See docs/internals/threads.md. Safe for many threads.
 */
final class NodeParts implements AutoCloseable {
    /** A minute of the supervisor's polls. A pause of the whole process does not count, and a busy disk answers sooner. */
    static final int MAX_POLLS_WITHOUT_PROGRESS = 120;

    private final Parts opened = new Parts();
    private final List<Progress> watched = new CopyOnWriteArrayList<>();
    private final Repair stop = new Repair("stop a node", this::reportError);
    private volatile Consumer<Error> onError = error -> {};
    private volatile Error error;
    private volatile boolean isReported;

    /** The cause of a stop without an Error of the JVM. */
    static final class StallError extends Error {
        private static final long serialVersionUID = 1L;

        StallError(String what) {
            super(what + " has not run for a minute: check the disk, and take a thread dump");
        }
    }

    private final class Progress {
        private final String what;
        private final LongSupplier count;
        private long last = -1;
        private int polls;

        Progress(String what, LongSupplier count) {
            this.what = what;
            this.count = count;
        }

        void check() {
            long now = count.getAsLong();
            polls = now == last ? polls + 1 : 0;
            last = now;
            if (polls >= MAX_POLLS_WITHOUT_PROGRESS) {
                StallError stall = new StallError(what);
                Mishaps.note(stall);
                fail(stall);
            }
        }
    }

    <T extends AutoCloseable> T keep(T part) {
        return opened.keep(part);
    }

    ThreadScheduler scheduler(String name, int threads) {
        ThreadScheduler scheduler = keep(new ThreadScheduler(name, threads));
        scheduler.onError(this::fail);
        return scheduler;
    }

    NettyThreads network(String name, int threads) {
        NettyThreads network = keep(new NettyThreads(name, threads));
        network.onError(this::fail);
        expectProgress("A thread of the network", network::progress);
        return network;
    }

    /** @param count rises at least every few seconds once the node has {@linkplain #started started} */
    void expectProgress(String what, LongSupplier count) {
        watched.add(new Progress(what, count));
    }

    /** @param stopNode receives the first Error, also one of the start. It is called again if it throws */
    void started(Consumer<Error> stopNode) {
        onError = stopNode;
        stop.when(this::mustStop);
    }

    /** Needs no memory. */
    void fail(Error cause) {
        if (error == null) {
            error = cause;
        }
    }

    /** The Error or stall that stops the node, or null. */
    Error error() {
        return error;
    }

    /** Only the supervisor calls this. */
    boolean mustStop() {
        if (error == null) {
            watched.forEach(Progress::check);
        }
        return error != null && !isReported;
    }

    private void reportError() {
        onError.accept(error);
        isReported = true;
    }

    @Override
    public void close() {
        stop.close();
        opened.close();
    }
}
