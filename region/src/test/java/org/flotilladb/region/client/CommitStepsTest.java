package org.flotilladb.region.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreCounters;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The number of log entries of a commit, and the number of consecutive log writes that its caller waits for. */
class CommitStepsTest {
    private final VirtualStore cluster = new VirtualStore();

    /** Counts the rounds of the event loop that wrote the log. Entries of the same round cost the caller one wait. */
    @ParameterizedTest(name = "{0} and {1}, async commit {2}")
    @CsvSource({
        // One entry in total.
        "a, b, true, 1, 1, 1",
        // One entry with locks in each Region, in parallel. The commits in both Regions follow the response.
        "a, z, true, 1, 2, 4",
        // One entry with locks in each Region, in parallel, then the commit of the primary. The commit in the other
        // Region follows the response.
        "a, z, false, 2, 3, 4"
    })
    void commitWaitsForOneLogWritePerPhase(
            String first,
            String second,
            boolean asyncCommit,
            int writesInARow,
            int entriesBeforeResponse,
            int entries) {
        TransactionClient client = asyncCommit ? cluster.client() : cluster.twoPhaseClient(request -> false);
        // Loads both routes, and ends the hibernation of both Regions.
        cluster.done(client.begin(false).getAll(List.of(VirtualStore.bytes("a"), VirtualStore.bytes("z"))));
        Transaction transaction = client.begin(false);
        cluster.done(transaction.readTs());
        transaction.put(VirtualStore.bytes(first), VirtualStore.bytes("1"));
        transaction.put(VirtualStore.bytes(second), VirtualStore.bytes("2"));
        StoreCounters counters = cluster.store.counters();
        long rounds = counters.get(StoreCounter.ROUNDS);
        long proposals = counters.get(StoreCounter.PROPOSALS);
        long[] atResponse = new long[2];
        cluster.done(transaction.commit().thenRun(() -> {
            atResponse[0] = counters.get(StoreCounter.ROUNDS) - rounds;
            atResponse[1] = counters.get(StoreCounter.PROPOSALS) - proposals;
        }));
        cluster.run(100);
        assertEquals(writesInARow, atResponse[0], "writes of the log in a row");
        assertEquals(entriesBeforeResponse, atResponse[1], "entries before the response");
        assertEquals(entries, counters.get(StoreCounter.PROPOSALS) - proposals, "entries in all");
    }

    @Test
    void transactionsWithSharedLockCommitConcurrently() {
        TransactionClient client = cluster.client();
        cluster.done(client.begin(false).getAll(List.of(VirtualStore.bytes("a"), VirtualStore.bytes("z"))));
        long alone = rounds(client, 1);
        // The client defers the release of the last locks.
        assertEquals(alone + 1, rounds(client, 10), "writes of the log for ten commits");
    }

    /** The number of log writes for concurrent commits in two Regions, including the release of their locks. */
    private long rounds(TransactionClient client, int commits) {
        List<Transaction> transactions = new ArrayList<>();
        for (int i = 0; i < commits; i++) {
            Transaction transaction = client.begin(false);
            cluster.done(transaction.readTs());
            transaction.put(VirtualStore.bytes("z" + i), VirtualStore.bytes("1"));
            transaction.lockShared(VirtualStore.bytes("a"));
            transactions.add(transaction);
        }
        long rounds = cluster.store.counters().get(StoreCounter.ROUNDS);
        transactions.stream().map(Transaction::commit).toList().forEach(cluster::done);
        cluster.run(100);
        return cluster.store.counters().get(StoreCounter.ROUNDS) - rounds;
    }
}
