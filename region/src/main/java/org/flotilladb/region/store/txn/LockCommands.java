package org.flotilladb.region.store.txn;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.KeyError;
import org.flotilladb.proto.KeyValue;
import org.flotilladb.proto.LockKeysRequest;
import org.flotilladb.proto.LockKeysResponse;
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

/**
 * Executes the commands on locks in the leader's memory. A command that finds a key locked waits in
 * {@link LockWaitQueue}. Used by the loop alone, on a leader that serves.
 */
final class LockCommands {
    private final RegionTransactions txn;
    private final StoreResources store;

    LockCommands(RegionTransactions txn, StoreResources store) {
        this.txn = txn;
        this.store = store;
    }

    void lock(PendingCommand command, LockKeysRequest request) {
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
            if (request.getIfPresent() && (version == null || valueOf(key, version) == null)) {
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
        long expiresNs = nowNs + request.getTtlMs() * 1_000_000L;
        for (int i = 0; i < versions.size(); i++) {
            ByteString each = request.getKeys(i);
            byte[] key = each.toByteArray();
            txn.memoryLocks.acquire(key, request.getPrimary().toByteArray(), startTs, expiresNs);
            Pair newest = versions.get(i);
            long newestTs = newest == null ? 0 : MvccKeys.commitTs(newest.key());
            answer.setNewestCommitTs(Math.max(answer.getNewestCommitTs(), newestTs));
            long changedTs = newestTs <= startTs ? newestTs : MvccCommands.changedTs(txn.reader(), key, newest);
            answer.setUnchangedSince(Math.max(answer.getUnchangedSince(), changedTs + 1));
            byte[] value = newest != null && (request.getReadsNewest() || newestTs <= request.getForUpdateTs())
                    ? valueOf(key, newest)
                    : null;
            if (value != null) {
                answer.addRows(KeyValue.newBuilder().setKey(each).setValue(UnsafeByteOperations.unsafeWrap(value)));
            }
        }
        answerLocks(command, answer);
    }

    /** The value of a key as of its newest version, or null. */
    private byte[] valueOf(byte[] key, Pair newest) {
        byte[] record = newest.value();
        if (WriteRecord.isLock(record) || WriteRecord.isLarge(record)) {
            return txn.reader()
                    .get(key, MvccKeys.commitTs(newest.key()), MvccReader.NO_BYPASS)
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
        long expiresNs = store.clock().nanoTime() + request.getTtlMs() * 1_000_000L;
        for (ByteString each : request.getKeysList()) {
            byte[] key = each.toByteArray();
            if (command.rejectOutside(txn.region(), key)) {
                return;
            }
            if (isFree(key, request.getStartTs())) {
                txn.memoryLocks.acquire(key, request.getPrimary().toByteArray(), request.getStartTs(), expiresNs);
            }
        }
        answerLocks(
                command, LockKeysResponse.newBuilder().setHeld(txn.memoryLocks.renew(request.getStartTs(), expiresNs)));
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
        command.answer.accept(RegionResponse.newBuilder().setLockKeys(answer).build());
    }

    void unlock(PendingCommand command, UnlockKeysRequest request) {
        long startTs = request.getStartTs();
        List<byte[]> keys = new ArrayList<>(request.getKeysCount());
        request.getKeysList().forEach(key -> keys.add(key.toByteArray()));
        // A request that still waits for one of these locks must not get it later.
        txn.waitQueue
                .removeLockRequests(startTs, keys)
                .forEach(late -> answerLocks(late, LockKeysResponse.newBuilder().setTimedOut(true)));
        List<byte[]> released = new ArrayList<>();
        if (keys.isEmpty()) {
            released.addAll(txn.memoryLocks.releaseAll(startTs));
        }
        for (byte[] key : keys) {
            if (txn.memoryLocks.release(key, startTs)) {
                released.add(key);
            }
        }
        command.answer.accept(RegionResponse.newBuilder()
                .setUnlockKeys(UnlockKeysResponse.getDefaultInstance())
                .build());
        released.forEach(txn.waitQueue::wake);
    }
}
