package org.flotilladb.driver;

import java.sql.SQLException;
import org.flotilladb.engine.backup.RestoreSource;
import org.flotilladb.engine.keyspace.KeySpace;

/**
 * A node of a cluster that runs in this process. {@link OpenNodes} starts it with the first connection, connects the others, and
 * closes it. Safe for use by many threads.
 */
public interface EmbeddedNode extends AutoCloseable {
    /**
     * Connects a client to the cluster. Its requests to this node are method calls. Waits until the cluster responds.
     * The node continues to run when the key space is closed.
     *
     * @param startTimeoutMs the longest time to wait for the cluster
     * @param operationTimeoutMs the time after which a statement without a response fails
     */
    KeySpace connect(long startTimeoutMs, long operationTimeoutMs) throws SQLException;

    /** Keeps all clients from creating a database, and the node from being ready, until this process has {@link #opened} it. */
    void expectRestore(String database, RestoreSource source);

    void opened(String database);

    /** Whether the cluster was founded by a {@code file:} URL, whose database has the name of its directory. */
    boolean beganAsFile();

    /**
     * Returns the reason why the node has stopped because of a failure, or null while it runs. The caller must close a
     * failed node before it starts the node again.
     */
    String failure();

    /** Whether an Error, such as a full heap, has stopped the node. A restart repairs that. */
    boolean hasStoppedByError();

    /** Whether another node may end now. Takes a few seconds at most. */
    boolean isReady();

    /** Transfers its votes and leaders to other nodes, and gives up its leases. Its clients continue to work. Takes a bounded time. */
    void handOver();

    /** Stops the node. Committed data are on disk. */
    @Override
    void close();
}
