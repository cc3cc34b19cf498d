package org.flotilladb.server.node;

import java.util.List;
import org.flotilladb.engine.backup.BackupSchedules;
import org.flotilladb.engine.factory.StoredBackups;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.region.client.common.ClientSettings;

/**
 * Takes the scheduled backups of the cluster while this node leads the Placement Driver. That node is alive, and it learns of a new schedule
 * without a message. Safe for use by many threads.
 */
final class NodeBackups implements AutoCloseable {
    private final ServerNode node;
    private final String address;
    private final List<String> peers;
    private final BackupSchedules schedules;
    private InProcessClients clients;
    private KeySpace keySpace;
    private boolean closed;

    /** @param address of the node */
    NodeBackups(ServerNode node, String address, List<String> peers) {
        this.node = node;
        this.address = address;
        this.peers = peers;
        this.schedules = StoredBackups.followSchedules(this::keySpaceIfLeader);
    }

    private synchronized KeySpace keySpaceIfLeader() {
        if (closed || node.local().tryTimestamp() < 0) {
            return null;
        }
        if (keySpace == null) {
            clients = new InProcessClients(node, address);
            keySpace = clients.keySpace(
                    clients.connect(peers, ClientSettings.of(peers).operationTimeoutMs()), () -> null);
        }
        return keySpace;
    }

    @Override
    public void close() {
        schedules.close();
        synchronized (this) {
            closed = true;
            if (clients != null) {
                clients.close();
            }
        }
    }
}
