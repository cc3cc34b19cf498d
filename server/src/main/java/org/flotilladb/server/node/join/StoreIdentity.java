package org.flotilladb.server.node.join;

import java.util.List;
import org.flotilladb.proto.KnownCluster;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.storage.rocksdb.DataDirectory;

/** Records in a data directory which Store of which cluster it belongs to. */
public final class StoreIdentity {
    private StoreIdentity() {}

    /**
     * Writes the identity into a new directory, or compares it with the identity that the directory has.
     *
     * @param nodes all nodes of the cluster, as the command line names them
     * @throws StorageException if the directory belongs to another cluster, or to one with another number of nodes; the
     *     directory is not changed
     */
    public static void keep(DataDirectory directory, KnownCluster known, List<String> nodes) {
        int atFirst = known.getInit().getStoreIdsCount();
        int now = known.getStoresCount() == 0 ? atFirst : known.getStoresCount();
        if (nodes.size() != now && !(nodes.size() == atFirst && nodes.size() > 1)) {
            throw new StorageException(
                    StorageException.Kind.REFUSED,
                    "The data directory " + directory.path() + " belongs to a cluster of " + count(now)
                            + " and cannot be opened as one of " + count(nodes.size()) + ": start "
                            + (now == 1
                                    ? "it as jdbc:flotilla:file:" + directory.path() + ", or as a server with itself as"
                                            + " the only one of --peers; other nodes then --join it."
                                    : "its application with the node: URL, or ./flotilla server with the --peers list that the cluster was started with, or"
                                            + " with --join and the address of another node."));
        }
        keep(directory, known);
    }

    /** Does the same for a node that learns the other nodes from the cluster. */
    public static void keep(DataDirectory directory, KnownCluster known) {
        directory.setIdentity(known.getInit().getClusterId(), known.getStoreId());
    }

    private static String count(int nodes) {
        return nodes == 1 ? "1 node" : nodes + " nodes";
    }
}
