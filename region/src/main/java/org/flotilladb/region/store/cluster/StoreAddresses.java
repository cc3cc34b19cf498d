package org.flotilladb.region.store.cluster;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.flotilladb.proto.ClusterInit;
import org.flotilladb.proto.StoreInfo;

/**
 * The addresses of the cluster's Stores. The replicated list of Stores may be outdated: all nodes may have restarted
 * with new addresses, and the list cannot change before they reach each other. An address that this node learned since
 * its start therefore takes precedence, until the replicated list changes for that Store. Used by the loop only.
 */
final class StoreAddresses {
    private final TreeMap<Long, String> listed = new TreeMap<>();
    private final TreeMap<Long, String> current = new TreeMap<>();
    private final TreeMap<Long, String> firstListed = new TreeMap<>();
    private final TreeSet<Long> witnesses = new TreeSet<>();

    /** The Stores with which the cluster has started. */
    static List<StoreInfo> initial(ClusterInit init) {
        List<StoreInfo> stores = new ArrayList<>();
        for (int i = 0; i < init.getStoreIdsCount(); i++) {
            stores.add(StoreInfo.newBuilder()
                    .setId(init.getStoreIds(i))
                    .setAddress(init.getNodeAddresses(i))
                    .build());
        }
        return stores;
    }

    /** Sets an address that the Store itself reported, or that this node's start command contains. */
    void today(long storeId, String address) {
        current.put(storeId, address);
        if (listed.containsKey(storeId)) {
            firstListed.put(storeId, listed.get(storeId));
        }
    }

    /** Sets the replicated list of all Stores. */
    void are(List<StoreInfo> stores) {
        listed.clear();
        witnesses.clear();
        for (StoreInfo store : stores) {
            listed.put(store.getId(), store.getAddress());
            if (store.getWitness()) {
                witnesses.add(store.getId());
            }
            String first = firstListed.putIfAbsent(store.getId(), store.getAddress());
            if (first != null && !first.equals(store.getAddress())) {
                current.remove(store.getId());
            }
        }
        current.keySet().retainAll(listed.keySet());
    }

    /** The address of a Store, or null when the Store does not belong to the cluster. */
    String of(long storeId) {
        String now = current.get(storeId);
        return now != null ? now : listed.get(storeId);
    }

    /** The ids of the cluster's Stores. */
    Collection<Long> ids() {
        return listed.keySet();
    }

    /** The addresses of all Stores. */
    Collection<String> all() {
        TreeMap<Long, String> all = new TreeMap<>(listed);
        all.putAll(current);
        return all.values();
    }

    boolean isWitness(long storeId) {
        return witnesses.contains(storeId);
    }
}
