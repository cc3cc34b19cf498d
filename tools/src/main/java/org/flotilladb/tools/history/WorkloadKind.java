package org.flotilladb.tools.history;

import java.util.Locale;

/**
 * The workloads of {@code ./flotilla history}. Each one records what its clients observe, and a checker in {@code check} or {@code lists}
 * searches this history for anomalies.
 */
public enum WorkloadKind {
    /** Transactions that read lists and append to them: the general test of isolation. The elements of each list are unique. */
    LIST_APPEND,
    /** Single reads, writes and compare-and-sets of registers, whose first value is 0. */
    REGISTER,
    /** Transfers between accounts, and reads of all accounts. */
    BANK,
    /** Keys in groups. Each key is written once, by an operation of its own. Reads return a whole group. */
    LONG_FORK,
    /**
     * Transactions read both keys of a pair and write one of them if both are empty. SNAPSHOT permits both to commit. A run at this level
     * without such a pair shows that the workload cannot detect the anomaly, so it fails.
     */
    WRITE_SKEW,
    /** Inserts into sets, and reads of whole sets. */
    SETS,
    /** Increments and reads of counters. */
    MONOTONIC_READS,
    /**
     * Counters in groups. A transaction increments the first counter, or all, or one that it has found to be below its
     * predecessor. One query reads a whole group.
     */
    CAUSAL_READS,
    /** Several clients insert the same value into a unique column at the same time. */
    UNIQUE_KEYS,
    /** Children are inserted while their parents are deleted. */
    FOREIGN_KEYS;

    /** The name in files and on the command line. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
