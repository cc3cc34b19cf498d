package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CompletableFuture;
import org.flotilladb.region.store.common.CommitSettings;
import org.flotilladb.region.store.common.StoreCounter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica that is read and slow, beside a client that writes. Ticks and leases are half as long as in production. */
class SlowReplicaScenarioTest extends ReadScenario {
    private static final long PAUSE_MS = 400;
    private static final long SYNC_MS = 125;

    private SimServer slow;
    private int acknowledged;

    @Override
    void prepare(SimServer server) {
        server.syncWith(
                (node, random) -> CommitSettings.syncedBy(new SimSyncThreads(node, random, server::syncDelayNs), 4));
    }

    private void formWithLeases(String bug) {
        form(bug == null ? new String[0] : new String[] {bug});
        awaitLeases();
        slow = followers().getFirst();
    }

    /** Writes and reads for a while, and returns the longest time of a commit. */
    private long workMs(long forMs) {
        long longestNs = 0;
        for (long endNs = world.time().nowNs() + forMs * MS; world.time().nowNs() < endNs; pass(20)) {
            long beganNs = world.time().nowNs();
            CompletableFuture<Void> written = begin(++acknowledged);
            await("it is written", written::isDone);
            written.join();
            longestNs = Math.max(longestNs, world.time().nowNs() - beganNs);
            int newest = acknowledged;
            slow.node().run(() -> {
                String value = read(slow);
                assertTrue(value == null || Integer.parseInt(value) >= newest, "the replica has served an old value");
            });
        }
        return longestNs / MS;
    }

    private long workWithPausesMs(SimServer paused, int pauses) {
        long longestMs = 0;
        for (int i = 0; i < pauses; i++) {
            paused.node().pause(PAUSE_MS * MS);
            longestMs = Math.max(longestMs, workMs(1000));
        }
        return longestMs;
    }

    private boolean isSuspended() {
        return slow.store().counters().get(StoreCounter.LEASES_SUSPENDED) == 1;
    }

    private long suspensions() {
        return world.servers().stream()
                .mapToLong(server -> server.store().counters().get(StoreCounter.LEASE_SUSPENSIONS))
                .sum();
    }

    private long workUntilLeaseReturnsMs() {
        long beganNs = world.time().nowNs();
        while (isSuspended() && world.time().nowNs() - beganNs < LIMIT_MS * MS) {
            workMs(100);
        }
        awaitLeases();
        return (world.time().nowNs() - beganNs) / MS;
    }

    @ParameterizedTest
    @NullSource
    @ValueSource(strings = {"slow-store-not-suspended", "suspended-store-unwatched"})
    void repeatedPausesSoonDelayNoCommit(String bug) {
        formWithLeases(bug);
        workWithPausesMs(slow, 2);
        assertEquals(bug == null, workWithPausesMs(slow, 6) < PAUSE_MS / 4);
    }

    @ParameterizedTest
    @NullSource
    @ValueSource(strings = {"slow-store-not-suspended", "suspended-store-unwatched"})
    void slowDiskSoonDelaysNoCommit(String bug) {
        formWithLeases(bug);
        slow.slowSyncs(SYNC_MS * MS);
        workMs(2000);
        assertEquals(bug == null, workMs(4000) < SYNC_MS);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void leaseReturnsLaterEachTime(boolean doubles) {
        formWithLeases(doubles ? null : "lease-wait-not-doubled");
        long[] waitsMs = new long[2];
        for (int i = 0; i < waitsMs.length; i++) {
            workWithPausesMs(slow, 2);
            assertTrue(isSuspended());
            waitsMs[i] = workUntilLeaseReturnsMs();
        }
        assertEquals(doubles, waitsMs[1] > waitsMs[0] + 2000);
    }

    /** The request for a renewal has reached the leader, and the grant would leave with the next heartbeat. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void pausedHolderGetsNoRenewal(boolean ruleHolds) {
        formWithLeases(ruleHolds ? null : "late-holder-renewed");
        int[] leaseMessages = {0, 0};
        world.network()
                .listen((from, message) -> message.getRaft().getMessagesList().stream()
                        .filter(each -> each.getMessage().hasReplicaLease())
                        .filter(each -> each.getFromStore() == slow.storeId() || each.getToStore() == slow.storeId())
                        .forEach(each -> leaseMessages[each.getFromStore() == slow.storeId() ? 0 : 1]++));
        await("the replica requests a renewal", () -> leaseMessages[0] > 0);
        slow.node().pause(2000 * MS);
        leaseMessages[1] = 0;
        write(1);
        assertEquals(ruleHolds ? 0 : 1, leaseMessages[1]);
    }

    @Test
    void shortPausesKeepTheLease() {
        formWithLeases(null);
        for (int i = 0; i < 5; i++) {
            slow.node().pause(80 * MS);
            workMs(1500);
        }
        assertEquals(0, suspensions());
    }

    /** The leader stalls whenever it has the first acknowledgment of an entry, and the second one is on its way. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void stallsOfTheLeaderSuspendNoReplica(boolean ruleHolds) {
        formWithLeases(ruleHolds ? null : "own-stall-blamed");
        SimServer leader = leaderOf(region(KEY));
        slow.slowSyncs(15 * MS);
        world.network().listen((from, message) -> {
            if (from.equals(slow.address()) && acknowledges(message)) {
                leader.node().pause(100 * MS);
            }
        });
        workMs(4000);
        assertEquals(ruleHolds, suspensions() == 0);
    }
}
