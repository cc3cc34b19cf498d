package org.flotilladb.server.cli.connect;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.flotilladb.driver.jdbc.FlotillaConnection;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.keyspace.ClusterAdmin;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.flotilladb.engine.keyspace.TransactionMode;
import org.flotilladb.server.node.EmbeddedNodes;

/**
 * Connects SQL to a cluster that has no database yet. Stores and Regions come from the cluster, tables from a database
 * in memory. So a command that shows the cluster does not create a database, whose first user would be its
 * administrator.
 */
final class EmptyCluster implements KeySpace {
    private final KeySpace cluster;
    private final KeySpace memory;

    private EmptyCluster(KeySpace cluster, KeySpace memory) {
        this.cluster = cluster;
        this.memory = memory;
    }

    /** Opens a connection. When the connection closes, it closes the cluster's key space too. */
    static Connection connect(KeySpace cluster) throws SQLException {
        KeySpace keySpace = new EmptyCluster(cluster, new EmbeddedNodes().openMemory("empty-cluster", 1, 0));
        SqlDatabase database = SqlDatabases.open(keySpace, "none", Map.of());
        SqlSession session = database.connect("", new char[0], Map.of());
        return new FlotillaConnection(session, "jdbc:flotilla:mem:", null, () -> {}, () -> false, () -> {
            database.close();
            keySpace.close();
        });
    }

    @Override
    public StatementTransaction begin(TransactionMode mode) {
        return memory.begin(mode);
    }

    @Override
    public long catalogEpoch(boolean fresh) {
        return memory.catalogEpoch(fresh);
    }

    @Override
    public void raiseCatalogEpoch() {
        memory.raiseCatalogEpoch();
    }

    @Override
    public void raiseFence(byte[] prefix, long waitMs) {
        memory.raiseFence(prefix, waitMs);
    }

    @Override
    public void split(byte[] key) {
        cluster.split(key);
    }

    @Override
    public List<KeyRange> ranges(byte[] start, byte[] end) {
        return cluster.ranges(start, end);
    }

    @Override
    public List<NodeCounter> status() {
        return cluster.status();
    }

    @Override
    public ClusterAdmin clusterAdmin() {
        return cluster.clusterAdmin();
    }

    @Override
    public void close() {
        memory.close();
        cluster.close();
    }
}
