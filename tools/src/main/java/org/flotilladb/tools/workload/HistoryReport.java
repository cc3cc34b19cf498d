package org.flotilladb.tools.workload;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.flotilladb.tools.history.AnomalyKind;
import org.flotilladb.tools.history.ClientHistory;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.ConsistencyLevel;
import org.flotilladb.tools.history.FoundAnomaly;
import org.flotilladb.tools.history.HistorySummary;
import org.flotilladb.tools.history.HistoryVerdict;
import org.flotilladb.tools.history.WorkloadKind;

/** Prints the result of a check. */
public final class HistoryReport {

    private final ClientHistory history;
    private final HistoryVerdict verdict;

    public HistoryReport(ClientHistory history, HistoryVerdict verdict) {
        this.history = history;
        this.verdict = verdict;
    }

    /** Whether the checker has found no violation and could decide all cases. */
    public boolean isGood() {
        return verdict.forbidden(history.level()).isEmpty()
                && verdict.undecided().isEmpty();
    }

    public void print(PrintStream out) {
        HistorySummary summary = HistorySummary.of(history);
        out.printf(
                Locale.ROOT,
                "%s under %s: %d operations ok, %d failed, %d unknown (%.2f %%); longest time without one: %d ms%n",
                history.workload().label(),
                history.level().label(),
                summary.ok(),
                summary.failed(),
                summary.unknown(),
                summary.unknownShare() * 100,
                summary.longestGapNs() / 1_000_000);
        if (!summary.errors().isEmpty()) {
            out.println("  errors by SQLState: " + summary.errors());
        }
        if (history.workload() == WorkloadKind.LIST_APPEND) {
            out.printf(
                    Locale.ROOT,
                    "  successful operations: %d appends and reads of lists, %.0f %% in two parts of the keys or"
                            + " more%n",
                    history.ok().stream().mapToLong(each -> each.steps().size()).sum(),
                    spreadShare(history) * 100);
        }
        printAllowed(out);
        verdict.undecided().forEach(each -> out.println("  undecided: " + each));
        for (FoundAnomaly each : verdict.forbidden(history.level())) {
            out.println("  " + each.toString().replace("\n", "\n  "));
        }
        out.println(isGood() ? "  no anomaly that " + history.level().label() + " forbids" : "  BROKEN: " + counts());
    }

    private void printAllowed(PrintStream out) {
        List<String> allowed = new ArrayList<>();
        verdict.counts().forEach((kind, count) -> {
            if (!history.level().forbids(kind)) {
                allowed.add(count + " " + kind.label());
            }
        });
        if (!allowed.isEmpty()) {
            out.println("  permitted at this level, and observed: " + String.join(", ", allowed));
        }
        boolean skewAllowed =
                !history.level().forbids(AnomalyKind.WRITE_SKEW) && history.level() != ConsistencyLevel.READ_COMMITTED;
        if (history.workload() == WorkloadKind.WRITE_SKEW
                && skewAllowed
                && verdict.count(AnomalyKind.WRITE_SKEW) == 0) {
            out.println("  no write skew was observed, although this level permits it: the run was too short");
        }
    }

    private String counts() {
        List<String> broken = new ArrayList<>();
        verdict.counts().forEach((kind, count) -> {
            if (history.level().forbids(kind)) {
                broken.add(count + " " + kind.label());
            }
        });
        if (!verdict.undecided().isEmpty()) {
            broken.add("the checker could not decide all cases");
        }
        return String.join(", ", broken);
    }

    /** Returns the share of successful operations that used keys in two or more parts of the table, from 0 to 1. */
    public static double spreadShare(ClientHistory history) {
        List<ClientOperation> ok = history.ok();
        long spread = ok.stream()
                .filter(each -> each.steps().stream()
                                .mapToInt(step -> KeySpread.part(step.key()))
                                .distinct()
                                .count()
                        > 1)
                .count();
        return ok.isEmpty() ? 0 : (double) spread / ok.size();
    }
}
