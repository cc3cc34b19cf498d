package org.flotilladb.region.store.txn;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.flotilladb.base.KeyRun;
import org.flotilladb.proto.AsyncCommitLimits;
import org.flotilladb.proto.KeyError;
import org.flotilladb.proto.LockOwner;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.proto.MutationRuns;
import org.flotilladb.proto.PrewriteRequest;
import org.flotilladb.proto.PrewriteResponse;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.SortedRun;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.mvcc.LockRecord;
import org.flotilladb.region.store.mvcc.MvccCommands;
import org.flotilladb.region.store.mvcc.SortedRuns;
import org.flotilladb.region.store.txn.RunSearch.Run;

/**
 * One execution of a prewrite request or of a one-phase commit. The checks and the proposal are one step of the loop,
 * so no other command runs between them, except for {@link CommitsWithFiles}. A command that had to wait starts again with a new instance. Used by the loop
 * alone, on a leader that serves.
 */
final class PrewriteCommand {
    /**
     * How long a request for a shared lock yields to a waiting request for an exclusive one. Otherwise the exclusive
     * request might never find the key without shared holders. The limit is needed because the two transactions may
     * wait for each other on another key.
     */
    private static final long YIELD_NS = 50_000_000L;

    private final RegionTransactions txn;
    private final CommandLog log;
    private final StoreResources store;
    private final ReadValidation validation;
    private final PendingCommand command;
    private final PrewriteRequest request;
    private final long startTs;
    /** The start under which the transaction has its row locks. */
    private final long holderTs;

    private final long nowNs;
    private final long lockDeadlineNs;
    private final KvReader data;
    private final PrewriteResponse.Builder answer = PrewriteResponse.newBuilder();

    /** The keys of all mutations. */
    private final List<byte[]> allKeys;

    private List<Run> runs = List.of();

    /** The last key of the mutation of the kind RUN; null if there is none. Its first key takes the checks of a single key. */
    private byte[] sentRunEnd;

    /** The mutations outside the runs, and their keys. */
    private final List<Mutation> singles = new ArrayList<>();

    private final List<LatchedKey> keys = new ArrayList<>();
    private final List<Write> remaining = new ArrayList<>();

    /**
     * A mutation that this transaction has not written yet.
     *
     * @param newest the newest version of the key, or null
     * @param mayBeLocked whether the key may have a lock
     */
    private record Write(Mutation mutation, Pair newest, boolean mayBeLocked) {}

    PrewriteCommand(
            RegionTransactions txn,
            CommandLog log,
            StoreResources store,
            ReadValidation validation,
            PendingCommand command) {
        this.txn = txn;
        this.log = log;
        this.store = store;
        this.validation = validation;
        this.command = command;
        this.request = command.request.getPrewrite();
        this.startTs = request.getStartTs();
        this.holderTs = request.getHolderTs() != 0 ? request.getHolderTs() : startTs;
        this.nowNs = store.clock().nanoTime();
        this.lockDeadlineNs = command.arrivedNs + request.getWaitMs() * 1_000_000L;
        this.data = txn.reader();
        this.allKeys = new ArrayList<>(request.getMutationsCount());
    }

    /** Executes the command. It gets a response, becomes a proposal, or waits. */
    void run() {
        if (request.getCheckTs() != 0) {
            check();
        } else if (!validation.rejects(command, request.getReadsList()) && checkAsyncCommit() && checkKeys()) {
            runs = new RunSearch(txn, store, request, allKeys).find();
            runSingles();
        }
    }

    /** Like a read: after its response, no other transaction can commit these keys at or below its timestamp. */
    private void check() {
        if (!store.failPoints().hit("renewal-max-ts-not-raised")) {
            txn.raiseMaxTs(request.getCheckTs());
        }
        if (!checkKeys() || !checkLatches() || !checkOwnRecords() || !checkConflicts()) {
            return;
        }
        if (txn.leader.leaseHolds()) {
            end();
        } else {
            command.answer.accept(
                    RegionErrors.notReady("the lease of Region " + txn.region().getId() + " has expired"));
        }
    }

    private void runSingles() {
        // The transaction's own records are checked first: a repeated request must get the result of the first one.
        boolean passed = checkLatches()
                && checkOwnRecords()
                && checkSentRun()
                && checkRunsCommit()
                && checkFences()
                && checkMemoryLocks()
                && checkConflicts()
                && checkGuards();
        if (!passed) {
            return;
        }
        if (request.getOnePhase() && remaining.size() == keys.size()) {
            commit();
        } else if (request.getAsyncCommit()) {
            lockForAsyncCommit();
        } else {
            lock();
        }
    }

    private boolean checkGuards() {
        return txn.confirms(
                command,
                request.getGuardsList(),
                error -> RegionResponse.newBuilder().setPrewrite(answer.addErrors(error)));
    }

    /** Sends the response as it is. */
    private boolean end() {
        command.respond(RegionResponse.newBuilder().setPrewrite(answer));
        return false;
    }

    private boolean end(KeyError.Builder error) {
        answer.addErrors(error);
        return end();
    }

    private boolean checkAsyncCommit() {
        return !request.getAsyncCommit()
                || AsyncCommitLimits.allow(request)
                || end(
                        KeyError.newBuilder()
                                .setRefused(
                                        "invalid prewrite: an async commit may only write or lock a few keys, and not in one phase"));
    }

    private boolean checkKeys() {
        byte[] before = null;
        for (Mutation mutation : request.getMutationsList()) {
            byte[] key = mutation.getKey().toByteArray();
            if (command.rejectOutside(txn.region(), key)) {
                return false;
            }
            String why = invalid(before, key, mutation);
            if (why != null) {
                return end(KeyError.newBuilder().setRefused(why));
            }
            allKeys.add(key);
            if (mutation.getKind() == MutationKind.RUN && !readSentRun(mutation, key)) {
                return false;
            }
            before = mutation.getKind() == MutationKind.RUN ? sentRunEnd : key;
        }
        return true;
    }

    /** Each replica relies on the order and the lengths in the run. */
    private boolean readSentRun(Mutation run, byte[] firstKey) {
        try {
            sentRunEnd = KeyRun.checkedLastKey(run.getValue().toByteArray(), firstKey);
        } catch (IllegalArgumentException e) {
            return end(KeyError.newBuilder().setRefused("invalid RUN: " + e.getMessage()));
        }
        boolean fits = request.getOnePhase() ? run.getKey().equals(request.getPrimary()) : isOnlyPart(firstKey);
        return (fits && request.getCheckTs() == 0 && request.getReadsCount() == 0)
                || end(KeyError.newBuilder()
                        .setRefused("invalid RUN: it must be the primary of one phase, or alone in a first phase"));
    }

    /** The primary keeps its own rules, and each lock repeats it. */
    private boolean isOnlyPart(byte[] firstKey) {
        byte[] primary = request.getPrimary().toByteArray();
        return request.getMutationsCount() == 1
                && !request.getAsyncCommit()
                && !store.data().isInMemory()
                && primary.length <= KeyRun.MAX_PRIMARY_BYTES
                && (Arrays.compareUnsigned(primary, firstKey) < 0 || Arrays.compareUnsigned(sentRunEnd, primary) < 0);
    }

    /** Comes after the own records, because the span of a repeated request is in use, and may have been split. */
    private boolean checkSentRun() {
        if (sentRunEnd == null) {
            return true;
        } else if (remaining.size() < keys.size() || !RegionData.contains(txn.region(), sentRunEnd)) {
            return end(KeyError.newBuilder().setRefused("the run has locks already, or is in several Regions"));
        }
        ByteString first = request.getOnePhase()
                ? request.getPrimary()
                : singles.getFirst().getKey();
        byte[] used = RunSearch.firstUsed(txn, store, first.toByteArray(), sentRunEnd);
        return used == null || end(KeyError.newBuilder().setAlreadyExists(ByteString.copyFrom(used)));
    }

    /** Collects the keys outside the runs, and checks that no latch blocks them. */
    private boolean checkLatches() {
        for (int i = 0, run = 0; i < allKeys.size(); i++) {
            if (run < runs.size() && runs.get(run).from() == i) {
                i = runs.get(run++).to() - 1;
                continue;
            }
            byte[] key = allKeys.get(i);
            boolean shared = LockRecord.isShared(request.getMutations(i).getKind());
            LatchedKey latched = new LatchedKey(key, shared ? startTs : 0);
            if (store.failPoints().hit("async-latch-shared-with-itself")
                    ? txn.latches.blocks(key, shared)
                    : txn.latches.blocks(latched)) {
                command.exclusive = !shared;
                txn.waitQueue.park(command, key, Long.MAX_VALUE);
                return false;
            }
            if (shared && nowNs < command.arrivedNs + YIELD_NS && txn.waitQueue.isExclusiveRequestFirst(key)) {
                txn.waitQueue.park(command, key, command.arrivedNs + YIELD_NS);
                return false;
            }
            singles.add(request.getMutations(i));
            keys.add(latched);
        }
        return true;
    }

    /** An earlier attempt in two phases has left locks, so all other keys need theirs, too. The command then begins again. */
    private boolean checkRunsCommit() {
        if (runs.isEmpty() || remaining.size() == keys.size()) {
            return true;
        }
        runs = List.of();
        List.of(singles, keys, remaining).forEach(List::clear);
        runSingles();
        return false;
    }

    /** Why a mutation is invalid, or null. */
    private static String invalid(byte[] before, byte[] key, Mutation mutation) {
        if (before != null && Arrays.compareUnsigned(before, key) >= 0) {
            return "invalid prewrite: the keys must ascend without duplicates";
        }
        if (mutation.getKind() == MutationKind.UNRECOGNIZED) {
            return "invalid prewrite: this node runs an older release that does not know the kind of a mutation";
        }
        return mutation.getKind() == MutationKind.DROP_RANGE
                        && Arrays.compareUnsigned(key, mutation.getValue().toByteArray()) >= 0
                ? "invalid DROP_RANGE: the end must be above the start"
                : null;
    }

    /** Checks that the transaction has not ended. Keys that it has already locked are omitted from the next steps. */
    private boolean checkOwnRecords() {
        Pair[] versions = txn.reader().newestOfPart(keys, request.getTransactionSize());
        BitSet areNew = versions != null ? null : txn.reader().findNewKeys(keys);
        boolean areUnlocked = txn.reader().areUnlocked(keys, request.getTransactionSize());
        for (int i = 0; i < keys.size(); i++) {
            byte[] key = keys.get(i).key();
            Mutation mutation = singles.get(i);
            Pair newest = versions != null ? versions[i] : areNew.get(i) ? null : MvccCommands.newest(data, key);
            MvccCommands.Outcome outcome = MvccCommands.outcome(data, key, startTs, newest);
            if (outcome.committed() && !store.failPoints().hit("repeat-is-conflict")) {
                answer.setOnePhaseCommitTs(outcome.commitTs());
                return end();
            }
            if (outcome.rolledBack()) {
                return end(KeyError.newBuilder().setAborted("the transaction was rolled back already"));
            }
            boolean shared = keys.get(i).shared();
            // Most keys have no lock of any kind, which a single lookup shows.
            boolean mayBeLocked = !areUnlocked && (shared || MvccCommands.anyLock(data, key));
            LockRecord own = mayBeLocked ? MvccCommands.ownLock(data, key, startTs, shared) : null;
            if (own == null) {
                remaining.add(new Write(mutation, newest, mayBeLocked));
            } else if (own.isAsyncCommit() != request.getAsyncCommit()) {
                // The two kinds of locks have different rules for the outcome.
                return end(KeyError.newBuilder()
                        .setRefused("invalid prewrite: the transaction has locks of another commit protocol"));
            } else {
                answer.setMinCommitTs(Math.max(answer.getMinCommitTs(), own.minCommitTs()));
            }
        }
        return true;
    }

    /**
     * Checks that no fence was raised after the writes were planned. Existing locks of the transaction were checked
     * before.
     */
    private boolean checkFences() {
        return remaining.isEmpty()
                || !txn.fences.rejects(txn.region(), request.getPlannedList())
                || end(KeyError.newBuilder().setRefused(PeerFences.REJECTION));
    }

    private boolean checkMemoryLocks() {
        for (LatchedKey held : keys) {
            long holder = held.shared() ? 0 : txn.memoryLocks.holder(held.key(), holderTs);
            if (holder == 0) {
                continue;
            }
            if (nowNs >= lockDeadlineNs) {
                answer.clear();
                return end(KeyError.newBuilder().setLocked(txn.memoryLocks.info(held.key())));
            }
            txn.waitQueue.parkForLock(holder, command, holderTs, held.key(), lockDeadlineNs);
            return false;
        }
        return true;
    }

    /** Checks that no other transaction has locked or changed the keys. */
    private boolean checkConflicts() {
        for (Write write : remaining) {
            Mutation mutation = write.mutation;
            byte[] key = mutation.getKey().toByteArray();
            KeyError error = MvccCommands.check(data, mutation, key, startTs, write.newest, write.mayBeLocked);
            if (error == null || (error.hasConflict() && isIgnored(mutation))) {
                continue;
            }
            if (error.hasLocked() && waitsFor(error.getLocked().getStartTs(), mutation, key)) {
                return false;
            }
            answer.addErrors(error);
        }
        return (answer.getErrorsCount() == 0 && !remaining.isEmpty()) || end();
    }

    /** Waits some time for a lock in the data store, before the client has to check the transaction status. */
    private boolean waitsFor(long holderStartTs, Mutation mutation, byte[] key) {
        long lookNs =
                Math.min(lockDeadlineNs, command.statusCheckNs(holderStartTs, request.getLookedIntoList(), nowNs));
        if (nowNs >= lookNs) {
            return false;
        }
        command.exclusive = !LockRecord.isShared(mutation.getKind());
        txn.waitQueue.parkForAnyLock(holderStartTs, command, holderTs, key, lookNs);
        return true;
    }

    private boolean isIgnored(Mutation mutation) {
        return store.failPoints().hit("conflict-unseen")
                || (mutation.getKind() == MutationKind.INSERT
                        && store.failPoints().hit("unique-by-read"))
                || (mutation.getForUpdateTs() > 0 && store.failPoints().hit("lost-lock-unseen"));
    }

    // ---- proposals -------------------------------------------------------------------------------------------------

    /** Proposes the locks of the first phase. Their latches hide nothing from reads. */
    private void lock() {
        long minCommitTs = Math.max(Math.max(startTs + 1, request.getMinCommitTs()), answer.getMinCommitTs());
        byte[] primary = request.getPrimary().toByteArray();
        if (keys.stream().anyMatch(key -> Arrays.equals(key.key(), primary))) {
            // Reads that found the primary missing have ignored the other locks of this transaction.
            minCommitTs = Math.max(minCommitTs, txn.maxTs() + 1);
        }
        KeyLatches.Hold hold = new KeyLatches.Hold(startTs, KeyLatches.INVISIBLE);
        latchSpans();
        txn.latches.acquire(keys, hold);
        if (sentRunEnd != null) {
            lockRun(new LockRecord(
                    MutationKind.INSERT, primary, startTs, request.getTtlMs(), 0, minCommitTs, null, null, owner()));
            return;
        }
        MvccCommands.Writes writes = new MvccCommands.Writes();
        for (Write write : remaining) {
            MvccCommands.prewrite(
                    write.mutation, primary, startTs, request.getTtlMs(), minCommitTs, null, owner(), writes);
        }
        propose(writes, keys, answer.setMinCommitTs(minCommitTs));
    }

    private void lockRun(LockRecord lock) {
        SortedRun run =
                SortedRuns.of(allKeys.getFirst(), sentRunEnd, singles.getFirst().getValue(), startTs, 0);
        afterFiles(KeyLatches.INVISIBLE, () -> SortedRuns.withLocks(run, lock, store.data()), withFiles -> {
            MvccCommands.Writes writes = new MvccCommands.Writes();
            writes.runs().add(withFiles);
            propose(writes, keys, answer.setMinCommitTs(lock.minCommitTs()));
        });
    }

    private void afterFiles(long commitTs, Supplier<SortedRun> writer, Consumer<SortedRun> proposal) {
        txn.withFiles.add(command, keys, commitTs, writer, withFiles -> {
            // The latches have kept the keys as they were. Fences and guards do not depend on latches.
            boolean passed = (store.failPoints().hit("fence-before-files") || checkFences()) && checkGuards();
            if (passed) {
                proposal.accept(withFiles);
            }
            return passed;
        });
    }

    /**
     * Proposes the locks of an async commit. The transaction may commit at their min_commit_ts, so the leader chooses it
     * like the timestamp of a one-phase commit.
     */
    private void lockForAsyncCommit() {
        KeyLatches.Hold hold = new KeyLatches.Hold(startTs, 0);
        txn.latches.acquire(keys, hold);
        long minCommitTs = store.failPoints().hit("async-max-ts-unseen") ? commitTs(0) : commitTs(txn.maxTs());
        hold.commitTs = store.failPoints().hit("async-latches-invisible") ? KeyLatches.INVISIBLE : minCommitTs;
        byte[] primary = request.getPrimary().toByteArray();
        MvccCommands.Writes writes = new MvccCommands.Writes();
        for (Write write : remaining) {
            List<ByteString> secondaries =
                    write.mutation.getKey().equals(request.getPrimary()) ? request.getSecondariesList() : List.of();
            MvccCommands.prewrite(
                    write.mutation, primary, startTs, request.getTtlMs(), minCommitTs, secondaries, owner(), writes);
        }
        answer.setHasWaiters(!txn.waitQueue.isEmpty() || txn.leader.hasLeaseHolders());
        // After a merge, a repeated request can have keys that were locked before.
        propose(writes, keys, answer.setMinCommitTs(Math.max(minCommitTs, answer.getMinCommitTs())));
    }

    private LockOwner owner() {
        return request.hasOwner() ? request.getOwner() : null;
    }

    /** Proposes a one-phase commit. The leader chooses the commit timestamp. */
    private void commit() {
        // The latches are acquired before max_ts is read. So a local reader finds the latches, or has raised max_ts
        // before.
        KeyLatches.Hold hold = new KeyLatches.Hold(startTs, 0);
        latchSpans();
        txn.latches.acquire(keys, hold);
        long commitTs = commitTs(txn.maxTs());
        ReadValidation.Verdict verdict = validation.validate(request, commitTs);
        if (verdict != ReadValidation.Verdict.UNCHANGED) {
            txn.unlatch(keys);
            waitOrReject(verdict);
            return;
        }
        hold.commitTs = commitTs;
        MvccCommands.Writes writes = new MvccCommands.Writes();
        SortedRun sent = null;
        for (Write write : remaining) {
            if (write.mutation.getKind() == MutationKind.RUN) {
                byte[] first = write.mutation.getKey().toByteArray();
                sent = SortedRuns.of(first, sentRunEnd, write.mutation.getValue(), startTs, commitTs);
                continue;
            }
            int from = writes.list().size();
            MvccCommands.onePhase(data, write.mutation, startTs, commitTs, writes);
            if (write.newest == null && bringsRow(write.mutation)) {
                writes.markFirstVersion(from);
            }
        }
        for (Run run : runs) {
            List<byte[]> ofRun = allKeys.subList(run.from(), run.to());
            ByteString rows = MutationRuns.pack(request.getMutationsList().subList(run.from(), run.to()));
            writes.runs().add(SortedRuns.of(ofRun.getFirst(), ofRun.getLast(), rows, startTs, commitTs));
        }
        if (sent == null || !txn.withFiles.suits(sent)) {
            proposeCommit(writes, sent, commitTs);
            return;
        }
        SortedRun large = sent;
        afterFiles(
                commitTs,
                () -> SortedRuns.withFiles(large, store.data()),
                withFiles -> proposeCommit(writes, withFiles, commitTs));
    }

    /** @param sent may be null */
    private void proposeCommit(MvccCommands.Writes writes, SortedRun sent, long commitTs) {
        if (sent != null) {
            writes.runs().add(sent);
        }
        store.counters().count(StoreCounter.ONE_PHASE_COMMITS);
        propose(writes, keys, PrewriteResponse.newBuilder().setOnePhaseCommitTs(commitTs));
    }

    private void latchSpans() {
        if (store.failPoints().hit("run-not-latched")) {
            return;
        }
        for (int i = 0; sentRunEnd != null && i < singles.size(); i++) {
            if (singles.get(i).getKind() == MutationKind.RUN) {
                keys.set(i, LatchedKey.span(keys.get(i).key(), sentRunEnd));
            }
        }
        for (Run run : runs) {
            keys.add(LatchedKey.span(allKeys.get(run.from()), allKeys.get(run.to() - 1)));
        }
    }

    /** A timestamp above all reads of this Region, and above all that the transaction has read. */
    private long commitTs(long maxTs) {
        long highest = Math.max(Math.max(startTs, request.getMinCommitTs()), maxTs);
        for (Mutation mutation : request.getMutationsList()) {
            highest = Math.max(highest, mutation.getForUpdateTs());
        }
        return highest + 1;
    }

    private static boolean bringsRow(Mutation mutation) {
        return mutation.getKind() == MutationKind.PUT
                || mutation.getKind() == MutationKind.INSERT
                || mutation.getKind() == MutationKind.RUN;
    }

    private void propose(MvccCommands.Writes writes, List<LatchedKey> held, PrewriteResponse.Builder response) {
        boolean bringRows =
                !request.getMakesRoom() && request.getMutationsList().stream().anyMatch(PrewriteCommand::bringsRow);
        LockCopies.deleteWith(writes, txn.memoryLocks, held, startTs);
        log.propose(
                command,
                writes,
                bringRows,
                startTs,
                held,
                RegionResponse.newBuilder().setPrewrite(response).build());
    }

    /** Lets the command wait or rejects it, because its reads have changed or depend on another transaction. */
    private void waitOrReject(ReadValidation.Verdict verdict) {
        if (verdict.waitsFor() != null) {
            txn.waitQueue.park(command, verdict.waitsFor(), Long.MAX_VALUE);
            return;
        }
        PrewriteResponse refusal = verdict.refusal();
        boolean locked = refusal.getErrorsCount() > 0 && refusal.getErrors(0).hasLocked();
        long lookNs = command.arrivedNs + PendingCommand.CHECK_STATUS_AFTER_NS;
        if (locked && nowNs < lookNs) {
            txn.waitQueue.park(
                    command, refusal.getErrors(0).getLocked().getKey().toByteArray(), lookNs);
        } else {
            command.respond(RegionResponse.newBuilder().setPrewrite(refusal));
        }
    }
}
