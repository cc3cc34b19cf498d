package org.flotilladb.driver;

import java.nio.file.Path;
import java.sql.SQLException;
import org.flotilladb.engine.keyspace.KeySpace;

/**
 * Opens nodes inside this process. The module {@code flotilla-server} implements it, and the driver finds it by {@link
 * java.util.ServiceLoader}. Safe for use by many threads.
 */
public interface EmbeddedNodeProvider {
    /** The largest number of Stores of a database in one process. */
    int MAX_NODES = 5;

    /** The smallest size at which a Region may be split. With less a Region would contain only a few rows. */
    long MIN_REGION_SPLIT_BYTES = 64 << 10;

    /**
     * Opens a database in memory. Its data are lost when it is closed.
     *
     * @param nodes the number of Stores, from 1 to {@link #MAX_NODES}
     * @param regionSplitBytes of rows in a Region, past which it is split; 0: as the provider thinks best
     */
    KeySpace openMemory(String name, int nodes, long regionSplitBytes) throws SQLException;

    /**
     * Opens a durable database in a directory and locks the directory.
     *
     * @param nodes the number of Stores, which is fixed when the database is created; 0: the present number, or one for
     *     a new database
     * @param regionSplitBytes of rows in a Region, past which it is split; 0: as the provider thinks best
     * @param mustExist whether to reject a directory without a database
     * @param guests null without AUTO_SERVER. With it the first process serves the directory, and the others connect to it
     * @param loginTimeoutSeconds the longest wait for another process that serves the directory; 0: the default
     */
    KeySpace openFile(
            Path directory,
            int nodes,
            long regionSplitBytes,
            boolean mustExist,
            DirectoryGuests guests,
            int loginTimeoutSeconds)
            throws SQLException;

    /**
     * Starts a node of a cluster in this process, and locks its directory. Returns when the node listens. The cluster
     * may still wait for other nodes.
     *
     * @throws SQLException with the reason why the node cannot start, and what to do
     */
    default EmbeddedNode startNode(NodeConfig config) throws SQLException {
        throw new SQLException(
                "The flotilla-server on the class path cannot run a node inside an application: use the same version of"
                        + " flotilla-server and flotilla-driver.",
                "HYC00",
                50100);
    }
}
