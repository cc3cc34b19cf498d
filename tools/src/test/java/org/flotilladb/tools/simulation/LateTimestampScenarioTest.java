package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.CompletableFuture;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.junit.jupiter.api.Test;

/** An application writes beside a replica that does not lead. */
class LateTimestampScenarioTest extends ReadScenario {
    @Test
    void updateReadsTheLocalReplicaAndSendsOneRequest() {
        form();
        SimServer home = world.servers().stream()
                .filter(server -> server.store().tryTimestamp() > 0)
                .findFirst()
                .orElseThrow();
        lead(home, KEY);
        SimClient application = new SimClient(world, "application", followers().get(0), new SeededRandom(1));
        application.start(FailPoints.OFF);
        // The first updates learn the leaders, and heartbeats of Stores are requests too.
        long fewest = Long.MAX_VALUE;
        for (int value = 1; value <= 10; value++) {
            awaitLeases();
            long before = requests();
            Transaction update = application.client().begin(true);
            CompletableFuture<Void> done = update.deferTimestamp(true)
                    .thenCompose(begun -> update.get(KEY))
                    .thenCompose(old -> {
                        update.put(KEY, WorkloadKeys.bytes(WorkloadKeys.text(old) + "+"));
                        return update.commit();
                    });
            world.await("it is updated", LIMIT_MS, done);
            fewest = Math.min(fewest, requests() - before);
        }
        assertEquals(1, fewest);
        assertEquals("0" + "+".repeat(10), read(home));
    }

    private long requests() {
        return world.servers().stream()
                .mapToLong(server -> server.store().counters().get(StoreCounter.REQUESTS))
                .sum();
    }
}
