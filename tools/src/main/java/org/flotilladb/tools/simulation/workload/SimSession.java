package org.flotilladb.tools.simulation.workload;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.region.client.IsolationLevel;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.flotilladb.tools.simulation.check.WorkloadKeys.Cell;
import org.flotilladb.tools.simulation.workload.SimHistory.Op;

/**
 * One session of a simulated client. It runs transactions of all kinds, one after the other, with pauses. Each writing
 * transaction also writes history rows, so that every snapshot shows by itself whether it is complete.
 */
public final class SimSession extends SessionLoop {
    private static final int PAUSE_NS = 120_000_000;
    private static final long LOCK_WAIT_MS = 800;
    private static final int RESTING_ONE_IN = 100;
    private static final long MAX_REST_NS = 6000 * MS;
    private static final long COMMIT_DELAY_NS = 200_000_000L;

    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private final RandomSource shortcuts;
    private final RandomSource rests;
    private final SimHistory history;
    private final LongSupplier idleNs;
    private final SerializableWork serializable;
    private final SessionReads reads;

    private final NewestReadWork newestReads;

    /** Additional work, or null. */
    private Supplier<CompletableFuture<Void>> externalWork;

    private String doing = "nothing yet";

    /** The operations of a transaction before its commit. */
    private interface Body {
        CompletableFuture<Void> run(Transaction transaction, Op op);
    }

    /** @param idleNs the remaining time in which no transaction begins */
    public SimSession(
            TransactionClient client, SimNode node, RandomSource random, SimHistory history, LongSupplier idleNs) {

        super(client, node, random);
        this.shortcuts = random.fork("shortcuts");
        this.rests = random.fork("rests");
        this.history = history;

        this.idleNs = idleNs;
        this.reads =
                new SessionReads(client, random, random.fork("the past"), history, this::check, text -> doing = text);
        this.newestReads = new NewestReadWork(client, node, random.fork("newest versions"), history, this::check);
        this.serializable = new SerializableWork(random.fork("serializable"), history);
    }

    /** Adds work that the session runs in three of four turns. */
    public void addWork(Supplier<CompletableFuture<Void>> work) {
        externalWork = work;
    }

    /** The present or last activity, for the message of a failure. */
    public String doing() {
        return doing;
    }

    @Override
    long drawPauseNs() {
        return idleNs.getAsLong() + PAUSE_NS / 4 + random.nextInt(PAUSE_NS);
    }

    @Override
    CompletableFuture<?> next() {
        return anyWork().whenComplete((done, failure) -> {
            if (failure != null && !node.dead()) {
                history.violated("a session failed: " + failure);
            }
        });
    }

    private CompletableFuture<Void> anyWork() {
        if (externalWork != null && random.nextInt(4) > 0) {
            doing = "external work";
            return externalWork.get();
        }
        if (newestReads.areNext()) {
            doing = "look at a branch without a timestamp, several times";
            return newestReads.run();
        }
        int draw = random.nextInt(175);
        if (draw >= 165) {
            // Transactions that run at the same time often get the same commit timestamp.
            return CompletableFuture.allOf(
                    write("order", random.nextInt(2) == 0, this::order), write("order", true, this::order));
        } else if (draw >= 150) {
            return write("reservation", IsolationLevel.SERIALIZABLE, serializable::reserve);
        } else if (draw >= 130) {
            return write("duty", IsolationLevel.SERIALIZABLE, serializable::changeDuty);
        } else if (draw >= 127) {
            return raiseFence();
        } else if (draw >= 120) {
            return write("transfer with a fence", random.nextInt(2) == 0, this::transferWithFence);
        } else if (draw >= 100) {
            return reads.look();
        } else if (draw < 22) {
            return write("transfer over branches", oneSnapshot(), (t, op) -> transfer(t, op, branch(), branch()));
        } else if (draw < 36) {
            return write("transfer in a branch", random.nextInt(2) == 0, (t, op) -> {
                int at = branch();
                return transfer(t, op, at, at);
            });
        } else if (draw < 46) {
            return write("transfer under locks", random.nextInt(4) != 0, this::transferUnderLocks);
        } else if (draw < 54) {
            return write("two statements on one counter", true, this::countTwice);
        } else if (draw < 62) {
            return write("slot", random.nextInt(2) == 0, this::toggleSlot);
        } else if (draw < 69) {
            return write("append", random.nextInt(2) == 0, this::append);
        } else if (draw < 75) {
            return write("unique insert", oneSnapshot(), this::insertUnique);
        } else if (draw < 82) {
            return write("child", random.nextInt(2) == 0, this::insertChild);
        } else if (draw < 86) {
            return write("parent", oneSnapshot(), this::toggleParent);
        } else if (draw < 91) {
            return write("write, then look around", true, this::writeThenLook);
        } else if (draw < 94) {
            return lockAndRelease();
        } else if (draw < 96) {
            return askTime();
        } else {
            return reads.audit();
        }
    }

    private IsolationLevel oneSnapshot() {
        return random.nextInt(4) == 0 ? IsolationLevel.SERIALIZABLE : IsolationLevel.SNAPSHOT;
    }

    private int branch() {
        return random.nextInt(WorkloadKeys.BRANCHES);
    }

    // ---- running a transaction ------------------------------------------------------------------------------------

    private CompletableFuture<Void> write(String kind, boolean readCommitted, Body body) {
        return write(kind, readCommitted ? IsolationLevel.READ_COMMITTED : IsolationLevel.SNAPSHOT, body);
    }

    private CompletableFuture<Void> write(String kind, IsolationLevel isolation, Body body) {
        doing = kind + ", " + isolation;
        Op op = history.begin(kind);
        Transaction transaction = client.begin(isolation);
        return mayDeferTimestamp(transaction, op)
                .thenCompose(begun -> body.run(transaction, op))
                .thenRun(() -> {
                    for (int branch : op.branches) {
                        transaction.insert(
                                WorkloadKeys.bytes(WorkloadKeys.history(branch, op.uid)),
                                op.deed().encode());
                    }
                })
                .thenCompose(done -> mayRest(transaction))
                .handle((done, failure) -> failure)
                .thenCompose(failure -> {
                    if (node.dead()) {
                        return DONE;
                    }
                    if (failure != null) {
                        transaction.rollback();
                        op.startTs = transaction.startTs();
                        history.refused(op, check(failure).getMessage());
                        return DONE;
                    }
                    return commit(transaction, op);
                });
    }

    /** In most runs this outlasts the retention, so the transaction is renewed or expires. */
    private CompletableFuture<Void> mayRest(Transaction transaction) {
        return rests.nextInt(RESTING_ONE_IN) != 0
                ? DONE
                : transaction.readTs().thenCompose(ts -> {
                    transaction.rest(() -> false);
                    return node.sleep(MAX_REST_NS / 2 + rests.nextInt((int) (MAX_REST_NS / 2 / MS)) * MS);
                });
    }

    private CompletableFuture<Void> mayDeferTimestamp(Transaction transaction, Op op) {
        return shortcuts.nextInt(2) == 0
                ? DONE
                : transaction.deferTimestamp(true).thenRun(() -> op.startsEarly |= transaction.isUnconfirmed());
    }

    private CompletableFuture<Void> nextStatement(Transaction transaction, Op op) {
        return transaction.readTs().thenCompose(confirmed -> {
            transaction.beginStatement();
            return mayDeferTimestamp(transaction, op);
        });
    }

    private CompletableFuture<Void> commit(Transaction transaction, Op op) {
        return transaction.commit().handle((done, failure) -> {
            if (node.dead()) {
                return null;
            }
            op.startTs = transaction.commitStartTs();
            if (failure == null) {
                history.committed(op);
                return null;
            }
            ClientException why = check(failure);
            if (why.kind() == FailureKind.UNKNOWN_OUTCOME) {
                history.unknown(op, why.getMessage());
            } else {
                history.refused(op, why.getMessage());
            }
            return null;
        });
    }

    private ClientException check(Throwable failure) {
        Throwable cause = failure;
        while (cause instanceof CompletionException && cause.getCause() != null) {
            cause = cause.getCause();
        }
        if (cause instanceof ClientException known && known.kind() != FailureKind.INTERNAL) {
            return known;
        }
        if (!node.dead()) {
            history.violated("a client failed with " + cause + trace(cause));
        }
        return new ClientException(FailureKind.INTERNAL, String.valueOf(cause));
    }

    private static String trace(Throwable failure) {
        StringBuilder text = new StringBuilder();
        for (StackTraceElement element : failure.getStackTrace()) {
            text.append("\n        at ").append(element);
        }
        return text.toString();
    }

    static CompletableFuture<Cell> read(Transaction transaction, Op op, String key) {
        return transaction.get(WorkloadKeys.bytes(key)).thenApply(value -> seen(op, value));
    }

    static Cell seen(Op op, byte[] value) {
        Cell cell = Cell.parse(value);
        if (cell.uid() != 0 && cell.uid() != op.uid) {
            op.seen.add(cell.uid());
        }
        return cell;
    }

    static void change(Transaction transaction, Op op, String key, Cell before, long delta) {
        op.deltas.merge(key, delta, Long::sum);
        op.branches.add(WorkloadKeys.branchOf(key));
        transaction.put(WorkloadKeys.bytes(key), new Cell(before.number() + delta, op.uid).encode());
    }

    // ---- numbers ---------------------------------------------------------------------------------------------------

    private CompletableFuture<Void> transfer(Transaction t, Op op, int fromBranch, int toBranch) {
        return transfer(t, op, fromBranch, toBranch, Collections.emptyMap());
    }

    /** @param lockedValues what the locks of this statement have returned. It may be newer than its reads, and then takes their place */
    private CompletableFuture<Void> transfer(
            Transaction t, Op op, int fromBranch, int toBranch, Map<String, byte[]> lockedValues) {
        String from = WorkloadKeys.account(fromBranch, random.nextInt(WorkloadKeys.ACCOUNTS));
        String to = WorkloadKeys.account(toBranch, random.nextInt(WorkloadKeys.ACCOUNTS));
        long amount = 1 + random.nextInt(20);
        if (from.equals(to)) {
            return DONE;
        }
        boolean takeBack = random.nextInt(4) == 0;
        List<byte[]> keys = List.of(WorkloadKeys.bytes(from), WorkloadKeys.bytes(to));
        return t.getAll(keys)
                .thenCompose(values ->
                        (shortcuts.nextInt(8) == 0 ? t.lockUnchanged(keys) : DONE).thenApply(locked -> values))
                .thenAccept(values -> {
                    Cell source = seen(op, lockedValues.getOrDefault(from, values.get(0)));
                    Cell target = seen(op, lockedValues.getOrDefault(to, values.get(1)));
                    change(t, op, from, source, -amount);
                    if (takeBack) {
                        long mark = t.mark();
                        t.put(WorkloadKeys.bytes(WorkloadKeys.junk(fromBranch)), WorkloadKeys.bytes("1"));
                        t.put(WorkloadKeys.bytes(from), WorkloadKeys.bytes("-1:0"));
                        t.rollbackTo(mark);
                    }
                    change(t, op, to, target, amount);
                });
    }

    private CompletableFuture<Void> transferUnderLocks(Transaction t, Op op) {
        String from = WorkloadKeys.account(branch(), random.nextInt(WorkloadKeys.ACCOUNTS));
        String to = WorkloadKeys.account(branch(), random.nextInt(WorkloadKeys.ACCOUNTS));
        long amount = 1 + random.nextInt(20);
        if (from.equals(to)) {
            return DONE;
        }
        return t.lock(WorkloadKeys.bytes(from), LOCK_WAIT_MS).thenCompose(first -> {
            Cell source = seen(op, first);
            return nextStatement(t, op)
                    .thenCompose(begun -> t.lock(WorkloadKeys.bytes(to), LOCK_WAIT_MS))
                    .thenAccept(second -> {
                        Cell target = seen(op, second);
                        t.beginStatement();
                        change(t, op, from, source, -amount);
                        change(t, op, to, target, amount);
                    });
        });
    }

    /** A transfer that shares one key with all other orders, and may lock an account that it does not write. */
    private CompletableFuture<Void> order(Transaction t, Op op) {
        String account = WorkloadKeys.account(branch(), random.nextInt(WorkloadKeys.ACCOUNTS));
        CompletableFuture<Map<String, byte[]>> locked = random.nextInt(2) == 0
                ? CompletableFuture.completedFuture(Collections.emptyMap())
                : t.lock(WorkloadKeys.bytes(account), LOCK_WAIT_MS).thenApply(value -> {
                    seen(op, value);
                    return Collections.singletonMap(account, value);
                });
        return locked.thenCompose(values -> transfer(t, op, branch(), branch(), values))
                .thenRun(() -> t.lockShared(WorkloadKeys.bytes(WorkloadKeys.branch(0) + "ks")));
    }

    /** Under READ COMMITTED, increments a counter twice. The second statement must see the write of the first one. */
    private CompletableFuture<Void> countTwice(Transaction t, Op op) {
        String key = WorkloadKeys.counter(branch(), random.nextInt(WorkloadKeys.COUNTERS));
        return read(t, op, key).thenCompose(before -> {
            change(t, op, key, before, 1);
            // Reads another row first, so that the statement has a new timestamp.
            return nextStatement(t, op)
                    .thenCompose(begun -> read(t, op, WorkloadKeys.account(WorkloadKeys.branchOf(key), 0)))
                    .thenCompose(other -> read(t, op, key))
                    .thenAccept(own -> change(t, op, key, own, 1));
        });
    }

    private CompletableFuture<Void> toggleSlot(Transaction t, Op op) {
        String key = WorkloadKeys.slot(branch(), random.nextInt(WorkloadKeys.SLOTS));
        return read(t, op, key).thenAccept(before -> {
            op.branches.add(WorkloadKeys.branchOf(key));
            if (before.number() == 0) {
                op.deltas.put(key, 1L);
                t.insert(WorkloadKeys.bytes(key), new Cell(1, op.uid).encode());
            } else {
                op.deltas.put(key, -1L);
                t.delete(WorkloadKeys.bytes(key));
            }
        });
    }

    /** Writes, and reads in a later statement. Each snapshot with its write must also contain what it has read. */
    private CompletableFuture<Void> writeThenLook(Transaction t, Op op) {
        String key = WorkloadKeys.counter(branch(), random.nextInt(WorkloadKeys.COUNTERS));
        return read(t, op, key).thenCompose(before -> {
            change(t, op, key, before, 1);
            List<byte[]> others = new ArrayList<>();
            for (int i = 0; i < WorkloadKeys.ACCOUNTS; i++) {
                others.add(WorkloadKeys.bytes(WorkloadKeys.account(branch(), i)));
            }
            return nextStatement(t, op)
                    .thenCompose(begun -> t.getAll(others))
                    .thenAccept(values -> values.forEach(value -> seen(op, value)));
        });
    }

    // ---- rows ------------------------------------------------------------------------------------------------------

    private CompletableFuture<Void> append(Transaction t, Op op) {
        String key = WorkloadKeys.list(branch(), random.nextInt(WorkloadKeys.LISTS));
        return t.get(WorkloadKeys.bytes(key)).thenAccept(value -> {
            String before = value == null ? "" : WorkloadKeys.text(value);
            List<String> uids = WorkloadKeys.split(before);
            if (!uids.isEmpty()) {
                op.seen.add(Long.parseLong(uids.get(uids.size() - 1)));
            }
            op.branches.add(WorkloadKeys.branchOf(key));
            op.rows.add(key);
            t.put(WorkloadKeys.bytes(key), WorkloadKeys.bytes(before + op.uid + ","));
        });
    }

    private CompletableFuture<Void> insertUnique(Transaction t, Op op) {
        String key = WorkloadKeys.unique(branch(), random.nextInt(WorkloadKeys.UNIQUE_KEYS));
        return t.get(WorkloadKeys.bytes(key)).thenAccept(value -> {
            if (value == null) {
                op.branches.add(WorkloadKeys.branchOf(key));
                op.rows.add(key);
                t.insert(WorkloadKeys.bytes(key), WorkloadKeys.bytes(op.uid + ","));
            }
        });
    }

    private static int childBranch(int branch) {
        return (branch + 1) % WorkloadKeys.BRANCHES;
    }

    private CompletableFuture<Void> insertChild(Transaction t, Op op) {
        int branch = branch();
        String parent = WorkloadKeys.parent(branch, random.nextInt(WorkloadKeys.PARENTS));
        return t.get(WorkloadKeys.bytes(parent)).thenAccept(value -> {
            if (value == null) {
                return;
            }
            String child = WorkloadKeys.child(childBranch(branch), parent, op.uid);
            t.lockShared(WorkloadKeys.bytes(parent));
            op.branches.add(childBranch(branch));
            op.rows.add(child);
            t.insert(WorkloadKeys.bytes(child), WorkloadKeys.bytes(op.uid + ","));
        });
    }

    /** Deletes a parent with its children, or inserts a new one. */
    private CompletableFuture<Void> toggleParent(Transaction t, Op op) {
        int branch = branch();
        String parent = WorkloadKeys.parent(branch, random.nextInt(WorkloadKeys.PARENTS));
        return t.get(WorkloadKeys.bytes(parent)).thenCompose(value -> {
            op.branches.add(branch);
            if (value == null) {
                t.insert(WorkloadKeys.bytes(parent), WorkloadKeys.bytes(op.uid + ","));
                return DONE;
            }
            op.branches.add(childBranch(branch));
            String prefix = WorkloadKeys.branch(childBranch(branch)) + "c" + parent.replace('/', '.');
            TreeMap<String, String> children = new TreeMap<>();
            return reads.scan(
                            t,
                            WorkloadKeys.bytes(prefix + "-"),
                            WorkloadKeys.bytes(prefix + "."),
                            random.nextInt(2) == 0,
                            children)
                    .thenRun(() -> {
                        children.keySet().forEach(child -> t.delete(WorkloadKeys.bytes(child)));
                        t.delete(WorkloadKeys.bytes(parent));
                    });
        });
    }

    // ---- fences ----------------------------------------------------------------------------------------------------

    /** A write that was planned with the version of the fence that it has read. */
    private CompletableFuture<Void> transferWithFence(Transaction t, Op op) {
        int at = WorkloadKeys.fenced(branch());
        String fence = WorkloadKeys.fence(at);
        return read(t, op, fence).thenCompose(stands -> {
            op.fence = fence;
            op.fenceVersion = stands.number();
            t.plans(WorkloadKeys.bytes(WorkloadKeys.branch(at)));
            return transfer(t, op, at, random.nextInt(2) == 0 ? at : branch()).thenCompose(done -> delayCommit(op, at));
        });
    }

    /** Locks a row that a transfer writes in another branch for a while, so that a fence can meet its other locks. */
    private CompletableFuture<Void> delayCommit(Op op, int at) {
        String fenced = WorkloadKeys.branch(at);
        String row = op.deltas.keySet().stream()
                .filter(key -> !key.startsWith(fenced))
                .findFirst()
                .orElse(null);
        if (row == null) {
            return DONE;
        }
        Transaction holder = client.begin(true);
        return holder.lock(WorkloadKeys.bytes(row), 0).handle((value, failure) -> {
            node.schedule(COMMIT_DELAY_NS, holder::rollback);
            return null;
        });
    }

    /**
     * Works like a DDL statement: commits a new version, raises the fence, and then requests the timestamp of its
     * reads.
     */
    private CompletableFuture<Void> raiseFence() {
        int at = WorkloadKeys.fenced(branch());
        String fence = WorkloadKeys.fence(at);
        Op[] raise = new Op[1];
        long[] version = new long[1];
        return write("a fence is raised", false, (t, op) -> {
                    raise[0] = op;
                    return read(t, op, fence).thenAccept(before -> {
                        version[0] = before.number() + 1;
                        change(t, op, fence, before, 1);
                    });
                })
                .thenCompose(done -> {
                    if (node.dead() || raise[0].state != SimHistory.State.COMMITTED) {
                        return DONE;
                    }
                    byte[] prefix = WorkloadKeys.bytes(WorkloadKeys.branch(at));
                    return client.raiseFenceUnlessLocked(prefix, LOCK_WAIT_MS)
                            .thenCompose(locked -> locked == null ? DONE : client.raiseFence(prefix, LOCK_WAIT_MS))
                            .thenCompose(raised -> readAfterFence(fence, version[0]))
                            .exceptionally(failure -> {
                                check(failure);
                                return null;
                            });
                });
    }

    private CompletableFuture<Void> readAfterFence(String fence, long version) {
        long began = history.now();
        return client.placement().timestamp().thenAccept(ts -> {
            history.sample(began, ts);
            history.fenceRaised(fence, version, ts);
        });
    }

    // ---- without writes --------------------------------------------------------------------------------------------

    private CompletableFuture<Void> lockAndRelease() {
        doing = "lock and release";
        long began = history.now();
        Transaction t = client.begin(random.nextInt(2) == 0);
        String key = WorkloadKeys.account(branch(), random.nextInt(WorkloadKeys.ACCOUNTS));
        return t.lock(WorkloadKeys.bytes(key), LOCK_WAIT_MS).handle((value, failure) -> {
            if (failure != null) {
                check(failure);
            }
            if (t.startTs() != 0) {
                history.sample(began, t.startTs());
            }
            t.rollback();
            return null;
        });
    }

    private CompletableFuture<Void> askTime() {
        doing = "ask the time";
        long began = history.now();
        return client.placement().timestamp().handle((ts, failure) -> {
            if (failure != null) {
                check(failure);
            } else {
                history.sample(began, ts);
            }
            return null;
        });
    }

    // ---- setup and final checks ------------------------------------------------------------------------------------

    /** Writes the initial rows, in several transactions. */
    public CompletableFuture<Void> load() {
        CompletableFuture<Void> result = DONE;
        for (int i = 0; i < WorkloadKeys.BRANCHES; i++) {
            int branch = i;
            result = result.thenCompose(done -> {
                Transaction t = client.begin(false);
                for (int a = 0; a < WorkloadKeys.ACCOUNTS; a++) {
                    t.put(
                            WorkloadKeys.bytes(WorkloadKeys.account(branch, a)),
                            new Cell(WorkloadKeys.OPENING_BALANCE, 0).encode());
                }
                for (int d = 0; d < WorkloadKeys.DUTIES; d++) {
                    t.put(WorkloadKeys.bytes(WorkloadKeys.duty(branch, d)), new Cell(1, 0).encode());
                }
                return t.commit();
            });
        }
        return result;
    }

    /** One transfer, which must succeed after all repairs. */
    public CompletableFuture<Boolean> probe(int branch) {
        return write("probe", false, (t, op) -> transfer(t, op, branch, (branch + 1) % WorkloadKeys.BRANCHES))
                .thenApply(done -> history.ops().get(history.ops().size() - 1).state != SimHistory.State.REFUSED);
    }

    /**
     * Locks a key and commits, which resolves an existing lock. It must not write: garbage collection would remove the
     * first version of a history row, which has the commit timestamp of its transaction.
     */
    public CompletableFuture<Void> touch(byte[] key) {
        Transaction t = client.begin(false);
        return t.lock(key, LOCK_WAIT_MS).thenCompose(value -> t.commit()).handle((done, failure) -> {
            if (failure != null) {
                t.rollback();
                check(failure);
            }
            return null;
        });
    }

    /** Reads all rows at a new timestamp and checks them. */
    public CompletableFuture<Void> audit(boolean reverse) {
        return reads.audit(reverse);
    }
}
