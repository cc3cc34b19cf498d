package org.flotilladb.tools.simulation.workload;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.flotilladb.base.FailureKind;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.runtime.Scheduler.Cancellable;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.flotilladb.tools.simulation.workload.DeadlockOracle.Locker;

/**
 * A session that locks several rows of different Regions in random order, with a long timeout, and then increments each
 * one. Only such sessions use these rows.
 */
public final class LockSession {
    static final long LOCK_WAIT_MS = 5000;
    private static final long MS = 1_000_000L;

    private final TransactionClient client;
    private final SimNode node;
    private final RandomSource random;
    private final DeadlockOracle judge;
    private Cancellable timer = () -> {};
    private boolean stopped;
    private boolean busy;

    public LockSession(TransactionClient client, SimNode node, RandomSource random, DeadlockOracle judge) {
        this.client = client;
        this.node = node;
        this.random = random;
        this.judge = judge;
    }

    public void start() {
        stopped = false;
        timer.cancel();
        pause();
    }

    public void stop() {
        stopped = true;
    }

    public boolean busy() {
        return busy && !node.dead();
    }

    private void pause() {
        timer = node.schedule((20 + random.nextInt(300)) * MS, () -> {
            if (stopped) {
                return;
            }
            busy = true;
            Transaction transaction = client.begin(true);
            Locker locker = judge.begins(transaction, node);
            lock(locker, new ArrayList<>(judge.rows()), 2 + random.nextInt(2))
                    .thenCompose(done -> {
                        judge.commits(locker);
                        return transaction.commit();
                    })
                    .whenComplete((done, failure) -> {
                        if (!node.dead()) {
                            transaction.rollback();
                            judge.ends(locker, failure == null ? null : why(failure));
                            busy = false;
                            pause();
                        }
                    });
        });
    }

    private CompletableFuture<Void> lock(Locker locker, List<String> rows, int count) {
        if (count == 0) {
            return CompletableFuture.completedFuture(null);
        }
        String row = rows.remove(random.nextInt(rows.size()));
        judge.asks(locker, row);
        return locker.transaction()
                .lock(WorkloadKeys.bytes(row), LOCK_WAIT_MS)
                .whenComplete((value, failure) -> {
                    if (!node.dead()) {
                        judge.responded(locker, failure == null ? null : why(failure));
                    }
                })
                .thenCompose(value -> {
                    long before = value == null ? 0 : Long.parseLong(WorkloadKeys.text(value));
                    locker.transaction().put(WorkloadKeys.bytes(row), WorkloadKeys.bytes(String.valueOf(before + 1)));
                    return think();
                })
                .thenCompose(done -> lock(locker, rows, count - 1));
    }

    private CompletableFuture<Void> think() {
        CompletableFuture<Void> thought = new CompletableFuture<>();
        node.schedule(random.nextInt(60) * MS, () -> thought.complete(null));
        return thought;
    }

    private static ClientException why(Throwable failure) {
        Throwable cause = failure;
        while (cause instanceof CompletionException && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause instanceof ClientException known
                ? known
                : new ClientException(FailureKind.INTERNAL, String.valueOf(cause));
    }
}
