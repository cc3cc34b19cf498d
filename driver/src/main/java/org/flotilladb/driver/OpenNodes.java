package org.flotilladb.driver;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.flotilladb.engine.keyspace.KeySpace;

/**
 * The nodes that run in this process, one for each directory. Other processes rely on a node, so it does not stop with
 * its last connection. It stops when all DataSources that used it are closed, when the driver is deregistered, or when the
 * process ends. Safe for use by
 * many threads.
 */
final class OpenNodes {
    /**
     * The shortest time between two restarts of a node that fails. A node with a permanent fault would otherwise
     * restart in a loop.
     */
    private static final long RESTART_PAUSE_NS = 10_000_000_000L;

    /** The same after an Error, whose cause has usually passed. */
    private static final long PAUSE_AFTER_ERROR_NS = 1_000_000_000L;

    private static final Map<Path, Running> RUNNING = new HashMap<>();

    /** The node of a directory. The lock of the map guards the fields without another comment. */
    private static final class Running {
        private int connections;
        private int sources;
        /**
         * Whether the node stops when it is unused. True after a DataSource has used it; otherwise the node runs until
         * the process ends.
         */
        private boolean endsUnused;

        /** Whether the node has started at least once. An entry without a start is removed. */
        private boolean started;

        private boolean stopping;
        /** Written under the lock of this object, which is held while the node starts. */
        private volatile EmbeddedNode node;
        /**
         * The settings of the last start. They are kept after a failure, because the URL that restarts the node may
         * omit some. Guarded by the lock of this object.
         */
        private JdbcUrl url;
        /** The time of the last restart after a failure, or null. Guarded by the lock of this object. */
        private Long restartedNs;
    }

    private OpenNodes() {}

    /** Registers a connection before it is opened. Waits while the node stops. */
    static void enter(Path directory) {
        boolean interrupted = false;
        synchronized (RUNNING) {
            while (running(directory).stopping) {
                try {
                    RUNNING.wait();
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
            running(directory).connections++;
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Removes a connection. */
    static void leave(Path directory) {
        synchronized (RUNNING) {
            running(directory).connections--;
        }
        stopIfUnused(directory);
    }

    /** Registers a DataSource. */
    static void use(Path directory) {
        synchronized (RUNNING) {
            running(directory).sources++;
        }
    }

    /** Removes a DataSource. */
    static void endUse(Path directory) {
        synchronized (RUNNING) {
            Running running = running(directory);
            running.sources--;
            running.endsUnused = true;
        }
        stopIfUnused(directory);
    }

    private static Running running(Path directory) {
        return RUNNING.computeIfAbsent(directory, path -> new Running());
    }

    private static void stopIfUnused(Path directory) {
        Running running;
        synchronized (RUNNING) {
            running = running(directory);
            boolean keeps = running.started && !running.endsUnused;
            if (running.stopping || running.connections > 0 || running.sources > 0 || keeps) {
                return;
            }
            running.stopping = true;
        }
        try {
            OpenDatabases.closeAllOn(directory);
            synchronized (running) {
                stop(running);
                running.url = null;
                running.restartedNs = null;
            }
        } finally {
            synchronized (RUNNING) {
                running.stopping = false;
                if (running.connections == 0 && running.sources == 0) {
                    RUNNING.remove(directory, running);
                }
                RUNNING.notifyAll();
            }
            OpenDatabases.nodeStopped();
        }
    }

    private static void stop(Running running) {
        synchronized (running) {
            if (running.node != null) {
                running.node.close();
                running.node = null;
            }
        }
    }

    /**
     * Connects a client to the cluster of the node, and starts the node if it does not run. Called between {@link
     * #enter} and {@link #leave}.
     */
    static KeySpace connect(JdbcUrl url) throws SQLException {
        Running running;
        synchronized (RUNNING) {
            running = running(url.path());
        }
        EmbeddedNode node;
        synchronized (running) {
            if (running.node != null && running.node.failure() != null) {
                beginRestart(url.path(), running);
            }
            if (running.node == null) {
                JdbcUrl complete = NodeSettings.again(running.url, url);
                running.node = EmbeddedNodeLoader.find().startNode(complete.node());
                running.url = complete;
                synchronized (RUNNING) {
                    running.started = true;
                }
            }
            NodeSettings.check(running.url, url);
            node = running.node;
        }
        url.node().restores().forEach(node::expectRestore);
        return node.connect(url.number(UrlSetting.START_TIMEOUT_MS), url.number(UrlSetting.OPERATION_TIMEOUT_MS));
    }

    /** Closes a failed node for a restart, or throws if the last restart was too recent. */
    private static void beginRestart(Path directory, Running running) throws SQLException {
        long nowNs = System.nanoTime();
        long pauseNs = running.node.hasStoppedByError() ? PAUSE_AFTER_ERROR_NS : RESTART_PAUSE_NS;
        long leftNs = running.restartedNs == null ? 0 : running.restartedNs + pauseNs - nowNs;
        if (leftNs > 0) {
            throw new SQLException(
                    "The node in " + directory + " has stopped again. A connection can start it in "
                            + TimeUnit.NANOSECONDS.toSeconds(leftNs + 999_999_999) + " s. The cause: "
                            + running.node.failure(),
                    "08001",
                    90067);
        }
        running.restartedNs = nowNs;
        stop(running);
    }

    /** Rejects a connection whose settings contradict those of the running node. */
    static void check(JdbcUrl url) throws SQLException {
        Running running;
        synchronized (RUNNING) {
            running = running(url.path());
        }
        synchronized (running) {
            if (running.node != null) {
                NodeSettings.check(running.url, url);
            }
        }
    }

    /** Whether the node of a directory runs and is ready. Does not wait for its start. */
    static boolean isReady(Path directory) {
        return nodeOf(directory).map(EmbeddedNode::isReady).orElse(false);
    }

    /** Called when the database of a URL exists. */
    static void opened(JdbcUrl url) throws SQLException {
        EmbeddedNode node = nodeOf(url.path()).orElse(null);
        if (node != null) {
            url.node().restores().forEach(node::expectRestore);
            node.opened(url.name());
        }
    }

    /** After a change from {@code file:} to {@code node:}, the default name would create an empty database beside the one with the data. */
    static void checkDefaultName(JdbcUrl url, List<String> names) throws SQLException {
        if (!url.settings().containsKey(UrlSetting.DATABASE)
                && !names.isEmpty()
                && !names.contains(url.name())
                && nodeOf(url.path()).filter(EmbeddedNode::beganAsFile).isPresent()) {
            throw UrlSettings.error("The data of " + url.path() + " are in the database " + names.get(0)
                    + ", which a file: URL has created: add ;DATABASE=" + names.get(0)
                    + " to the URL. For a further, empty database add ;DATABASE=" + url.name() + ".");
        }
    }

    private static Optional<EmbeddedNode> nodeOf(Path directory) {
        synchronized (RUNNING) {
            return Optional.ofNullable(RUNNING.get(directory)).map(running -> running.node);
        }
    }

    /** Whether the process may have a running node, which must stop when the process ends. */
    static boolean anyRuns() {
        synchronized (RUNNING) {
            return !RUNNING.isEmpty();
        }
    }

    private static List<Running> all() {
        synchronized (RUNNING) {
            return List.copyOf(RUNNING.values());
        }
    }

    /** Called when the process begins to end. Other nodes then do not depend on the time that its shutdown takes. */
    static void handOverAll() {
        for (Running running : all()) {
            EmbeddedNode node = running.node;
            if (node != null) {
                node.handOver();
            }
        }
    }

    /** Does not wait for a node that is still starting. */
    static void stopAll() {
        all().stream().filter(running -> running.node != null).forEach(OpenNodes::stop);
    }

    /** Stops each node as soon as it is unused, as if a DataSource had used it. */
    static void endUnused() {
        List<Path> directories;
        synchronized (RUNNING) {
            RUNNING.values().forEach(running -> running.endsUnused = true);
            directories = List.copyOf(RUNNING.keySet());
        }
        directories.forEach(OpenNodes::stopIfUnused);
    }
}
