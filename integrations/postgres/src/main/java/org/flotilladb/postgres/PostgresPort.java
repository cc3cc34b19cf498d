package org.flotilladb.postgres;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.postgres.catalog.CatalogLimits;
import org.flotilladb.postgres.wire.MemoryAccount;
import org.flotilladb.postgres.wire.MessageOutput;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A port at which PostgreSQL's clients run Flotilla's SQL. Each connection has a thread and a JDBC connection. Safe for use by many threads. */
public final class PostgresPort implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PostgresPort.class);
    private static final long CHECK_NS = 200_000_000;

    /** H2 parses by recursion. */
    private static final long STACK_BYTES = 4 << 20;

    /**
     * @param sessions how many clients may be logged in. One address may have as many connections without a login, and all together
     *     twice as many
     * @param login the time until a client must have sent its password
     * @param write the time for which a client may refuse to read
     * @param memoryBytes what the messages, statements and portals of all clients may take
     */
    record Limits(int sessions, Duration login, Duration write, long memoryBytes) {
        static final Limits DEFAULT = new Limits(
                100,
                Duration.ofSeconds(10),
                Duration.ofSeconds(30),
                Runtime.getRuntime().maxMemory() / 4);
    }

    final Limits limits;
    final PortLogins logins;
    final CatalogLimits catalogLimits;

    private final ServerSocket listener;
    private final @Nullable Supplier<SSLContext> tls;
    private final AtomicLong freeBytes;
    private final Workers threads;
    private final Workers timers = new Workers("flotilla-postgres-timer", 2);
    private final Workers acceptor;
    private final Set<PortConnection> connections = ConcurrentHashMap.newKeySet();

    /** Those of the connections that have logged in. Guarded by this. */
    private final Set<PortConnection> sessions = new HashSet<>();

    /**
     * @param tls returns the present certificate of the port; null for a port without TLS
     * @throws IllegalArgumentException if other machines can reach the address, and the port has no certificate
     */
    public PostgresPort(InetSocketAddress address, @Nullable Supplier<SSLContext> tls, PortDatabases databases)
            throws IOException {
        this(address, tls, databases, Limits.DEFAULT);
    }

    PostgresPort(InetSocketAddress address, @Nullable Supplier<SSLContext> tls, PortDatabases databases, Limits limits)
            throws IOException {
        if (tls == null && !address.getAddress().isLoopbackAddress()) {
            throw new IllegalArgumentException("A port that other machines can reach needs a certificate: " + address);
        }
        this.tls = tls;
        this.limits = limits;
        logins = new PortLogins(databases);
        catalogLimits = new CatalogLimits(timers);
        freeBytes = new AtomicLong(limits.memoryBytes());
        threads = new Workers("flotilla-postgres", 3 * limits.sessions()).withStack(STACK_BYTES);
        listener = new ServerSocket(address.getPort(), limits.sessions(), address.getAddress());
        timers.repeat(CHECK_NS, () -> {
            connections.forEach(PortConnection::check);
            return CHECK_NS;
        });
        acceptor = Workers.loop("flotilla-postgres-accept", this::acceptAll);
    }

    public int port() {
        return listener.getLocalPort();
    }

    private void acceptAll() {
        while (!listener.isClosed()) {
            try {
                start(listener.accept());
            } catch (IOException e) {
                if (!listener.isClosed()) {
                    // The loop starts again after a pause, in which the process may get file descriptors back.
                    throw new UncheckedIOException(e);
                }
            }
        }
    }

    private void start(Socket socket) throws IOException {
        PortConnection connection = null;
        boolean hasStarted = false;
        try {
            if (hasRoomFor(socket.getInetAddress())) {
                PortConnection accepted = new PortConnection(this, socket, new MemoryAccount(freeBytes));
                connection = accepted;
                connections.add(accepted);
                threads.execute(() -> serve(accepted));
                hasStarted = !listener.isClosed();
            } else {
                new MessageOutput(socket.getOutputStream()).error(tooMany());
            }
        } catch (IOException e) {
            LOG.debug("Lost a PostgreSQL client before its first message", e);
        } finally {
            if (!hasStarted) {
                Optional.ofNullable(connection).ifPresent(connections::remove);
                socket.close();
            }
        }
    }

    private void serve(PortConnection connection) {
        try {
            connection.run();
        } finally {
            connections.remove(connection);
        }
    }

    /** Connections without a login have their own limit. So they cannot end a session, and a full port still takes requests to cancel. */
    private synchronized boolean hasRoomFor(InetAddress address) {
        long ofAddress = connections.stream()
                .filter(each -> each.address.equals(address) && !sessions.contains(each))
                .count();
        return ofAddress < limits.sessions() && connections.size() - sessions.size() < 2 * limits.sessions();
    }

    synchronized void admit(PortConnection connection) throws PgException {
        if (sessions.size() >= limits.sessions()) {
            throw tooMany();
        }
        sessions.add(connection);
    }

    synchronized void dismiss(PortConnection connection) {
        sessions.remove(connection);
    }

    private PgException tooMany() {
        return PgException.fatal(
                "53300",
                "the port has its limit of " + limits.sessions() + " connections: close some, or use a smaller pool");
    }

    void cancel(long key) {
        connections.stream().filter(each -> each.key == key).forEach(PortConnection::cancel);
    }

    @Nullable
    SSLContext tlsContext() {
        return tls == null ? null : tls.get();
    }

    boolean requiresTls() {
        return !listener.getInetAddress().isLoopbackAddress();
    }

    /** Ends all connections, which rolls their transactions back. It may be called again. */
    @Override
    public void close() throws IOException {
        listener.close();
        acceptor.close();
        connections.forEach(PortConnection::abort);
        threads.finish();
        threads.awaitEnd(5000);
        timers.close();
    }
}
