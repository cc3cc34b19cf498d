package org.flotilladb.proto;

/** The limits of the lease of a process, on which its client and the Placement Driver must agree. */
public final class LeaseLimits {
    /** A renewal lists the oldest transactions. If it has so many, all later ones count as open. */
    public static final int MAX_TRANSACTIONS = 10_000;

    private LeaseLimits() {}
}
