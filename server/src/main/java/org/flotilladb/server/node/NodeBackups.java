package org.flotilladb.server.node;

import java.util.List;
import org.flotilladb.engine.backup.BackupSchedules;
import org.flotilladb.engine.factory.StoredBackups;
import org.flotilladb.region.client.common.ClientSettings;

/**
 * Takes the scheduled backups of the cluster while this node leads the Placement Driver. That node is alive, and it learns of a new schedule
 * without a message. Safe for use by many threads.
 */
final class NodeBackups implements AutoCloseable {
    private final NodeKeySpace keySpace;
    private final BackupSchedules schedules;

    /** @param address of the node */
    NodeBackups(ServerNode node, String address, List<String> peers) {
        keySpace =
                new NodeKeySpace(node, address, peers, ClientSettings.of(peers).operationTimeoutMs());
        schedules = StoredBackups.followSchedules(() -> node.local().tryTimestamp() < 0 ? null : keySpace.get());
    }

    @Override
    public void close() {
        schedules.close();
        keySpace.close();
    }
}
