package org.flotilladb.sqltests.cluster;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.netty.HandshakePolicy;
import org.flotilladb.proto.netty.NettyThreads;
import org.flotilladb.proto.netty.NettyTransport;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.runtime.system.SystemClock;
import org.flotilladb.region.runtime.system.ThreadScheduler;
import org.flotilladb.server.node.access.NodeSecurity;
import org.flotilladb.sqltests.processes.ClusterProcesses;

/** Connects a client directly to the key space. */
final class KeySpaceClient implements AutoCloseable {
    private final ThreadScheduler scheduler = new ThreadScheduler("key-space-client", 1);
    private final MessageTransport transport;
    final TransactionClient transactions;

    KeySpaceClient(ClusterProcesses cluster) {
        NettyThreads threads = new NettyThreads("key-space-client", 1);
        transport = new NettyTransport(
                threads,
                HandshakePolicy.CLIENT,
                NodeSecurity.of(null, false, null).client(),
                threads::close);
        List<String> addresses = new ArrayList<>();
        for (int i = 0; i < cluster.pids().size(); i++) {
            addresses.add(cluster.address(i));
        }
        transactions = new TransactionClient(
                ClientSettings.of(addresses),
                new ClientEnvironment(new SystemClock(), scheduler, SeededRandom.fromSystem(), transport, null));
    }

    @Override
    public void close() {
        transport.close();
        scheduler.close();
    }
}
