package org.flotilladb.server.node;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.flotilladb.proto.JoinRequest;
import org.flotilladb.proto.JoinResponse;
import org.flotilladb.proto.KnownCluster;
import org.flotilladb.proto.netty.HandshakePolicy;
import org.flotilladb.proto.netty.NettyThreads;
import org.flotilladb.proto.netty.NettyTransport;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.system.ThreadScheduler;
import org.flotilladb.region.storage.rocksdb.DataDirectory;
import org.flotilladb.region.store.common.ClusterRecord;
import org.flotilladb.region.store.common.StoreRole;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.server.node.access.NodeSecurity;
import org.flotilladb.server.node.join.ClusterJoin;
import org.flotilladb.server.node.join.CopyCheck;
import org.flotilladb.server.node.join.CopyIdentity;
import org.flotilladb.server.node.join.JoinToken;
import org.flotilladb.server.node.join.ListenAddress;
import org.flotilladb.server.node.join.NodeStartException;
import org.flotilladb.server.node.join.StoreIdentity;

/**
 * Finds out which Store of which cluster a node is. A directory with a Store decides, whatever the lists of nodes contain. An empty one
 * founds a cluster with its peers, or asks a running cluster for a Store.
 */
final class NodeMembership {
    /**
     * @param peers the founders in their order, or else this node and those that may know the cluster
     * @param nodeId the position among the peers, from 1; 0 if the list does not identify this node
     * @param knowsCluster whether the directory identifies this Store and the cluster knows the addresses of the other nodes
     */
    record Position(List<String> peers, int nodeId, boolean knowsCluster, long listHash) {}

    private final DataDirectory directory;
    private final NettyThreads threads;
    private final NodeSecurity security;
    private final Consumer<String> notice;

    /** Null without discovery. */
    private final NodeLobby lobby;

    private final NodeOptions options;
    private final InetSocketAddress address;
    private final List<String> toJoin;

    /** The founders that the options name, or else only this node. */
    private final List<String> founders;

    /** @param options with the addresses that discovery has found */
    NodeMembership(
            NodeOptions options,
            DataDirectory directory,
            NettyThreads threads,
            NodeSecurity security,
            NodeLobby lobby,
            Consumer<String> notice) {
        this.options = options;
        this.directory = directory;
        this.threads = threads;
        this.security = security;
        this.lobby = lobby;
        this.notice = notice;
        this.toJoin = nodesToJoin(options);
        this.founders = toJoin.isEmpty() && !options.peers().isEmpty() ? options.peers() : List.of(options.advertise());
        this.address = address(options);
    }

    InetSocketAddress address() {
        return address;
    }

    /** Whether {@code --peers} contains all nodes of the cluster. */
    boolean listsAllNodes() {
        return founders.size() > 1;
    }

    boolean replacesLost() {
        return options.replaceLost() || options.ephemeral();
    }

    /** Whether the node empties its directory when its Store is removed, and can then join again. */
    boolean startsOver() {
        return options.ephemeral() && (lobby != null || !toJoin.isEmpty() || listsAllNodes());
    }

    /** May wait for other nodes. */
    Position enter(KvStore data, ThreadScheduler scheduler) throws IOException {
        if (directory.storeId() != 0) {
            ClusterRecord.adopt(data, directory.storeId());
        }
        separateCopy();
        if (directory.storeId() != 0) {
            ClusterRecord.follow(data, directory.clusterId());
        } else if (ClusterRecord.read(data) == null && lobby != null) {
            StoreIdentity.keep(directory, lobby.enter(data, joinRequest().build(), scheduler, placesOfCopies()));
        } else if (ClusterRecord.read(data) == null) {
            join(scheduler, data);
        }
        KnownCluster known = ClusterRecord.read(data);
        if (known != null) {
            rejectCopy(known);
        }
        if (known == null && options.role() == StoreRole.WITNESS && founders.size() < 3) {
            throw new NodeStartException(
                    "A witness needs two nodes with rows: list all three in --peers, or add it to a running cluster with --join.");
        }
        String own = options.advertise();
        List<String> sorted = List.copyOf(new TreeSet<>(founders));
        if (known == null || (listsAllNodes() && isInitialMember(known, sorted.indexOf(own), sorted.size()))) {
            return new Position(sorted, sorted.indexOf(own) + 1, false, hash(sorted));
        }
        return new Position(
                seeds(own, listsAllNodes() ? sorted : toJoin),
                isOnlyInitialMember(known) ? 1 : 0,
                true,
                hash(known.getInit().getNodeAddressesList()));
    }

    private void separateCopy() {
        if (CopyIdentity.atStart(directory, options.restores())) {
            notice.accept(
                    "This directory now belongs to a copy of its cluster, and cannot return to the original. The copy"
                            + " serves when most of its directories have been started in the same way.");
        }
    }

    private List<String> placesOfCopies() {
        return CopyIdentity.placesOfCopies(options.restores());
    }

    private NettyTransport connectAsClient() {
        return new NettyTransport(threads, HandshakePolicy.CLIENT, security.client(), () -> {});
    }

    /** A node that is not one of the peers joins them. */
    private static List<String> nodesToJoin(NodeOptions options) {
        return options.peers().isEmpty() || options.peers().contains(options.advertise())
                ? options.join()
                : options.peers();
    }

    /** All nodes that the options name. */
    private List<String> namedNodes() {
        return Stream.of(options.peers(), options.join(), options.discovery().resolve())
                .flatMap(List::stream)
                .toList();
    }

    StoreSettings storeSettings(int position, List<String> nodes) {
        return StoreSettings.of(position, nodes, options.timing().groups(), true)
                .withLabels(options.labels())
                .withRole(options.role())
                .withEphemeral(options.ephemeral());
    }

    private JoinRequest.Builder joinRequest() {
        return JoinRequest.newBuilder()
                .setAddress(options.advertise())
                .addAllLabels(storeSettings(0, List.of()).labels())
                .setToken(JoinToken.of(directory.path()))
                .setReplaceLost(options.replaceLost());
    }

    /** An ephemeral directory may outlive its process nevertheless, such as the volume of a pod whose container restarts. */
    void clearIfRemoved() {
        if (!startsOver() || directory.storeId() == 0 || CopyIdentity.isNewCopy(directory, options.restores())) {
            return;
        }
        try (NettyTransport transport = connectAsClient()) {
            if (ClusterJoin.hasRemoved(transport, namedNodes(), directory.clusterId(), directory.storeId())) {
                notice.accept("The cluster has replaced Store " + Long.toHexString(directory.storeId())
                        + ". This node empties its directory and joins again.");
                directory.clear();
            }
        }
    }

    /**
     * Whether this Store was at this position when the cluster started with this number of nodes. Other nodes may have
     * replaced the initial members.
     */
    private static boolean isInitialMember(KnownCluster known, int position, int nodes) {
        return known.getInit().getStoreIdsCount() == nodes
                && known.getInit().getStoreIds(position) == known.getStoreId();
    }

    private static boolean isOnlyInitialMember(KnownCluster known) {
        return known.getInit().getStoreIdsList().equals(List.of(known.getStoreId()));
    }

    /** Returns the address of this node, followed by the addresses of nodes that may know the cluster. */
    static List<String> seeds(String own, List<String> join) {
        List<String> all = new ArrayList<>(List.of(own));
        join.stream().filter(each -> !all.contains(each)).forEach(all::add);
        return List.copyOf(all);
    }

    /**
     * Requests a Store for an empty directory from a running cluster, and writes its identity to the disk. Does nothing
     * if the node belongs to a cluster that has not started yet.
     */
    private void join(ThreadScheduler scheduler, KvStore data) throws IOException {
        boolean isNew = !toJoin.isEmpty();
        List<String> listed = isNew ? toJoin : List.copyOf(new TreeSet<>(options.peers()));
        String own = options.advertise();
        List<String> others = seeds(own, listed).stream().skip(1).toList();
        if (!isNew && (!replacesLost() || others.isEmpty())) {
            return;
        }
        // A node that cannot listen must not join, so the address is checked first.
        try (ServerSocket probe = new ServerSocket()) {
            probe.setReuseAddress(true);
            probe.bind(address);
        }
        if (others.isEmpty()) {
            throw new NodeStartException("--join contains only this node: use the address of a running node.");
        }
        try (NettyTransport transport = connectAsClient()) {
            if (!isNew && !ClusterJoin.findsCluster(transport, others)) {
                return;
            }
            JoinRequest request = isNew
                    ? joinRequest().build()
                    : joinRequest()
                            .setFounder(listed.indexOf(own) + 1)
                            .setReplaceLost(true)
                            .build();
            String option = (options.join().isEmpty() ? "--peers " : "--join ")
                    + String.join(",", others)
                    + (isNew && options.join().isEmpty() ? ", which lacks this node's " + own + "," : "");
            JoinResponse joined = ClusterJoin.ask(
                    transport, scheduler, option, others, placesOfCopies(), request, options.joinTimeoutMs(), notice);
            // An initial member that starts for the first time receives its Store later.
            if (isNew || !joined.getInit().getStoreIdsList().contains(joined.getStoreId())) {
                StoreIdentity.keep(directory, ClusterRecord.join(data, joined));
            }
        }
    }

    private void rejectCopy(KnownCluster known) {
        CopyCheck.check(
                this::connectAsClient,
                known,
                options.advertise(),
                lobby == null ? 0 : lobby.startId,
                namedNodes(),
                options.joinTimeoutMs(),
                notice);
    }

    static InetSocketAddress address(NodeOptions options) {
        String listen = options.listen();
        InetSocketAddress address = ListenAddress.socket("--listen", listen);
        options.security().check(listen, address.getAddress(), options.advertise());
        return address;
    }

    static long hash(List<String> peers) {
        long hash = 0xcbf29ce484222325L;
        for (byte b : String.join(",", peers).getBytes(StandardCharsets.UTF_8)) {
            hash = (hash ^ (b & 0xff)) * 0x100000001b3L;
        }
        return hash;
    }
}
