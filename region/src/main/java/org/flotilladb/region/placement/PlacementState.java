package org.flotilladb.region.placement;

import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import org.flotilladb.proto.ClusterInit;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.HistoryRecord;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PlacementEntry;
import org.flotilladb.proto.PlacementSettings;
import org.flotilladb.proto.PlacementSnapshot;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEpoch;
import org.flotilladb.proto.RevokedLocks;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.StorageException;

/**
 * The replicated state of the Placement Driver. It is equal on all peers that have applied the same entries. It does
 * not contain the locations of Regions, which their leaders report. Only the event loop uses it, except for {@link
 * #catalogEpoch}, {@link #clusterVersion} and {@link StoreRegistry#isRegistered}.
 */
final class PlacementState {
    private static final long FIRST_FREE_ID = 100;

    /** Beyond this number the oldest revocations become a floor, which also revokes all older transactions. */
    private static final int MAX_REVOKED = 10_000;

    private final StoreRegistry stores;
    private ClusterInit init;
    private long timestampBound;
    private long nextId;
    private volatile long catalogEpoch;
    private volatile int clusterVersion;
    private PlacementSettings settings = PlacementSettings.getDefaultInstance();
    private Region members;
    private long safePoint;
    private long closedSafePoint;
    private RevokedLocks revoked = RevokedLocks.getDefaultInstance();
    private HistoryRecord history = HistoryRecord.getDefaultInstance();
    private final PlacementSettings defaults;

    /** Reads the applied state from a data store. */
    PlacementState(KvReader state, List<String> nodeAddresses) {
        this(state, nodeAddresses, PlacementSettings.getDefaultInstance());
    }

    /** @param defaults values of settings that no administrator has changed */
    PlacementState(KvReader state, List<String> nodeAddresses, PlacementSettings defaults) {
        this.defaults = defaults;
        stores = new StoreRegistry(nodeAddresses);
        load(state);
    }

    /** Reads the applied state again. */
    final void load(KvReader state) {
        timestampBound = number(state, "bound", 0);
        nextId = number(state, "next-id", FIRST_FREE_ID);
        catalogEpoch = number(state, "catalog-epoch", 1);
        safePoint = number(state, "safe-point", 0);
        closedSafePoint = number(state, "closed-safe-point", 0);
        clusterVersion = (int) number(state, "cluster-version", 0);
        try {
            byte[] stored = state.get(Family.META, key("init"));
            init = stored == null ? null : ClusterInit.parseFrom(stored);
            byte[] wanted = state.get(Family.META, key("settings"));
            settings = wanted == null ? PlacementSettings.getDefaultInstance() : PlacementSettings.parseFrom(wanted);
            byte[] taken = state.get(Family.META, key("revoked"));
            revoked = taken == null ? RevokedLocks.getDefaultInstance() : RevokedLocks.parseFrom(taken);
            byte[] held = state.get(Family.META, key("history"));
            history = held == null ? HistoryRecord.getDefaultInstance() : HistoryRecord.parseFrom(held);
            byte[] changed = state.get(Family.META, key("members"));
            members = changed != null ? Region.parseFrom(changed) : init == null ? null : firstMembers(init);
        } catch (InvalidProtocolBufferException e) {
            throw new StorageException(
                    StorageException.Kind.CORRUPT,
                    "the record of the initial configuration, the settings, the revoked locks, the holds or the members of the Placement Driver is damaged",
                    e);
        }
        stores.forget();
        if (init != null) {
            stores.begin(init);
        }
        stores.load(state);
    }

    /** The initial members of the group: a voter on each Store, with its position as ID. */
    private static Region firstMembers(ClusterInit init) {
        Region.Builder first = Region.newBuilder()
                .setEpoch(RegionEpoch.newBuilder().setConfVersion(1).setRangeVersion(1));
        for (int i = 0; i < init.getStoreIdsCount(); i++) {
            first.addPeers(Peer.newBuilder().setId(i + 1).setStoreId(init.getStoreIds(i)));
        }
        return first.build();
    }

    private static byte[] key(String name) {
        return ("p/" + name).getBytes(StandardCharsets.US_ASCII);
    }

    private static long number(KvReader state, String name, long otherwise) {
        byte[] value = state.get(Family.META, key(name));
        return value == null ? otherwise : ByteBuffer.wrap(value).getLong();
    }

    private static byte[] number(long value) {
        return ByteBuffer.allocate(8).putLong(value).array();
    }

    /** Applies one entry of the log. Deterministic. */
    void apply(PlacementEntry entry, KvBatch batch) {
        if (entry.hasInit() && init == null) {
            init = entry.getInit();
            batch.put(Family.META, key("init"), init.toByteArray());
            stores.begin(init);
            members = firstMembers(init);
        }
        if (entry.getTimestampBound() > timestampBound) {
            timestampBound = entry.getTimestampBound();
            batch.put(Family.META, key("bound"), number(timestampBound));
        }
        if (entry.getNextId() > nextId) {
            nextId = entry.getNextId();
            batch.put(Family.META, key("next-id"), number(nextId));
        }
        if (entry.getRaiseCatalogEpochBy() > 0) {
            raiseCatalogEpoch(entry.getRaiseCatalogEpochBy());
            batch.put(Family.META, key("catalog-epoch"), number(catalogEpoch));
        }
        if (entry.getSafePoint() > safePoint) {
            safePoint = entry.getSafePoint();
            batch.put(Family.META, key("safe-point"), number(safePoint));
        }
        if (entry.getClosedSafePoint() > closedSafePoint) {
            closedSafePoint = entry.getClosedSafePoint();
            batch.put(Family.META, key("closed-safe-point"), number(closedSafePoint));
        }
        if (entry.getClusterVersion() > clusterVersion) {
            clusterVersion = entry.getClusterVersion();
            batch.put(Family.META, key("cluster-version"), number(clusterVersion));
        }
        entry.getStoresList().forEach(change -> stores.apply(change, batch));
        if (entry.hasSettings()) {
            settings = settings.toBuilder().mergeFrom(entry.getSettings()).build();
            batch.put(Family.META, key("settings"), settings.toByteArray());
        }
        if (entry.hasHold() || entry.getClockWrongUntil() > 0) {
            history = HistoryHolds.after(history, entry);
            batch.put(Family.META, key("history"), history.toByteArray());
        }
        if (entry.getRevokeCount() > 0) {
            revoke(entry.getRevokeList());
            batch.put(Family.META, key("revoked"), revoked.toByteArray());
        }
    }

    /** No transaction at or below the safe point can commit, so a floor may stand for those. */
    private void revoke(List<Long> startTs) {
        TreeSet<Long> all = new TreeSet<>(revoked.getStartTsList());
        all.addAll(startTs);
        long floor = revoked.getFloor();
        while (!all.isEmpty() && (all.size() > MAX_REVOKED || all.first() <= safePoint)) {
            floor = Math.max(floor, all.pollFirst());
        }
        revoked = RevokedLocks.newBuilder().addAllStartTs(all).setFloor(floor).build();
    }

    /** Whether the row locks of a transaction are revoked. That is final. */
    boolean isRevoked(long startTs) {
        return startTs <= revoked.getFloor() || Collections.binarySearch(revoked.getStartTsList(), startTs) >= 0;
    }

    /** Records the new members of the group. */
    void members(Region now, KvBatch batch) {
        members = now;
        batch.put(Family.META, key("members"), now.toByteArray());
    }

    /** The members of the group in the form of a Region; null if the cluster is not known yet. */
    Region members() {
        return members;
    }

    // ---- snapshots -------------------------------------------------------------------------------------------------

    /** The complete state. */
    PlacementSnapshot snapshot() {
        return PlacementSnapshot.newBuilder()
                .setRevoked(revoked)
                .setHistory(history)
                .setInit(init)
                .setTimestampBound(timestampBound)
                .setNextId(nextId)
                .setCatalogEpoch(catalogEpoch)
                .setSettings(settings)
                .addAllStores(stores.records())
                .setStoresVersion(stores.version())
                .setMembers(members)
                .setSafePoint(safePoint)
                .setClosedSafePoint(closedSafePoint)
                .setClusterVersion(clusterVersion)
                .build();
    }

    /**
     * Replaces the stored state with a snapshot. Objects that have read the old state must call {@link #load} again.
     */
    static void restore(PlacementSnapshot snapshot, KvBatch batch) {
        delete(batch);
        restoreInit(snapshot.getInit(), batch);
        batch.put(Family.META, key("bound"), number(snapshot.getTimestampBound()));
        batch.put(Family.META, key("next-id"), number(snapshot.getNextId()));
        batch.put(Family.META, key("catalog-epoch"), number(snapshot.getCatalogEpoch()));
        batch.put(Family.META, key("settings"), snapshot.getSettings().toByteArray());
        batch.put(Family.META, key("members"), snapshot.getMembers().toByteArray());
        batch.put(Family.META, key("revoked"), snapshot.getRevoked().toByteArray());
        batch.put(Family.META, key("history"), snapshot.getHistory().toByteArray());
        batch.put(Family.META, key("safe-point"), number(snapshot.getSafePoint()));
        batch.put(Family.META, key("closed-safe-point"), number(snapshot.getClosedSafePoint()));
        batch.put(Family.META, key("cluster-version"), number(snapshot.getClusterVersion()));
        StoreRegistry.restore(snapshot.getStoresList(), snapshot.getStoresVersion(), batch);
    }

    static void restoreInit(ClusterInit init, KvBatch batch) {
        batch.put(Family.META, key("init"), init.toByteArray());
    }

    /** Deletes the state of the group from the data store. */
    static void delete(KvBatch batch) {
        batch.deleteRange(Family.META, key(""), key("\177"));
    }

    // ---- access -----------------------------------------------------------------------------------------------------

    /** The initial configuration of the cluster, or null if it is not known yet. */
    ClusterInit init() {
        return init;
    }

    long timestampBound() {
        return timestampBound;
    }

    /** The lowest ID that is not allocated. */
    long nextId() {
        return nextId;
    }

    /** Thread-safe. */
    long catalogEpoch() {
        return catalogEpoch;
    }

    /** Thread-safe. */
    synchronized void raiseCatalogEpoch(long by) {
        catalogEpoch += by;
    }

    /** As it is stored: below {@link ClusterVersion#OLDEST} until a leader has raised it. Thread-safe. */
    int clusterVersion() {
        return clusterVersion;
    }

    /** The newest safe point. Regions may still be learning it. */
    long safePoint() {
        return safePoint;
    }

    /**
     * The newest safe point for which all Regions have confirmed that they have no locks at or below it. Never above
     * {@link #safePoint}.
     */
    long closedSafePoint() {
        return closedSafePoint;
    }

    HistoryRecord history() {
        return history;
    }

    StoreRegistry stores() {
        return stores;
    }

    /**
     * The settings that administrators have changed, and the defaults of this node. {@link
     * org.flotilladb.region.placement.engine.view.PlacementPolicy} has the values of all others.
     */
    PlacementSettings settings() {
        return defaults.toBuilder().mergeFrom(settings).build();
    }
}
