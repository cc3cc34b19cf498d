package org.flotilladb.server.node.join;

import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.flotilladb.engine.backup.RestoreSource;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.NodeStatusResponse;
import org.flotilladb.region.storage.rocksdb.DataDirectory;
import org.flotilladb.region.store.common.ClusterRecord;

/**
 * Separates the clone of a directory from its original. The first start with COPY changes the id of its cluster, so that all nodes of the
 * original reject it. See "Copies" in docs/internals/membership.md. Stateless.
 */
public final class CopyIdentity {
    private CopyIdentity() {}

    /** Whether this start makes a copy of the directory. It must then send no message before {@link #atStart}. */
    public static boolean isNewCopy(DataDirectory directory, Map<String, RestoreSource> restores) {
        return directory.storeId() != 0 && !directory.copies().containsAll(copies(directory, restores));
    }

    /**
     * Gives the directory of a new copy its identity. Durable on return. {@link ClusterRecord#follow} must then do so in the data.
     *
     * @return whether the directory has a new identity
     */
    public static boolean atStart(DataDirectory directory, Map<String, RestoreSource> restores) {
        boolean separates = isNewCopy(directory, restores);
        directory.setCopies(
                copies(directory, restores),
                separates ? ClusterRecord.idOfCopy(directory.clusterId()) : directory.clusterId());
        return separates;
    }

    /** The places from which this node makes copies. */
    public static List<String> placesOfCopies(Map<String, RestoreSource> restores) {
        return restores.values().stream()
                .filter(source -> source.mode() == RestoreSource.Mode.COPY)
                .map(RestoreSource::location)
                .toList();
    }

    /**
     * For a node that has no identity of a copy, before it joins other nodes. Takes 2 seconds at most.
     *
     * @param places see {@link #placesOfCopies}
     * @throws NodeStartException if one of the nodes that answer runs the original of a copy
     */
    public static void rejectOriginal(MessageTransport transport, Collection<String> nodes, List<String> places) {
        if (places.isEmpty()) {
            return;
        }
        NodeQuery.askAll(transport, nodes, MessageTransport.STATUS_REQUEST, Envelope::getStatusResponse)
                .forEach((address, status) -> {
                    if (isOriginal(status, places)) {
                        throw originalError(address);
                    }
                });
    }

    /** A node of the original names the place of the copy among those to which it writes. */
    static boolean isOriginal(NodeStatusResponse status, List<String> places) {
        return !Collections.disjoint(status.getBackupPlacesList(), places);
    }

    static NodeStartException originalError(String address) {
        return new NodeStartException("This node is started as a copy, but the node at " + address
                + " belongs to the original, which it must not join: give the copy its own --discover or --peers.");
    }

    /** Notes a further database of a running node, so that a later start with its URL does not take the directory for a clone. */
    public static void note(DataDirectory directory, String database, RestoreSource source) {
        synchronized (directory) {
            directory.setCopies(copies(directory, Map.of(database, source)), directory.clusterId());
        }
    }

    /** The recorded copies, changed by these settings. */
    private static Set<String> copies(DataDirectory directory, Map<String, RestoreSource> restores) {
        Set<String> names = new HashSet<>(directory.copies());
        restores.forEach((database, source) -> {
            if (source.mode() == RestoreSource.Mode.COPY) {
                names.add(database);
            } else {
                names.remove(database);
            }
        });
        return names;
    }
}
