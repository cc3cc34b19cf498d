package org.flotilladb.tools.history;

/**
 * The kinds of anomalies. Adya (Weak Consistency, 1999) defines the cycles. A cycle consists of dependencies between transactions:
 *
 * <ul>
 *   <li>ww: the second transaction wrote the next version after the first one;
 *   <li>wr: the second one read the version that the first one wrote;
 *   <li>rw: the first one read the version before the one that the second one wrote.
 * </ul>
 */
public enum AnomalyKind {
    UNKNOWN_ELEMENT("unknown-element", "a read returns a value that no operation wrote"),
    DUPLICATE_ELEMENT("duplicate-element", "a read returns a value twice that was written once"),
    INCOMPATIBLE_ORDER("incompatible-order", "two reads of a list disagree about its order"),
    LOST_WRITE("lost-write", "an acknowledged write is missing in a later read"),
    STALE_READ("stale-read", "a read misses a write that was acknowledged before it began and that later reads return"),
    INTERNAL("internal", "a transaction does not see its own writes"),
    NON_REPEATABLE_READ("non-repeatable-read", "two reads in one transaction differ because of another transaction"),
    G0("G0", "dirty write: a cycle of ww dependencies only"),
    G1A("G1a", "aborted read: a read returns a write of an operation that failed"),
    G1B("G1b", "intermediate read: a read returns a value that its transaction replaced before it committed"),
    G1C("G1c", "circular information flow: a cycle of ww and wr"),
    G_SINGLE("G-single", "read skew: a cycle with exactly one rw"),
    G_NONADJACENT(
            "G-nonadjacent", "a cycle with several rw, no two of them in a row, which snapshot isolation forbids"),
    LOST_UPDATE("lost-update", "two transactions read the same version, and both replaced it"),
    G2_ITEM("G2-item", "a cycle with two rw in a row, such as write skew"),
    NOT_LINEARIZABLE("not-linearizable", "no order of the operations explains their reads"),
    WRONG_TOTAL("wrong-total", "a snapshot has a wrong total of all balances"),
    NEGATIVE_BALANCE("negative-balance", "the balance of an account is negative"),
    LONG_FORK("long-fork", "two reads see two independent writes in different orders"),
    WRITE_SKEW("write-skew", "two transactions each changed a value that the other one had read"),
    NON_MONOTONIC_READ("non-monotonic-read", "a read misses a value that an earlier read returned"),
    FRACTURED_READ(
            "fractured-read", "a query returns a write, but not a write that was committed with it or before it"),
    FUTURE_READ("future-read", "a read returns a write that began after the read had ended"),
    DUPLICATE_KEY("duplicate-key", "a unique key exists twice"),
    ORPHAN("orphan", "a row refers to a parent that does not exist");

    private final String label;
    private final String sentence;

    AnomalyKind(String label, String sentence) {
        this.label = label;
        this.sentence = sentence;
    }

    /** The name in the literature. */
    public String label() {
        return label;
    }

    public String sentence() {
        return sentence;
    }
}
