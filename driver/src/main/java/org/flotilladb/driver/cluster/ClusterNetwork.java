package org.flotilladb.driver.cluster;

import java.sql.SQLException;
import java.sql.SQLInvalidAuthorizationSpecException;
import java.util.List;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.proto.netty.ClientHandshake;
import org.flotilladb.proto.netty.ClientSecurity;
import org.flotilladb.proto.netty.NettyThreads;
import org.flotilladb.proto.netty.NettyTransport;
import org.flotilladb.region.runtime.system.ThreadScheduler;

/** The connections and the threads of a client of one cluster. Safe for use by many threads. */
public record ClusterNetwork(NettyTransport transport, ClientHandshake handshake, ThreadScheduler scheduler)
        implements AutoCloseable {

    private static final long CONNECT_TIMEOUT_MS = 10_000;

    public static ClusterNetwork open(ClientSecurity security) {
        NettyThreads threads = NettyThreads.ofClient("flotilla-client");
        ClientHandshake handshake = new ClientHandshake();
        return new ClusterNetwork(
                new NettyTransport(threads, handshake, security, threads::close),
                handshake,
                new ThreadScheduler("flotilla-client-timer", 1));
    }

    /**
     * The time to wait for the first response of a cluster.
     *
     * @param loginTimeoutSeconds 0 or more than 10: 10 seconds
     */
    public static long firstTimeoutMs(long operationTimeoutMs, int loginTimeoutSeconds) throws SQLException {
        if (operationTimeoutMs < 1) {
            throw new SQLException("OPERATION_TIMEOUT_MS must be above 0, it is " + operationTimeoutMs + ".", "08001");
        }
        long loginTimeoutMs = loginTimeoutSeconds > 0 ? loginTimeoutSeconds * 1000L : CONNECT_TIMEOUT_MS;
        return Math.min(Math.min(CONNECT_TIMEOUT_MS, loginTimeoutMs), operationTimeoutMs);
    }

    /** Connects to the hosts. Throws if they belong to different clusters, or if none accepts this client. */
    public void checkHosts(List<String> hosts, long timeoutMs) throws SQLException {
        try {
            ClusterIdentityCheck.ask(transport, scheduler, hosts, timeoutMs).await();
        } catch (KeySpaceException e) {
            throw cannotConnect(e);
        }
    }

    public static SQLException cannotConnect(KeySpaceException e) {
        return e.kind() == FailureKind.NOT_AUTHENTICATED
                ? new SQLInvalidAuthorizationSpecException(e.getMessage(), "28000", 28000, e)
                : new SQLException(e.getMessage(), "08001", 90067, e);
    }

    @Override
    public void close() {
        transport.close();
        scheduler.close();
    }
}
