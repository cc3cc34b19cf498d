package org.flotilladb.region.store;

import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Decides whether the new entries of a leader wait until its last batch is committed. They then share a larger batch, with one fsync
 * and one message to each follower. That pays only if the followers answer soon after the leader's own fsync. Used by the loop alone.
 */
final class MajorityWait {
    /** A commit so soon after the leader's own fsync shows that a majority is near. */
    static final long NEAR_NS = 1_000_000L;

    /** After this time a message is probably lost, or the Region has no majority. */
    static final long MAX_WAIT_NS = 10_000_000L;

    /** On busy processors most commits are late although the followers are near. With distant followers all of them are. */
    private static final double MIN_NEAR_SHARE = 0.125;

    private static final int MEAN_PARTS = 64;

    private final LongSupplier clockNs;

    /** Of the batch that is observed, or null. */
    private BooleanSupplier isCommitted;

    private long batch;
    private boolean isSynced;
    private long syncedAtNs;
    private double nearShare;

    MajorityWait(LongSupplier clockNs) {
        this.clockNs = clockNs;
    }

    /** Observes a batch with entries of a leader, unless an earlier one is still observed. */
    void wrote(long batch, BooleanSupplier isCommitted) {
        if (this.isCommitted == null) {
            this.isCommitted = isCommitted;
            this.batch = batch;
            isSynced = false;
        }
    }

    /** Notes the progress of the observed batch. Must be called after each fsync and each acknowledgment. */
    void observe(long syncedBatch) {
        if (isCommitted == null || syncedBatch < batch) {
            return;
        }
        long nowNs = clockNs.getAsLong();
        if (!isSynced) {
            isSynced = true;
            syncedAtNs = nowNs;
        }
        long waitedNs = nowNs - syncedAtNs;
        if (isCommitted.getAsBoolean() || waitedNs >= MAX_WAIT_NS) {
            nearShare += ((waitedNs < NEAR_NS ? 1 : 0) - nearShare) / MEAN_PARTS;
            isCommitted = null;
        }
    }

    /** Whether new entries should wait for the observed batch. */
    boolean isWorthIt() {
        return isCommitted != null && nearShare >= MIN_NEAR_SHARE;
    }
}
