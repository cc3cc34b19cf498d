package org.flotilladb.region.store.txn;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.StoreResources;

/**
 * Owns what the leader of a Region keeps in memory for transactions: latches, locks, waiting commands, proposed fences and
 * max_ts. The commands of this package work on them, and the replica reports the events of its log. Used by the loop
 * alone, except for the methods that say "any thread".
 */
public final class RegionTransactions {
    final KeyLatches latches = new KeyLatches();
    final MemoryLocks memoryLocks = new MemoryLocks();
    final LockWaitQueue waitQueue;
    final PeerFences fences;
    final RegionLeader leader;
    private final StoreResources store;
    private final Consumer<LongConsumer> timestamps;
    private final LockMemory lockMemory;

    /** The highest timestamp at which the Region was read. Later commits get higher timestamps. */
    private final AtomicLong maxTs = new AtomicLong();

    /** Null while the peer serves nothing, and from an entry that changes more than single rows until it is visible. */
    private CommandReader reader;

    private boolean readerEnded;

    /**
     * @param timestamps requests a timestamp from the Placement Driver
     * @param resume executes a command again after its wait
     */
    public RegionTransactions(
            RegionLeader leader,
            StoreResources store,
            Consumer<LongConsumer> timestamps,
            WaitForGraph lockWaits,
            LockMemory lockMemory,
            Consumer<PendingCommand> resume) {
        this.leader = leader;
        this.store = store;
        this.timestamps = timestamps;
        this.lockMemory = lockMemory;
        this.waitQueue = new LockWaitQueue(leader, latches, memoryLocks, lockWaits, resume);
        this.fences = new PeerFences(store.failPoints());
    }

    Region region() {
        return leader.region();
    }

    /** For the lookups of local readers. Any thread. */
    public KeyLatches latches() {
        return latches;
    }

    /** Records that the Region is read at a timestamp. Any thread. */
    public void raiseMaxTs(long ts) {
        if (store.failPoints().hit("max-ts-not-raised")) {
            return;
        }
        long now = maxTs.get();
        while (now < ts && !maxTs.compareAndSet(now, ts)) {
            now = maxTs.get();
        }
    }

    public long maxTs() {
        return maxTs.get();
    }

    /** Starts a term, with a timestamp that was requested after an entry of this term was applied. */
    public void start(long freshTs) {
        raiseMaxTs(freshTs);
        openReader(freshTs);
    }

    /** Forgets the state of a term. Local reads must have ended before, because they depend on the latches. */
    public void stop() {
        endReader();
        readerEnded = false;
        fences.reset();
        latches.clear();
        memoryLocks.clear();
    }

    public void rejectWaiting(RegionResponse error) {
        waitQueue.drain().forEach(command -> command.answer.accept(error));
    }

    public void tick(long nowNs) {
        if (memoryLocks.size() > 0) {
            memoryLocks.expire(nowNs).forEach(waitQueue::wake);
        }
        waitQueue.expire(nowNs);
    }

    public boolean needsTicks() {
        return !waitQueue.isEmpty() || memoryLocks.size() > 0;
    }

    public void unlatch(List<LatchedKey> keys) {
        latches.release(keys);
    }

    public void unlock(List<LatchedKey> keys, long startTs) {
        keys.forEach(held -> memoryLocks.release(held.key(), startTs));
    }

    public void wake(List<LatchedKey> keys) {
        keys.forEach(held -> waitQueue.wake(held.key()));
    }

    /** Releases the locks on keys that a split moved to another Region, and wakes the commands that wait for them. */
    public void releaseMovedKeys() {
        Predicate<byte[]> stays = key -> RegionData.contains(region(), key);
        memoryLocks.releaseAllExcept(stays);
        waitQueue.wakeAllExcept(stays);
    }

    public CommandReader reader() {
        return reader;
    }

    /** Returns the Region's part of the {@link LockMemory}. */
    public void freeMemory() {
        if (reader != null) {
            reader.freeMemory();
        }
    }

    private void openReader(long rolledBackUpTo) {
        freeMemory();
        Region region = leader.region();
        StoredLocks locks = new StoredLocks(
                store.data(), store.clock(), lockMemory, RegionData.lower(region), RegionData.upper(region));
        reader = new CommandReader(store.data(), locks, store.failPoints(), region, rolledBackUpTo);
    }

    /** Drops the reader before an entry changes more than single rows. {@link #applied} creates a new one. */
    public void endReader() {
        if (reader != null) {
            reader.freeMemory();
            reader = null;
            readerEnded = true;
        }
    }

    /** Updates the reader when the applied entries are visible. */
    public void applied() {
        if (reader != null) {
            reader.visible();
        }
        if (readerEnded && leader.serving()) {
            // The Region may have received rows of another Region, and with them records of transactions that were
            // rolled back there.
            openReader(Long.MAX_VALUE);
            timestamps.accept(reader::setRolledBackBefore);
        }
        readerEnded = false;
    }
}
