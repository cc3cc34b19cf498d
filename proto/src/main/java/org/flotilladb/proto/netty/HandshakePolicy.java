package org.flotilladb.proto.netty;

import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.MessageTransport;

/** Creates the handshake of this side, and decides which handshakes of the other side it accepts. Runs on event loops and must not block. */
public interface HandshakePolicy {
    /** The protocol version of this release. */
    int PROTOCOL_VERSION = 1;

    /** The handshake that this side sends. */
    default Handshake own() {
        return ofThisRelease().build();
    }

    /** What each handshake says about the release of its sender. */
    static Handshake.Builder ofThisRelease() {
        return Handshake.newBuilder()
                .setProtocolVersion(PROTOCOL_VERSION)
                .setHighestVersion(ClusterVersion.HIGHEST)
                .setPacesFrames(true);
    }

    /** Why this side rejects the other one, or null if it accepts it. */
    default String rejectionReason(Handshake remote) {
        return otherRelease(remote);
    }

    /**
     * Checks the cluster of a node to which this side has connected. This check comes before the node's own rejection, because only
     * this side knows all addresses that the error message must contain.
     *
     * @param address the address to which this side has connected
     * @return why this side must not send requests to the node, or null
     */
    default MessageTransport.Failure checkCluster(String address, Handshake remote) {
        return null;
    }

    /**
     * Whether a connection that this side has opened stays valid. If not, the transport closes it when its requests are answered, and at
     * the latest when this side knows its cluster. The next request begins with a new handshake.
     */
    default boolean isFinal(Handshake remote) {
        return true;
    }

    /** Adds to a rejection by {@link #rejectionReason} what the other side must do, such as not to try again. */
    default void addConsequences(Handshake remote, Handshake.Builder rejection) {}

    /** Both sides have accepted the handshake. */
    default void welcomed(Handshake remote) {}

    /** The other side has rejected this one. */
    default void rejectedBy(String address, Handshake rejection) {}

    /** For requests to nodes of any cluster. It rejects only {@linkplain #otherRelease other releases}. Clients use {@link ClientHandshake}. */
    HandshakePolicy CLIENT = new HandshakePolicy() {};

    /** The error text if the other side has another protocol version or is too old, or null. Both sides show the text. */
    static String otherRelease(Handshake remote) {
        if (remote.getProtocolVersion() != PROTOCOL_VERSION) {
            return "the other side speaks protocol version " + remote.getProtocolVersion() + ", this one "
                    + PROTOCOL_VERSION + ": use the same version of Flotilla on both";
        }
        // A client of the oldest version names none. It paces its frames, unlike the clients that would overlook
        // tables.
        int version = remote.getHighestVersion();
        if (version == 0 ? remote.getPacesFrames() : version >= ClusterVersion.OLDEST) {
            return null;
        }
        return remote.getNodeId() == 0 && remote.getStoreId() == 0
                ? "the client's release of Flotilla is too old: give it the release that the nodes run"
                : "the node" + (remote.getAddress().isEmpty() ? "" : " at " + remote.getAddress())
                        + " runs a release of Flotilla that is too old, with cluster version " + version
                        + " instead of "
                        + ClusterVersion.OLDEST + ": stop all nodes, and upgrade them together";
    }
}
