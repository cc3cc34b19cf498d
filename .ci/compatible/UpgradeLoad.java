import java.nio.file.*;
import java.sql.*;
import java.util.List;
import java.util.Scanner;
import java.util.Set;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicInteger;
import org.flotilladb.tools.workload.*;
import org.flotilladb.tools.history.*;
import org.flotilladb.tools.history.check.HistoryCheckers;

/**
 * Runs a workload and a script without a pause until it reads the line "end", and checks the history of the workload.
 * The input has one line for each step of the upgrade. The answer to a line follows when a fixed number of further
 * transactions has committed, and each line of the script has run. Arguments: the URL, the script.
 */
public class UpgradeLoad {
    private static final int COMMITS_PER_STEP = 200;
    private static final long STEP_LIMIT_MS = 600_000;
    /** Transactions of the workload conflict with one another. Any other error is a lost request. */
    private static final Set<String> CONFLICTS = Set.of("40001", "HYT00", "23505");

    private static final int MAX_ATTEMPTS = 10;

    private static final AtomicInteger linesRun = new AtomicInteger();
    private static volatile boolean isOver;

    public static void main(String[] args) throws Exception {
        var options = new HistoryRun.Options(WorkloadKind.LIST_APPEND, ConsistencyLevel.SNAPSHOT, 2, 1, true);
        ClientHistory history;
        try (HistoryRun run = new HistoryRun(() -> DriverManager.getConnection(args[0]), options, null)) {
            run.prepare();
            run.start();
            List<String> lines = Files.readAllLines(Path.of(args[1]));
            CompletableFuture<Void> script = CompletableFuture.runAsync(() -> repeat(args[0], lines));
            Scanner steps = new Scanner(System.in);
            for (String step; !(step = steps.nextLine()).equals("end"); ) {
                int wanted = run.okCount() + COMMITS_PER_STEP;
                // The line that runs now has begun before the step.
                int wantedLines = linesRun.get() + lines.size() + 1;
                run.awaitOk(wanted, STEP_LIMIT_MS);
                if (run.okCount() < wanted) {
                    throw new AssertionError("the workload makes no progress: " + step);
                }
                for (long leftMs = STEP_LIMIT_MS; linesRun.get() < wantedLines; leftMs -= 100) {
                    if (script.isDone() || leftMs < 0) {
                        script.getNow(null);
                        throw new AssertionError("the script makes no progress: " + step);
                    }
                    Thread.sleep(100);
                }
                System.out.println(step + ": " + run.okCount() + " transactions have committed");
            }
            isOver = true;
            script.join();
            history = run.finish();
        }
        HistoryReport report = new HistoryReport(history, HistoryCheckers.check(history));
        report.print(System.err);
        if (report.isGood() && CONFLICTS.containsAll(HistorySummary.of(history).errors().keySet())) {
            System.out.println("the history is correct, and no request has failed");
        }
        System.exit(0);
    }

    private static void repeat(String url, List<String> lines) {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            while (!isOver) {
                for (String line : lines) {
                    execute(statement, line);
                    linesRun.incrementAndGet();
                }
            }
        } catch (Exception e) {
            throw new CompletionException(e);
        }
    }

    /** The end of a leader may end a transaction. */
    private static void execute(Statement statement, String line) throws SQLException {
        for (int attempt = 1; ; attempt++) {
            try {
                statement.execute(line);
                return;
            } catch (SQLException e) {
                if (!"40001".equals(e.getSQLState()) || attempt == MAX_ATTEMPTS) {
                    throw new SQLException(line, e);
                }
                statement.execute("ROLLBACK");
            }
        }
    }
}
