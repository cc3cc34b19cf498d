package org.flotilladb.server.node.join;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * How a node finds the others by names.
 *
 * @param names the names or addresses of all nodes, {@code HOST:PORT}; empty: no discovery
 * @param expected the least number of empty nodes that found a cluster
 * @param timeoutMs the time after which a node without a cluster gives up
 */
public record DiscoverySettings(List<String> names, long expected, long timeoutMs) {
    public static final DiscoverySettings NONE = new DiscoverySettings(List.of(), 1, 0);

    private static final int MAX_EXPECTED = 100;

    /** @throws NodeStartException if the number of nodes is invalid */
    public DiscoverySettings {
        if (expected < 1 || expected > MAX_EXPECTED) {
            throw new NodeStartException("--expect must be 1 to " + MAX_EXPECTED + ", it is " + expected
                    + ": name the number of nodes that a new cluster starts with.");
        }
    }

    public boolean isOn() {
        return !names.isEmpty();
    }

    /** The present addresses of all names, {@code IP:PORT}. Blocks while a name server is silent. */
    public List<String> resolve() {
        return sockets().stream().map(DiscoverySettings::text).toList();
    }

    public List<InetSocketAddress> sockets() {
        Set<InetSocketAddress> all = new LinkedHashSet<>();
        for (String name : names) {
            int colon = name.lastIndexOf(':');
            try {
                for (InetAddress address : InetAddress.getAllByName(name.substring(0, colon))) {
                    all.add(new InetSocketAddress(address, Integer.parseInt(name.substring(colon + 1))));
                }
            } catch (UnknownHostException e) {
                // The name of a service has no address until its first instance runs.
            }
        }
        return List.copyOf(all);
    }

    static String text(InetSocketAddress socket) {
        // The zone of an IPv6 address has a meaning on this machine only.
        String host = socket.getAddress().getHostAddress().replaceAll("%.*", "");
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + socket.getPort();
    }

    @Override
    public String toString() {
        return "--discover " + String.join(",", names);
    }
}
