package org.flotilladb.server.node;

import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.flotilladb.base.threads.HeapReserve;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.server.node.join.NodeStartException;

/**
 * Runs a node as a process until SIGTERM. If a restart can repair damaged data or the effects of a full heap, it restarts the node automatically.
 */
public final class ServerMain {
    /** The number of automatic restarts because of damaged data or Errors. After these the administrator must look for the cause. */
    private static final int MAX_RESTARTS = 3;

    /** Errors that are further apart count as separate mishaps, and not as a fault that returns. */
    private static final long HEALTHY_NS = 60_000_000_000L;

    private ServerMain() {}

    /**
     * Returns the exit code of the process: 0 after a clean stop.
     *
     * @param cacheBytes the size of the block cache; empty for a size that suits the machine
     * @param rowCacheBytes 0 for a size that suits the heap
     * @throws NodeStartException if the row cache does not suit it
     */
    public static int run(NodeOptions options, OptionalLong cacheBytes, long rowCacheBytes) {
        return run(options, cacheBytes, rowCacheBytes, started -> {});
    }

    /** @param onStart receives the options with the addresses that discovery has found, after each start of the node */
    public static int run(
            NodeOptions options, OptionalLong cacheBytes, long rowCacheBytes, Consumer<NodeOptions> onStart) {
        NodeLimits limits = NodeLimits.ofServer(cacheBytes, rowCacheBytes);
        StopSignal stopSignal = new StopSignal();
        ServerNode node = start(options, limits, stopSignal);
        if (node == null) {
            return 1;
        }
        CountDownLatch stopped = new CountDownLatch(1);
        AtomicInteger code = new AtomicInteger();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> awaitStop(stopSignal, stopped, code), "flotilla-stop"));
        try {
            onStart.accept(node.options());
            printAddress(node);
            long startedNs = System.nanoTime();
            stopSignal.await();
            for (int restarts = 0; !stopSignal.isRequested(); restarts++) {
                boolean hasError = node.error() != null && Mishaps.needOfNewJvm() == null;
                restarts = hasError && System.nanoTime() - startedNs > HEALTHY_NS ? 0 : restarts;
                if (restarts >= MAX_RESTARTS || !(hasError || node.needsRestart())) {
                    break;
                }
                HeapReserve.await();
                close(node, stopSignal.takeFatal() + " The node restarts.", new AtomicInteger(), new CountDownLatch(1));
                node = start(options.withLostLogAccepted(false), limits, stopSignal);
                if (node == null) {
                    code.set(1);
                    return 1;
                }
                if (hasError) {
                    Mishaps.restarted(node.name());
                }
                onStart.accept(node.options());
                printAddress(node);
                startedNs = System.nanoTime();
                stopSignal.await();
            }
            if (stopSignal.isRequested()) {
                node.leave();
            }
            close(node, stopSignal.takeFatal(), code, stopped);
            return code.get();
        } catch (RuntimeException | Error e) {
            // The shutdown hook ends the process with this code.
            code.set(1);
            throw e;
        } finally {
            stopped.countDown();
        }
    }

    /** Returns null if the node cannot start. The reason was printed. */
    private static ServerNode start(NodeOptions options, NodeLimits limits, StopSignal stopSignal) {
        try {
            Consumer<String> fatal = stopSignal.forNextNode();
            ServerNode node = ServerNode.start(options, limits, fatal, System.out::println);
            node.backups().startDatabases(fatal);
            return node;
        } catch (NodeStartException | StorageException e) {
            System.err.println("flotilla server: " + e.getMessage());
            return null;
        }
    }

    private static void printAddress(ServerNode node) {
        NodeOptions options = node.options();
        String reached =
                options.advertise().equals(options.listen()) ? "" : " and is reached at " + options.advertise();
        System.out.println(node.name() + " listens on " + options.listen() + reached
                + (options.security().isEncrypted() ? " with TLS" : "") + "; data in "
                + options.data().toAbsolutePath().normalize());
    }

    /** Waits for SIGTERM or for a fatal error of the node. Safe for use by many threads. */
    private static final class StopSignal {
        private boolean requested;
        private int starts;
        private String fatal;

        synchronized void requestStop() {
            requested = true;
            notifyAll();
        }

        /** Several parts of a node may report its failure, also late. That must not stop its successor. */
        synchronized Consumer<String> forNextNode() {
            int number = ++starts;
            fatal = null;
            return message -> fail(number, message);
        }

        private synchronized void fail(int ofStart, String message) {
            fatal = fatal == null && ofStart == starts ? message : fatal;
            notifyAll();
        }

        synchronized boolean isRequested() {
            return requested;
        }

        /** Returns the first fatal error since the last call, or null. */
        synchronized String takeFatal() {
            String taken = fatal;
            fatal = null;
            return taken;
        }

        synchronized void await() {
            try {
                while (!requested && fatal == null) {
                    wait();
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Closes the node and prints its errors. The process can end afterwards in every case. */
    static void close(AutoCloseable node, String fatal, AtomicInteger code, CountDownLatch stopped) {
        try {
            node.close();
        } catch (Exception e) {
            code.set(1);
            System.err.println("flotilla server: The node did not stop cleanly: " + e.getMessage()
                    + ". Committed data are on disk. Check the log, then start the node again.");
        } finally {
            if (fatal != null) {
                System.err.println("flotilla server: " + fatal);
                code.set(1);
            }
            stopped.countDown();
        }
    }

    /** The shutdown hook. It starts the stop if a signal ends the JVM, and waits until the node is closed. */
    private static void awaitStop(StopSignal stopSignal, CountDownLatch stopped, AtomicInteger code) {
        stopSignal.requestStop();
        try {
            stopped.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        // Without halt(), a JVM that a signal ends would exit with 128 + signal after a clean stop too.
        System.out.flush();
        System.err.flush();
        Runtime.getRuntime().halt(code.get());
    }
}
