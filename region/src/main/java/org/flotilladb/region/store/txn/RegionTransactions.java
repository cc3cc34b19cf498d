package org.flotilladb.region.store.txn;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.flotilladb.proto.KeyError;
import org.flotilladb.proto.LockGrant;
import org.flotilladb.proto.LockKeysRequest;
import org.flotilladb.proto.OverdueLocks;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.UnlockKeysRequest;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.common.RunThreads;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.txn.MemoryLocks.LockHolder;
import org.flotilladb.region.store.txn.MemoryLocks.RowLock;

/**
 * Owns what the leader of a Region keeps in memory for transactions: latches, locks, waiting commands, proposed fences and
 * max_ts. The commands of this package work on them, and the replica reports the events of its log. Used by the loop
 * alone, except for the methods that say "any thread".
 */
public final class RegionTransactions {
    /** The key in whose queue commits wait for the confirmation of their guards. No row has it. */
    private static final byte[] CONFIRMATION = {};

    /** The response must arrive before the timeout of the client. */
    private static final int MAX_CONFIRMATION_WAITS = 2;

    final KeyLatches latches = new KeyLatches();
    final MemoryLocks memoryLocks = new MemoryLocks();
    final LockHistory history = new LockHistory();
    final LockAuthority authority;
    final LockWaitQueue waitQueue;
    final CommitsWithFiles withFiles;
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

    /** Names this leader in the locks that it grants. */
    private LockGrant grant;

    /** The stored key from which the range may have copies of locks that are not in memory; null if it has none. */
    private byte[] unloadedFrom;

    private long unloadedSinceNs;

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
            LockAuthority authority,
            RunThreads runThreads,
            Consumer<PendingCommand> resume) {
        this.leader = leader;
        this.store = store;
        this.timestamps = timestamps;
        this.lockMemory = lockMemory;
        this.authority = authority;
        this.waitQueue = new LockWaitQueue(leader, latches, memoryLocks, lockWaits, resume);
        this.withFiles = new CommitsWithFiles(this, store, runThreads, resume);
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

    /**
     * Starts a term.
     *
     * @param freshTs was requested after an entry of this term was applied
     * @param previousTerm that of the entry before the first one of this term; not above 0 if it is unknown
     */
    public void start(long freshTs, long term, long previousTerm) {
        long nowNs = store.clock().nanoTime();
        grant = LockGrant.newBuilder()
                .setRegionId(region().getId())
                .setTerm(term)
                .build();
        history.begin(grant.toBuilder().setTerm(previousTerm).build(), freshTs, nowNs);
        unloadedFrom = new byte[0];
        unloadedSinceNs = nowNs;
        raiseMaxTs(freshTs);
        // The earlier leader may have renewed plans.
        fences.renews(freshTs);
        openReader(freshTs);
    }

    /** Forgets the state of a term. Local reads must have ended before, because they depend on the latches. */
    public void stop() {
        endReader();
        readerEnded = false;
        fences.reset();
        latches.clear();
        memoryLocks.clear();
        history.end();
    }

    /** Called when the Region has taken over the keys of another one. */
    public void merged() {
        fences.renews(maxTs());
        history.end();
        unloadedFrom = new byte[0];
        unloadedSinceNs = store.clock().nanoTime();
    }

    /** Called before each command that depends on row locks. Most Regions never have one. Returns false if another call is needed. */
    boolean loadLockCopies() {
        if (unloadedFrom != null) {
            unloadedFrom = store.failPoints().hit("lock-copies-not-loaded")
                    ? null
                    : LockCopies.load(store.data(), region(), unloadedFrom, memoryLocks, latches, unloadedSinceNs);
        }
        return unloadedFrom == null;
    }

    /** Locks a key that no other transaction holds. */
    RowLock lock(byte[] key, LockKeysRequest request, long nowNs) {
        history.locked(key, request.getStartTs(), nowNs);
        RowLock lock = memoryLocks.acquire(
                key,
                request.getPrimary().toByteArray(),
                request.getStartTs(),
                request.hasOwner() ? request.getOwner() : null,
                grant);
        lock.holder.extend(nowNs, request.getTtlMs());
        lock.holder.mayGuard |= request.getForUpdate();
        return lock;
    }

    /**
     * Checks that the guards of a commit still have their locks. The proposal must follow in the same step.
     *
     * @return false if the command waits, or has its response
     */
    boolean confirms(PendingCommand command, List<Long> guards, Function<KeyError, RegionResponse.Builder> rejection) {
        if (guards.isEmpty() || store.failPoints().hit("guards-unchecked")) {
            return true;
        }
        authority.refresh(guards);
        long revoked = authority.firstRevoked(guards);
        if (revoked != 0) {
            command.answer.accept(rejection
                    .apply(KeyError.newBuilder().setRevokedGuard(revoked).build())
                    .build());
            return false;
        }
        command.isGuarded = authority.areConfirmed(guards);
        if (!command.isGuarded) {
            awaitConfirmation(command);
        }
        return command.isGuarded;
    }

    private void awaitConfirmation(PendingCommand command) {
        long nowNs = store.clock().nanoTime();
        long validityNs = store.leases().confirmationNs();
        if (nowNs - command.arrivedNs > MAX_CONFIRMATION_WAITS * validityNs) {
            command.answer.accept(RegionErrors.notReady(
                    "the Placement Driver has not confirmed the locks that the commit relies on"));
            return;
        }
        waitQueue.park(command, CONFIRMATION, nowNs + validityNs / 2);
        authority.afterConfirmation(region().getId(), () -> {
            waitQueue.wake(CONFIRMATION);
            leader.executed();
        });
    }

    public void rejectWaiting(RegionResponse error) {
        withFiles.reject(error);
        waitQueue.drain().forEach(command -> command.answer.accept(error));
    }

    public void tick(long nowNs) {
        if (memoryLocks.size() > 0) {
            memoryLocks.transactions().stream()
                    .filter(holder -> holder.hasEnded || holder.expiresNs <= nowNs)
                    .toList()
                    .forEach(this::overdue);
        }
        waitQueue.expire(nowNs);
        withFiles.continueWritten();
    }

    private void overdue(LockHolder holder) {
        if (holder.process == null || holder.hasEnded) {
            end(holder);
            return;
        }
        OverdueLocks question = OverdueLocks.newBuilder()
                .setStartTs(holder.startTs)
                .setOwner(holder.process)
                .setGuards(holder.guards)
                .build();
        authority.overdue(question, () -> {
            LockHolder now = memoryLocks.transaction(question.getStartTs());
            if (now != null && now.guards == question.getGuards()) {
                end(now);
            }
        });
    }

    /** Like the rollback of a client, which may have to wait. The next tick repeats it. */
    private void end(LockHolder holder) {
        holder.hasEnded = true;
        leader.execute(RegionRequest.newBuilder()
                .setUnlockKeys(UnlockKeysRequest.newBuilder().setStartTs(holder.startTs)));
    }

    public boolean needsTicks() {
        return !waitQueue.isEmpty() || memoryLocks.size() > 0 || !withFiles.isEmpty();
    }

    public void unlatch(List<LatchedKey> keys) {
        latches.release(keys);
    }

    public void unlock(List<LatchedKey> keys, long startTs) {
        keys.forEach(held -> memoryLocks.release(held.key(), startTs));
    }

    public void wake(List<LatchedKey> keys) {
        for (LatchedKey held : keys) {
            if (held.last() == null) {
                waitQueue.wake(held.key());
            } else {
                waitQueue.wakeWithin(held.key(), held.last());
            }
        }
    }

    /** Forgets the locks on keys that a split moved to another Region, and wakes the commands that wait for them. */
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
        reader = new CommandReader(
                store.data(), locks, lockMemory::resizeList, store.failPoints(), region, rolledBackUpTo);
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
