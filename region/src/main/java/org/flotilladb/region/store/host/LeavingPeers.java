package org.flotilladb.region.store.host;

import java.util.Collection;
import java.util.LinkedHashMap;
import org.flotilladb.region.runtime.LogStore.LogBatch;
import org.flotilladb.region.store.common.StoreResources;

/**
 * Deletes the logs of removed peers. The tombstones are durable first: otherwise a crash could leave a peer with data and
 * without its vote. Used by the loop alone.
 */
final class LeavingPeers {
    private final StoreResources resources;
    private final LinkedHashMap<Long, Runnable> leaving = new LinkedHashMap<>();

    LeavingPeers(StoreResources resources) {
        this.resources = resources;
    }

    /** @param close runs at the end of the round, when the last messages of the peer have been sent */
    void add(long groupId, Runnable close) {
        leaving.put(groupId, close);
    }

    boolean isEmpty() {
        return leaving.isEmpty();
    }

    void closeAll() {
        if (!leaving.isEmpty()) {
            deleteLogs(leaving.keySet());
            leaving.values().forEach(Runnable::run);
            leaving.clear();
        }
    }

    void deleteLogs(Collection<Long> groupIds) {
        if (!resources.failPoints().hit("removed-log-before-durable")) {
            resources.data().sync();
        }
        LogBatch batch = resources.logs().batch();
        groupIds.forEach(batch::delete);
        resources.logs().write(batch, false);
    }
}
