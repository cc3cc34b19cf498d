package org.flotilladb.engine.keyspace;

import org.flotilladb.base.FailureKind;

/**
 * The properties of a transaction.
 *
 * @param isolation its isolation level
 * @param explicit true for a transaction of several statements, which locks the rows that it writes; false for a single
 *     statement under autocommit, which runs optimistically and which the caller may run again after a {@link
 *     FailureKind#CONFLICT}
 * @param lockTimeoutMs the maximum time to wait for one lock
 * @param staleness the maximum age of the rows that it reads; null: only the newest rows
 */
public record TransactionMode(Isolation isolation, boolean explicit, long lockTimeoutMs, Staleness staleness) {
    /** A transaction without stale reads. */
    public TransactionMode(Isolation isolation, boolean explicit, long lockTimeoutMs) {
        this(isolation, explicit, lockTimeoutMs, null);
    }

    /** The isolation levels of the key space. */
    public enum Isolation {
        /** Every statement reads at a fresh timestamp. */
        READ_COMMITTED,
        /** The whole transaction reads at one timestamp. A write to a row with a newer version is a conflict. */
        SNAPSHOT,
        /**
         * Like {@link #SNAPSHOT}. If the transaction writes, its commit also fails with a conflict if any of its reads
         * would now return another result, including keys that were absent in scanned ranges.
         */
        SERIALIZABLE
    }
}
