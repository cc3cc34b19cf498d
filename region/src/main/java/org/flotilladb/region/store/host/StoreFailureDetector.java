package org.flotilladb.region.store.host;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;

/**
 * Detects unresponsive and restarted Stores. Hibernated groups send no messages, so each Store sends heartbeats of its
 * own. Time is counted in ticks of this Store: while its process is suspended, it cannot receive heartbeats either.
 * Used by the loop only.
 */
public final class StoreFailureDetector {
    /** Is notified of changes that concern hibernated groups. */
    public interface Listener {
        /** The Store is unresponsive or has restarted, and no longer leads its groups. */
        void leadsNoMore(long storeId);

        /** The Store responds again: its peers may lack log entries. */
        void back(long storeId);
    }

    private static final class Watched {
        private long incarnation;
        private long heardAtTick;
        private boolean unresponsive;

        Watched(long atTick) {
            heardAtTick = atTick;
        }
    }

    private final int unresponsiveAfterTicks;
    private final Listener listener;
    private final TreeMap<Long, Watched> stores = new TreeMap<>();
    private long ticks;

    public StoreFailureDetector(int unresponsiveAfterTicks, Listener listener) {
        this.unresponsiveAfterTicks = unresponsiveAfterTicks;
        this.listener = listener;
    }

    /**
     * Records a message from a Store of this cluster.
     *
     * @param incarnation a new number each time the Store is opened
     */
    public void heard(long storeId, long incarnation) {
        Watched store = watched(storeId);
        boolean restarted = store.incarnation != 0 && store.incarnation != incarnation;
        boolean wasUnresponsive = store.unresponsive;
        store.incarnation = incarnation;
        store.heardAtTick = ticks;
        store.unresponsive = false;
        if (restarted || wasUnresponsive) {
            listener.back(storeId);
        }
        if (restarted) {
            // This comes last, because the return of a Store withdraws the elections of its followers.
            listener.leadsNoMore(storeId);
        }
    }

    /** The timeout of a new Store begins when this Store learns of it. */
    private Watched watched(long storeId) {
        return stores.computeIfAbsent(storeId, id -> new Watched(ticks));
    }

    /** @param others all other Stores of the cluster */
    public void tick(Collection<Long> others) {
        ticks++;
        others.forEach(this::watched);
        List<Long> lost = new ArrayList<>();
        stores.forEach((storeId, store) -> {
            if (!store.unresponsive && ticks - store.heardAtTick > unresponsiveAfterTicks) {
                store.unresponsive = true;
                lost.add(storeId);
            }
        });
        lost.forEach(listener::leadsNoMore);
    }

    /** Whether a Store of the cluster is unresponsive. */
    public boolean isSilent(long storeId) {
        Watched store = stores.get(storeId);
        return store != null && store.unresponsive;
    }
}
