package org.flotilladb.server.node.join;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.List;
import java.util.stream.Stream;

/**
 * The addresses of a node, {@code HOST:PORT}.
 *
 * @param listen the address that the node binds
 * @param advertise the address at which the others reach it
 */
public record ListenAddress(String listen, String advertise) {
    /**
     * Completes the addresses that the user has given, with the answer of the name server.
     *
     * @return the possible addresses, the best one first; empty if the answer does not show any yet
     */
    public List<ListenAddress> complete(List<InetSocketAddress> instances) {
        if (listen.isEmpty()) {
            return ofThisMachine(instances).stream()
                    .map(DiscoverySettings::text)
                    .map(own -> new ListenAddress(own, advertise.isEmpty() ? own : advertise))
                    .toList();
        }
        InetSocketAddress socket = socket("--listen", listen);
        if (!socket.getAddress().isAnyLocalAddress() || !advertise.equals(listen)) {
            return List.of(this);
        }
        return ofThisMachine(instances).stream()
                .limit(1)
                .map(own -> new ListenAddress(
                        listen, DiscoverySettings.text(new InetSocketAddress(own.getAddress(), socket.getPort()))))
                .toList();
    }

    /** The answer may lack this instance. Its address is then the one from which it reaches the others. */
    private static List<InetSocketAddress> ofThisMachine(List<InetSocketAddress> instances) {
        List<InetSocketAddress> local =
                instances.stream().filter(each -> isLocal(each.getAddress())).toList();
        return local.isEmpty()
                ? instances.stream().flatMap(ListenAddress::sourceFor).limit(1).toList()
                : local;
    }

    public static boolean isLocal(InetAddress address) {
        try {
            return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
        } catch (SocketException e) {
            return false;
        }
    }

    /** Connecting a datagram socket selects the route, and sends nothing. */
    private static Stream<InetSocketAddress> sourceFor(InetSocketAddress other) {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(other);
            return Stream.of(new InetSocketAddress(socket.getLocalAddress(), other.getPort()))
                    .filter(own -> !own.getAddress().isAnyLocalAddress());
        } catch (IOException | UncheckedIOException e) {
            return Stream.empty();
        }
    }

    /**
     * Resolves an address of this machine.
     *
     * @param option the option with the address, for the error
     */
    public static InetSocketAddress socket(String option, String address) {
        int colon = address.lastIndexOf(':');
        InetSocketAddress socket =
                new InetSocketAddress(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
        if (socket.getAddress() == null) {
            throw new NodeStartException(
                    "The host of " + option + " " + address + " is unknown: use an address of this machine.");
        }
        return socket;
    }
}
