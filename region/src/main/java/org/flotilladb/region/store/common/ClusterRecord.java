package org.flotilladb.region.store.common;

import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.charset.StandardCharsets;
import org.flotilladb.proto.ClusterInit;
import org.flotilladb.proto.JoinResponse;
import org.flotilladb.proto.KnownCluster;
import org.flotilladb.region.placement.ClusterBootstrap;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.StorageException;

/**
 * A Store's durable record of its cluster: the Store's own id, the addresses of all Stores, and the members of the
 * Placement Driver. A joining Store receives it before it is opened for the first time; an initial member writes it
 * when the cluster has been bootstrapped. The record may be outdated: the Store learns everything but its own id again.
 */
public final class ClusterRecord {
    private static final byte[] KEY = "c/known".getBytes(StandardCharsets.US_ASCII);

    /** Part of the format: all releases must compute the same ids of copies. */
    private static final long COPY_FACTOR = 0x9e3779b97f4a7c15L;

    private ClusterRecord() {}

    /** Returns null when the Store belongs to no cluster yet, or when a release without this record wrote the data. */
    public static KnownCluster read(KvReader data) {
        byte[] stored = data.get(Family.META, KEY);
        try {
            return stored == null ? null : KnownCluster.parseFrom(stored);
        } catch (InvalidProtocolBufferException e) {
            throw new StorageException(StorageException.Kind.CORRUPT, "the cluster record of this Store is damaged", e);
        }
    }

    /** Records the Placement Driver's response to a Store that joins. Durable on return. */
    public static KnownCluster join(KvStore data, JoinResponse joined) {
        KnownCluster known = KnownCluster.newBuilder()
                .setInit(joined.getInit())
                .setStoreId(joined.getStoreId())
                .addAllStores(joined.getStoresList())
                .setPlacement(joined.getPlacement())
                .setClusterVersion(joined.getClusterVersion())
                .build();
        write(data, known);
        data.sync();
        return known;
    }

    /** Makes an empty data store that of a founder, with its peer of the Placement Driver. Durable on return. */
    public static KnownCluster found(KvStore data, ClusterInit init, long storeId) {
        KnownCluster known = KnownCluster.newBuilder()
                .setInit(init)
                .setStoreId(storeId)
                .setClusterVersion(init.getFirstVersion())
                .build();
        KvBatch batch = data.batch();
        ClusterBootstrap.install(init, data, batch);
        batch.put(Family.META, KEY, known.toByteArray());
        data.write(batch);
        data.sync();
        return known;
    }

    /**
     * Creates the record for a Store that was written by a release without it, from the data of its PD member. Does
     * nothing if the record exists or the Store has no PD member.
     */
    public static void adopt(KvStore data, long storeId) {
        ClusterInit init = read(data) == null ? PlacementGroup.initIn(data) : null;
        if (init != null) {
            write(
                    data,
                    KnownCluster.newBuilder().setInit(init).setStoreId(storeId).build());
        }
    }

    /** The id of a copy of a cluster. The clones of all its directories compute the same one, so they need no message to agree. */
    public static long idOfCopy(long clusterId) {
        return (clusterId * COPY_FACTOR + 1) | 1;
    }

    /** Makes the data store that of a copy of its cluster, if the copy has this id. Durable on return. */
    public static void follow(KvStore data, long clusterId) {
        KnownCluster known = read(data);
        if (known == null || idOfCopy(known.getInit().getClusterId()) != clusterId) {
            return;
        }
        // The original's id is none of the former ones: its nodes would be told that they are lost, and would stop.
        ClusterInit init = known.getInit().toBuilder()
                .setClusterId(clusterId)
                .clearFormerClusterIds()
                .build();
        KvBatch batch = data.batch();
        ClusterBootstrap.replace(init, data, batch);
        batch.put(Family.META, KEY, known.toBuilder().setInit(init).build().toByteArray());
        data.write(batch);
        data.sync();
    }

    /** Not durable before the next sync. */
    public static void write(KvStore data, KnownCluster known) {
        KvBatch batch = data.batch();
        batch.put(Family.META, KEY, known.toByteArray());
        data.write(batch);
    }
}
