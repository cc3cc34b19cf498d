package org.flotilladb.server.node;

import java.util.List;
import java.util.function.Supplier;
import org.flotilladb.driver.keyspace.RegionKeySpace;
import org.flotilladb.engine.keyspace.KeySpace;

/** The key space from which a node reads the users at a login. It is opened by the first login. Safe for use by many threads. */
final class LoginKeySpace implements Supplier<KeySpace>, AutoCloseable {
    /** Shorter than the time that a client waits for its handshake. */
    private static final long TIMEOUT_MS = 2000;

    private final ServerNode node;
    private final String address;
    private final List<String> peers;
    private InProcessClients clients;
    private KeySpace keySpace;

    /** @param address of the node */
    LoginKeySpace(ServerNode node, String address, List<String> peers) {
        this.node = node;
        this.address = address;
        this.peers = peers;
    }

    @Override
    public synchronized KeySpace get() {
        if (keySpace == null) {
            clients = new InProcessClients(node, address);
            keySpace = new RegionKeySpace(
                    clients.connect(peers, TIMEOUT_MS),
                    RegionKeySpace.Location.CLUSTER,
                    List::of,
                    () -> null,
                    () -> null,
                    () -> {});
        }
        return keySpace;
    }

    @Override
    public synchronized void close() {
        if (clients != null) {
            clients.close();
        }
    }
}
