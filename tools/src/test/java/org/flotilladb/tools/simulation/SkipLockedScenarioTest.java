package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.flotilladb.proto.Claim;
import org.flotilladb.region.client.RowClaim;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.junit.jupiter.api.Test;

/** The rules of "SKIP LOCKED" in docs/internals/transactions.md, each with and without a seeded bug that switches it off. */
class SkipLockedScenarioTest extends ReadScenario {
    /** In another Region than {@link #KEY}. */
    private static final String JOBS = WorkloadKeys.branch(WorkloadKeys.BRANCHES - 1) + "k";

    private TransactionClient rival;

    @Override
    void form(String... bugs) {
        super.form(bugs);
        rival = world.clients().get(1).client();
        Transaction producer = rival.begin(true);
        List.of(1, 2).forEach(number -> producer.put(job(number), new byte[1]));
        assertNull(outcome(producer.commit()));
    }

    private static byte[] job(int number) {
        return WorkloadKeys.bytes(JOBS + number);
    }

    private Transaction started(TransactionClient process) {
        Transaction transaction = process.begin(true);
        assertNull(outcome(transaction.readTs()));
        return transaction;
    }

    private static CompletableFuture<Integer> first(Transaction worker) {
        Claim all = Claim.newBuilder()
                .setStart(ByteString.copyFromUtf8(JOBS))
                .setEnd(ByteString.copyFromUtf8(JOBS + ":"))
                .build();
        return first(RowClaim.of(worker, all, false));
    }

    private static CompletableFuture<Integer> first(RowClaim claim) {
        return claim.next(1)
                .thenCompose(rows -> rows.isEmpty() && !claim.isOver()
                        ? first(claim)
                        : CompletableFuture.completedFuture(
                                rows.isEmpty()
                                        ? -1
                                        : Integer.parseInt(
                                                WorkloadKeys.text(rows.get(0).key())
                                                        .substring(JOBS.length()))));
    }

    private int take(Transaction worker) {
        CompletableFuture<Integer> taken = first(worker);
        assertNull(outcome(taken));
        return taken.join();
    }

    /** A commit in two Regions whose other prewrite does not end. */
    private void prewrite(Consumer<Transaction> change) {
        Transaction other = started(rival);
        change.accept(other);
        other.put(KEY, new byte[1]);
        loseEntriesOf(region(KEY));
        var unused = other.commit();
        pass(50);
    }

    private int jobBesideCommitInTheLog(String... bugs) {
        form(bugs);
        Transaction other = started(rival);
        other.delete(job(1));
        loseEntriesOf(region(job(1)));
        var unused = other.commit();
        pass(50);
        CompletableFuture<Integer> taken = first(started(client));
        pass(50);
        world.network().filter(UnaryOperator.identity());
        assertNull(outcome(taken));
        return taken.join();
    }

    @Test
    void claimWaitsForACommitWithoutLocks() {
        assertEquals(2, jobBesideCommitInTheLog());
        assertEquals(1, jobBesideCommitInTheLog("claim-latches-unseen"));
    }

    private int jobBesideRunningCommit(String... bugs) {
        form(bugs);
        prewrite(other -> other.put(job(1), new byte[2]));
        CompletableFuture<Integer> taken = first(started(client));
        pass(50);
        return taken.getNow(0);
    }

    @Test
    void claimTakesNoRowWithAStoredLock() {
        assertNotEquals(1, jobBesideRunningCommit());
        assertEquals(1, jobBesideRunningCommit("claim-stored-lock-unseen"));
    }

    private int jobAfterAcknowledgedInsert(String... bugs) {
        form(bugs);
        Transaction producer = started(rival);
        producer.insert(job(0), new byte[1]);
        producer.put(KEY, new byte[1]);
        assertNull(outcome(producer.commit()));
        // Its locks stay.
        world.addresses()
                .forEach(node -> world.network().cut(world.clients().get(1).name(), node));
        return take(started(client));
    }

    @Test
    void claimFindsAnAcknowledgedJobThatStillHasItsLock() {
        assertEquals(0, jobAfterAcknowledgedInsert());
        assertEquals(1, jobAfterAcknowledgedInsert("claim-passes-stored-lock"));
    }

    private int jobAfterFailedWorker(String... bugs) {
        form(bugs);
        Transaction worker = started(rival);
        worker.delete(job(1));
        worker.put(KEY, new byte[1]);
        // Rules out an async commit, which would need no further step of the process.
        worker.makesRoom();
        var unused = worker.commit();
        await(
                "it has its lock",
                () -> leaderOf(region(job(1))).data().get(KvStore.Family.LOCK, MvccKeys.prefix(job(1))) != null);
        world.addresses()
                .forEach(node -> world.network().cut(world.clients().get(1).name(), node));
        Transaction early = started(client);
        assertEquals(2, take(early));
        early.rollback();
        pass(2 * world.lockTtlMs());
        return take(started(client));
    }

    @Test
    void jobOfAFailedWorkerBecomesFree() {
        assertEquals(1, jobAfterFailedWorker());
        assertEquals(2, jobAfterFailedWorker("claim-passes-expired-lock"));
    }

    private boolean commitsAfterChangeOfFirstJob(String... bugs) {
        form(bugs);
        Transaction worker = started(client);
        Transaction other = started(rival);
        other.put(job(1), new byte[2]);
        assertNull(outcome(other.commit()));
        assertNull(outcome(worker.lock(job(take(worker)), 0)));
        return outcome(worker.commit()) == null;
    }

    @Test
    void claimPassesARowThatHasChangedDuringTheStatement() {
        assertTrue(commitsAfterChangeOfFirstJob());
        assertFalse(commitsAfterChangeOfFirstJob("claim-of-newer-row"));
    }

    @Test
    void endOfTheStatementFreesAnUnusedRow() {
        form();
        Transaction worker = started(client);
        assertEquals(1, take(worker));
        assertEquals(2, take(started(rival)));
        worker.rest(() -> false);
        pass(50);
        assertEquals(1, take(started(rival)));
    }
}
