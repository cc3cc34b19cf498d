package org.flotilladb.tools.history;

import java.util.Locale;

/**
 * The workloads of {@code ./flotilla history}. Each one records what its clients observe, and a checker in {@code check} or {@code lists}
 * searches this history for anomalies.
 */
public enum WorkloadKind {
    /** Transactions that read lists and append to them: the general test of isolation. The elements of each list are unique. */
    LIST_APPEND("transactions read lists and append to them; their dependencies must have no forbidden cycle"),
    /** Single reads, writes and compare-and-sets of registers, whose first value is 0. */
    REGISTER("single reads, writes and compare-and-sets; each register must be linearizable"),
    /** Transfers between accounts, and reads of all accounts. */
    BANK("transfers between accounts; each snapshot must have the same total"),
    /** Keys in groups. Each key is written once, by an operation of its own. Reads return a whole group. */
    LONG_FORK("independent writes; all reads must see them in the same order"),
    /**
     * Transactions read both keys of a pair and write one of them if both are empty. SNAPSHOT permits both to commit. A run at this level
     * without such a pair shows that the workload cannot detect the anomaly, so it fails.
     */
    WRITE_SKEW(
            "two transactions read a pair, and each writes one key of it; must occur under SNAPSHOT, never under SERIALIZABLE"),
    /** Inserts into sets, and reads of whole sets. */
    SETS("inserts and reads of whole sets; acknowledged elements must remain"),
    /** Increments and reads of counters. */
    MONOTONIC_READS("counters that only grow; no read may return less than an earlier one"),
    /**
     * Counters in groups. A transaction increments the first counter, or all, or one that it has found to be below its
     * predecessor. One query reads a whole group.
     */
    CAUSAL_READS("counters follow one another; no query may return a counter above its predecessor"),
    /** Several clients insert the same value into a unique column at the same time. */
    UNIQUE_KEYS("several clients insert the same unique value; only one may succeed"),
    /** Children are inserted while their parents are deleted. */
    FOREIGN_KEYS("children are inserted while their parents are deleted; no child may lose its parent");

    private final String sentence;

    WorkloadKind(String sentence) {
        this.sentence = sentence;
    }

    /** The name in files and on the command line. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** What the workload does and what must hold, for the help of the command. */
    public String sentence() {
        return sentence;
    }
}
