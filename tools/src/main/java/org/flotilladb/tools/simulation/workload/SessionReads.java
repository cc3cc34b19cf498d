package org.flotilladb.tools.simulation.workload;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.flotilladb.tools.simulation.workload.SimHistory.Op;

/**
 * The read-only transactions of a session: snapshots of one branch or of all rows, at a new timestamp or at an earlier one.
 * {@link SnapshotInvariants} checks the rows.
 */
public final class SessionReads {
    private static final int PAGE_BYTES = 1 << 20;
    /** The maximum number of earlier snapshots that can be read again. */
    private static final int MAX_PAST = 12;

    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private final TransactionClient client;
    private final RandomSource random;
    /** Decides whether an audit reads an earlier timestamp. It is separate, so that the draws of {@code random} do not shift. */
    private final RandomSource looksBack;

    private final SimHistory history;
    private final Consumer<Throwable> errors;
    private final Consumer<String> doing;
    private final List<SimHistory.Audit> past = new ArrayList<>();

    /**
     * @param random shared with the session
     * @param errors receives the failures of reads
     * @param doing receives a description of each read before it starts
     */
    SessionReads(
            TransactionClient client,
            RandomSource random,
            RandomSource looksBack,
            SimHistory history,
            Consumer<Throwable> errors,
            Consumer<String> doing) {
        this.client = client;
        this.random = random;
        this.looksBack = looksBack;
        this.history = history;
        this.errors = errors;
        this.doing = doing;
    }

    /** Reads the history of one branch at one timestamp. It must contain all transactions that were acknowledged before. */
    CompletableFuture<Void> look() {
        doing.accept("look at a branch");
        int branch = random.nextInt(WorkloadKeys.BRANCHES);
        long began = history.now();
        int acknowledged = history.acknowledgedCount();
        Transaction t = client.begin(random.nextInt(2) == 0);
        TreeMap<String, String> rows = new TreeMap<>();
        String prefix = WorkloadKeys.branch(branch);
        return scan(t, WorkloadKeys.bytes(prefix + "h"), WorkloadKeys.bytes(prefix + "i"), random.nextInt(2) == 0, rows)
                .handle((done, failure) -> {
                    t.rollback();
                    if (failure != null) {
                        errors.accept(failure);
                        return null;
                    }
                    history.sample(began, t.startTs());
                    for (Op op : history.acknowledged().subList(0, acknowledged)) {
                        if (op.branches.contains(branch) && !rows.containsKey(WorkloadKeys.history(branch, op.uid))) {
                            history.violated("a read at " + t.startTs() + " of branch " + branch + " does not show "
                                    + op + ", which was acknowledged before it began");
                        }
                    }
                    return null;
                });
    }

    /** Reads all rows at one timestamp and checks them. */
    CompletableFuture<Void> audit() {
        boolean reverse = random.nextInt(3) == 0;
        CompletableFuture<Void> done =
                past.isEmpty() || looksBack.nextInt(2) == 0 ? audit(reverse) : auditAgain(reverse);
        return done.handle((read, failure) -> {
            if (failure != null) {
                errors.accept(failure);
            }
            return null;
        });
    }

    CompletableFuture<Void> audit(boolean reverse) {
        doing.accept("audit");
        long began = history.now();
        int acknowledged = history.acknowledgedCount();
        Transaction t = client.begin(false);
        TreeMap<String, String> rows = new TreeMap<>();
        byte[] end = random.nextInt(2) == 0 ? WorkloadKeys.bytes("c") : null;
        return scan(t, WorkloadKeys.bytes("b"), end, reverse, rows)
                .thenCompose(done -> scanAgain(t, end, reverse, rows))
                .whenComplete((done, failure) -> t.rollback())
                .thenRun(() -> {
                    history.sample(began, t.startTs());
                    SimHistory.Audit audit = new SimHistory.Audit(
                            t.startTs(), began, acknowledged, SnapshotInvariants.check(rows, history, acknowledged));
                    history.audited(audit);
                    past.add(audit);
                    if (past.size() > MAX_PAST) {
                        past.remove(0);
                    }
                });
    }

    /**
     * Reads the rows again. The timestamp is closed now, so replicas in this process can serve it, and they must have
     * the same rows.
     */
    private CompletableFuture<Void> scanAgain(
            Transaction t, byte[] end, boolean reverse, TreeMap<String, String> before) {
        if (t.tryScan(WorkloadKeys.bytes("b"), end, false, 1, PAGE_BYTES, t.startTs()) == Page.NOT_SERVED) {
            return DONE;
        }
        TreeMap<String, String> rows = new TreeMap<>();
        return scan(t, WorkloadKeys.bytes("b"), end, reverse, rows).thenRun(() -> {
            if (!rows.equals(before)) {
                history.violated("the snapshot at " + t.startTs() + " has changed: " + before.size() + " rows, then "
                        + rows.size());
            }
        });
    }

    /**
     * Reads all rows again at an earlier timestamp. The result must be the same, unless the timestamp is rejected as
     * too old.
     */
    private CompletableFuture<Void> auditAgain(boolean reverse) {
        doing.accept("audit of the past");
        SimHistory.Audit before = past.get(looksBack.nextInt(past.size()));
        TreeMap<String, String> rows = new TreeMap<>();
        return scan(client.readAt(before.readTs()), WorkloadKeys.bytes("b"), null, reverse, rows)
                .thenRun(() -> history.audited(new SimHistory.Audit(
                        before.readTs(),
                        before.began(),
                        before.acknowledgedBefore(),
                        SnapshotInvariants.check(rows, history, before.acknowledgedBefore()))));
    }

    CompletableFuture<Void> scan(
            Transaction t, byte[] start, byte[] end, boolean reverse, TreeMap<String, String> rows) {
        return scan(t, start, end, reverse, 200, rows);
    }

    public static CompletableFuture<Void> scan(
            Transaction t, byte[] start, byte[] end, boolean reverse, int pageRows, TreeMap<String, String> rows) {

        return t.scan(start, end, reverse, pageRows, PAGE_BYTES).thenCompose(page -> {
            take(page, rows);
            byte[] next = page.resumeKey();
            if (next == null) {
                return DONE;
            }
            return reverse ? scan(t, start, next, true, pageRows, rows) : scan(t, next, end, false, pageRows, rows);
        });
    }

    private static void take(Page page, TreeMap<String, String> rows) {
        for (Pair row : page.rows()) {
            rows.put(WorkloadKeys.text(row.key()), WorkloadKeys.text(row.value()));
        }
    }
}
