package org.flotilladb.server.node.join;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.flotilladb.proto.ClusterInfoResponse;
import org.flotilladb.proto.KnownCluster;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.MessageTransport.Reply;
import org.flotilladb.proto.NodeStatusResponse;
import org.flotilladb.proto.StoreInfo;

/**
 * Rejects a copy of a data directory whose Store runs elsewhere. Two processes with one identity would vote twice, and one would
 * lack what the other has acknowledged. A process that starts looks for its twin, so one that already runs continues. Twins that
 * start together both stop. {@link NodeHandshake} handles those that meet later.
 */
public final class CopyCheck {
    /** One attempt asks a silent process twice: for the cluster and for its status. */
    private static final long ATTEMPT_MS = 2 * NodeQuery.TIMEOUT_MS;

    private static final Pattern ADDRESS = Pattern.compile("[^/]+:\\d+");

    private final MessageTransport transport;
    private final KnownCluster known;
    private final String own;
    private final long startId;

    private CopyCheck(MessageTransport transport, KnownCluster known, String own, long startId) {
        this.startId = startId;
        this.transport = transport;
        this.known = known;
        this.own = own;
    }

    /**
     * Asks the other nodes for the last address of this Store, and that address whether the Store still runs there.
     * Takes a few seconds, and longer if a process accepts connections there and does not respond.
     *
     * @param connections opens a transport for each attempt, because a connection without a handshake stays unusable
     * @param known the cluster as the directory records it
     * @param own the address of this node
     * @param startId what this node answers while it starts, by which it knows itself at another address
     * @param others more nodes that may know the cluster
     * @param waitMs the time that a silent process has to respond
     * @param notice receives a message when the check waits for a silent process
     * @throws NodeStartException when the Store runs, or may run, at another address
     */
    public static void check(
            Supplier<MessageTransport> connections,
            KnownCluster known,
            String own,
            long startId,
            Collection<String> others,
            long waitMs,
            Consumer<String> notice) {
        for (long leftMs = waitMs; ; leftMs -= ATTEMPT_MS) {
            String silent;
            try (MessageTransport transport = connections.get()) {
                silent = new CopyCheck(transport, known, own, startId).findSilent(others);
            }
            if (silent == null) {
                return;
            }
            String problem = "This data directory may be a copy: its Store " + Long.toHexString(known.getStoreId())
                    + " was last at " + silent + ", and a process there accepts connections, but does not answer.";
            if (leftMs <= ATTEMPT_MS) {
                throw new NodeStartException(problem
                        + " If the directory was moved, stop that process first. To add a node, start it with an empty"
                        + " directory and --join or --discover.");
            }
            if (leftMs == waitMs) {
                notice.accept(problem + " This node waits for it for " + waitMs / 1000 + " s.");
            }
        }
    }

    /** Returns an address at which the Store may run, although no response arrives from there, or null. */
    private String findSilent(Collection<String> others) {
        Set<String> nodes = new TreeSet<>(others);
        nodes.addAll(known.getInit().getNodeAddressesList());
        known.getStoresList().forEach(store -> nodes.add(store.getAddress()));
        Set<String> addressesOfStore = new TreeSet<>(addressesOfStore(known.getStoresList()));
        int position = known.getInit().getStoreIdsList().indexOf(known.getStoreId());
        if (position >= 0) {
            addressesOfStore.add(known.getInit().getNodeAddresses(position));
        }
        // A twin that starts at the same moment is at an address that no cluster knows yet.
        Map<String, CompletableFuture<Reply>> statuses =
                NodeQuery.send(transport, ofOtherProcesses(new TreeSet<>(others)), MessageTransport.STATUS_REQUEST);
        Map<String, ClusterInfoResponse> clusters = NodeQuery.askAll(
                transport,
                ofOtherProcesses(nodes),
                NodeQuery.CLUSTER_INFO,
                response -> response.getPlacementResponse().getClusterInfo());
        // The original of a copy has the same Stores.
        Set<String> ofOtherClusters = new TreeSet<>();
        clusters.forEach((address, info) -> {
            if (isOtherCluster(info.getInit().getClusterId())) {
                ofOtherClusters.add(address);
            } else {
                addressesOfStore.addAll(addressesOfStore(info.getStoresList()));
            }
        });
        addressesOfStore.removeAll(ofOtherClusters);
        statuses.keySet().removeAll(ofOtherClusters);
        NodeQuery.await(statuses).forEach(this::rejectTwin);
        List<String> late = new ArrayList<>();
        NodeQuery.replies(transport, ofOtherProcesses(addressesOfStore), MessageTransport.STATUS_REQUEST)
                .forEach((address, reply) -> {
                    rejectTwin(address, reply);
                    if (NodeQuery.isLate(reply)) {
                        late.add(address);
                    }
                });
        return late.stream().filter(CopyCheck::acceptsConnections).findFirst().orElse(null);
    }

    private void rejectTwin(String address, Reply reply) {
        if (reply.failure() != null) {
            return;
        }
        NodeStatusResponse status = reply.response().getStatusResponse();
        boolean hasStore = status.getStoreId() == known.getStoreId()
                || (status.getStartingStoreId() == known.getStoreId() && status.getStartId() != startId);
        if (hasStore && !isOtherCluster(status.getClusterId())) {
            throw new NodeStartException(copyError(known.getStoreId(), address));
        }
    }

    private boolean isOtherCluster(long clusterId) {
        return clusterId != 0 && clusterId != known.getInit().getClusterId();
    }

    static String copyError(long storeId, String twinAddress) {
        return "This data directory is a copy: its Store " + Long.toHexString(storeId) + " runs at " + twinAddress
                + ". To add a node, start it with an empty directory and --join or --discover. An image must contain no data directory.";
    }

    /** Distinguishes a stopped process from a host that cannot be reached. */
    private static boolean acceptsConnections(String address) {
        int colon = address.lastIndexOf(':');
        try (Socket socket = new Socket()) {
            socket.connect(
                    new InetSocketAddress(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1))),
                    (int) NodeQuery.TIMEOUT_MS);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** The addresses that the list has for this Store. */
    private List<String> addressesOfStore(List<StoreInfo> stores) {
        return stores.stream()
                .filter(store -> store.getId() == known.getStoreId())
                .map(StoreInfo::getAddress)
                .toList();
    }

    private List<String> ofOtherProcesses(Set<String> addresses) {
        // A Store of a file: URL has a path as its address.
        return addresses.stream()
                .filter(address ->
                        !address.equals(own) && ADDRESS.matcher(address).matches())
                .toList();
    }
}
