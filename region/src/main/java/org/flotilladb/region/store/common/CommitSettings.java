package org.flotilladb.region.store.common;

import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.flotilladb.region.runtime.Scheduler;

/**
 * How a Store makes its commits durable.
 *
 * @param syncThreads run the fsync of the log while the loop continues; null: the loop waits for each fsync
 * @param callerSyncs whether a thread that has run the loop for its own request may also run the fsync
 * @param readsPeers whether the calling thread only reads messages of other nodes. A follower runs its fsync there
 * @param savesSwitches whether, under load, one thread runs the loop and its fsyncs
 * @param oldestReadTs only for a Store that writes no log entries for rows, otherwise null: see {@link #inMemory}
 */
public record CommitSettings(
        Scheduler syncThreads,
        boolean callerSyncs,
        BooleanSupplier readsPeers,
        boolean savesSwitches,
        LongSupplier oldestReadTs) {
    /** One thread runs an fsync, while the other one applies and answers the entries of the fsync before. */
    public static final int SYNC_THREADS = 2;

    /** The loop waits for each fsync. */
    public static final CommitSettings IN_LOOP = new CommitSettings(null, false, () -> false, false, null);

    /** With so few processors, a busy node has none left for an overlap. Thread switches and small batches only cost time. */
    private static final int FEW_PROCESSORS = 2;

    /** For a Store whose requests arrive on network threads, or that has replicas to wait for. */
    public static CommitSettings syncedBy(Scheduler syncThreads, int processors) {
        return new CommitSettings(syncThreads, false, () -> false, processors <= FEW_PROCESSORS, null);
    }

    /** For the only Store of an embedded database. A single caller then commits without a thread switch. */
    public static CommitSettings syncedByCallerOr(Scheduler syncThreads, int processors) {
        return new CommitSettings(syncThreads, true, () -> false, processors <= FEW_PROCESSORS, null);
    }

    /**
     * For the only Store of a database in memory. No replica and no restart needs its log, so it writes rows directly, and
     * removes overwritten versions early.
     *
     * @param oldestReadTs returns a timestamp such that no transaction reads below it, now or later, or 0 if none is known.
     *     {@link Long#MAX_VALUE} means that all later transactions see every commit so far
     */
    public static CommitSettings inMemory(LongSupplier oldestReadTs) {
        return new CommitSettings(null, false, () -> false, false, oldestReadTs);
    }

    public CommitSettings withPeerThread(BooleanSupplier isCurrent) {
        return new CommitSettings(syncThreads, callerSyncs, isCurrent, savesSwitches, oldestReadTs);
    }

    /** Whether the Store writes rows without log entries. */
    public boolean skipsLog() {
        return oldestReadTs != null;
    }
}
