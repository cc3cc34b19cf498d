package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Comparator;
import java.util.List;
import org.flotilladb.proto.RaftBatch;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.store.common.CommitSettings;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.junit.jupiter.api.Test;

/** Leaders with two processors, which replicate one batch at a time. All times are virtual. */
class BusyLeaderScenarioTest extends ReadScenario {
    private static final byte[] A = WorkloadKeys.bytes("za");
    private static final byte[] B = WorkloadKeys.bytes("zb");
    private static final int WRITERS = 12;
    private static final long SYNC_NS = 400_000;
    private static final long MAX_WAIT_NS = 10 * MS;

    /** The first one leads the Placement Driver. */
    private List<SimServer> nodes;

    @Override
    void prepare(SimServer server) {
        server.syncWith((node, random) -> CommitSettings.syncedBy(new SlowDisk(node), 2));
    }

    @Test
    void storesThatLeadAndFollowEachOtherDoNotWaitForOneAnother() {
        List<SimServer> leaders = formWithLeaders(0, 1);
        // Without the third node, each of them needs the other for a majority.
        leaders.forEach(
                leader -> world.network().cut(leader.address(), nodes.get(2).address()));
        Writers a = new Writers(A);
        Writers b = new Writers(B);
        pass(200);

        leaders.forEach(leader -> assertTrue(deferredRounds(leader) > 0));
        a.assertCommitsWithin(MAX_WAIT_NS);
        b.assertCommitsWithin(MAX_WAIT_NS);
    }

    @Test
    void regionWithoutMajorityDelaysAnotherByAtMostATick() {
        SimServer leader = formWithLeaders(0, 0).get(0);
        Writers a = new Writers(A);
        pass(100);
        assertTrue(deferredRounds(leader) > 0);

        long silenced = region(B).getId();
        world.network().filter(message -> {
            RaftBatch.Builder batch = message.getRaft().toBuilder().clearMessages();
            message.getRaft().getMessagesList().stream()
                    .filter(each -> each.getGroupId() != silenced)
                    .forEach(batch::addMessages);
            return message.toBuilder().setRaft(batch).build();
        });
        Writers b = new Writers(B);
        long limitNs = world.groupSettings().tickNs() + 2 * MAX_WAIT_NS;
        pass(3 * limitNs / MS);

        assertTrue(b.commits == 0 && a.commits > 0);
        a.assertCommitsWithin(limitNs);
    }

    private List<SimServer> formWithLeaders(int ofA, int ofB) {
        form();
        nodes = world.servers().stream()
                .sorted(Comparator.comparing(server -> server.store().tryTimestamp() < 0))
                .toList();
        world.await("the Regions are split", LIMIT_MS, client.splitAll(List.of(A, B)));
        List<SimServer> leaders = List.of(nodes.get(ofA), nodes.get(ofB));
        lead(leaders.get(0), A);
        lead(leaders.get(1), B);
        for (byte[] key : List.of(A, B)) {
            // The client finds the leader before the time is taken.
            Transaction first = client.begin(false);
            first.put(key, key);
            world.await("it is written", LIMIT_MS, first.commit());
        }
        return leaders;
    }

    private static long deferredRounds(SimServer server) {
        return server.store().counters().get(StoreCounter.ROUNDS_DEFERRED);
    }

    /** Each writer commits its own row of one Region again and again. */
    private final class Writers {
        private final long[] beganNs = new long[WRITERS];
        private final String prefix;
        private long slowestNs;
        private int commits;
        private Throwable failure;

        Writers(byte[] start) {
            prefix = WorkloadKeys.text(start);
            for (int writer = 0; writer < WRITERS; writer++) {
                write(writer);
            }
        }

        private void write(int writer) {
            beganNs[writer] = world.time().nowNs();
            Transaction transaction = client.begin(false);
            transaction.put(WorkloadKeys.bytes(prefix + writer), A);
            var unused = transaction.commit().whenComplete((done, thrown) -> {
                if (thrown != null) {
                    failure = thrown;
                    return;
                }
                commits++;
                slowestNs = Math.max(slowestNs, world.time().nowNs() - beganNs[writer]);
                write(writer);
            });
        }

        void assertCommitsWithin(long limitNs) {
            assertNull(failure);
            for (long runningSinceNs : beganNs) {
                slowestNs = Math.max(slowestNs, world.time().nowNs() - runningSinceNs);
            }
            assertTrue(slowestNs < limitNs, () -> "a commit has taken " + slowestNs + " ns");
        }
    }

    private record SlowDisk(Scheduler node) implements Scheduler {
        @Override
        public void execute(Runnable task) {
            node.schedule(SYNC_NS, task);
        }

        @Override
        public Cancellable schedule(long delayNs, Runnable task) {
            return node.schedule(delayNs, task);
        }
    }
}
