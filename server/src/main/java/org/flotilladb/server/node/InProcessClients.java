package org.flotilladb.server.node;

import java.util.List;
import java.util.function.Supplier;
import org.flotilladb.driver.keyspace.ClusterInstances;
import org.flotilladb.driver.keyspace.ClusterKeySpaces;
import org.flotilladb.driver.keyspace.RegionKeySpace;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.proto.MessageHandler;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.client.routing.RelayingTransport;
import org.flotilladb.region.runtime.system.LocalTransport;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.runtime.system.SystemClock;
import org.flotilladb.region.runtime.system.ThreadScheduler;

/**
 * Creates clients in the process of a node. They call their own node directly, and reach other nodes over the network, with the rights of the
 * node. Safe for use by many threads.
 */
final class InProcessClients implements AutoCloseable {
    private final ServerNode node;
    private final String address;
    private final ThreadScheduler scheduler = new ThreadScheduler("flotilla-client-timer", 1);
    private final LocalTransport transport;
    private final ClientEnvironment environment;

    InProcessClients(ServerNode node, MessageHandler requests) {
        this.node = node;
        this.address = node.options().advertise();
        transport = new LocalTransport(new RelayingTransport(node.clientTransport(), new SystemClock()));
        transport.register(address, requests);
        environment =
                new ClientEnvironment(new SystemClock(), scheduler, SeededRandom.fromSystem(), transport, node.local());
    }

    /**
     * @param addresses of nodes that know the cluster
     * @param operationTimeoutMs the time after which an operation without a response fails
     */
    TransactionClient connect(List<String> addresses, long operationTimeoutMs) {
        ClientSettings usual = ClientSettings.of(addresses);
        TransactionClient client = new TransactionClient(
                new ClientSettings(addresses, operationTimeoutMs, usual.requestTimeoutMs(), usual.lockTtlMs()),
                environment);
        client.named("the node " + address);
        return client;
    }

    /** @param failure returns why the node has stopped, or null */
    KeySpace keySpace(TransactionClient client, Supplier<RuntimeException> failure) {
        RegionKeySpace keySpace = new RegionKeySpace(
                client,
                node.isExposed() ? RegionKeySpace.Location.PROTECTED_CLUSTER : RegionKeySpace.Location.CLUSTER,
                () -> ClusterKeySpaces.status(
                        transport, node.nodes().stream().sorted().toList(), host -> true),
                failure,
                () -> null,
                new ClusterInstances(client, transport),
                () -> {});
        keySpace.reportWarmUpOf(node.options()::warmsUp);
        return keySpace;
    }

    ThreadScheduler scheduler() {
        return scheduler;
    }

    /** Ends all connections. Running operations fail, and send no requests to other nodes. */
    void disconnect() {
        transport.unregister(address);
        transport.close();
    }

    @Override
    public void close() {
        disconnect();
        scheduler.close();
    }
}
