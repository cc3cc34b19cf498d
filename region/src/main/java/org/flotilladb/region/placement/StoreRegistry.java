package org.flotilladb.region.placement;

import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.flotilladb.proto.ClusterInit;
import org.flotilladb.proto.StoreChange;
import org.flotilladb.proto.StoreInfo;
import org.flotilladb.proto.StoreLabel;
import org.flotilladb.proto.StoreRecord;
import org.flotilladb.proto.StoreState;
import org.flotilladb.proto.WitnessLabel;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.StorageException;

/**
 * All Stores that belong or belonged to the cluster. The registry is a part of the replicated state of the Placement
 * Driver, with one record for each Store. Only the event loop uses it, except for {@link #isRegistered} and {@link
 * #isRemoved}.
 */
final class StoreRegistry {
    /** The maximum number of Stores in the cluster. */
    static final int MAX_STORES = 1000;
    /**
     * The maximum number of records, including those of removed Stores. A Store without a record is treated as removed.
     */
    private static final int MAX_RECORDS = 4 * MAX_STORES;

    static final int MAX_ADDRESS_CHARS = 256;
    static final int MAX_LABELS = 8;
    private static final int MAX_LABEL_CHARS = 64;

    private static final byte[] PREFIX = "p/store/".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] VERSION = "p/stores-version".getBytes(StandardCharsets.US_ASCII);

    private final TreeMap<Long, StoreRecord> records = new TreeMap<>();
    private final ConcurrentSkipListSet<Long> registered = new ConcurrentSkipListSet<>();
    private final ConcurrentSkipListSet<Long> removed = new ConcurrentSkipListSet<>();
    private final List<String> nodeAddresses;
    private ClusterInit init = ClusterInit.getDefaultInstance();
    private volatile long version = 1;

    /**
     * @param nodeAddresses the current addresses of the initial members, for Stores that have not reported their
     *     address
     */
    StoreRegistry(List<String> nodeAddresses) {
        this.nodeAddresses = nodeAddresses;
    }

    /** Clears the registry before the state is loaded again. */
    void forget() {
        records.clear();
        registered.clear();
        removed.clear();
        init = ClusterInit.getDefaultInstance();
    }

    /** Adds the initial Stores. */
    void begin(ClusterInit cluster) {
        init = cluster;
        for (int i = 0; i < cluster.getStoreIdsCount(); i++) {
            records.putIfAbsent(
                    cluster.getStoreIds(i),
                    StoreRecord.newBuilder()
                            .setId(cluster.getStoreIds(i))
                            .setAddress(cluster.getNodeAddresses(i))
                            .addAllLabels(
                                    i < cluster.getFoundersCount()
                                            ? cluster.getFounders(i).getLabelsList()
                                            : List.of())
                            .build());
        }
    }

    /** Reads the records that were changed after the cluster was formed. */
    void load(KvReader state) {
        byte[] end = PREFIX.clone();
        end[end.length - 1]++;
        try (KvCursor cursor = state.cursor(Family.META, PREFIX, end)) {
            for (boolean more = cursor.seek(PREFIX); more; more = cursor.next()) {
                put(StoreRecord.parseFrom(cursor.value()));
            }
        } catch (InvalidProtocolBufferException e) {
            throw new StorageException(StorageException.Kind.CORRUPT, "the record of a Store is damaged", e);
        }
        byte[] stored = state.get(Family.META, VERSION);
        version = stored == null ? 1 : ByteBuffer.wrap(stored).getLong();
    }

    /** Writes the records in the form that {@link #load} reads. */
    static void restore(List<StoreRecord> records, long version, KvBatch batch) {
        records.forEach(record -> batch.put(Family.META, key(record.getId()), record.toByteArray()));
        batch.put(Family.META, VERSION, ByteBuffer.allocate(8).putLong(version).array());
    }

    private void put(StoreRecord record) {
        records.put(record.getId(), record);
        if (record.getRegistered()) {
            registered.add(record.getId());
        }
        if (record.getState() == StoreState.STORE_REMOVED) {
            removed.add(record.getId());
        }
    }

    private static byte[] key(long storeId) {
        return ByteBuffer.allocate(PREFIX.length + 8)
                .put(PREFIX)
                .putLong(storeId)
                .array();
    }

    /** Applies a change. A change that does not fit the present record has no effect. */
    void apply(StoreChange change, KvBatch batch) {
        StoreRecord known = records.get(change.getId());
        if (change.getAdd() != (known == null) || (known != null && known.getState() == StoreState.STORE_REMOVED)) {
            return;
        }
        StoreRecord.Builder next = known == null
                ? StoreRecord.newBuilder().setId(change.getId()).setJoinToken(change.getJoinToken())
                : known.toBuilder();
        if (change.hasAddress()) {
            next.setAddress(change.getAddress()).setReported(true);
            if (change.getAdd() || change.getRegistered()) {
                // Heartbeats have an address, but no labels.
                next.clearLabels().addAllLabels(change.getLabelsList());
            }
        }
        if (change.hasState()) {
            next.setState(change.getState());
        }
        if (change.getRegistered()) {
            next.setRegistered(true);
        }
        StoreRecord record = next.build();
        if (record.equals(known)) {
            return;
        }
        put(record);
        batch.put(Family.META, key(record.getId()), record.toByteArray());
        long raised = version + 1;
        version = raised;
        batch.put(Family.META, VERSION, ByteBuffer.allocate(8).putLong(version).array());
        if (records.size() > MAX_RECORDS) {
            forgetOne(batch);
        }
    }

    private void forgetOne(KvBatch batch) {
        for (Map.Entry<Long, StoreRecord> entry : records.entrySet()) {
            boolean ofTheStart = init.getStoreIdsList().contains(entry.getKey());
            if (entry.getValue().getState() == StoreState.STORE_REMOVED && !ofTheStart) {
                records.remove(entry.getKey());
                registered.remove(entry.getKey());
                removed.remove(entry.getKey());
                batch.delete(Family.META, key(entry.getKey()));
                return;
            }
        }
    }

    /** Increases with each change. Thread-safe. */
    long version() {
        return version;
    }

    Collection<StoreRecord> records() {
        return records.values();
    }

    /** The record of a Store, or null. */
    StoreRecord get(long storeId) {
        return records.get(storeId);
    }

    /** The number of Stores that are not removed. */
    int size() {
        int size = 0;
        for (StoreRecord record : records.values()) {
            size += record.getState() == StoreState.STORE_REMOVED ? 0 : 1;
        }
        return size;
    }

    /** Whether a Store has stored its identity on its disk. Thread-safe. */
    boolean isRegistered(long storeId) {
        return registered.contains(storeId);
    }

    /** Whether a Store has left the cluster permanently. Thread-safe. */
    boolean isRemoved(long storeId) {
        return removed.contains(storeId);
    }

    /**
     * The address that the Store has reported, or else the one in the list of initial members. Empty if the Store is
     * unknown.
     */
    String addressOf(long storeId) {
        StoreRecord record = records.get(storeId);
        if (record == null || record.getReported()) {
            return record == null ? "" : record.getAddress();
        }
        int position = init.getStoreIdsList().indexOf(storeId);
        return position >= 0 && position < nodeAddresses.size() ? nodeAddresses.get(position) : record.getAddress();
    }

    /**
     * The Store of the initial member at a position, from 1. The result is 0 unless the present list of initial members
     * has this address at the position.
     */
    long initialStore(int position, String address) {
        boolean listed = position > 0
                && position <= Math.min(nodeAddresses.size(), init.getStoreIdsCount())
                && nodeAddresses.get(position - 1).equals(address);
        return listed ? init.getStoreIds(position - 1) : 0;
    }

    /** All Stores that are not removed, with their addresses. */
    List<StoreInfo> infos() {
        List<StoreInfo> infos = new ArrayList<>();
        for (StoreRecord record : records.values()) {
            if (record.getState() != StoreState.STORE_REMOVED) {
                infos.add(info(record.getId()));
            }
        }
        return infos;
    }

    StoreInfo info(long storeId) {
        StoreRecord record = records.get(storeId);
        return StoreInfo.newBuilder()
                .setId(storeId)
                .setAddress(addressOf(storeId))
                .setWitness(record != null && WitnessLabel.isIn(record.getLabelsList()))
                .build();
    }

    /** Validates the address and the labels of a Store. Returns the error, or null. */
    static String validate(String address, List<StoreLabel> labels) {
        if (address.isEmpty() || address.length() > MAX_ADDRESS_CHARS) {
            return "a Store's address must have 1 to " + MAX_ADDRESS_CHARS + " characters";
        }
        if (labels.size() > MAX_LABELS) {
            return "a Store has at most " + MAX_LABELS + " labels, not " + labels.size();
        }
        for (StoreLabel label : labels) {
            if (label.getKey().isEmpty()
                    || label.getKey().length() > MAX_LABEL_CHARS
                    || label.getValue().length() > MAX_LABEL_CHARS) {
                return "a label's key and value have at most " + MAX_LABEL_CHARS + " characters, and a key at least 1";
            }
        }
        return null;
    }
}
