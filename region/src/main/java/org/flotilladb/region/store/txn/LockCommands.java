package org.flotilladb.region.store.txn;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.KeyError;
import org.flotilladb.proto.KeyValue;
import org.flotilladb.proto.LockKeysRequest;
import org.flotilladb.proto.LockKeysResponse;
import org.flotilladb.proto.LockOwner;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.UnlockKeysRequest;
import org.flotilladb.proto.UnlockKeysResponse;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.mvcc.LockRecord;
import org.flotilladb.region.store.mvcc.MvccCommands;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.region.store.mvcc.MvccReader;
import org.flotilladb.region.store.mvcc.WriteRecord;
import org.flotilladb.region.store.txn.MemoryLocks.LockHolder;
import org.flotilladb.region.store.txn.MemoryLocks.RowLock;

/**
 * Executes the commands on locks in the leader's memory. A command that finds a key locked waits in
 * {@link LockWaitQueue}. Used by the loop alone, on a leader that serves.
 */
final class LockCommands {
    private static final RegionResponse UNLOCKED = RegionResponse.newBuilder()
            .setUnlockKeys(UnlockKeysResponse.getDefaultInstance())
            .build();

    private final RegionTransactions txn;
    private final LockCopies copies;
    private final StoreResources store;

    LockCommands(RegionTransactions txn, LockCopies copies, StoreResources store) {
        this.txn = txn;
        this.copies = copies;
        this.store = store;
    }

    void lock(PendingCommand command, LockKeysRequest request) {
        if (request.getKeep() && request.hasGuard()) {
            guard(command, request);
            return;
        }
        if (request.getKeep()) {
            renew(command, request);
            return;
        }
        long startTs = request.getStartTs();
        long nowNs = store.clock().nanoTime();
        long deadlineNs = command.arrivedNs + request.getWaitMs() * 1_000_000L;
        LockKeysResponse.Builder answer = LockKeysResponse.newBuilder();
        if (txn.fences.rejects(txn.region(), request.getPlannedList())) {
            // The transaction could not commit. A DDL statement that has found no locks relies on this check.
            answerLocks(command, answer.addErrors(KeyError.newBuilder().setRefused(PeerFences.REJECTION)));
            return;
        }
        txn.raiseMaxTs(request.getForUpdateTs());
        if (request.hasClaim()) {
            new ClaimCommand(txn, store, command).run();
            return;
        }
        List<Pair> versions = new ArrayList<>(request.getKeysCount());
        for (ByteString each : request.getKeysList()) {
            byte[] key = each.toByteArray();
            if (command.rejectOutside(txn.region(), key)) {
                return;
            }
            if (txn.latches.blocks(key, false)) {
                command.exclusive = true;
                txn.waitQueue.park(command, key, Long.MAX_VALUE);
                return;
            }
            Pair version = MvccCommands.newest(txn.reader(), key);
            versions.add(version);
            long holder = txn.memoryLocks.holder(key, startTs);
            if (hasEnded(key, startTs, version, command.hasWaitedForLock())) {
                // The request is late: no client would release the lock.
                answerLocks(
                        command,
                        answer.addErrors(
                                KeyError.newBuilder().setAborted("the transaction that requests a lock has ended")));
                return;
            }
            if (request.getIfPresent() && (version == null || valueOf(txn.reader(), key, version) == null)) {
                answerLocks(command, answer.setAbsent(true));
                return;
            }
            if (holder != 0) {
                waitForHolder(command, key, startTs, holder, nowNs, deadlineNs);
                return;
            }
            byte[] locked = txn.reader().get(KvStore.Family.LOCK, MvccKeys.prefix(key));
            if (locked != null) {
                LockRecord lock = LockRecord.decode(locked);
                if (lock.startTs() != startTs) {
                    long lookNs = Math.min(
                            deadlineNs, command.statusCheckNs(lock.startTs(), request.getLookedIntoList(), nowNs));
                    if (nowNs < lookNs) {
                        txn.waitQueue.parkForLock(lock.startTs(), command, startTs, key, lookNs);
                    } else {
                        answerLocks(
                                command, answer.addErrors(KeyError.newBuilder().setLocked(lock.info(key))));
                    }
                    return;
                }
            }
        }

        for (int i = 0; i < versions.size(); i++) {
            ByteString each = request.getKeys(i);
            byte[] key = each.toByteArray();
            RowLock granted = txn.lock(key, request, nowNs);
            if (request.hasOwner() && versions.size() == 1) {
                answer.setGrant(granted.grant);
            }
            Pair newest = versions.get(i);
            long newestTs = newest == null ? 0 : MvccKeys.commitTs(newest.key());
            answer.setNewestCommitTs(Math.max(answer.getNewestCommitTs(), newestTs));
            long changedTs = newestTs <= startTs ? newestTs : MvccCommands.changedTs(txn.reader(), key, newest);
            answer.setUnchangedSince(Math.max(answer.getUnchangedSince(), changedTs + 1));
            byte[] value = newest != null && (request.getReadsNewest() || newestTs <= request.getForUpdateTs())
                    ? valueOf(txn.reader(), key, newest)
                    : null;
            if (value != null) {
                answer.addRows(KeyValue.newBuilder().setKey(each).setValue(UnsafeByteOperations.unsafeWrap(value)));
            }
        }
        answerLocks(command, answer);
    }

    /** The value of a key as of its newest version, or null. */
    static byte[] valueOf(CommandReader reader, byte[] key, Pair newest) {
        byte[] record = newest.value();
        if (WriteRecord.isLock(record) || WriteRecord.isLarge(record)) {
            return reader.get(key, MvccKeys.commitTs(newest.key()), MvccReader.NO_BYPASS)
                    .value();
        }
        return WriteRecord.isDelete(record) ? null : WriteRecord.value(record);
    }

    private void waitForHolder(
            PendingCommand command, byte[] key, long startTs, long holder, long nowNs, long deadlineNs) {
        if (nowNs >= deadlineNs) {
            answerLocks(
                    command,
                    LockKeysResponse.newBuilder()
                            .setHolder(txn.memoryLocks.info(key))
                            .setTimedOut(true));
        } else {
            txn.waitQueue.parkForLock(holder, command, startTs, key, deadlineNs);
        }
    }

    private void renew(PendingCommand command, LockKeysRequest request) {
        long nowNs = store.clock().nanoTime();
        for (ByteString each : request.getKeysList()) {
            byte[] key = each.toByteArray();
            if (command.rejectOutside(txn.region(), key)) {
                return;
            }
            if (isFree(key, request.getStartTs())) {
                txn.lock(key, request, nowNs);
            }
        }
        LockHolder holder = txn.memoryLocks.transaction(request.getStartTs());
        if (holder != null) {
            holder.extend(nowNs, request.getTtlMs());
        }
        answerLocks(command, LockKeysResponse.newBuilder().setHeld(holder == null ? 0 : holder.keys.size()));
    }

    /** Copies locks to the log, if their transaction has had them without a break. */
    private void guard(PendingCommand command, LockKeysRequest request) {
        List<byte[]> keys =
                request.getKeysList().stream().map(ByteString::toByteArray).toList();
        for (byte[] key : keys) {
            if (command.rejectOutside(txn.region(), key)) {
                return;
            }
            if (txn.latches.blocks(key, false)) {
                txn.waitQueue.park(command, key, Long.MAX_VALUE);
                return;
            }
        }
        // After a fence, the row may have moved to another key, which this lock does not protect.
        boolean isFenced = txn.fences.rejects(txn.region(), request.getPlannedList())
                && !store.failPoints().hit("fenced-guard-copied");
        if (keys.isEmpty() || isFenced || !keys.stream().allMatch(key -> isUnbroken(key, request))) {
            answerLocks(
                    command,
                    LockKeysResponse.newBuilder()
                            .addErrors(KeyError.newBuilder().setAborted("the lock has ended with its leader")));
            return;
        }
        for (byte[] key : keys) {
            RowLock lock = txn.lock(key, request, store.clock().nanoTime());
            lock.grant = request.getGuard();
            lock.holder.guards = true;
        }
        copies.copy(keys, command.answer);
    }

    private boolean isUnbroken(byte[] key, LockKeysRequest request) {
        long startTs = request.getStartTs();
        RowLock own = txn.memoryLocks.own(key, startTs);
        if (own != null && (own.holder.hasEnded || own.grant.equals(request.getGuard()))) {
            return !own.holder.hasEnded;
        }
        return isFree(key, startTs)
                && (txn.history.isUntouched(key, startTs, request.getGuard(), MvccCommands.newest(txn.reader(), key))
                        || store.failPoints().hit("lock-history-unseen"));
    }

    /**
     * Whether a lost lock may be acquired again: no other transaction has the key, and this transaction has not ended.
     */
    private boolean isFree(byte[] key, long startTs) {
        return !txn.latches.blocks(key, false)
                && txn.memoryLocks.holder(key, startTs) == 0
                && txn.reader().get(KvStore.Family.LOCK, MvccKeys.prefix(key)) == null
                && !hasEnded(key, startTs, MvccCommands.newest(txn.reader(), key), false);
    }

    /**
     * Whether the transaction was rolled back on the key, or has committed it. The search for a commit reads all versions since
     * the start of the transaction. A waiter has searched on arrival, so it looks at the newest version only.
     */
    private boolean hasEnded(byte[] key, long startTs, Pair newest, boolean hasWaited) {
        boolean searches = !hasWaited || (newest != null && WriteRecord.startTs(newest.value()) == startTs);
        MvccCommands.Outcome outcome = MvccCommands.outcome(txn.reader(), key, startTs, searches ? newest : null);
        return outcome.committed() || outcome.rolledBack();
    }

    private static void answerLocks(PendingCommand command, LockKeysResponse.Builder answer) {
        command.respond(RegionResponse.newBuilder().setLockKeys(answer));
    }

    void unlock(PendingCommand command, UnlockKeysRequest request) {
        long startTs = request.getStartTs();
        List<byte[]> keys = new ArrayList<>(request.getKeysCount());
        request.getKeysList().forEach(key -> keys.add(key.toByteArray()));
        // A request that still waits for one of these locks must not get it later.
        txn.waitQueue
                .removeLockRequests(startTs, keys)
                .forEach(late -> answerLocks(late, LockKeysResponse.newBuilder().setTimedOut(true)));
        LockHolder holder = txn.memoryLocks.transaction(startTs);
        if (holder != null
                && holder.guards
                && request.getRevokes()
                && !store.failPoints().hit("abandoned-guard-not-revoked")) {
            // No process has this name, so the next tick has the locks revoked.
            holder.process = LockOwner.getDefaultInstance();
            holder.expiresNs = store.clock().nanoTime();
            command.answer.accept(UNLOCKED);
            return;
        }
        List<byte[]> released = new ArrayList<>(keys.isEmpty() && holder != null ? holder.keys : keys);
        released.removeIf(key -> txn.memoryLocks.own(key, startTs) == null);
        List<byte[]> copied = new ArrayList<>();
        for (byte[] key : released) {
            RowLock lock = txn.memoryLocks.get(key);
            if (lock != null && lock.hasCopy()) {
                copied.add(key);
            } else {
                txn.memoryLocks.release(key, startTs);
            }
        }
        if (copied.isEmpty()) {
            command.answer.accept(UNLOCKED);
        } else {
            copies.release(
                    copied, startTs, response -> command.answer.accept(response.hasError() ? response : UNLOCKED));
        }
        released.forEach(txn.waitQueue::wake);
    }
}
