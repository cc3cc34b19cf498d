package org.flotilladb.region.store.txn;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongPredicate;
import org.flotilladb.proto.BatchGetRequest;
import org.flotilladb.proto.BatchGetResponse;
import org.flotilladb.proto.ChangesRequest;
import org.flotilladb.proto.ChangesResponse;
import org.flotilladb.proto.CheckStatusRequest;
import org.flotilladb.proto.CheckStatusResponse;
import org.flotilladb.proto.CommitRequest;
import org.flotilladb.proto.CommitResponse;
import org.flotilladb.proto.Family;
import org.flotilladb.proto.Fence;
import org.flotilladb.proto.GetRequest;
import org.flotilladb.proto.GetResponse;
import org.flotilladb.proto.HeartbeatRequest;
import org.flotilladb.proto.HeartbeatResponse;
import org.flotilladb.proto.KeyError;
import org.flotilladb.proto.KeyValue;
import org.flotilladb.proto.ListLocksRequest;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.proto.RaiseFenceRequest;
import org.flotilladb.proto.RaiseFenceResponse;
import org.flotilladb.proto.ReadRange;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEntry;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.RemoveRangeRequest;
import org.flotilladb.proto.RemoveRangeResponse;
import org.flotilladb.proto.ResolveLockRequest;
import org.flotilladb.proto.ResolveLockResponse;
import org.flotilladb.proto.RollbackRequest;
import org.flotilladb.proto.RollbackResponse;
import org.flotilladb.proto.ScanRequest;
import org.flotilladb.proto.ScanResponse;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.store.blocks.RowSnapshot;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.mvcc.LockLister;
import org.flotilladb.region.store.mvcc.LockRecord;
import org.flotilladb.region.store.mvcc.MvccCommands;
import org.flotilladb.region.store.mvcc.MvccReader;

/**
 * Executes the commands of transactions. Each command first checks the latches of its keys. Its checks and its proposal
 * are one step of the loop, so no other command runs between them. Used by the loop alone, on a leader that serves.
 */
public final class CommandExecutor {

    private static final int RESOLVE_BATCH = 1024;
    private static final int MAX_CANDIDATES = 1024;

    private final RegionTransactions txn;
    private final CommandLog log;
    private final LongPredicate allowsRemoval;
    private final StoreResources store;
    private final ReadValidation validation;
    private final LockCommands locks;

    /** @param allowsRemoval whether the rows of a range that was dropped at a timestamp may be deleted */
    public CommandExecutor(
            RegionTransactions txn,
            CommandLog log,
            LockCopies copies,
            LongPredicate allowsRemoval,
            StoreResources store) {
        this.txn = txn;
        this.log = log;
        this.allowsRemoval = allowsRemoval;
        this.store = store;
        this.validation = new ReadValidation(txn, store);
        this.locks = new LockCommands(txn, copies, store);
    }

    public void run(PendingCommand command) {
        RegionRequest request = command.request;
        command.exclusive = false;
        RegionResponse rejection = store.gate().rejection(request);
        if (rejection != null) {
            command.answer.accept(rejection);
            return;
        }
        if (command.lastSteps != null) {
            command.lastSteps.run();
            return;
        }
        boolean isRead = request.hasGet() || request.hasBatchGet() || request.hasScan() || request.hasChanges();
        // Readers also send these. They concern only stored locks, and a copy that they leave behind expires.
        boolean servesRead = request.hasCheckStatus() || request.hasResolveLock();
        if (!isRead && !servesRead && !txn.loadLockCopies()) {
            command.answer.accept(
                    RegionErrors.notReady("the leader of Region " + txn.region().getId() + " still reads its locks"));
            return;
        }
        switch (request.getCommandCase()) {
            case GET -> get(command, request.getGet());
            case BATCH_GET -> batchGet(command, request.getBatchGet());
            case SCAN -> scan(command, request.getScan());
            case CHANGES -> changes(command, request.getChanges());
            case PREWRITE -> new PrewriteCommand(txn, log, store, validation, command).run();
            case COMMIT -> commit(command, request.getCommit());
            case ROLLBACK -> rollback(command, request.getRollback());
            case CHECK_STATUS -> checkStatus(command, request.getCheckStatus());
            case RESOLVE_LOCK -> resolve(command, request.getResolveLock());
            case LOCK_KEYS -> locks.lock(command, request.getLockKeys());
            case UNLOCK_KEYS -> locks.unlock(command, request.getUnlockKeys());
            case HEARTBEAT -> heartbeat(command, request.getHeartbeat());
            case LIST_LOCKS -> listLocks(command, request.getListLocks());
            case REMOVE_RANGE -> removeRange(command, request.getRemoveRange());
            case RAISE_FENCE -> raiseFence(command, request.getRaiseFence());
            case VALIDATE -> validation.validate(command, request.getValidate());
            default -> command.answer.accept(RegionErrors.unknownRequest());
        }
    }

    // ---- reads -----------------------------------------------------------------------------------------------------

    private void get(PendingCommand command, GetRequest request) {
        byte[] key = request.getKey().toByteArray();
        if (command.rejectOutside(txn.region(), key)) {
            return;
        }
        txn.raiseMaxTs(request.getReadTs());
        if (hides(key, request.getReadTs())) {
            txn.waitQueue.park(command, key, Long.MAX_VALUE);
            return;
        }
        Read read = txn.reader().get(key, request.getReadTs(), command.bypass());
        if (read.locked() != null && txn.latches.holds(key)) {
            txn.waitQueue.park(command, key, Long.MAX_VALUE);
            return;
        }
        GetResponse.Builder answer = GetResponse.newBuilder();
        if (read.locked() != null) {
            answer.setLocked(read.locked());
        } else if (read.value() != null) {
            answer.setFound(true).setValue(UnsafeByteOperations.unsafeWrap(read.value()));
        }
        answerRead(command, request.getReadTs(), RegionResponse.newBuilder().setGet(answer));
    }

    private boolean hides(byte[] key, long readTs) {
        return txn.latches.hides(key, readTs) && !store.failPoints().hit("latches-unseen");
    }

    /**
     * Closes the timestamp of a read, if the client continues with reads at a replica. Every commit at or below this
     * timestamp is already in the log: a leader chooses a commit timestamp and appends the entry in one step of the
     * loop, unless it writes files in between.
     */
    private void answerRead(PendingCommand command, long readTs, RegionResponse.Builder response) {
        if (command.request.getContext().getClosesTimestamp() && !txn.withFiles.hasAnyUpTo(readTs)) {
            txn.raiseMaxTs(readTs);
            response.setClosedIndex(log.closeIndex());
        }
        answerRead(command, response);
    }

    /** Sends the result of a read only if the lease is still valid. The clock is read last. */
    private void answerRead(PendingCommand command, RegionResponse.Builder response) {
        store.counters().count(StoreCounter.TIMESTAMP_READS);
        command.answer.accept(
                txn.leader.leaseHolds()
                        ? response.build()
                        : RegionErrors.notReady(
                                "the lease of Region " + txn.region().getId() + " has expired"));
    }

    private void batchGet(PendingCommand command, BatchGetRequest request) {
        txn.raiseMaxTs(request.getReadTs());
        long[] bypass = command.bypass();
        int bytes = 0;
        int lookedUp = 0;
        BatchGetResponse.Builder answer = BatchGetResponse.newBuilder();
        for (ByteString each : request.getKeysList()) {
            byte[] key = each.toByteArray();
            if (command.rejectOutside(txn.region(), key)) {
                return;
            }
            if (hides(key, request.getReadTs())) {
                txn.waitQueue.park(command, key, Long.MAX_VALUE);
                return;
            }
            Read read = txn.reader().get(key, request.getReadTs(), bypass);
            if (read.locked() != null) {
                if (txn.latches.holds(key)) {
                    txn.waitQueue.park(command, key, Long.MAX_VALUE);
                    return;
                }
                answer.setLocked(read.locked());
                break;
            }
            if (read.value() != null) {
                answer.addRows(
                        KeyValue.newBuilder().setKey(each).setValue(UnsafeByteOperations.unsafeWrap(read.value())));
                bytes += read.value().length;
            }
            lookedUp++;
            if (bytes >= ScanPages.MAX_BYTES) {
                break;
            }
        }
        answer.setLookedUp(lookedUp);
        answerRead(command, request.getReadTs(), RegionResponse.newBuilder().setBatchGet(answer));
    }

    private void scan(PendingCommand command, ScanRequest request) {
        byte[] start = request.getStart().toByteArray();
        byte[] end = ScanPages.endInRegion(request, txn.region());
        byte[] regionStart = txn.region().getStart().toByteArray();
        if (Arrays.compareUnsigned(start, regionStart) < 0) {
            start = regionStart;
        }
        if (end.length > 0 && Arrays.compareUnsigned(start, end) >= 0) {
            answerRead(command, RegionResponse.newBuilder().setScan(ScanResponse.getDefaultInstance()));
            return;
        }
        txn.raiseMaxTs(request.getReadTs());
        if (request.getPassesLocks()) {
            answerRead(
                    command, RegionResponse.newBuilder().setScan(ScanPages.response(pastLocks(start, end, request))));
            return;
        }
        byte[] hiding = txn.latches.firstHiding(start, end, request.getReadTs());
        if (hiding != null && !store.failPoints().hit("latches-unseen")) {
            txn.waitQueue.park(command, hiding, Long.MAX_VALUE);
            return;
        }
        Page page;
        try (RowSnapshot rows = store.data().rows()) {
            page = rows.scan(
                    KeySpan.of(start, end),
                    request.getReverse(),
                    ScanPages.maxRowsInLoop(command.request),
                    ScanPages.maxBytes(request),
                    request.getReadTs(),
                    command.bypass());
        }
        if (request.getKeysOnly()) {
            page = ScanPages.withoutValues(page);
        }
        if (page.locked() != null && txn.latches.holds(page.locked().getKey().toByteArray())) {
            txn.waitQueue.park(command, page.locked().getKey().toByteArray(), Long.MAX_VALUE);
            return;
        }
        answerRead(command, request.getReadTs(), RegionResponse.newBuilder().setScan(ScanPages.response(page)));
    }

    /** The first rows, and in their order the keys with a stored lock, which have the lock's value if it has one. */
    private Page pastLocks(byte[] start, byte[] end, ScanRequest request) {
        List<Pair> found = new ArrayList<>();
        int maxRows = Math.min(ScanPages.maxRows(request), MAX_CANDIDATES);
        try (RowSnapshot rows = store.data().rows()) {
            for (byte[] from = start; ; ) {
                Page page = rows.scan(
                        KeySpan.of(from, end),
                        false,
                        maxRows - found.size(),
                        ScanPages.maxBytes(request),
                        request.getReadTs(),
                        MvccReader.NO_BYPASS);
                found.addAll(page.rows());
                if (page.locked() == null) {
                    return new Page(found, page.resumeKey(), null);
                }
                byte[] key = page.locked().getKey().toByteArray();
                long holder = page.locked().getStartTs();
                LockRecord lock = MvccCommands.ownLock(txn.reader(), key, holder);
                byte[] value = lock != null && lock.value() != null
                        ? lock.value()
                        : txn.reader()
                                .get(key, request.getReadTs(), new long[] {holder})
                                .value();
                found.add(new Pair(key, value != null ? value : new byte[0]));
                from = Arrays.copyOf(key, key.length + 1);
                boolean isOver = end.length > 0 && Arrays.compareUnsigned(from, end) >= 0;
                if (isOver || found.size() >= maxRows) {
                    return new Page(found, isOver ? null : from, null);
                }
            }
        }
    }

    private void changes(PendingCommand command, ChangesRequest request) {
        ChangesResponse.Builder page = validation.rejects(command, request.getRangesList())
                ? null
                : new ChangeReads(txn, store, command).run();
        if (page != null) {
            answerRead(command, RegionResponse.newBuilder().setChanges(page));
        }
    }

    // ---- locks and their resolution --------------------------------------------------------------------------------

    /** The keys of a command that changes locks. Null if the command waits for a latch or was rejected. */
    private List<LatchedKey> latchable(PendingCommand command, List<ByteString> requested) {
        List<LatchedKey> keys = new ArrayList<>(requested.size());
        for (ByteString each : requested) {
            byte[] key = each.toByteArray();
            if (command.rejectOutside(txn.region(), key)) {
                return null;
            }
            if (txn.latches.blocks(key, false)) {
                command.exclusive = true;
                txn.waitQueue.park(command, key, Long.MAX_VALUE);
                return null;
            }
            keys.add(LatchedKey.exclusive(key));
        }
        return keys;
    }

    private void proposeLatched(
            PendingCommand command,
            long startTs,
            List<LatchedKey> keys,
            MvccCommands.Writes writes,
            RegionResponse.Builder response) {
        if (store.failPoints().hit("rollback-record-missing")) {
            writes.list()
                    .removeIf(write -> write.getFamily() == Family.FAMILY_ROLLBACK
                            && write.getValue().isEmpty());
        }
        if (store.failPoints().hit("async-receipt-missing")) {
            writes.list()
                    .removeIf(write -> write.getFamily() == Family.FAMILY_ROLLBACK
                            && !write.getValue().isEmpty());
        }
        if (writes.isEmpty()) {
            command.respond(response);
            return;
        }
        KeyLatches.Hold hold = new KeyLatches.Hold(startTs, KeyLatches.INVISIBLE);
        txn.latches.acquire(keys, hold);
        LockCopies.deleteWith(writes, txn.memoryLocks, keys, startTs);
        log.propose(command, writes, false, startTs, keys, response.build());
    }

    private void commit(PendingCommand command, CommitRequest request) {
        if (request.getIsRun()) {
            RunCommit.run(txn, log, store, command);
            return;
        }
        long startTs = request.getStartTs();
        List<LatchedKey> keys = new ArrayList<>(request.getKeysCount());
        List<byte[]> userKeys = new ArrayList<>(request.getKeysCount());
        for (ByteString each : request.getKeysList()) {
            byte[] key = each.toByteArray();
            if (command.rejectOutside(txn.region(), key)) {
                return;
            }
            userKeys.add(key);
        }
        List<LockRecord> locks = txn.reader().ownLocks(userKeys, startTs);
        for (byte[] key : userKeys) {
            // Commits may release shared locks concurrently. All writers of a table share one key.
            LockRecord lock = locks.get(keys.size());
            boolean shared = lock != null && LockRecord.isShared(lock.kind());
            LatchedKey latched = new LatchedKey(key, shared ? startTs : 0);
            if (txn.latches.blocks(latched)) {
                command.exclusive = !shared;
                txn.waitQueue.park(command, key, Long.MAX_VALUE);
                return;
            }
            keys.add(latched);
        }
        MvccCommands.Writes writes = new MvccCommands.Writes();
        CommitResponse.Builder answer = CommitResponse.newBuilder().setCommitTs(request.getCommitTs());
        for (int i = 0; i < keys.size(); i++) {
            LatchedKey key = keys.get(i);
            KeyError error =
                    MvccCommands.commit(txn.reader(), key.key(), locks.get(i), startTs, request.getCommitTs(), writes);
            if (error != null
                    && !request.getWithPrimary()
                    && !error.getAborted().isEmpty()
                    && !MvccCommands.outcome(store.data(), key.key(), startTs).rolledBack()) {
                // The primary has decided the outcome. Another client may have resolved this lock, which leaves no
                // record if it only protected a check.
                continue;
            }
            if (error != null) {
                command.respond(RegionResponse.newBuilder().setCommit(answer.setError(error)));
                return;
            }
        }
        if (!writes.isEmpty()
                && !txn.confirms(
                        command,
                        request.getGuardsList(),
                        error -> RegionResponse.newBuilder().setCommit(answer.setError(error)))) {
            return;
        }
        if (!writes.isEmpty() && request.getWithPrimary()) {
            store.counters().count(StoreCounter.TWO_PHASE_COMMITS);
        }
        proposeLatched(
                command, startTs, keys, writes, RegionResponse.newBuilder().setCommit(answer));
    }

    private void rollback(PendingCommand command, RollbackRequest request) {
        List<LatchedKey> keys = latchable(command, request.getKeysList());
        if (keys == null) {
            return;
        }
        MvccCommands.Writes writes = new MvccCommands.Writes();
        for (LatchedKey key : keys) {
            KeyError refused = request.getAsyncCommit()
                    ? null
                    : MvccCommands.protectAsyncCommit(
                            MvccCommands.ownLock(store.data(), key.key(), request.getStartTs()));
            if (refused != null) {
                command.respond(RegionResponse.newBuilder()
                        .setRollback(RollbackResponse.newBuilder().setError(refused)));
                return;
            }
            long committedTs = MvccCommands.rollback(store.data(), key.key(), request.getStartTs(), writes);
            if (committedTs > 0) {
                command.respond(RegionResponse.newBuilder()
                        .setRollback(RollbackResponse.newBuilder().setCommittedTs(committedTs)));
                return;
            }
        }
        proposeLatched(
                command,
                request.getStartTs(),
                keys,
                writes,
                RegionResponse.newBuilder().setRollback(RollbackResponse.getDefaultInstance()));
    }

    private void checkStatus(PendingCommand command, CheckStatusRequest request) {
        List<LatchedKey> keys = latchable(command, List.of(request.getPrimary()));
        if (keys == null) {
            return;
        }
        MvccCommands.Writes writes = new MvccCommands.Writes();
        CheckStatusResponse answer = MvccCommands.checkStatus(
                store.data(),
                keys.get(0).key(),
                request.getStartTs(),
                request.getCallerTs(),
                request.getCurrentTs(),
                request.getRollbackIfMissing(),
                writes);
        if (answer.getState() == CheckStatusResponse.State.NOT_FOUND && answer.getPushed()) {
            // No lock exists that could hold the pushed timestamp. A later prewrite of this primary takes it from
            // max_ts.
            // Only a leader with a lease knows that the primary is still missing.
            txn.raiseMaxTs(request.getCallerTs());
            answerRead(command, RegionResponse.newBuilder().setCheckStatus(answer));
            return;
        }
        if (answer.getPushed() && store.failPoints().hit("push-not-written")) {
            writes.list().clear();
        }
        proposeLatched(
                command,
                request.getStartTs(),
                keys,
                writes,
                RegionResponse.newBuilder().setCheckStatus(answer));
    }

    private void heartbeat(PendingCommand command, HeartbeatRequest request) {
        List<LatchedKey> keys = latchable(command, List.of(request.getPrimary()));
        if (keys == null) {
            return;
        }
        MvccCommands.Writes writes = new MvccCommands.Writes();
        long ttlMs = MvccCommands.heartbeat(
                store.data(), keys.get(0).key(), request.getStartTs(), request.getTtlMs(), writes);
        HeartbeatResponse.Builder answer =
                HeartbeatResponse.newBuilder().setFound(ttlMs >= 0).setTtlMs(Math.max(0, ttlMs));
        proposeLatched(
                command,
                request.getStartTs(),
                keys,
                writes,
                RegionResponse.newBuilder().setHeartbeat(answer));
    }

    /**
     * Finds the remaining locks of a transaction, many at once. The scan starts where the client has found one of them:
     * there may be many deleted locks before it, and to skip them costs as much as to read them. If that lock is gone, the
     * client can go on. Otherwise it would wait behind each further part of a large commit that is still running.
     */
    private List<ByteString> remainingLocks(ResolveLockRequest request) {
        Region region = txn.region();
        byte[] met = request.getFrom().toByteArray();
        boolean within = met.length > 0 && RegionData.contains(region, met);
        if (within && MvccCommands.ownLock(txn.reader(), met, request.getStartTs()) == null) {
            return List.of();
        }
        ByteString from = within ? request.getFrom() : region.getStart();
        List<ByteString> found = new ArrayList<>();
        addLocks(found, from, region.getEnd(), request.getStartTs());
        if (found.size() < RESOLVE_BATCH / 2 && !from.equals(region.getStart())) {
            addLocks(found, region.getStart(), from, request.getStartTs());
        }
        return found;
    }

    private void addLocks(List<ByteString> found, ByteString start, ByteString end, long startTs) {
        MvccCommands.lockedKeys(
                        store.data(), start.toByteArray(), end.toByteArray(), startTs, RESOLVE_BATCH - found.size())
                .forEach(key -> found.add(UnsafeByteOperations.unsafeWrap(key)));
    }

    private void resolve(PendingCommand command, ResolveLockRequest request) {
        List<ByteString> requested = request.getKeysList();
        if (requested.isEmpty()) {
            requested = remainingLocks(request);
        }
        List<LatchedKey> keys = latchable(command, requested);
        if (keys == null) {
            return;
        }
        MvccCommands.Writes writes = new MvccCommands.Writes();
        for (LatchedKey key : keys) {
            LockRecord lock = MvccCommands.ownLock(store.data(), key.key(), request.getStartTs());
            if (lock == null || MvccCommands.staysLocked(lock, key.key(), request)) {
                continue;
            }
            if (request.getCommitTs() == 0) {
                MvccCommands.rollback(store.data(), key.key(), request.getStartTs(), writes);
            } else {
                KeyError error = MvccCommands.commit(
                        store.data(), key.key(), request.getStartTs(), request.getCommitTs(), writes);
                if (error != null) {
                    command.respond(RegionResponse.newBuilder()
                            .setResolveLock(ResolveLockResponse.newBuilder().setError(error)));
                    return;
                }
            }
        }
        proposeLatched(
                command,
                request.getStartTs(),
                keys,
                writes,
                RegionResponse.newBuilder().setResolveLock(ResolveLockResponse.getDefaultInstance()));
    }

    // ---- dropped ranges and fences ---------------------------------------------------------------------------------

    private void removeRange(PendingCommand command, RemoveRangeRequest request) {
        if (command.rejectOutside(txn.region(), request.getStart().toByteArray())) {
            return;
        }
        byte[] end = request.getEnd().toByteArray();
        if (request.getDropTs() <= 0
                || Arrays.compareUnsigned(request.getStart().toByteArray(), end) >= 0) {
            command.answer.accept(RegionErrors.changeRefused(
                    "invalid REMOVE_RANGE: drop_ts must be above 0 and start must be below end"));
            return;
        }
        Region region = txn.region();
        if (!allowsRemoval.test(request.getDropTs())) {
            command.answer.accept(RegionErrors.notReady(
                    "the safe point of Region " + region.getId() + " is below the timestamp of the drop"));
            return;
        }
        boolean reaches = !region.getEnd().isEmpty()
                && Arrays.compareUnsigned(region.getEnd().toByteArray(), end) < 0;
        ReadRange part = ReadRange.newBuilder()
                .setStart(request.getStart())
                .setEnd(reaches ? region.getEnd() : request.getEnd())
                .build();
        RegionResponse done = RegionResponse.newBuilder()
                .setRemoveRange(RemoveRangeResponse.newBuilder().setNext(reaches ? region.getEnd() : ByteString.EMPTY))
                .build();
        if (RegionData.hasRows(store.data(), part)) {
            log.proposeUnlatched(command, RegionEntry.newBuilder().setRemoveRange(part), done);
        } else {
            command.answer.accept(done);
        }
    }

    /** A renewed transaction may have a start above a fence, and have passed it before it was raised. */
    private void listLocks(PendingCommand command, ListLocksRequest request) {
        long renewedTs = store.failPoints().hit("renewed-locks-not-awaited") ? 0 : txn.fences.renewedTs();
        ListLocksRequest widened = request.toBuilder()
                .setMaxStartTs(Math.max(request.getMaxStartTs(), renewedTs))
                .build();
        answerRead(
                command,
                RegionResponse.newBuilder().setListLocks(LockLister.page(store.data(), txn.region(), widened)));
    }

    private void renewPlan(PendingCommand command, RaiseFenceRequest request) {
        Fence plan = request.getFence().toBuilder()
                .setTimestamp(request.getRenewedPlanTs())
                .build();
        txn.raiseMaxTs(request.getFence().getTimestamp());
        txn.fences.renews(request.getFence().getTimestamp());
        answerRead(
                command,
                RegionResponse.newBuilder()
                        .setRaiseFence(RaiseFenceResponse.newBuilder()
                                .setNext(txn.region().getEnd())
                                .setRejectsPlan(txn.fences.rejects(txn.region(), List.of(plan)))));
    }

    private void raiseFence(PendingCommand command, RaiseFenceRequest request) {
        if (request.getRenewedPlanTs() != 0) {
            renewPlan(command, request);
            return;
        }
        Fence fence = request.getFence();
        RegionResponse done = RegionResponse.newBuilder()
                .setRaiseFence(
                        RaiseFenceResponse.newBuilder().setNext(txn.region().getEnd()))
                .build();
        if (PeerFences.isCovered(fence, txn.region())) {
            command.answer.accept(done);
            return;
        }
        boolean heedsLocks = request.getUnlessLocked()
                || (request.getUnlessGuarded() && !store.failPoints().hit("fence-passes-guard"));
        LockInfo locked = heedsLocks
                ? txn.memoryLocks.anyWithPrefix(fence.getPrefix().toByteArray(), !request.getUnlessLocked())
                : null;
        if (locked != null) {
            command.respond(RegionResponse.newBuilder()
                    .setRaiseFence(RaiseFenceResponse.newBuilder().setLocked(locked)));
            return;
        }
        if (request.getDryRun()) {
            command.answer.accept(done);
            return;
        }
        log.proposeUnlatched(
                command, RegionEntry.newBuilder().setRaiseFence(txn.fences.proposes(txn.region(), fence)), done);
    }
}
