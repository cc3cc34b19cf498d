package org.flotilladb.tools.history.check;

import java.util.Arrays;
import org.flotilladb.tools.history.AnomalyKind;
import org.flotilladb.tools.history.ClientHistory;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.FoundAnomaly;
import org.flotilladb.tools.history.HistoryChecker;
import org.flotilladb.tools.history.HistoryStep;
import org.flotilladb.tools.history.HistoryVerdict;

/**
 * Checks {@link org.flotilladb.tools.history.WorkloadKind#BANK}. An operation without a transfer is a snapshot: it must read as many accounts as the
 * parameter {@code accounts} says, their sum must be {@code total}, and no balance may be negative. Under READ COMMITTED, the workload must
 * read them in one statement.
 */
public final class BankChecker implements HistoryChecker {

    @Override
    public HistoryVerdict check(ClientHistory history) {
        int accounts = history.parameter("accounts");
        int total = history.parameter("total");
        HistoryVerdict verdict = new HistoryVerdict();
        for (ClientOperation each : history.operations()) {
            if (each.isOk() && !StepReader.has(each, HistoryStep.Kind.TRANSFER)) {
                checkSnapshot(each, accounts, total, verdict);
            }
        }
        return verdict;
    }

    private static void checkSnapshot(ClientOperation snapshot, int accounts, int total, HistoryVerdict verdict) {
        int[] keys = snapshot.steps().stream()
                .filter(HistoryStep::isAnsweredRead)
                .mapToInt(HistoryStep::key)
                .distinct()
                .toArray();
        if (keys.length != accounts) {
            add(
                    verdict,
                    AnomalyKind.WRONG_TOTAL,
                    "it reads " + keys.length + " of " + accounts + " accounts",
                    snapshot);
            return;
        }
        int[] balances = snapshot.steps().stream()
                .mapToInt(step -> StepReader.value(step, 0))
                .toArray();
        long sum = Arrays.stream(balances).asLongStream().sum();
        if (sum != total) {
            add(verdict, AnomalyKind.WRONG_TOTAL, "the total is " + sum + " instead of " + total, snapshot);
        }
        snapshot.steps().stream()
                .filter(step -> StepReader.value(step, 0) < 0)
                .findFirst()
                .ifPresent(step -> add(
                        verdict,
                        AnomalyKind.NEGATIVE_BALANCE,
                        "the balance of account " + step.key() + " is " + step.values()[0],
                        snapshot));
    }

    private static void add(HistoryVerdict verdict, AnomalyKind kind, String what, ClientOperation snapshot) {
        verdict.add(FoundAnomaly.of(kind, "#" + snapshot.id() + ": " + what, snapshot));
    }
}
