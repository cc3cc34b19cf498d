package org.flotilladb.region.placement;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreRole;
import org.junit.jupiter.api.Test;

class LongCompactionTest {
    private final List<Runnable> unfinished = new ArrayList<>();
    private final Scheduler compactions = new Scheduler() {
        @Override
        public void execute(Runnable task) {
            unfinished.add(task);
        }

        @Override
        public Cancellable schedule(long delayNs, Runnable task) {
            throw new UnsupportedOperationException();
        }
    };

    @Test
    void raftSnapshotDoesNotWaitForACompaction() {
        RoleCluster cluster = new RoleCluster(
                1,
                settings -> settings.withCompactions(compactions),
                StoreRole.SERVER,
                StoreRole.SERVER,
                StoreRole.SERVER);
        cluster.write(0, 1);
        cluster.run(300_000);
        assertEquals(cluster.nodes.size(), unfinished.size());
        RoleCluster.Node behind = cluster.nodes.getLast();
        behind.crash();
        cluster.write(1, 300);
        cluster.run(60_000);

        behind.start();

        cluster.await("a Raft snapshot", () -> behind.store.counters().get(StoreCounter.SNAPSHOTS_INSTALLED) > 0);
    }
}
