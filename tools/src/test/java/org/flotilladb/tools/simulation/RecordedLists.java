package org.flotilladb.tools.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.region.client.IsolationLevel;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.simulated.SimTime;
import org.flotilladb.tools.history.ClientHistory;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.ConsistencyLevel;
import org.flotilladb.tools.history.HistoryStep;
import org.flotilladb.tools.history.OperationOutcome;
import org.flotilladb.tools.history.WorkloadKind;
import org.flotilladb.tools.simulation.check.WorkloadKeys;

/**
 * Transactions that read lists and append to them, at one isolation level. Each has one to eight steps on one to four
 * lists in several Regions. The results are recorded with the true virtual time, which all clients share.
 */
final class RecordedLists implements ExternalWorkload {
    private static final int ACTIVE = 5;
    private static final int LONGEST = 40;
    /** The lists get a larger share of the run than its own workload. */
    private static final int IN_A_ROW = 3;

    private static final int LISTS_IN_A_READ = 20;

    private final ConsistencyLevel level;
    private final SimTime time;
    private final List<ClientOperation> ended = new ArrayList<>();
    /** Operations without an outcome. If the client has died, they never have one. */
    private final TreeMap<Integer, ClientOperation> open = new TreeMap<>();

    private final int[] active = new int[ACTIVE];
    private final int[] appended = new int[ACTIVE];
    private int lists;
    private int elements;
    private int operations;
    private int sessions;

    RecordedLists(ConsistencyLevel level, SimTime time) {
        this.level = level;
        this.time = time;
        for (int i = 0; i < ACTIVE; i++) {
            active[i] = lists++;
        }
    }

    /** Consecutive lists are in different branches, so that most of them are in different Regions. */
    private byte[] key(int list) {
        return WorkloadKeys.bytes(WorkloadKeys.branch(branch(list)) + "z" + level.ordinal() + "-" + list);
    }

    static int branch(int list) {
        return list % WorkloadKeys.BRANCHES;
    }

    @Override
    public Supplier<CompletableFuture<Void>> ofSession(TransactionClient client, RandomSource random) {
        int session = sessions++;
        return () -> run(client, session, random, IN_A_ROW);
    }

    private CompletableFuture<Void> run(TransactionClient client, int session, RandomSource random, int transactions) {
        return transactions == 0
                ? CompletableFuture.completedFuture(null)
                : run(client, session, plan(random))
                        .thenCompose(done -> run(client, session, random, transactions - 1));
    }

    private List<HistoryStep> plan(RandomSource random) {
        TreeSet<Integer> places = new TreeSet<>();
        for (int i = 1 + random.nextInt(4); i > 0; i--) {
            places.add(random.nextInt(ACTIVE));
        }
        List<Integer> chosen = List.copyOf(places);
        List<HistoryStep> plan = new ArrayList<>();
        for (int i = 1 + random.nextInt(8); i > 0; i--) {
            int place = chosen.get(random.nextInt(chosen.size()));
            plan.add(random.nextInt(2) == 0 ? HistoryStep.unanswered(active[place]) : append(place));
        }
        return plan;
    }

    private HistoryStep append(int place) {
        HistoryStep step = HistoryStep.append(active[place], ++elements);
        if (++appended[place] == LONGEST) {
            active[place] = lists++;
            appended[place] = 0;
        }
        return step;
    }

    /** Runs one transaction. Returns whether it succeeded. */
    private CompletableFuture<Boolean> run(TransactionClient client, int session, List<HistoryStep> plan) {
        ClientOperation begun = new ClientOperation(
                operations++,
                session,
                time.nowNs(),
                ClientOperation.NEVER,
                OperationOutcome.UNKNOWN,
                List.copyOf(plan),
                "");
        open.put(begun.id(), begun);
        Transaction t = client.begin(
                switch (level) {
                    case READ_COMMITTED -> IsolationLevel.READ_COMMITTED;
                    case REPEATABLE_READ, SNAPSHOT -> IsolationLevel.SNAPSHOT;
                    case SERIALIZABLE -> IsolationLevel.SERIALIZABLE;
                });
        return runFrom(t, plan, 0).handle((done, failure) -> failure).thenCompose(failure -> {
            if (failure != null) {
                t.rollback();
                end(begun, OperationOutcome.FAILED, plan, failure);
                return CompletableFuture.completedFuture(false);
            }
            return t.commit().handle((done, refused) -> {
                end(begun, refused == null ? OperationOutcome.OK : outcome(refused), plan, refused);
                return refused == null;
            });
        });
    }

    /** Each step is a statement. Its result is recorded in the plan. */
    private CompletableFuture<Void> runFrom(Transaction t, List<HistoryStep> plan, int at) {
        if (at == plan.size()) {
            return CompletableFuture.completedFuture(null);
        }
        HistoryStep step = plan.get(at);
        byte[] key = key(step.key());
        t.beginStatement();
        return t.get(key)
                .thenAccept(value -> {
                    String before = value == null ? "" : WorkloadKeys.text(value);
                    if (step.kind() == HistoryStep.Kind.READ) {
                        plan.set(at, step.answered(parse(before)));
                    } else if (value == null) {
                        // If several transactions create a list at the same time, one succeeds.
                        t.insert(key, WorkloadKeys.bytes(step.values()[0] + ","));
                    } else {
                        t.put(key, WorkloadKeys.bytes(before + step.values()[0] + ","));
                    }
                })
                .thenCompose(done -> runFrom(t, plan, at + 1));
    }

    private static int[] parse(String text) {
        return WorkloadKeys.split(text).stream().mapToInt(Integer::parseInt).toArray();
    }

    private static OperationOutcome outcome(Throwable failure) {
        return cause(failure).kind() == FailureKind.UNKNOWN_OUTCOME
                ? OperationOutcome.UNKNOWN
                : OperationOutcome.FAILED;
    }

    private static ClientException cause(Throwable failure) {
        Throwable cause = failure;
        while (cause instanceof CompletionException && cause.getCause() != null) {
            cause = cause.getCause();
        }
        if (cause instanceof ClientException known && known.kind() != FailureKind.INTERNAL) {
            return known;
        }
        throw new IllegalStateException("a client failed with " + cause, cause);
    }

    private void end(ClientOperation begun, OperationOutcome outcome, List<HistoryStep> steps, Throwable failure) {
        open.remove(begun.id());
        ended.add(new ClientOperation(
                begun.id(),
                begun.process(),
                begun.invokedNs(),
                time.nowNs(),
                outcome,
                steps,
                failure == null ? "" : cause(failure).kind().name()));
    }

    /** Reads all lists after all repairs, and repeats failed reads. */
    void readAll(SimWorld world, TransactionClient client) {
        int session = sessions++;
        for (int from = 0; from < lists; from += LISTS_IN_A_READ) {
            boolean read = false;
            while (!read) {
                List<HistoryStep> plan = new ArrayList<>();
                for (int list = from; list < Math.min(lists, from + LISTS_IN_A_READ); list++) {
                    plan.add(HistoryStep.unanswered(list));
                }
                CompletableFuture<Boolean> done = run(client, session, plan);
                world.await("all lists are read", 60_000, done);
                read = done.join();
            }
        }
    }

    /** Operations without an outcome at this point never have one. */
    ClientHistory history() {
        List<ClientOperation> all = new ArrayList<>(ended);
        all.addAll(open.values());
        return new ClientHistory(WorkloadKind.LIST_APPEND, level, Map.of(), all);
    }
}
