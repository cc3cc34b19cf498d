package org.flotilladb.tools.history.check;

import org.flotilladb.tools.history.ClientHistory;
import org.flotilladb.tools.history.HistoryChecker;
import org.flotilladb.tools.history.HistoryVerdict;
import org.flotilladb.tools.history.WorkloadKind;
import org.flotilladb.tools.history.lists.ListAppendChecker;

/** The checker of each workload. */
public final class HistoryCheckers {

    private HistoryCheckers() {}

    public static HistoryVerdict check(ClientHistory history) {
        return of(history.workload()).check(history);
    }

    public static HistoryChecker of(WorkloadKind workload) {
        return switch (workload) {
            case LIST_APPEND -> new ListAppendChecker();
            case REGISTER -> new RegisterChecker();
            case BANK -> new BankChecker();
            case LONG_FORK -> new LongForkChecker();
            case WRITE_SKEW -> new WriteSkewChecker();
            case SETS -> new SetChecker();
            case MONOTONIC_READS -> new MonotonicReadsChecker();
            case CAUSAL_READS -> new CausalReadsChecker();
            case UNIQUE_KEYS -> new UniqueKeyChecker();
            case FOREIGN_KEYS -> new ForeignKeyChecker();
        };
    }
}
