package org.flotilladb.tools.simulation.workload;

import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.tools.simulation.check.WorkloadKeys;

/**
 * Statements of a session that read the newest versions without a timestamp, from the replica in this process or from
 * the nearest node. A statement must return all transactions that were acknowledged before it began, and all rows that
 * an earlier statement has returned. All its reads must show the same moment, in all Regions.
 */
final class NewestReadWork {
    private static final int MAX_STATEMENTS = 30;
    private static final int MAX_BRANCHES = 4;
    private static final int PAGE_ROWS = 200;
    private static final int MAX_BETWEEN_STATEMENTS_NS = 60_000_000;
    private static final int MAX_BETWEEN_READS_NS = 50_000_000;
    private static final int MAX_WAKE_UP_NS = 2_000_000;
    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private final TransactionClient client;
    private final SimNode node;
    private final RandomSource random;
    private final SimHistory history;
    private final Consumer<Throwable> failures;

    /** @param failures receives the errors of statements; only some kinds of errors are allowed */
    NewestReadWork(
            TransactionClient client,
            SimNode node,
            RandomSource random,
            SimHistory history,
            Consumer<Throwable> failures) {
        this.client = client;
        this.node = node;
        this.random = random;
        this.history = history;
        this.failures = failures;
    }

    boolean areNext() {
        return random.nextInt(8) == 0;
    }

    /** Reads the same branches repeatedly, because a replica receives its lease a few heartbeats after the first read. */
    CompletableFuture<Void> run() {
        TreeSet<Integer> branches = new TreeSet<>();
        for (int i = client.hasLocalNode() ? random.nextInt(MAX_BRANCHES) : 0; i >= 0; i--) {
            branches.add(random.nextInt(WorkloadKeys.BRANCHES));
        }
        return run(
                List.copyOf(random.nextInt(2) == 0 ? branches : branches.descendingSet()),
                random.nextInt(MAX_STATEMENTS));
    }

    private CompletableFuture<Void> run(List<Integer> branches, int more) {
        return read(branches).thenCompose(done -> {
            if (more == 0 || node.dead()) {
                return DONE;
            }
            return pause(MAX_BETWEEN_STATEMENTS_NS).thenCompose(now -> run(branches, more - 1));
        });
    }

    private CompletableFuture<Void> read(List<Integer> branches) {
        byte[] start = WorkloadKeys.bytes(WorkloadKeys.account(branches.get(0), 0));
        long began = history.now();
        int acknowledged = history.acknowledgedCount();
        TreeMap<String, String> rows = new TreeMap<>();
        Transaction t = client.begin(true);
        CompletableFuture<Void> read;
        if (t.newest().beginRemotely(start)) {
            // One request reads one moment.
            read = scan(t, branches.get(0), false, rows);
        } else if (t.newest().begin(start, random.nextInt(2) == 0, null) == null) {
            read = random.nextInt(4) == 0 ? readTransaction(t) : readTwice(t, branches, rows);
        } else {
            t.rollback();
            return DONE;
        }
        return read.handle((done, failure) -> {
            t.rollback();
            if (failure != null) {
                failures.accept(failure);
            } else if (!rows.isEmpty()) {
                branches.forEach(branch -> history.newestRead(branch, began, acknowledged, rows.keySet()));
                checkDependencies(branches, rows);
            }
            return null;
        });
    }

    /** Reads the history rows of a transaction that may be committing. All of them exist, or none. */
    private CompletableFuture<Void> readTransaction(Transaction t) {
        if (history.ops().isEmpty()) {
            return DONE;
        }
        SimHistory.Op op = history.op(recentUid());
        List<byte[]> keys = op.branches.stream()
                .map(branch -> WorkloadKeys.bytes(WorkloadKeys.history(branch, op.uid)))
                .toList();
        return retried(t, () -> t.getAll(keys)).thenAccept(values -> {
            if (values.contains(null) && values.stream().anyMatch(Objects::nonNull)) {
                history.violated("a statement without a timestamp shows a part of " + op);
            }
        });
    }

    private long recentUid() {
        return Math.max(1, history.ops().size() - random.nextInt(8));
    }

    /** Reads one key and then all keys. The results must agree, although other transactions may write in between. */
    private CompletableFuture<Void> readTwice(Transaction t, List<Integer> branches, TreeMap<String, String> rows) {
        int keyBranch = random.pick(branches);
        // A balance that changes, or the history row of a transaction that may be running.
        String key = random.nextInt(2) == 0
                ? WorkloadKeys.account(keyBranch, random.nextInt(WorkloadKeys.ACCOUNTS))
                : WorkloadKeys.history(keyBranch, recentUid());
        return retried(t, () -> t.get(WorkloadKeys.bytes(key))).thenCompose(value -> {
            CompletableFuture<Void> scans = DONE;
            for (int branch : branches) {
                scans = scans.thenCompose(done -> random.nextInt(3) == 0 ? pause(MAX_BETWEEN_READS_NS) : DONE)
                        .thenCompose(now -> scan(t, branch, random.nextInt(2) == 0, rows));
            }
            return scans.thenRun(() -> {
                String first = value == null ? null : WorkloadKeys.text(value);
                if (!Objects.equals(first, rows.get(key))) {
                    history.violated("a statement without a timestamp has read " + key + " in two states: first "
                            + first + ", then " + rows.get(key));
                }
            });
        });
    }

    /** With one history row of a transaction, the branches must show its other ones, and those of all that it has read. */
    private void checkDependencies(List<Integer> branches, TreeMap<String, String> rows) {
        rows.forEach((key, value) -> {
            if (WorkloadKeys.kind(key) != 'h') {
                return;
            }
            WorkloadKeys.Deed deed = WorkloadKeys.Deed.parse(WorkloadKeys.bytes(value));
            deed.seen().add(deed.uid());
            for (long uid : deed.seen()) {
                for (int branch : history.op(uid).branches) {
                    if (branches.contains(branch) && !rows.containsKey(WorkloadKeys.history(branch, uid))) {
                        history.violated("a statement without a timestamp shows " + key + ", but not " + history.op(uid)
                                + " in branch " + branch);
                    }
                }
            }
        });
    }

    private CompletableFuture<Void> scan(Transaction t, int branch, boolean reverse, TreeMap<String, String> rows) {
        byte[] start = WorkloadKeys.bytes(WorkloadKeys.account(branch, 0));
        byte[] end = WorkloadKeys.bytes(WorkloadKeys.branch(branch) + "i");
        return retried(t, () -> SessionReads.scan(t, start, end, reverse, PAGE_ROWS, rows));
    }

    /** Repeats a read when its obstacle has ended, on the thread of the session like the driver. */
    private <T> CompletableFuture<T> retried(Transaction t, Supplier<CompletableFuture<T>> read) {
        CompletableFuture<T> result = read.get();
        return result.isCompletedExceptionally()
                ? t.newest()
                        .awaitRetry()
                        .thenCompose(
                                again -> again ? pause(MAX_WAKE_UP_NS).thenCompose(now -> retried(t, read)) : result)
                : result;
    }

    private CompletableFuture<Void> pause(int maxNs) {
        return node.sleep(random.nextInt(maxNs));
    }
}
