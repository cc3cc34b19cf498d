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
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.flotilladb.proto.KnownCluster;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.MessageTransport.Reply;
import org.flotilladb.proto.StoreInfo;

/**
 * Rejects a copy of a data directory whose Store runs elsewhere. Two processes with one identity would vote twice, and one would
 * lack what the other has acknowledged. The process that starts later looks for the earlier one, so the earlier one continues.
 */
public final class CopyCheck {
    /** One attempt asks a silent process twice: for the cluster and for its status. */
    private static final long ATTEMPT_MS = 2 * NodeQuery.TIMEOUT_MS;

    private static final Pattern ADDRESS = Pattern.compile("[^/]+:\\d+");

    private final MessageTransport transport;
    private final KnownCluster known;
    private final String own;

    private CopyCheck(MessageTransport transport, KnownCluster known, String own) {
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
     * @param others more nodes that may know the cluster
     * @param waitMs the time that a silent process has to respond
     * @param notice receives a message when the check waits for a silent process
     * @throws NodeStartException when the Store runs, or may run, at another address
     */
    public static void check(
            Supplier<MessageTransport> connections,
            KnownCluster known,
            String own,
            Collection<String> others,
            long waitMs,
            Consumer<String> notice) {
        for (long leftMs = waitMs; ; leftMs -= ATTEMPT_MS) {
            String silent;
            try (MessageTransport transport = connections.get()) {
                silent = new CopyCheck(transport, known, own).findSilent(others);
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
        NodeQuery.askAll(
                        transport,
                        ofOtherProcesses(nodes),
                        NodeQuery.CLUSTER_INFO,
                        response -> addressesOfStore(
                                response.getPlacementResponse().getClusterInfo().getStoresList()))
                .values()
                .forEach(addressesOfStore::addAll);
        List<String> late = new ArrayList<>();
        Map<String, Reply> replies =
                NodeQuery.replies(transport, ofOtherProcesses(addressesOfStore), MessageTransport.STATUS_REQUEST);
        replies.forEach((address, reply) -> {
            long storeId = reply.response().getStatusResponse().getStoreId();
            if (reply.failure() == null && storeId == known.getStoreId()) {
                throw new NodeStartException("This data directory is a copy: its Store "
                        + Long.toHexString(storeId) + " runs at " + address
                        + ". To add a node, start it with an empty directory and --join or --discover.");
            }
            if (reply.failure() != null && reply.failure().kind() == MessageTransport.Failure.Kind.TIMED_OUT) {
                late.add(address);
            }
        });
        return late.stream().filter(CopyCheck::acceptsConnections).findFirst().orElse(null);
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
