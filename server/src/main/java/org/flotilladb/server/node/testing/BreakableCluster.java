package org.flotilladb.server.node.testing;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.flotilladb.driver.keyspace.ClusterInstances;
import org.flotilladb.driver.keyspace.RegionKeySpace;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.runtime.system.SystemClock;
import org.flotilladb.region.runtime.system.ThreadScheduler;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.server.node.EmbeddedNodes;
import org.flotilladb.server.node.NodeTiming;

/**
 * Nodes in memory whose faults a test decides. Unlike an embedded database, it outlasts the loss of its majority, and its requests have
 * timeouts. Nodes are numbered from 1. Thread-safe.
 */
public final class BreakableCluster {
    /** Longer than several elections, and shorter than in production, because tests wait for it. */
    private static final long OPERATION_TIMEOUT_MS = 10_000;

    private final ThreadScheduler timers = new ThreadScheduler("flotilla-test-client", 1);
    private final BreakableNetwork network = new BreakableNetwork(timers);
    private final List<String> addresses;
    private final List<BreakableNode> nodes = new ArrayList<>();

    BreakableCluster(int size) {
        addresses =
                IntStream.rangeClosed(1, size).mapToObj(node -> "node:" + node).toList();
        for (int node = 1; node <= size; node++) {
            // A caller that ran the loop of a node would wait for its slow disk.
            StoreSettings settings = StoreSettings.of(node, addresses, NodeTiming.FAST.groups(), false);
            nodes.add(new BreakableNode(EmbeddedNodes.inMemory(settings.withFoundingByAll(), 0), network));
        }
    }

    /** Starts the nodes. They end with the result. */
    RegionKeySpace open() {
        nodes.forEach(BreakableNode::start);
        ClientSettings usual = ClientSettings.of(addresses);
        TransactionClient client = new TransactionClient(
                new ClientSettings(addresses, OPERATION_TIMEOUT_MS, usual.requestTimeoutMs(), usual.lockTtlMs()),
                new ClientEnvironment(new SystemClock(), timers, SeededRandom.fromSystem(), network.from(null), null));
        client.named("this process");
        return new RegionKeySpace(
                client,
                RegionKeySpace.Location.MEMORY,
                () -> nodes.stream().flatMap(node -> node.status().stream()).toList(),
                () -> null,
                () -> null,
                new ClusterInstances(client, null),
                () -> {
                    nodes.forEach(BreakableNode::stop);
                    timers.close();
                });
    }

    public void stop(int node) {
        node(node).stop();
    }

    public void start(int node) {
        node(node).start();
    }

    /** Replaces an earlier cut. */
    public void cutOff(int... side) {
        network.cutOff(
                Arrays.stream(side).mapToObj(node -> node(node).address()).collect(Collectors.toSet()));
    }

    public void setSyncTime(int node, long durationNs) {
        node(node).setSyncTime(durationNs);
    }

    /** Returns 0 for an unknown address. */
    public int numberOf(String address) {
        return addresses.indexOf(address) + 1;
    }

    /** Ends all faults. */
    public void mend() {
        cutOff();
        for (BreakableNode node : nodes) {
            node.setSyncTime(0);
            node.start();
        }
    }

    private BreakableNode node(int number) {
        if (number < 1 || number > nodes.size()) {
            throw new IllegalArgumentException(
                    "There is no node " + number + ": the nodes are 1 to " + nodes.size() + ".");
        }
        return nodes.get(number - 1);
    }
}
