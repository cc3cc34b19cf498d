package org.flotilladb.tools.simulation.workload;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.flotilladb.tools.simulation.workload.DeadlockOracle.Locker;

/**
 * A session that locks several rows of different Regions in random order, with a long timeout, and then increments each
 * one. Only such sessions use these rows.
 */
public final class LockSession extends SessionLoop {
    static final long LOCK_WAIT_MS = 5000;

    private final DeadlockOracle judge;

    public LockSession(TransactionClient client, SimNode node, RandomSource random, DeadlockOracle judge) {
        super(client, node, random);
        this.judge = judge;
    }

    @Override
    long drawPauseNs() {
        return (20 + random.nextInt(300)) * MS;
    }

    @Override
    CompletableFuture<?> next() {
        Transaction transaction = client.begin(true);
        Locker locker = judge.begins(transaction, node);
        return lock(locker, new ArrayList<>(judge.rows()), 2 + random.nextInt(2))
                .thenCompose(done -> {
                    judge.commits(locker);
                    return transaction.commit();
                })
                .whenComplete((done, failure) -> {
                    if (!node.dead()) {
                        transaction.rollback();
                        judge.ends(locker, failure == null ? null : ClientException.of(failure));
                    }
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
                        judge.responded(locker, failure == null ? null : ClientException.of(failure));
                    }
                })
                .thenCompose(value -> {
                    long before = value == null ? 0 : Long.parseLong(WorkloadKeys.text(value));
                    locker.transaction().put(WorkloadKeys.bytes(row), WorkloadKeys.bytes(String.valueOf(before + 1)));
                    return node.sleep(random.nextInt(60) * MS);
                })
                .thenCompose(done -> lock(locker, rows, count - 1));
    }
}
