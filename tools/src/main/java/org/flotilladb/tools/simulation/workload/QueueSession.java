package org.flotilladb.tools.simulation.workload;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.proto.Claim;
import org.flotilladb.region.client.RowClaim;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.tools.simulation.check.WorkloadKeys;

/** A session that adds jobs to a queue, and takes the first free ones. The rows are in two branches, and their index in a third one. */
public final class QueueSession extends SessionLoop {
    private static final String INDEX = WorkloadKeys.branch(3) + "ki";
    /** What the keys of all branches begin with. */
    private static final String ROWS = WorkloadKeys.branch(0).substring(0, 2);

    private static final int MAX_TAKEN = 3;

    private final QueueOracle judge;

    public QueueSession(TransactionClient client, SimNode node, RandomSource random, QueueOracle judge) {
        super(client, node, random);
        this.judge = judge;
    }

    @Override
    long drawPauseNs() {
        return (20 + random.nextInt(600)) * MS;
    }

    @Override
    CompletableFuture<?> next() {
        return random.nextInt(2) == 0 ? add() : work();
    }

    private static byte[] entry(long job) {
        return WorkloadKeys.bytes(INDEX + String.format("%06d", job));
    }

    static String row(long job) {
        return WorkloadKeys.branch(4 + (int) (job % 2)) + "kj" + job;
    }

    private static long job(byte[] row) {
        return Long.parseLong(WorkloadKeys.text(row).substring(row(0).length() - 1));
    }

    private CompletableFuture<Void> add() {
        Transaction producer = client.begin(true);
        long job = judge.newJob();
        producer.insert(WorkloadKeys.bytes(row(job)), new byte[1]);
        producer.put(entry(job), WorkloadKeys.bytes(row(job).substring(ROWS.length())));
        return producer.commit().thenRun(() -> judge.acknowledged(job));
    }

    /** Completes with whether the queue had a free job. */
    public CompletableFuture<Boolean> work() {
        Transaction worker = client.begin(true);
        QueueOracle.Search search = judge.new Search();
        int limit = 1 + random.nextInt(MAX_TAKEN);
        List<Long> jobs = new ArrayList<>();
        Claim index = Claim.newBuilder()
                .setStart(ByteString.copyFromUtf8(INDEX))
                .setEnd(ByteString.copyFromUtf8(INDEX + ":"))
                .setRowPrefix(ByteString.copyFromUtf8(ROWS))
                .build();
        return (random.nextInt(2) == 0 ? worker.deferTimestamp(false) : worker.readTs())
                .thenCompose(begun -> take(worker, RowClaim.of(worker, index, false), limit, jobs))
                .whenComplete((done, failure) -> {
                    if (failure == null) {
                        search.found(jobs, jobs.size() < limit);
                    } else {
                        search.failed();
                    }
                })
                .thenCompose(done -> node.sleep(random.nextInt(200) * MS))
                .thenCompose(done -> jobs.isEmpty() || random.nextInt(8) == 0
                        ? CompletableFuture.<Void>completedFuture(null)
                        : finish(worker, jobs))
                .thenApply(done -> !jobs.isEmpty())
                .whenComplete((done, failure) -> {
                    if (!node.dead()) {
                        worker.rollback();
                    }
                });
    }

    private CompletableFuture<Void> take(Transaction worker, RowClaim claim, int limit, List<Long> jobs) {
        if (jobs.size() == limit || claim.isOver()) {
            return CompletableFuture.completedFuture(null);
        }
        return claim.next(limit - jobs.size()).thenCompose(rows -> {
            for (Pair row : rows) {
                worker.lock(row.key(), 0).join();
                jobs.add(job(row.key()));
            }
            return take(worker, claim, limit, jobs);
        });
    }

    private CompletableFuture<Void> finish(Transaction worker, List<Long> jobs) {
        for (long job : jobs) {
            worker.delete(WorkloadKeys.bytes(row(job)));
            worker.delete(entry(job));
            worker.insert(judge.doneRow(job), new byte[1]);
        }
        return worker.commit().thenRun(judge::committed);
    }
}
