package org.flotilladb.tools.workload;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.flotilladb.tools.bench.ConnectionSource;
import org.flotilladb.tools.history.ClientHistory;
import org.flotilladb.tools.history.ConsistencyLevel;
import org.flotilladb.tools.history.WorkloadKind;
import org.flotilladb.tools.history.file.HistoryWriter;
import org.flotilladb.tools.workload.HistoryWorkload.Table;

/**
 * Runs a workload with several clients, also while the database has failures, and records their operations. Each client
 * has its own thread and connection. Call {@link #prepare}, {@link #start} and {@link #finish} in this order, from one
 * thread.
 */
public final class HistoryRun implements AutoCloseable {

    /**
     * The options of a run.
     *
     * @param split whether to split the tables into Regions, which only Flotilla supports
     * @param mostSteps the largest number of reads and appends in one transaction on lists
     */
    public record Options(
            WorkloadKind workload, ConsistencyLevel level, int clients, long seed, boolean split, int mostSteps) {

        /** Transactions on lists have up to 8 steps. */
        public Options(WorkloadKind workload, ConsistencyLevel level, int clients, long seed, boolean split) {
            this(workload, level, clients, seed, split, 8);
        }
    }

    private final ConnectionSource source;
    private final Options options;
    private final HistoryWorkload workload;
    private final HistoryWriter file;
    private final HistoryRecorder recorder;
    private final List<ClientLoop> loops = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();

    /** @param file the file to which the history is written during the run, or null */
    public HistoryRun(ConnectionSource source, Options options, Path file) throws IOException {
        this.source = source;
        this.options = options;
        this.workload = HistoryWorkloads.of(options);
        this.file = file == null
                ? null
                : HistoryWriter.create(file, options.workload(), options.level(), workload.parameters());
        this.recorder = new HistoryRecorder(this.file);
    }

    /** Drops, creates, fills and splits the tables. Checks that the database supports the isolation level. */
    public void prepare() throws SQLException {
        List<Table> tables = workload.tables();
        try (HistoryClient client = new HistoryClient(source.open())) {
            Connection connection = client.connection();
            IsolationLevels.set(connection, options.level());
            connection.setAutoCommit(true);
            try (Statement statement = connection.createStatement()) {
                for (int i = tables.size() - 1; i >= 0; i--) {
                    statement.execute("DROP TABLE IF EXISTS " + tables.get(i).name());
                }
                for (Table table : tables) {
                    statement.execute("CREATE TABLE " + table.name() + " (" + table.elements() + ")");
                }
            }
            if (options.split()) {
                for (Table table : tables) {
                    KeySpread.split(connection, table.name());
                }
            }
            workload.fill(client);
        }
    }

    public void start() {
        for (int process = 0; process < options.clients(); process++) {
            ClientLoop loop = newLoop(process);
            Thread thread = new Thread(loop::runUntilStopped, "history-client-" + process);
            thread.setDaemon(true);
            loops.add(loop);
            threads.add(thread);
            thread.start();
        }
    }

    private ClientLoop newLoop(int process) {
        SplittableRandom random = new SplittableRandom(options.seed() * 1_000_003 + process);
        return new ClientLoop(source, options.level(), workload, recorder, process, random);
    }

    /** Returns the number of successful operations. */
    public int okCount() {
        return recorder.okCount();
    }

    /**
     * Waits until this number of operations has succeeded, the time is over, or a client has stopped because of errors.
     */
    public void awaitOk(int count, long timeoutMs) throws InterruptedException, SQLException {
        long deadlineNs = System.nanoTime() + timeoutMs * 1_000_000;
        while (recorder.okCount() < count && System.nanoTime() < deadlineNs) {
            throwFailure();
            recorder.awaitNext(Math.min(timeoutMs, 200));
        }
        throwFailure();
    }

    /** Stops the clients after their current operations, runs the final reads, and returns the history. */
    public ClientHistory finish() throws InterruptedException, SQLException {
        stop();
        throwFailure();
        newLoop(options.clients()).runLast();
        return new ClientHistory(options.workload(), options.level(), workload.parameters(), recorder.operations());
    }

    private void stop() throws InterruptedException {
        loops.forEach(ClientLoop::stop);
        for (Thread thread : threads) {
            thread.join(ClientLoop.MAX_FAILURE_MS);
            if (thread.isAlive()) {
                throw new IllegalStateException(thread.getName() + " does not end");
            }
        }
    }

    private void throwFailure() throws SQLException {
        for (ClientLoop loop : loops) {
            Throwable failure = loop.failure();
            if (failure instanceof SQLException sql) {
                throw sql;
            }
            if (failure != null) {
                throw new IllegalStateException(failure.getMessage(), failure);
            }
        }
    }

    @Override
    public void close() throws IOException {
        loops.forEach(ClientLoop::stop);
        if (file != null) {
            file.close();
        }
    }
}
