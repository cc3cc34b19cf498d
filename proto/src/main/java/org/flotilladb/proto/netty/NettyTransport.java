package org.flotilladb.proto.netty;

import io.netty.channel.Channel;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageGroup;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.login.ClientLogin;

/**
 * Sends messages and requests over TCP. It opens one connection to each address on first use, and reopens it after a pause when it
 * breaks. One-way messages are dropped while the connection is closed or its buffer is full. Requests wait for the handshake, up to a
 * limit. Requests to a node that is known to be silent fail at once. Safe for use by many threads.
 */
public final class NettyTransport implements MessageTransport {
    /** It may have been sent. */
    private static final Failure NO_MEMORY = new Failure(Failure.Kind.LOST, "the heap of this process was exhausted");

    static final Failure CLOSED = new Failure(Failure.Kind.CLOSED, "the connection to the cluster is closed");

    private final NettyThreads threads;
    private final HandshakePolicy policy;
    private final ClientSecurity security;
    private final Runnable onClose;
    private final ConcurrentHashMap<String, NodeConnection> connections = new ConcurrentHashMap<>();
    private final ConcurrentHashMap<String, NodeSilence> silences;
    private final AtomicLong ids = new AtomicLong();
    private final MessageGroup.Destination together = writes -> write(() -> writes.forEach(Runnable::run));
    private volatile boolean closed;
    private volatile String loginEnd;

    /** @param onClose runs when the transport is closed; closes the threads if no other component uses them */
    public NettyTransport(NettyThreads threads, HandshakePolicy policy, ClientSecurity security, Runnable onClose) {
        this(threads, policy, security, onClose, new ConcurrentHashMap<>());
    }

    private NettyTransport(
            NettyThreads threads,
            HandshakePolicy policy,
            ClientSecurity security,
            Runnable onClose,
            ConcurrentHashMap<String, NodeSilence> silences) {
        this.silences = silences;
        this.threads = threads;
        this.policy = policy;
        this.security = security;
        this.onClose = onClose;
    }

    /** A transport with the same threads, login and knowledge of silent nodes, and connections of its own. The caller closes it. */
    public NettyTransport sibling(HandshakePolicy ownPolicy) {
        return new NettyTransport(threads, ownPolicy, security, () -> {}, silences);
    }

    @Override
    public void send(String address, Envelope message) {
        if (!closed) {
            connection(address).send(message);
        }
    }

    @Override
    public void request(String address, Envelope request, long timeoutMs, ResponseHandler handler) {
        if (closed) {
            handler.onFailure(CLOSED);
            return;
        }
        PendingRequest pending = new PendingRequest(nextId(), request, handler);
        NodeConnection connection = connection(address);
        try {
            connection.register(pending, timeoutMs);
            Runnable write = () -> submit(connection, pending);
            if (!MessageGroup.add(together, write)) {
                write(write);
            }
        } catch (VirtualMachineError e) {
            // The caller may be a timer, which could pass this on to no thread that waits.
            connection.fail(pending.id, NO_MEMORY);
        }
    }

    private void write(Runnable requests) {
        if (threads.group() instanceof CallerDrivenLoop loop) {
            loop.send(requests);
        } else {
            requests.run();
        }
    }

    private static void submit(NodeConnection connection, PendingRequest pending) {
        try {
            connection.submit(pending);
        } catch (VirtualMachineError e) {
            // The other requests of a group still leave.
            connection.fail(pending.id, NO_MEMORY);
        }
    }

    /** A handler that runs out of memory has not completed its request. The other requests still get their failures. */
    void report(ResponseHandler handler, Failure failure) {
        try {
            handler.onFailure(failure);
        } catch (VirtualMachineError e) {
            threads.failed(e);
        }
    }

    private NodeConnection connection(String address) {
        NodeConnection known = connections.get(address);
        return known != null
                ? known
                : connections.computeIfAbsent(address, newAddress -> new NodeConnection(this, newAddress));
    }

    NodeSilence silence(String address) {
        return silences.computeIfAbsent(address, unknown -> new NodeSilence());
    }

    NettyThreads threads() {
        return threads;
    }

    HandshakePolicy policy() {
        return policy;
    }

    boolean isClosed() {
        return closed;
    }

    long nextId() {
        return ids.incrementAndGet();
    }

    /** The address to connect to for a node. */
    String mapped(String address) {
        return security.addressMap().getOrDefault(address, address);
    }

    boolean isEncrypted() {
        return security.certificates() != null;
    }

    /** Encrypts a new connection, if this transport has certificates. */
    void encrypt(Channel channel, String host, int port) {
        if (isEncrypted()) {
            channel.pipeline().addLast(security.certificates().client(channel.alloc(), host, port));
        }
    }

    /** Starts the login of a connection; null if connections need none. */
    ClientLogin beginLogin(Channel channel) {
        return security.beginLogin(FrameCodec.endpoints(channel));
    }

    /** Why a node no longer accepts the login of this transport, or null. */
    public String loginEnd() {
        return loginEnd;
    }

    /** Passes a response to its handler. */
    void deliver(ResponseHandler handler, Envelope response) {
        if (!response.getLoginEnded().isEmpty()) {
            loginEnd = response.getLoginEnded();
            report(handler, new Failure(Failure.Kind.CLOSED, loginEnd));
            return;
        }
        try {
            handler.onResponse(response);
        } catch (VirtualMachineError e) {
            threads.failed(e);
            report(handler, NO_MEMORY);
        }
    }

    /** Called when this side may have learned its cluster. Connections to nodes without one then need a new handshake. */
    void renewHandshakes() {
        connections.values().forEach(NodeConnection::renewHandshake);
    }

    @Override
    public void close() {
        closed = true;
        connections.values().forEach(NodeConnection::close);
        onClose.run();
    }
}
