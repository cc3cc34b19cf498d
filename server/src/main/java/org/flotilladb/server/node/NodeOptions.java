package org.flotilladb.server.node;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.flotilladb.region.store.common.SplitSettings;
import org.flotilladb.region.store.common.StoreRole;
import org.flotilladb.server.node.access.NodeSecurity;
import org.flotilladb.server.node.join.DiscoverySettings;
import org.flotilladb.server.node.session.SessionLimits;

/**
 * The configuration of a node.
 *
 * @param data the data directory
 * @param listen the address at which the node listens, {@code HOST:PORT}
 * @param advertise the address at which nodes and clients reach this node; the lists of nodes contain this address
 * @param peers all nodes of a new cluster, in any order; empty: only this node
 * @param join some nodes of a running cluster; empty for a new cluster
 * @param splits the limits at which Regions are split automatically
 * @param labels the location of the node: {@code zone}, {@code host}; the replicas of a Region are kept at different
 *     locations
 * @param joinTimeoutMs the time that a cluster has to accept this node
 * @param security the encryption and the login
 * @param acceptLostLog whether the node continues although its log has lost acknowledged entries; only for a single
 *     node
 * @param replaceLost whether a running cluster replaces the Store of this node if the directory is empty
 * @param role what the Store of the node does for the cluster
 * @param timing the timers of the node
 * @param discovery how the node finds the others without a list; it may also find {@code listen} and {@code advertise}
 * @param ephemeral whether the directory does not outlive the process
 * @param http the address for probes, {@code HOST:PORT}; empty: none
 * @param console whether that address also serves the console
 * @param sessions what the sessions of clients may take
 */
public record NodeOptions(
        Path data,
        String listen,
        String advertise,
        List<String> peers,
        List<String> join,
        SplitSettings splits,
        SortedMap<String, String> labels,
        long joinTimeoutMs,
        NodeSecurity security,
        boolean acceptLostLog,
        boolean replaceLost,
        StoreRole role,
        NodeTiming timing,
        DiscoverySettings discovery,
        boolean ephemeral,
        String http,
        boolean console,
        SessionLimits sessions) {
    private static final long JOIN_TIMEOUT_MS = 30_000;

    /**
     * Returns the configuration of a single node with default limits. Its advertised address is the address at which it
     * listens.
     */
    public static NodeOptions of(Path data, String listen) {
        return new NodeOptions(
                data,
                listen,
                listen,
                List.of(),
                List.of(),
                SplitSettings.DEFAULT,
                new TreeMap<>(),
                JOIN_TIMEOUT_MS,
                NodeSecurity.of(null, false, null),
                false,
                false,
                StoreRole.SERVER,
                NodeTiming.DEFAULT,
                DiscoverySettings.NONE,
                false,
                "",
                false,
                SessionLimits.DEFAULT);
    }

    NodeOptions withListen(String address) {
        return with(copy -> copy.listen = address);
    }

    public NodeOptions withDiscovery(DiscoverySettings other) {
        return with(copy -> copy.discovery = other);
    }

    public NodeOptions withEphemeral(boolean other) {
        return with(copy -> copy.ephemeral = other);
    }

    public NodeOptions withHttp(String address) {
        return with(copy -> copy.http = address);
    }

    public NodeOptions withConsole(boolean served) {
        return with(copy -> copy.console = served);
    }

    public NodeOptions withSessions(SessionLimits limits) {
        return with(copy -> copy.sessions = limits);
    }

    public NodeOptions withAdvertise(String address) {
        return with(copy -> copy.advertise = address);
    }

    public NodeOptions withPeers(List<String> all) {
        return with(copy -> copy.peers = List.copyOf(all));
    }

    public NodeOptions withJoin(List<String> some) {
        return with(copy -> copy.join = List.copyOf(some));
    }

    public NodeOptions withSplits(SplitSettings limits) {
        return with(copy -> copy.splits = limits);
    }

    public NodeOptions withLabels(Map<String, String> all) {
        return with(copy -> copy.labels = new TreeMap<>(all));
    }

    public NodeOptions withJoinTimeoutMs(long timeoutMs) {
        return with(copy -> copy.joinTimeoutMs = timeoutMs);
    }

    public NodeOptions withSecurity(NodeSecurity protection) {
        return with(copy -> copy.security = protection);
    }

    /** Sets whether the node starts although its log has lost acknowledged entries. */
    public NodeOptions withLostLogAccepted(boolean accepted) {
        return with(copy -> copy.acceptLostLog = accepted);
    }

    /**
     * Sets whether an empty directory means that the former one is lost. The cluster then replaces the former Store of
     * this node.
     */
    public NodeOptions withLostReplaced(boolean replaced) {
        return with(copy -> copy.replaceLost = replaced);
    }

    public NodeOptions withRole(StoreRole other) {
        return with(copy -> copy.role = other);
    }

    public NodeOptions withTiming(NodeTiming other) {
        return with(copy -> copy.timing = other);
    }

    private NodeOptions with(Consumer<Copy> change) {
        Copy copy = new Copy(this);
        change.accept(copy);
        return copy.toOptions();
    }

    /** The values of options before one of them changes. */
    private static final class Copy {
        private Path data;
        private String listen;
        private String advertise;
        private List<String> peers;
        private List<String> join;
        private SplitSettings splits;
        private SortedMap<String, String> labels;
        private long joinTimeoutMs;
        private NodeSecurity security;
        private boolean acceptLostLog;
        private boolean replaceLost;
        private StoreRole role;
        private NodeTiming timing;
        private DiscoverySettings discovery;
        private boolean ephemeral;
        private String http;
        private boolean console;
        private SessionLimits sessions;

        Copy(NodeOptions options) {
            data = options.data;
            listen = options.listen;
            advertise = options.advertise;
            peers = options.peers;
            join = options.join;
            splits = options.splits;
            labels = options.labels;
            joinTimeoutMs = options.joinTimeoutMs;
            security = options.security;
            acceptLostLog = options.acceptLostLog;
            replaceLost = options.replaceLost;
            role = options.role;
            timing = options.timing;
            discovery = options.discovery;
            ephemeral = options.ephemeral;
            http = options.http;
            console = options.console;
            sessions = options.sessions;
        }

        NodeOptions toOptions() {
            return new NodeOptions(
                    data,
                    listen,
                    advertise,
                    peers,
                    join,
                    splits,
                    labels,
                    joinTimeoutMs,
                    security,
                    acceptLostLog,
                    replaceLost,
                    role,
                    timing,
                    discovery,
                    ephemeral,
                    http,
                    console,
                    sessions);
        }
    }
}
