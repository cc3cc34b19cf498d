package org.flotilladb.proto.netty;

import java.util.concurrent.atomic.AtomicReference;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.MessageTransport.Failure;

/**
 * The handshake of a client that never changes its cluster. The first node that belongs to a cluster determines the cluster of
 * the client. From then on, each new connection carries the id of that cluster, and the client sends no request to a node of
 * another one. Such a node may have lost its data directory, and started a new, empty cluster at its old address. Safe for use by
 * many threads.
 */
public final class ClientHandshake implements HandshakePolicy {
    private final AtomicReference<Known> cluster = new AtomicReference<>();

    private volatile boolean hasSqlAtNode;

    /** @param address of the node that sent the id */
    private record Known(long clusterId, String address) {}

    /** The cluster of this client; 0 until the client has connected to a node that belongs to one. */
    public long clusterId() {
        Known known = cluster.get();
        return known == null ? 0 : known.clusterId;
    }

    /** Whether a node has said at the login that the user gets no keys. */
    public boolean hasSqlAtNode() {
        return hasSqlAtNode;
    }

    @Override
    public void welcomed(Handshake remote) {
        hasSqlAtNode = remote.getLogin().getSqlAtNode();
    }

    @Override
    public Handshake own() {
        return HandshakePolicy.ofThisRelease().setClusterId(clusterId()).build();
    }

    @Override
    public Failure checkCluster(String address, Handshake remote) {
        long clusterId = remote.getClusterId();
        if (HandshakePolicy.otherRelease(remote) != null) {
            return null;
        }
        if (clusterId != 0 && remote.getRefused().isEmpty()) {
            cluster.compareAndSet(null, new Known(clusterId, address));
        }
        Known known = cluster.get();
        if (known == null || known.clusterId == clusterId) {
            return null;
        }
        return clusterId == 0
                ? new Failure(Failure.Kind.NOT_SENT, "the node at " + address + " belongs to no cluster yet")
                : new Failure(Failure.Kind.OTHER_CLUSTER, otherCluster(address, clusterId, known));
    }

    private static String otherCluster(String address, long clusterId, Known known) {
        String now = Long.toHexString(clusterId);
        String before = Long.toHexString(known.clusterId);
        return address.equals(known.address)
                ? "the node at " + address + " belongs to cluster " + now + ", before it belonged to cluster " + before
                        + ": if it has lost its data directory, start it with that directory again; to use the new"
                        + " cluster, close all connections and connect again"
                : "the node at " + address + " belongs to cluster " + now + ", the node at " + known.address
                        + " to cluster " + before + ": if one of them has lost its data directory, start it with that"
                        + " directory again; otherwise connect to the nodes of one cluster only";
    }

    /** A node without a cluster may start or join one later. A connection has only one handshake, so it must then be replaced. */
    @Override
    public boolean isFinal(Handshake remote) {
        return remote.getClusterId() != 0;
    }
}
