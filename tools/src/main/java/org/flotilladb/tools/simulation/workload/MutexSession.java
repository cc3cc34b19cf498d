package org.flotilladb.tools.simulation.workload;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.tools.simulation.check.WorkloadKeys;

/**
 * A session that takes one lock of FOR UPDATE, and counts in other transactions while it has it, as a migration tool does. Each
 * client writes only its own cell, and the count is the highest cell. So nothing but the lock keeps two clients from committing
 * the same number. Sometimes the session moves the locked row to a new table instead, as ALTER TABLE does.
 */
public final class MutexSession extends SessionLoop {
    private static final long LOCK_WAIT_MS = 5000;
    private static final long FENCE_WAIT_MS = 200;
    private static final int LONG_HOLD_ONE_IN = 40;
    private static final long LONG_HOLD_NS = 4000 * MS;
    private static final String CELLS = WorkloadKeys.branch(1) + "kc";

    private final MutexOracle judge;
    private final List<byte[]> cells;
    private final byte[] ownCell;

    /** @param names of all clients */
    public MutexSession(
            TransactionClient client,
            SimNode node,
            RandomSource random,
            MutexOracle judge,
            String name,
            List<String> names) {
        super(client, node, random);
        this.judge = judge;
        this.cells =
                names.stream().map(each -> WorkloadKeys.bytes(CELLS + each)).toList();
        this.ownCell = WorkloadKeys.bytes(CELLS + name);
    }

    @Override
    long drawPauseNs() {
        return (20 + random.nextInt(600)) * MS;
    }

    @Override
    CompletableFuture<?> next() {
        return random.nextInt(8) == 0 && judge.announce(node) ? alterTable() : useLock();
    }

    private CompletableFuture<?> alterTable() {
        return client.raiseFenceUnlessGuarded(WorkloadKeys.bytes(judge.table()), FENCE_WAIT_MS)
                .whenComplete((locked, failure) -> {
                    if (!node.dead()) {
                        judge.altered(failure == null && locked == null);
                    }
                });
    }

    private CompletableFuture<?> useLock() {
        Transaction mutex = begin();
        return mutex.readTs()
                .thenCompose(ts -> judge.isAnnounced() ? think() : lockAndWork(mutex))
                .whenComplete((done, failure) -> {
                    if (!node.dead()) {
                        mutex.rollback();
                    }
                });
    }

    private CompletableFuture<Void> lockAndWork(Transaction mutex) {
        mutex.plans(WorkloadKeys.bytes(judge.table()));
        return mutex.lockForUpdate(WorkloadKeys.bytes(judge.table() + "m"), LOCK_WAIT_MS, this)
                .thenCompose(value -> hold(mutex))
                .thenCompose(done -> random.nextInt(2) == 0 ? commitHolder(mutex) : think());
    }

    /** With a write, the commit of the lock is one of several Regions. */
    private CompletableFuture<Void> commitHolder(Transaction mutex) {
        if (random.nextInt(2) == 0) {
            mutex.put(WorkloadKeys.bytes(WorkloadKeys.branch(0) + "kg" + mutex.startTs()), new byte[1]);
        }
        return commit(mutex);
    }

    private Transaction begin() {
        Transaction transaction = client.begin(true);
        transaction.join(client.guards());
        return transaction;
    }

    private CompletableFuture<Void> commit(Transaction transaction) {
        return transaction.commit(LOCK_WAIT_MS, this);
    }

    private CompletableFuture<Void> hold(Transaction mutex) {
        judge.locked(mutex);
        mutex.rest(() -> false);
        // Now and then the holder outlasts the retention.
        CompletableFuture<Void> work = node.sleep(random.nextInt(LONG_HOLD_ONE_IN) == 0 ? LONG_HOLD_NS : 0);
        for (int left = 1 + random.nextInt(3); left > 0; left--) {
            work = work.thenCompose(done -> read(random.nextInt(3) > 0))
                    .thenCompose(count -> think().thenCompose(done -> write(count + 1)));
        }
        return work;
    }

    /** A read without a timestamp leaves no trace that a late commit would meet. */
    private CompletableFuture<Long> read(boolean triesNewest) {
        Transaction reader = client.begin(true);
        boolean isNewest = triesNewest
                && (reader.newest().beginRemotely(ownCell) || reader.newest().begin(ownCell, false, null) == null);
        return reader.getAll(cells)
                .whenComplete((values, failure) -> reader.rollback())
                .thenApply(values -> values.stream()
                        .filter(Objects::nonNull)
                        .mapToLong(value -> Long.parseLong(WorkloadKeys.text(value)))
                        .max()
                        .orElse(0))
                .exceptionallyCompose(failure -> isNewest ? read(false) : CompletableFuture.failedFuture(failure));
    }

    private CompletableFuture<Void> write(long number) {
        Transaction writer = begin();
        writer.put(ownCell, WorkloadKeys.bytes(String.valueOf(number)));
        writer.put(judge.row(number), new byte[1]);
        if (random.nextInt(3) == 0) {
            writer.lockShared(WorkloadKeys.bytes(WorkloadKeys.branch(WorkloadKeys.BRANCHES - 1) + "ks"));
        }
        return commit(writer).whenComplete((done, failure) -> {
            if (!node.dead()) {
                judge.ended(failure == null ? null : ClientException.of(failure));
            }
        });
    }

    private CompletableFuture<Void> think() {
        return node.sleep(random.nextInt(random.nextInt(4) == 0 ? 400 : 60) * MS);
    }
}
