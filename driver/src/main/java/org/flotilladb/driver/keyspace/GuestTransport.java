package org.flotilladb.driver.keyspace;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.netty.HandshakePolicy;

/**
 * The connections of a process to the Stores that another one has opened with AUTO_SERVER. These Stores never return at their ports, so
 * the end of their process ends the transport, and requests fail at once. A process that only pauses keeps its ports. Thread-safe.
 */
final class GuestTransport implements MessageTransport {
    /** Without TLS, only the login shows that the port has not passed to another program. */
    static final HandshakePolicy POLICY = new HandshakePolicy() {
        @Override
        public String rejectionReason(Handshake remote) {
            return remote.getLogin().getComplete()
                    ? HandshakePolicy.otherRelease(remote)
                    : "it does not know the secret";
        }
    };

    private static final int PROBE_TIMEOUT_MS = 100;

    private final MessageTransport network;
    private final DirectoryHost host;
    private volatile Failure end;

    GuestTransport(MessageTransport network, DirectoryHost host) {
        this.network = network;
        this.host = host;
    }

    /** Null until a request has found that the host has ended. */
    RuntimeException failure() {
        return end == null ? null : new IllegalStateException(end.message());
    }

    @Override
    public void send(String address, Envelope message) {
        throw new UnsupportedOperationException("A client sends only requests");
    }

    @Override
    public void request(String address, Envelope request, long timeoutMs, ResponseHandler handler) {
        Integer port = host.ports().get(address);
        if (end != null || port == null) {
            // The Placement Driver may still know a former address of the directory.
            handler.onFailure(end != null ? end : new Failure(Failure.Kind.NOT_SENT, "no Store " + address));
            return;
        }
        network.request(DirectoryHost.LOOPBACK + ":" + port, request, timeoutMs, handler::onResponse, failure -> {
            if (hasEnded(failure, port)) {
                end = new Failure(
                        Failure.Kind.CLOSED,
                        "The process that served " + host.directory() + " has ended or closed it. This connection is"
                                + " closed; a new one opens the directory.");
            }
            handler.onFailure(failure.kind() == Failure.Kind.CLOSED ? end : failure);
        });
    }

    private static boolean hasEnded(Failure failure, int port) {
        return switch (failure.kind()) {
            case NOT_SENT, LOST -> isClosed(port);
            case TIMED_OUT -> false;
            case CLOSED, LOGIN_UNAVAILABLE, REFUSED, NOT_AUTHENTICATED, OTHER_CLUSTER -> true;
        };
    }

    private static boolean isClosed(int port) {
        try (Socket probe = new Socket(Proxy.NO_PROXY)) {
            probe.connect(new InetSocketAddress(DirectoryHost.LOOPBACK, port), PROBE_TIMEOUT_MS);
            return false;
        } catch (IOException e) {
            return e instanceof ConnectException;
        }
    }

    @Override
    public void close() {
        network.close();
    }
}
