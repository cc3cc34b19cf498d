package org.flotilladb.server.node;

import java.util.List;
import java.util.function.Supplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;

/** A key space for the work of a node itself. Its first use opens it. Safe for use by many threads. */
final class NodeKeySpace implements Supplier<KeySpace>, AutoCloseable {
    /** Shorter than the time that a client waits for its handshake. */
    static final long LOGIN_TIMEOUT_MS = 2000;

    private final Supplier<InProcessClients> newClients;
    private final List<String> peers;
    private final long timeoutMs;
    private boolean closed;
    private InProcessClients clients;
    private KeySpace keySpace;

    NodeKeySpace(Supplier<InProcessClients> newClients, List<String> peers, long timeoutMs) {
        this.newClients = newClients;
        this.peers = peers;
        this.timeoutMs = timeoutMs;
    }

    @Override
    public synchronized KeySpace get() {
        if (keySpace == null) {
            if (closed) {
                throw new KeySpaceException(FailureKind.CLOSED, "The node has stopped.");
            }
            clients = newClients.get();
            keySpace = clients.keySpace(clients.connect(peers, timeoutMs), () -> null);
        }
        return keySpace;
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (clients != null) {
            clients.close();
        }
    }
}
