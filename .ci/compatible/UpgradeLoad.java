import java.sql.DriverManager;
import java.util.Scanner;
import java.util.Set;
import org.flotilladb.server.cli.history.*;
import org.flotilladb.testkit.history.*;
import org.flotilladb.testkit.history.check.HistoryCheckers;

/**
 * Runs one workload without a pause until the standard input ends, and checks its history. The input has one line for
 * each step of the upgrade. The answer to a line follows when a fixed number of further transactions has committed.
 */
public class UpgradeLoad {
    private static final int COMMITS_PER_STEP = 200;
    private static final long STEP_LIMIT_MS = 600_000;
    /** Transactions of the workload conflict with one another. Any other error is a lost request. */
    private static final Set<String> CONFLICTS = Set.of("40001", "HYT00", "23505");

    public static void main(String[] args) throws Exception {
        var options = new HistoryRun.Options(WorkloadKind.LIST_APPEND, ConsistencyLevel.SNAPSHOT, 4, 1, true);
        ClientHistory history;
        try (HistoryRun run = new HistoryRun(() -> DriverManager.getConnection(args[0]), options, null)) {
            run.prepare();
            run.start();
            for (Scanner steps = new Scanner(System.in); steps.hasNextLine(); ) {
                String step = steps.nextLine();
                int wanted = run.okCount() + COMMITS_PER_STEP;
                run.awaitOk(wanted, STEP_LIMIT_MS);
                if (run.okCount() < wanted) {
                    throw new AssertionError("the workload makes no progress: " + step);
                }
                System.out.println(step + ": " + run.okCount() + " transactions have committed");
            }
            history = run.finish();
        }
        HistoryReport report = new HistoryReport(history, HistoryCheckers.check(history));
        report.print(System.err);
        System.exit(report.isGood() && CONFLICTS.containsAll(HistorySummary.of(history).errors().keySet()) ? 0 : 1);
    }
}
