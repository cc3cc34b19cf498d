package org.flotilladb.region.store;

import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.runtime.LogStore.LogBatch;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.runtime.StoreInvariants;
import org.flotilladb.region.store.common.CommitSettings;
import org.flotilladb.region.store.common.EventLoop;
import org.flotilladb.region.store.common.StoreResources;

/**
 * Writes the Raft logs of a Store, and runs their fsync outside the loop. The batches that need an fsync are numbered. One
 * fsync runs at a time, and covers all batches that were written before it was requested. The loop calls all methods.
 */
final class LogSyncer {
    /**
     * After so many ticks the loop waits for a running fsync. A leader whose disk hangs then sends no heartbeats, and its
     * followers elect another one.
     */
    private static final int MAX_SYNC_TICKS = 3;

    /** A Store is under load while its batches have more entries on average. */
    private static final double BUSY_ENTRIES = 1.5;

    /** Beside a longer fsync, a thread switch is too small to save. The messages of other nodes must not wait that long. */
    private static final long MAX_PEER_SYNC_NS = 5_000_000L;

    /** A request with so many keys may be a part of a large commit, whose sender could prepare the next part meanwhile. */
    private static final int LARGE_REQUEST_KEYS = 512;

    private static final int MAX_COUNTED_ENTRIES = 8;
    private static final int MAX_COUNTED_LOCKS = 4 * MAX_COUNTED_ENTRIES;
    private static final int MEAN_PARTS = 16;

    private final StoreResources resources;
    private final CommitSettings settings;
    private final EventLoop loop;
    private final SyncTimes times;

    private long written;
    private long writtenAtTick;
    private long requested;
    private long synced;
    private int syncTicks;
    private double meanEntries;
    /** The lock requests since the last batch, and their mean for a batch. */
    private int locks;

    private double meanLocks;
    /** Whether a leader on this Store has written entries since the last tick. */
    private boolean hasLed;

    /** Whether a request with {@link #LARGE_REQUEST_KEYS} or more has come since the last tick. */
    private boolean hasLargeRequest;

    /** The first failed fsync. A later one may report success although the data is lost. Guarded by this. */
    private StorageException failure;

    LogSyncer(StoreResources resources, EventLoop loop, SyncTimes times) {
        this.resources = resources;
        this.settings = resources.settings().commits();
        this.loop = loop;
        this.times = times;
        if (settings.skipsLog()) {
            loop.expectShortRounds();
        }
    }

    /** The last batch that needs an fsync. */
    long written() {
        return written;
    }

    /** All batches up to this one are durable. */
    long synced() {
        return synced;
    }

    boolean isSyncing() {
        return requested > synced;
    }

    /** Whether this Store leads under load with few processors. Larger batches then gain more than an overlap. */
    private boolean lacksProcessors() {
        return settings.savesSwitches() && !hasLargeRequest && hasLed && meanEntries > BUSY_ENTRIES;
    }

    void count(RegionRequest command) {
        if (command.hasLockKeys()) {
            locks = Math.min(locks + 1, MAX_COUNTED_LOCKS);
        }
        hasLargeRequest |=
                command.getPrewrite().getMutationsCount() + command.getCommit().getKeysCount() >= LARGE_REQUEST_KEYS;
    }

    /** Writes a batch that needs no fsync. */
    void write(LogBatch batch) {
        resources.logs().write(batch, false);
    }

    /**
     * Writes a batch that needs an fsync.
     *
     * @param later whether the fsync may wait for {@link #start}
     * @param leads whether the batch has entries of a leader
     */
    void writeDurably(LogBatch batch, int entries, boolean later, boolean leads) {
        written++;
        hasLed |= leads;
        meanEntries += (Math.min(entries, MAX_COUNTED_ENTRIES) - meanEntries) / MEAN_PARTS;
        meanLocks += (locks - meanLocks) / MEAN_PARTS;
        locks = 0;
        // A transaction would wait for an fsync with each of its locks, while it holds the earlier ones.
        boolean staysInLoop = lacksProcessors() && meanLocks < meanEntries;
        loop.excludeCallers(staysInLoop || hasLargeRequest);
        if (later && !staysInLoop && settings.syncThreads() != null) {
            write(batch);
        } else {
            measured(() -> resources.logs().write(batch, true));
            synced = written;
        }
    }

    /**
     * Starts an fsync, if batches wait for one and none is running.
     *
     * @param hasMoreWork whether the loop has entries to apply. The fsync then needs another thread to overlap with them
     */
    void start(boolean hasMoreWork) {
        if (written == synced || isSyncing()) {
            return;
        }
        StoreInvariants.check(synced < written && requested <= synced, "an fsync is ahead of the writes");
        long batch = written;
        requested = batch;
        syncTicks = 0;
        Runnable sync = () -> syncOutsideLoop(batch);
        if (hasMoreWork || hasLargeRequest || !callerMaySync() || !loop.leaveToCaller(sync)) {
            settings.syncThreads().execute(sync);
        }
    }

    /** A leader leaves the thread of its peers free, because their acknowledgments end its commits. */
    private boolean callerMaySync() {
        return settings.callerSyncs()
                || (!hasLed
                        && times.meanNs() < MAX_PEER_SYNC_NS
                        && settings.readsPeers().getAsBoolean());
    }

    private void syncOutsideLoop(long batch) {
        try {
            measured(resources.logs()::sync);
        } catch (StorageException e) {
            loop.submitResult(() -> {
                throw e;
            });
            return;
        }
        loop.submitResult(() -> synced = Math.max(synced, batch));
    }

    /** Makes all batches durable before it returns. */
    void syncNow() {
        if (written > synced) {
            measured(resources.logs()::sync);
            synced = written;
        }
    }

    void tick() {
        if (written == writtenAtTick) {
            meanEntries = 0;
            loop.excludeCallers(false);
        }
        writtenAtTick = written;
        hasLed = false;
        hasLargeRequest = false;
        if (isSyncing() && ++syncTicks > MAX_SYNC_TICKS) {
            syncNow();
        }
    }

    private synchronized void measured(Runnable sync) {
        if (failure != null) {
            throw failure;
        }
        long beganNs = resources.clock().nanoTime();
        try {
            sync.run();
        } catch (StorageException e) {
            failure = e;
            throw e;
        }
        times.add(resources.clock().nanoTime() - beganNs);
    }
}
