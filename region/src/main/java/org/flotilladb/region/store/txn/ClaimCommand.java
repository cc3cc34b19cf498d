package org.flotilladb.region.store.txn;

import com.google.protobuf.UnsafeByteOperations;
import java.util.function.BiPredicate;
import org.flotilladb.base.RowProgram;
import org.flotilladb.proto.ClaimResult;
import org.flotilladb.proto.KeyValue;
import org.flotilladb.proto.LockKeysRequest;
import org.flotilladb.proto.LockKeysResponse;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.mvcc.LockRecord;
import org.flotilladb.region.store.mvcc.MvccCommands;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.region.store.mvcc.TimestampFormat;
import org.flotilladb.region.store.txn.MemoryLocks.RowLock;

/**
 * One execution of a {@link Claim} on candidates of one Region. It deals with the first candidates, and says how many.
 * See "SKIP LOCKED" in docs/internals/transactions.md. Used by the loop alone, on a leader that serves.
 */
final class ClaimCommand {
    /** The loop processes no other request meanwhile. A row with a lock in memory is not read. */
    private static final int MAX_READ_ROWS = 256;

    private static final int MAX_BYTES = 1 << 20;

    private enum Step {
        NEXT,
        END,
        AWAIT_LATCH
    }

    private final RegionTransactions txn;
    private final StoreResources store;
    private final PendingCommand command;
    private final LockKeysRequest request;
    private final LockKeysResponse.Builder answer = LockKeysResponse.newBuilder();
    private final ClaimResult.Builder result = ClaimResult.newBuilder();
    private BiPredicate<byte[], byte[]> filter = (key, value) -> true;
    private int readRows;
    private long sizeBytes;

    ClaimCommand(RegionTransactions txn, StoreResources store, PendingCommand command) {
        this.txn = txn;
        this.store = store;
        this.command = command;
        this.request = command.request.getLockKeys();
    }

    void run() {
        if (!loadsFilter()) {
            return;
        }
        int passed = 0;
        for (; passed < request.getKeysCount() && wantsMore(); passed++) {
            byte[] key = request.getKeys(passed).toByteArray();
            if (passed == 0 && command.rejectOutside(txn.region(), key)) {
                return;
            }
            Step step = RegionData.contains(txn.region(), key) ? claim(key) : Step.END;
            if (step == Step.AWAIT_LATCH && passed == 0) {
                txn.waitQueue.park(command, key, Long.MAX_VALUE);
                return;
            } else if (step != Step.NEXT) {
                break;
            }
        }
        command.respond(RegionResponse.newBuilder().setLockKeys(answer.setClaim(result.setPassed(passed))));
    }

    private boolean loadsFilter() {
        RowProgram.Loader programs = store.settings().rowPrograms();
        try {
            if (programs != null && !request.getClaim().getFilter().isEmpty()) {
                filter = programs.load(request.getClaim().getFilter().toByteArray())::matches;
            }
            return true;
        } catch (IllegalArgumentException e) {
            command.answer.accept(RegionErrors.changeRefused("invalid row program in LOCK_KEYS: " + e.getMessage()));
            return false;
        }
    }

    private boolean wantsMore() {
        return answer.getRowsCount() < request.getClaim().getLimit()
                && readRows < MAX_READ_ROWS
                && sizeBytes < MAX_BYTES;
    }

    private Step claim(byte[] key) {
        if (txn.memoryLocks.holder(key, request.getStartTs()) != 0) {
            return Step.NEXT;
        }
        readRows++;
        byte[] stored = txn.reader().get(KvStore.Family.LOCK, MvccKeys.prefix(key));
        LockRecord lock = stored == null ? null : LockRecord.decode(stored);
        if (lock != null && mayPass(lock, key)) {
            return Step.NEXT;
        }
        if (txn.latches.blocks(key, false) && !store.failPoints().hit("claim-latches-unseen")) {
            return Step.AWAIT_LATCH;
        }
        if (lock != null && !store.failPoints().hit("claim-stored-lock-unseen")) {
            result.setUndecided(lock.info(key));
            return Step.END;
        }
        Pair newest = MvccCommands.newest(txn.reader(), key);
        if (newest != null
                && MvccKeys.commitTs(newest.key()) > request.getForUpdateTs()
                && !store.failPoints().hit("claim-of-newer-row")) {
            result.setIsChanged(!request.getReadsNewest());
            return request.getReadsNewest() ? Step.NEXT : Step.END;
        }
        byte[] value = newest == null ? null : LockCommands.valueOf(txn.reader(), key, newest);
        if (value != null && filter.test(key, value)) {
            grant(key, value);
        }
        return Step.NEXT;
    }

    /**
     * The transaction of a stored lock may be acknowledged, and its row free. That matters only if it has committed before the
     * statement, and has left a row that the statement wants.
     */
    private boolean mayPass(LockRecord lock, byte[] key) {
        if (command.request.getContext().getBypassStartsList().contains(lock.startTs())
                || store.failPoints().hit("claim-passes-stored-lock")) {
            return true;
        }
        // The lock of a failed client stays until a request reports it.
        boolean isExpired = TimestampFormat.physicalMs(lock.startTs()) + lock.ttlMs()
                < TimestampFormat.physicalMs(request.getForUpdateTs());
        if (!request.getReadsNewest() || (isExpired && !store.failPoints().hit("claim-passes-expired-lock"))) {
            return false;
        }
        return lock.minCommitTs() > request.getForUpdateTs()
                || lock.kind() == MutationKind.DELETE
                || (lock.value() != null && !filter.test(key, lock.value()));
    }

    private void grant(byte[] key, byte[] value) {
        RowLock granted = txn.lock(key, request, store.clock().nanoTime());
        if (request.hasOwner()) {
            result.addGrants(granted.grant);
        }
        answer.addRows(KeyValue.newBuilder()
                .setKey(UnsafeByteOperations.unsafeWrap(key))
                .setValue(UnsafeByteOperations.unsafeWrap(value)));
        sizeBytes += value.length;
    }
}
