package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
