package org.flotilladb.server.node.join;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.flotilladb.driver.jdbc.DriverVersion;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.KnownCluster;
import org.flotilladb.proto.MessageTransport.Failure;
import org.flotilladb.proto.netty.HandshakePolicy;
import org.flotilladb.region.placement.LostDirectoryError;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.storage.rocksdb.DataDirectory;
import org.flotilladb.region.store.Store;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The handshake of a node: what it sends about itself, and which nodes and clients it rejects. Called on event loops of the
 * network, for connections in both directions.
 */
public final class NodeHandshake implements HandshakePolicy {
    private static final Logger LOG = LoggerFactory.getLogger(NodeHandshake.class);

    private final DataDirectory directory;
    private final int nodeId;
    private final List<String> peers;
    private final long listHash;
    private final Consumer<String> fatal;
    /** Rejections by other nodes that were logged. */
    private final Set<String> rejections = ConcurrentHashMap.newKeySet();
    /** Nodes with another --peers list that were logged. */
    private final Set<String> otherLists = ConcurrentHashMap.newKeySet();

    private final long startedMs = System.currentTimeMillis();
    private final long startId = SeededRandom.fromSystem().nextLong() | 1;

    private volatile Store store;
    private volatile KnownCluster cluster;
    private volatile boolean rejected;
    private volatile boolean isRemoved;

    /**
     * @param peers the nodes that this one starts with; its own address is at {@code nodeId - 1}, or first where that
     *     is 0
     * @param listHash the hash of the peers list that the cluster started with, or will start with
     * @param fatal receives a message when the node cannot continue
     */
    public NodeHandshake(
            DataDirectory directory, int nodeId, List<String> peers, long listHash, Consumer<String> fatal) {
        this.directory = directory;
        this.nodeId = nodeId;
        this.peers = peers;
        this.listHash = listHash;
        this.fatal = fatal;
    }

    /** Sets the Store of the node. Called once, before the first connection. */
    public void serves(Store nodeStore) {
        store = nodeStore;
    }

    public void clusterKnown(KnownCluster known) {
        cluster = known;
    }

    /**
     * Returns the Store of the sender. A node that connected before the cluster had started sent only its position in
     * the peers list. The result is 0 until this node knows the Store at that position.
     */
    public long storeOf(Handshake sender) {
        KnownCluster known = cluster;
        boolean founder = sender.getStoreId() == 0
                && known != null
                && sender.getNodeId() > 0
                && sender.getNodeId() <= known.getInit().getStoreIdsCount();
        return founder ? known.getInit().getStoreIds(sender.getNodeId() - 1) : sender.getStoreId();
    }

    @Override
    public Handshake own() {
        return HandshakePolicy.ofThisRelease()
                .addAllPeers(directory.clusterId() == 0 ? peers : List.of())
                .setClusterId(directory.clusterId())
                .setStoreId(directory.storeId())
                .setNodeId(nodeId)
                .setPeersHash(listHash)
                .setSoftware(DriverVersion.VERSION)
                .setAddress(address())
                .setStartedMs(startedMs)
                .setStartId(startId)
                .build();
    }

    @Override
    public String rejectionReason(Handshake remote) {
        String release = HandshakePolicy.otherRelease(remote);
        if (release != null) {
            return release;
        }
        long ownCluster = directory.clusterId();
        if (remote.getNodeId() == 0 && remote.getStoreId() == 0) {
            return rejectClient(remote.getClusterId(), ownCluster);
        }
        if (isTwin(remote)) {
            stopIfLater(remote);
            return "both have Store " + Long.toHexString(remote.getStoreId())
                    + ", so one data directory is a copy of the other";
        }
        boolean sameList = remote.getPeersHash() == listHash;
        boolean bothKnown = ownCluster != 0 && remote.getClusterId() != 0 && remote.getStoreId() != 0;
        if (!sameList && !bothKnown) {
            otherLists.add(remote.getAddress());
            return (remote.getAddress().isEmpty() ? "it" : "the node at " + remote.getAddress())
                    + " was started with another --peers list" + (remote.getPeersCount() == 0 ? "" : list(remote))
                    + " than the node at " + address() + " (" + String.join(",", peers)
                    + "): start all nodes with the same list, or a new one with --join";
        }
        if (isLost(remote)) {
            return "the cluster was recovered without Store " + Long.toHexString(remote.getStoreId())
                    + ", and its data are outdated: start the node with an empty directory and --join or --discover to come back";
        }
        if (ownCluster != 0 && remote.getClusterId() != 0 && ownCluster != remote.getClusterId()) {
            return "it belongs to cluster " + Long.toHexString(remote.getClusterId()) + ", this node to "
                    + Long.toHexString(ownCluster) + ": each needs its own data directory and addresses";
        }
        String wrongStore = rejectStore(remote, sameList);
        return wrongStore != null ? wrongStore : rejectRelease(remote.getHighestVersion(), store.clusterVersion());
    }

    /** Whether another process has the identity of this one. A node may also connect to itself, by a second address. */
    private boolean isTwin(Handshake remote) {
        return remote.getStoreId() != 0
                && remote.getStoreId() == directory.storeId()
                && remote.getClusterId() == directory.clusterId()
                && remote.getStartId() != startId;
    }

    /** Both twins compare the same numbers, so exactly one stops, whatever their clocks say.  */
    private void stopIfLater(Handshake twin) {
        if (startedMs > twin.getStartedMs() || (startedMs == twin.getStartedMs() && startId > twin.getStartId())) {
            fatal.accept(
                    CopyCheck.copyError(twin.getStoreId(), twin.getAddress())
                            + " This node has started later, and stops. Its directory keeps what it has committed apart from the other one.");
        }
    }

    private static String list(Handshake remote) {
        return " (" + String.join(",", remote.getPeersList()) + ")";
    }

    /** An older release would skip log entries that it does not know. */
    private static String rejectRelease(int highestVersion, int clusterVersion) {
        return highestVersion >= clusterVersion
                ? null
                : "it runs an older release of Flotilla, which knows cluster version " + highestVersion
                        + ", but the cluster has version " + clusterVersion
                        + ": start it with the release that the other nodes run";
    }

    /** Accepts a client without a cluster, which learns the cluster from this node. */
    private String rejectClient(long clientCluster, long ownCluster) {
        if (clientCluster == 0 || clientCluster == ownCluster) {
            return null;
        }
        return "this client belongs to cluster " + Long.toHexString(clientCluster) + ", the node at " + address()
                + (ownCluster == 0 ? " to no cluster yet" : " to cluster " + Long.toHexString(ownCluster))
                + ": connect to the nodes of one cluster only";
    }

    @Override
    public Failure checkCluster(String address, Handshake remote) {
        if (isTwin(remote)) {
            stopIfLater(remote);
        }
        if (remote.getRefusedForGood()) {
            // The node stops with the reason of the other node, which may have recovered the cluster without it.
            return null;
        }
        boolean none = directory.clusterId() == 0 && remote.getClusterId() == 0;
        return none && remote.getPeersCount() > 0 && remote.getPeersHash() != listHash
                ? otherList(address, remote)
                : otherCluster(address, remote);
    }

    private Failure otherCluster(String address, Handshake remote) {
        long ownCluster = directory.clusterId();
        boolean other = ownCluster != 0 && remote.getClusterId() != 0 && remote.getClusterId() != ownCluster;
        return !other || HandshakePolicy.otherRelease(remote) != null
                ? null
                : new Failure(
                        Failure.Kind.OTHER_CLUSTER,
                        "the node at " + address + " belongs to cluster " + Long.toHexString(remote.getClusterId())
                                + ", the node at " + address() + " to cluster " + Long.toHexString(ownCluster)
                                + ": each needs its own data directory and addresses");
    }

    /** Neither node has a cluster, so neither knows which list is wrong: the log of both shows the two lists. */
    private Failure otherList(String address, Handshake remote) {
        if (otherLists.add(address)) {
            LOG.warn(
                    "The node at {} was started with another list of peers{} than this one ({}): start the node whose list is"
                            + " wrong again with the right list; its data directory may stay",
                    address,
                    list(remote),
                    String.join(",", peers));
        }
        return new Failure(
                Failure.Kind.REFUSED, "it has another --peers list, " + String.join(",", remote.getPeersList()));
    }

    /** The handshake of clients in this process: they belong to the cluster of the node. */
    public HandshakePolicy ofClients() {
        return new HandshakePolicy() {

            @Override
            public Failure checkCluster(String address, Handshake remote) {
                if (directory.clusterId() != 0 && remote.getClusterId() == 0) {
                    // One of the initial members. It will learn shortly that the cluster has started.
                    return new Failure(Failure.Kind.NOT_SENT, "the node at " + address + " belongs to no cluster yet");
                }
                return otherCluster(address, remote);
            }

            @Override
            public boolean isFinal(Handshake remote) {
                return directory.clusterId() != 0;
            }
        };
    }

    /** The address at which other nodes reach this node. */
    private String address() {
        return peers.get(Math.max(0, nodeId - 1));
    }

    private String rejectStore(Handshake remote, boolean sameList) {
        if (hasLeft(remote)) {
            return "Store " + Long.toHexString(remote.getStoreId())
                    + " has left this cluster: start the node with an empty directory and --join or --discover to come back";
        }
        KnownCluster known = cluster;
        if (!sameList
                || known == null
                || remote.getNodeId() == 0
                || remote.getNodeId() > known.getInit().getStoreIdsCount()) {
            return null;
        }
        long expected = known.getInit().getStoreIds(remote.getNodeId() - 1);
        if (remote.getStoreId() == 0 && store.isRegistered(expected)) {
            return LostDirectoryError.message(remote.getNodeId(), expected);
        }
        if (remote.getStoreId() != 0 && remote.getStoreId() != expected) {
            return "node " + remote.getNodeId() + " has the directory of Store "
                    + Long.toHexString(remote.getStoreId()) + ", the cluster expects "
                    + Long.toHexString(expected);
        }
        return null;
    }

    @Override
    public void welcomed(Handshake remote) {
        store.met(storeOf(remote), remote.getAddress());
        if (remote.getNodeId() != 0 && cluster == null) {
            store.metFounder(remote.getNodeId(), remote.getHighestVersion());
        }
    }

    /** An empty directory that a cluster rejects stays rejected. Two nodes without a cluster cannot tell which one is wrong. */
    @Override
    public void addConsequences(Handshake remote, Handshake.Builder rejection) {
        boolean hasLeft = hasLeft(remote);
        rejection.setStoreRemoved(hasLeft);
        rejection.setRefusedForGood(
                hasLeft || isLost(remote) || (remote.getStoreId() == 0 && directory.storeId() != 0));
    }

    /** Whether the Store was lost with a majority of the cluster, and an administrator has recovered the others. */
    private boolean isLost(Handshake remote) {
        KnownCluster known = cluster;
        return known != null
                && remote.getClusterId() != 0
                && known.getInit().getFormerClusterIdsList().contains(remote.getClusterId());
    }

    private boolean hasLeft(Handshake remote) {
        return remote.getStoreId() != 0
                && remote.getClusterId() == directory.clusterId()
                && store.isRemoved(remote.getStoreId());
    }

    /** Whether another node has permanently rejected this one. */
    public boolean isRejected() {
        return rejected;
    }

    /** Whether a node of this cluster has rejected this one because the cluster has removed its Store. */
    public boolean isRemoved() {
        return isRemoved;
    }

    @Override
    public void rejectedBy(String address, Handshake rejection) {
        String whole = "The node at " + address + " rejects this one: " + rejection.getRefused() + ".";
        if (rejection.getStoreRemoved() && rejection.getClusterId() == directory.clusterId()) {
            isRemoved = true;
        }
        if (rejection.getRefusedForGood()) {
            rejected = true;
            fatal.accept(whole);
        } else if (rejections.add(whole)) {
            // The other node may have the wrong configuration, so this node continues to try.
            LOG.warn("{}", whole);
        }
    }
}
