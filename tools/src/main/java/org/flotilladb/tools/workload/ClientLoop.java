package org.flotilladb.tools.workload;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.tools.bench.ConnectionSource;
import org.flotilladb.tools.history.ConsistencyLevel;
import org.flotilladb.tools.history.HistoryStep;
import org.flotilladb.tools.history.OperationOutcome;

/**
 * The thread of a client. It runs and records one operation after the other, and opens its connection again when it is
 * lost.
 */
final class ClientLoop {

    /** A client stops after this time without a successful operation. */
    static final long MAX_FAILURE_MS = 180_000;

    private final ConnectionSource source;
    private final ConsistencyLevel level;
    private final HistoryWorkload workload;
    private final HistoryRecorder recorder;
    private final int process;
    private final SplittableRandom random;
    private HistoryClient client;
    private long lastSuccessNs = System.nanoTime();
    private volatile boolean stopped;
    private volatile Throwable failure;

    ClientLoop(
            ConnectionSource source,
            ConsistencyLevel level,
            HistoryWorkload workload,
            HistoryRecorder recorder,
            int process,
            SplittableRandom random) {
        this.source = source;
        this.level = level;
        this.workload = workload;
        this.recorder = recorder;
        this.process = process;
        this.random = random;
    }

    void stop() {
        stopped = true;
    }

    /** Returns the error after which the client stopped, or null. */
    Throwable failure() {
        return failure;
    }

    void runUntilStopped() {
        try {
            while (!stopped) {
                runOne(workload.next(random));
            }
        } catch (SQLException | RuntimeException e) {
            failure = e;
        } finally {
            closeClient();
        }
    }

    /** Runs the final reads of the workload. Repeats each one until it succeeds. */
    void runLast() throws SQLException {
        try {
            for (List<HistoryStep> plan : workload.last()) {
                while (!runOne(plan)) {
                    // The next attempt is recorded as another operation.
                }
            }
        } finally {
            closeClient();
        }
    }

    private boolean runOne(List<HistoryStep> plan) throws SQLException {
        try {
            open();
        } catch (SQLException e) {
            afterFailure(e);
            return false;
        }
        HistoryRecorder.Begun begun = recorder.begin(process, plan);
        List<HistoryStep> done = new ArrayList<>();
        boolean committing = workload.isAutoCommit();
        try {
            workload.run(client, plan, done);
            if (!workload.isAutoCommit()) {
                committing = true;
                client.connection().commit();
            }
        } catch (SQLException e) {
            OperationOutcome outcome =
                    committing && !hadNoEffect(e) ? OperationOutcome.UNKNOWN : OperationOutcome.FAILED;
            // The checker needs the whole plan, because the database may have executed steps without a response.
            recorder.end(
                    begun,
                    outcome,
                    outcome == OperationOutcome.UNKNOWN && done.isEmpty() ? plan : done(plan, done),
                    state(e));
            afterFailure(e);
            return false;
        }
        recorder.end(begun, OperationOutcome.OK, done, "");
        lastSuccessNs = System.nanoTime();
        return true;
    }

    /** Returns the completed steps, followed by the other steps of the plan. */
    private static List<HistoryStep> done(List<HistoryStep> plan, List<HistoryStep> done) {
        List<HistoryStep> all = new ArrayList<>(done);
        for (HistoryStep step : plan) {
            boolean has = done.stream()
                    .anyMatch(each -> each.key() == step.key()
                            && (each.equals(step) || each.kind() == step.kind() && step.values() == null));
            if (!has) {
                all.add(step);
            }
        }
        return all;
    }

    private void open() throws SQLException {
        if (client == null) {
            client = new HistoryClient(source.open());
            IsolationLevels.set(client.connection(), level);
            client.connection().setAutoCommit(workload.isAutoCommit());
        }
    }

    /**
     * Whether the error guarantees that the transaction had no effect: a conflict, a constraint violation or a lock
     * timeout. The checker verifies this guarantee.
     */
    private static boolean hadNoEffect(SQLException e) {
        String state = state(e);
        return state.startsWith("40") && !state.equals("40003") || state.startsWith("23") || state.equals("HYT00");
    }

    private static String state(SQLException e) {
        return e.getSQLState() == null ? "?" : e.getSQLState();
    }

    private void afterFailure(SQLException e) throws SQLException {
        String state = state(e);
        boolean hopeless =
                state.startsWith("42") || state.startsWith("22") || state.startsWith("0A") || state.startsWith("28");
        if (hopeless || System.nanoTime() - lastSuccessNs > MAX_FAILURE_MS * 1_000_000) {
            throw e;
        }
        if (state.startsWith("08") || state.startsWith("90")) {
            closeClient();
        } else {
            rollBack();
        }
        LockSupport.parkNanos(random.nextInt(1_000_000, 5_000_000));
    }

    private void rollBack() {
        try {
            if (client != null && !workload.isAutoCommit()) {
                client.connection().rollback();
            }
        } catch (SQLException e) {
            closeClient();
        }
    }

    private void closeClient() {
        if (client != null) {
            client.close();
            client = null;
        }
    }
}
