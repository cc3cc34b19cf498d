package org.flotilladb.tools.workload;

/** Creates the implementation of a workload. */
final class HistoryWorkloads {

    private HistoryWorkloads() {}

    static HistoryWorkload of(HistoryRun.Options options) {
        return switch (options.workload()) {
            case LIST_APPEND -> new ListAppendWorkload(options.mostSteps());
            case REGISTER -> new RegisterWorkload(options.clients());
            case BANK -> new BankWorkload(options.level());
            case LONG_FORK -> new LongForkWorkload();
            case WRITE_SKEW -> new WriteSkewWorkload();
            case SETS -> new SetWorkload();
            case MONOTONIC_READS -> new MonotonicReadsWorkload();
            case CAUSAL_READS -> new CausalReadsWorkload();
            case UNIQUE_KEYS -> new UniqueKeyWorkload();
            case FOREIGN_KEYS -> new ForeignKeyWorkload();
        };
    }
}
