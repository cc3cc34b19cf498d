package org.flotilladb.server.node;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.flotilladb.engine.backup.RestoreSource;
import org.flotilladb.engine.factory.StoredBackups;
import org.flotilladb.region.store.common.SplitSettings;
import org.flotilladb.region.store.common.StoreRole;
import org.flotilladb.server.node.access.NodeSecurity;
import org.flotilladb.server.node.join.DiscoverySettings;
import org.flotilladb.server.node.session.SessionLimits;

/** The configuration of a node. Immutable: each {@code with} method returns a changed copy. */
public final class NodeOptions implements Cloneable {
    private Path data;
    private String listen;
    private String advertise;
    private List<String> peers = List.of();
    private List<String> join = List.of();
    private long joinTimeoutMs = 30_000;
    private DiscoverySettings discovery = DiscoverySettings.NONE;
    private SplitSettings splits = SplitSettings.DEFAULT;
    private SortedMap<String, String> labels = new TreeMap<>();
    private NodeSecurity security = NodeSecurity.of(null, false, null);
    private boolean acceptLostLog;
    private boolean replaceLost;
    private boolean ephemeral;
    private StoreRole role = StoreRole.SERVER;
    private NodeTiming timing = NodeTiming.OF_PROCESS;
    private String http = "";
    private boolean console;
    private SessionLimits sessions = SessionLimits.DEFAULT;
    private List<String> backupPlaces = List.of();
    private Map<String, RestoreSource> restores = Map.of();
    private boolean javaAllowed;
    private BooleanSupplier warmsUp = () -> false;

    private NodeOptions() {}

    /** Returns the configuration of a single node with default limits, which advertises the address at which it listens. */
    public static NodeOptions of(Path data, String listen) {
        return new NodeOptions()
                .with(copy -> copy.data = data)
                .withListen(listen)
                .withAdvertise(listen);
    }

    /** Whether the process is still warming up. */
    boolean warmsUp() {
        return warmsUp.getAsBoolean();
    }

    NodeOptions withWarmUp(BooleanSupplier isRunning) {
        return with(copy -> copy.warmsUp = isRunning);
    }

    /** The data directory. */
    public Path data() {
        return data;
    }

    /** The address at which the node listens, {@code HOST:PORT}. */
    public String listen() {
        return listen;
    }

    NodeOptions withListen(String value) {
        return with(copy -> copy.listen = value);
    }

    /** The address at which nodes and clients reach this node. The lists of nodes contain it. */
    public String advertise() {
        return advertise;
    }

    public NodeOptions withAdvertise(String value) {
        return with(copy -> copy.advertise = value);
    }

    /** All nodes of a new cluster, in any order. Empty: only this node. */
    public List<String> peers() {
        return peers;
    }

    public NodeOptions withPeers(List<String> value) {
        return with(copy -> copy.peers = List.copyOf(value));
    }

    /** Some nodes of a running cluster. Empty for a new cluster. */
    public List<String> join() {
        return join;
    }

    public NodeOptions withJoin(List<String> value) {
        return with(copy -> copy.join = List.copyOf(value));
    }

    /** The time that a cluster has to accept this node. */
    public long joinTimeoutMs() {
        return joinTimeoutMs;
    }

    public NodeOptions withJoinTimeoutMs(long value) {
        return with(copy -> copy.joinTimeoutMs = value);
    }

    /** How the node finds the others without a list. It may also find its own addresses. */
    public DiscoverySettings discovery() {
        return discovery;
    }

    public NodeOptions withDiscovery(DiscoverySettings value) {
        return with(copy -> copy.discovery = value);
    }

    public SplitSettings splits() {
        return splits;
    }

    public NodeOptions withSplits(SplitSettings value) {
        return with(copy -> copy.splits = value);
    }

    /** The location: {@code zone}, {@code host}. The replicas of a Region are kept at different locations. */
    public SortedMap<String, String> labels() {
        return labels;
    }

    public NodeOptions withLabels(Map<String, String> value) {
        return with(copy -> copy.labels = new TreeMap<>(value));
    }

    public NodeSecurity security() {
        return security;
    }

    public NodeOptions withSecurity(NodeSecurity value) {
        return with(copy -> copy.security = value);
    }

    /** Whether a single node continues although its log has lost acknowledged entries. */
    public boolean acceptLostLog() {
        return acceptLostLog;
    }

    public NodeOptions withLostLogAccepted(boolean value) {
        return with(copy -> copy.acceptLostLog = value);
    }

    /** Whether a running cluster replaces the Store of this node if the directory is empty. */
    public boolean replaceLost() {
        return replaceLost;
    }

    public NodeOptions withLostReplaced(boolean value) {
        return with(copy -> copy.replaceLost = value);
    }

    /** Whether the directory does not outlive the process. */
    public boolean ephemeral() {
        return ephemeral;
    }

    public NodeOptions withEphemeral(boolean value) {
        return with(copy -> copy.ephemeral = value);
    }

    public StoreRole role() {
        return role;
    }

    public NodeOptions withRole(StoreRole value) {
        return with(copy -> copy.role = value);
    }

    public NodeTiming timing() {
        return timing;
    }

    public NodeOptions withTiming(NodeTiming value) {
        return with(copy -> copy.timing = value);
    }

    /** The address for probes, {@code HOST:PORT}. Empty: none. */
    public String http() {
        return http;
    }

    public NodeOptions withHttp(String value) {
        return with(copy -> copy.http = value);
    }

    /** Whether the address for probes also serves the console. */
    public boolean console() {
        return console;
    }

    public NodeOptions withConsole(boolean value) {
        return with(copy -> copy.console = value);
    }

    public SessionLimits sessions() {
        return sessions;
    }

    public NodeOptions withSessions(SessionLimits value) {
        return with(copy -> copy.sessions = value);
    }

    /** The absolute locations in and below which schedules may write backups. */
    public List<String> backupPlaces() {
        return backupPlaces;
    }

    /** @throws SQLException if a location is not valid */
    public NodeOptions withBackupPlaces(List<String> locations) throws SQLException {
        List<String> absolute = new ArrayList<>();
        for (String location : locations) {
            if (!location.isBlank()) {
                absolute.add(StoredBackups.absolute(location.strip()));
            }
        }
        return with(copy -> copy.backupPlaces = List.copyOf(absolute));
    }

    /** The sources of the databases that are restored if they are missing, by their names. */
    Map<String, RestoreSource> restores() {
        return restores;
    }

    public NodeOptions withRestores(Map<String, RestoreSource> value) {
        return with(copy -> copy.restores = Map.copyOf(value));
    }

    /** Whether the start switches on the setting allow_java of the cluster. */
    boolean javaAllowed() {
        return javaAllowed;
    }

    public NodeOptions withJavaAllowed(boolean value) {
        return with(copy -> copy.javaAllowed = value);
    }

    private NodeOptions with(Consumer<NodeOptions> change) {
        try {
            NodeOptions copy = (NodeOptions) super.clone();
            change.accept(copy);
            return copy;
        } catch (CloneNotSupportedException e) {
            throw new AssertionError(e);
        }
    }
}
