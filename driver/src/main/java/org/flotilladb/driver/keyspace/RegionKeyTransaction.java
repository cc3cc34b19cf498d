package org.flotilladb.driver.keyspace;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.KeyRun;
import org.flotilladb.base.Optimization;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.base.threads.Timers;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.driver.cluster.BlockingCalls;
import org.flotilladb.driver.cluster.CancellableWait;
import org.flotilladb.engine.Progress;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.ResultCursor;
import org.flotilladb.engine.keyspace.Staleness;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.flotilladb.engine.keyspace.StatementTransaction.ClaimRange;
import org.flotilladb.engine.keyspace.StatementWaits;
import org.flotilladb.engine.keyspace.StatementWaits.RequestKind;
import org.flotilladb.engine.keyspace.TransactionMode;
import org.flotilladb.proto.Claim;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.region.client.LockedRow;
import org.flotilladb.region.client.PushdownReads;
import org.flotilladb.region.client.RowClaim;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.runtime.LateTimestamps;
import org.flotilladb.region.runtime.StaleReads;

/**
 * Implements a transaction of the SQL engine. Each method blocks until the transaction client has the result. Used by
 * one thread.
 */
final class RegionKeyTransaction implements StatementTransaction {
    private static final int FIRST_PREFETCHED_KEYS = 64;
    private static final long MAX_PREFETCHED_BYTES = 4 << 20;
    private static final long PROGRESS_MS = 200;

    private final Transaction transaction;
    private final TransactionMode mode;
    private final KeyScope scope;
    /** Null outside of tests. */
    private final CommitInterceptor interceptor;

    private final MeasuredCalls calls = new MeasuredCalls();
    /** Why the last statement could not read the newest versions; null if it could. */
    private RemoteReadReason obstacle;

    /** Null unless the transaction has ended with writes in temporary files. */
    private Footprint keptFootprint;

    RegionKeyTransaction(Transaction transaction, TransactionMode mode, KeyScope scope, CommitInterceptor interceptor) {
        this.interceptor = interceptor;
        this.scope = scope;
        this.transaction = transaction;
        this.mode = mode;
    }

    void replaceErrors(UnaryOperator<KeySpaceException> ofReads) {
        calls.replaceErrors(ofReads);
    }

    Transaction transaction() {
        return transaction;
    }

    @Override
    public void start() {
        readTimestamp();
    }

    private long readTimestamp() {
        recordRead();
        return transaction.isUnconfirmed() ? LateTimestamps.PENDING : calls.await(transaction.readTs());
    }

    @Override
    public void deferTimestamp(boolean readsEarly) {
        calls.await(transaction.deferTimestamp(readsEarly));
    }

    @Override
    public void confirm() {
        if (transaction.isUnconfirmed()) {
            calls.await(transaction.readTs());
        }
    }

    @Override
    public boolean confirmBySelectedRow(BooleanSupplier isCatalogNewest) {
        return transaction.confirmBySelectedRow(isCatalogNewest);
    }

    @Override
    public boolean dropUnconfirmed() {
        boolean drops = transaction.isUnconfirmed();
        transaction.dropUnconfirmed();
        return drops;
    }

    @Override
    public void beginStatement() {
        try {
            transaction.beginStatement();
        } catch (ClientException e) {
            throw BlockingCalls.convert(e);
        }
    }

    @Override
    public void rest(BooleanSupplier isReading) {
        transaction.rest(isReading);
    }

    @Override
    public void wake() {
        transaction.wake();
    }

    @Override
    public boolean readNewest(byte[] key, boolean steady) {
        Staleness staleness = mode.staleness();
        obstacle = transaction.newest().begin(key, steady, staleness == null ? null : new SessionLimits(staleness));
        return obstacle == null;
    }

    @Override
    public RemoteReadReason whyNotNewest() {
        if (mode.isolation() != TransactionMode.Isolation.READ_COMMITTED) {
            return RemoteReadReason.ISOLATION;
        }
        return obstacle == null ? RemoteReadReason.NO_NODE : obstacle;
    }

    /** The limits of the session for old rows. */
    private final class SessionLimits implements StaleReads {
        private final Staleness staleness;

        SessionLimits(Staleness staleness) {
            this.staleness = staleness;
        }

        @Override
        public long maxAgeNs() {
            return staleness.maxAgeNs();
        }

        @Override
        public long floorNs(long regionId) {
            return staleness.floorNs(regionId);
        }

        @Override
        public void readsNewest(long regionId) {
            staleness.sees(regionId, transaction.client().nowNs());
        }
    }

    @Override
    public boolean readNewestRemotely(byte[] beside) {
        return transaction.newest().beginRemotely(beside);
    }

    @Override
    public byte[] besideNewest() {
        return transaction.newest().beside();
    }

    @Override
    public void endNewest() {
        transaction.newest().end();
    }

    @Override
    public String describeReads(byte[] key) {
        return BlockingCalls.await(transaction.describeReads(key));
    }

    /** Records that the session may now see newer data than the local replica has. */
    private void recordRead() {
        if (mode.staleness() != null && !transaction.newest().isOn()) {
            mode.staleness().sees(transaction.client().nowNs());
        }
    }

    /**
     * Rejects locks and writes in a statement that reads without a timestamp, because their conflicts are detected by
     * timestamps.
     */
    private void requireTimestamp() {
        if (transaction.newest().isOn()) {
            throw new KeySpaceException(RemoteReadReason.LOCKING);
        }
    }

    @Override
    public byte[] get(byte[] key) {
        scope.requireRead(key);
        return calls.read(transaction, () -> transaction.get(key));
    }

    @Override
    public List<byte[]> getAll(List<byte[]> keys, long mark) {
        if (keys.isEmpty()) {
            return List.of();
        }
        List<byte[]> newest = calls.read(transaction, () -> transaction.getAll(keys));
        if (mark < 0) {
            return newest;
        }
        List<byte[]> values = new ArrayList<>(newest);
        for (int i = 0; i < values.size(); i++) {
            byte[] key = keys.get(i);
            if (transaction.buffer().changedSince(key, mark)) {
                KeyCursor then = scan(key, Arrays.copyOf(key, key.length + 1), false, 1, mark);
                values.set(i, then.next() ? then.value() : null);
            }
        }
        return values;
    }

    @Override
    public List<byte[]> getAllCommitted(List<byte[]> keys) {
        return keys.isEmpty() ? List.of() : calls.read(transaction, () -> transaction.getAllCommitted(keys));
    }

    @Override
    public List<byte[]> prefetch(List<byte[]> keys) {
        List<byte[]> values = new ArrayList<>();
        long bytes = 0;
        while (values.size() < keys.size() && bytes < MAX_PREFETCHED_BYTES) {
            // The first values tell how many fit.
            long count = values.isEmpty() ? FIRST_PREFETCHED_KEYS : MAX_PREFETCHED_BYTES * values.size() / bytes;
            for (byte[] value :
                    getAllCommitted(keys.subList(values.size(), (int) Math.min(keys.size(), values.size() + count)))) {
                byte[] key = keys.get(values.size());
                transaction.remember(key, value);
                values.add(value);
                bytes += key.length + (value == null ? 0L : value.length);
            }
        }
        return values;
    }

    @Override
    public List<byte[]> peekAll(List<byte[]> keys) {
        return calls.read(transaction, () -> transaction.peekAll(keys));
    }

    @Override
    public boolean buffers(byte[] key) {
        return transaction.buffer().isWritten(key);
    }

    @Override
    public KeyCursor scan(byte[] start, byte[] end, boolean reverse, int limitHint, long mark) {
        scope.requireRead(start);
        return new MergedCursor(calls, transaction, readTimestamp(), start, end, reverse, limitHint, mark);
    }

    @Override
    public boolean canEvaluate(byte[] start, byte[] end) {
        return PushdownReads.arePossible(transaction, start, end);
    }

    @Override
    public ResultCursor evaluate(byte[] start, byte[] end, byte[] program, int limitHint) {
        confirm();
        return new ProgramCursor(
                calls, new PushdownReads(transaction, readTimestamp()), program, start, end, limitHint);
    }

    @Override
    public KeyCursor scanReferences(byte[] start, byte[] end, byte[] keyPrefix, int limitHint) {
        return PushdownReads.canScanWithReferenced(transaction, start, end) && !Optimization.ROWS_WITH_ENTRIES.isOff()
                ? new IndexRowsCursor(
                        calls,
                        transaction,
                        new PushdownReads(transaction, readTimestamp()),
                        start,
                        end,
                        keyPrefix,
                        limitHint)
                : scan(start, end, false, limitHint);
    }

    @Override
    public void put(byte[] key, byte[] value) {
        buffered(key, () -> transaction.put(key, value));
    }

    @Override
    public void insert(byte[] key, byte[] value) {
        buffered(key, () -> transaction.insert(key, value));
    }

    @Override
    public void insertRun(KeyRun run) {
        scope.requireWrite(run.lastKey());
        buffered(run.firstKey(), () -> transaction.insertRun(run));
    }

    @Override
    public void delete(byte[] key) {
        buffered(key, () -> transaction.delete(key));
    }

    @Override
    public void makesRoom() {
        transaction.makesRoom();
    }

    @Override
    public void changesCatalog() {
        transaction.buffer().markCatalogChange();
    }

    @Override
    public void dropRange(byte[] start, byte[] end) {
        buffered(start, () -> transaction.dropRange(start, end));
    }

    @Override
    public void dependOn(byte[] key) {
        transaction.dependOn(key);
    }

    @Override
    public void plans(byte[] prefix) {
        buffered(prefix, () -> transaction.plans(prefix));
    }

    @Override
    public boolean hasPlanned(byte[] prefix) {
        return transaction.hasPlanned(prefix);
    }

    @Override
    public void lockShared(byte[] key) {
        buffered(key, () -> transaction.lockShared(key));
    }

    /** Buffers a write. Its conflicts are detected by the timestamp of the statement, which must be known. */
    private void buffered(byte[] key, Runnable write) {
        scope.requireWrite(key);
        requireTimestamp();
        start();
        try {
            if (ShortcutProbe.isInstalled()
                    && transaction.buffer().recentWrites() >= ShortcutProbe.rows(Integer.MAX_VALUE)) {
                transaction.buffer().spill();
                Shortcut.WRITE_FILE.countIf(transaction.buffer().isSpilled());
            }
            write.run();
        } catch (ClientException e) {
            throw BlockingCalls.convert(e);
        }
    }

    @Override
    public void countOtherMemory(long bytes) {
        try {
            transaction.buffer().countOtherMemory(bytes);
        } catch (ClientException e) {
            throw BlockingCalls.convert(e);
        }
    }

    @Override
    public boolean skipsLock() {
        if (ShortcutProbe.areLocksExhausted()) {
            transaction.stopLocking();
        }
        return transaction.skipsLock();
    }

    @Override
    public byte[] lock(byte[] key, long waitMs) {
        scope.requireWrite(key);
        requireTimestamp();
        return lockCall(() -> transaction.lock(key, waitMs < 0 ? mode.lockTimeoutMs() : waitMs));
    }

    @Override
    public byte[] lockForUpdate(byte[] key, long waitMs) {
        scope.requireWrite(key);
        requireTimestamp();
        return lockCall(() ->
                transaction.lockForUpdate(key, waitMs < 0 ? mode.lockTimeoutMs() : waitMs, Thread.currentThread()));
    }

    @Override
    public boolean canClaim() {
        return !transaction.newest().isOn() && !Optimization.CLAIMS.isOff();
    }

    @Override
    public KeyCursor claim(List<byte[]> keys, int count, boolean isForUpdate) {
        keys.forEach(scope::requireWrite);
        return cursorOf(RowClaim.of(transaction, keys, isForUpdate), count);
    }

    @Override
    public KeyCursor claim(ClaimRange range, int count, boolean isForUpdate) {
        if (range == null
                || Optimization.CLAIMED_RANGES.isOff()
                || !RowClaim.findsCandidates(transaction, range.rowPrefix(), KeyBytes.after(range.rowPrefix()))) {
            // The head of a queue would rarely be the same when the timestamp confirms it.
            transaction.stopEarlyReads();
            return null;
        }
        scope.requireWrite(range.rowPrefix());
        recordRead();
        Claim claim = Claim.newBuilder()
                .setStart(ByteString.copyFrom(range.start()))
                .setEnd(ByteString.copyFrom(range.end()))
                .setRowPrefix(range.isIndex() ? ByteString.copyFrom(range.rowPrefix()) : ByteString.EMPTY)
                .setFilter(ByteString.copyFrom(range.filter()))
                .build();
        return cursorOf(RowClaim.of(transaction, claim, isForUpdate), count);
    }

    private KeyCursor cursorOf(RowClaim claim, int count) {
        return new ClaimCursor(claim, count, limit -> {
            calls.checkCanceled();
            return lockCall(() -> claim.next(limit));
        });
    }

    @Override
    public void secureLocks() {
        BlockingCalls.await(transaction.copyGuardLocks());
    }

    @Override
    public void joinApplication() {
        transaction.join(transaction.client().guards());
    }

    @Override
    public LockedValue lockIfPresent(byte[] key, long waitMs) {
        requireTimestamp();
        LockedRow row = lockCall(() -> transaction.lockIfPresent(key, waitMs < 0 ? mode.lockTimeoutMs() : waitMs));
        return row.value() == null ? null : new LockedValue(row.value(), row.isNewer());
    }

    @Override
    public void lockUnchanged(List<byte[]> keys) {
        lockCall(() -> transaction.lockUnchanged(keys));
    }

    @Override
    public NewKeys lockNew(List<byte[]> keys, long waitMs) {
        requireTimestamp();
        recordRead();
        var found = lockCall(() -> transaction.lockNew(keys, waitMs < 0 ? mode.lockTimeoutMs() : waitMs));
        return new NewKeys(found.existing(), found.foundNewer());
    }

    @Override
    public boolean lockNewLater(List<byte[]> keys) {
        return !Optimization.LATER_LOCKS.isOff() && transaction.lockNewLater(keys);
    }

    @Override
    public long mark() {
        return transaction.mark();
    }

    @Override
    public void rollbackTo(long mark) {
        transaction.rollbackTo(mark);
    }

    @Override
    public boolean hasWrites() {
        return transaction.hasWrites();
    }

    @Override
    public void commit() {
        keepFootprint();
        if (interceptor != null
                && calls.isOfSession()
                && transaction.hasWrites()
                && !transaction.buffer().changesCatalog()) {
            interceptor.intercept(this::commitNow, this::rollback);
        } else {
            commitNow();
        }
    }

    private void commitNow() {
        // A single statement in autocommit mode holds no locks before its commit, so it waits for the locks of other
        // transactions here.
        boolean writes = transaction.hasWrites();
        if (writes) {
            calls.measure(RequestKind.COMMIT, this::awaitCommitUnlessCancelled);
            recordRead();
        } else {
            awaitCommit();
        }
    }

    private Void awaitCommit() {
        long lockWaitMs = mode.explicit() ? transaction.client().operationTimeoutMs() : mode.lockTimeoutMs();
        try {
            CompletableFuture<Void> outcome = transaction.commit(lockWaitMs, Thread.currentThread());
            if (!outcome.isDone() && transaction.buffer().isLarge()) {
                awaitLarge(outcome);
            }
            return BlockingCalls.awaitOutcome(outcome);
        } catch (RuntimeException | Error e) {
            if (Mishaps.errorOf(e) != null) {
                transaction.giveUp(e);
            }
            throw e;
        }
    }

    /** Tells the progress. An Error elsewhere in the process does not end the wait while the commit advances. */
    private void awaitLarge(CompletableFuture<Void> outcome) {
        CompletableFuture<Boolean> end = outcome.handle((done, failure) -> true);
        long beganNs = System.nanoTime();
        long advancedNs = beganNs;
        long steps = 0;
        while (true) {
            long before = steps;
            steps = transaction.commitSteps();
            advancedNs = steps == before ? advancedNs : System.nanoTime();
            Error loss = Mishaps.lossSince(beganNs, advancedNs);
            CompletableFuture<Boolean> step =
                    loss == null || end.isDone() ? end.copy() : CompletableFuture.failedFuture(loss);
            Workers.Task limit = Timers.after(PROGRESS_MS, () -> step.complete(false));
            if (BlockingCalls.awaitOutcome(step)) {
                limit.cancel();
                return;
            }
            try {
                Progress.tell(() -> "Committing: " + Math.max(0, commitPercent()) + " %");
            } catch (RuntimeException e) {
                // A listener can end a statement, but not a commit.
            }
        }
    }

    @Override
    public int commitPercent() {
        return transaction.commitPercent();
    }

    /** A cancellation cannot end a commit, but its wait for the locks of others. */
    private Void awaitCommitUnlessCancelled() {
        CancellableWait guard = calls.isOfSession() ? CancellableWait.current() : null;
        BooleanSupplier isStopped = () -> guard != null && guard.isStopped(!mode.explicit());
        transaction.giveUpLocksIf(isStopped);
        try {
            return awaitCommit();
        } catch (KeySpaceException e) {
            boolean hasGivenUp = e.kind() == FailureKind.LOCK_TIMEOUT && isStopped.getAsBoolean();
            throw hasGivenUp
                    ? new KeySpaceException(
                            FailureKind.CANCELLED,
                            "The statement was cancelled while it waited for a lock, and has changed nothing.")
                    : e;
        }
    }

    private <T> T lockCall(Supplier<CompletableFuture<T>> request) {
        scope.requirePresent();
        return calls.measure(RequestKind.LOCK, () -> BlockingCalls.await(request.get()));
    }

    @Override
    public void measureWith(StatementWaits waits) {
        calls.countIn(waits);
        transaction.belongsTo(waits.sessionId());
    }

    @Override
    public long startTs() {
        return transaction.startTs();
    }

    @Override
    public long commitTs() {
        return transaction.commitTs();
    }

    @Override
    public List<byte[]> lockedKeys() {
        return transaction.lockedKeys();
    }

    @Override
    public boolean isTooLargeToLock() {
        return !transaction.buffer().fitsLocks();
    }

    @Override
    public Footprint footprint() {
        return transaction.buffer().isSpilled() && transaction.isOver() ? keptFootprint : readFootprint();
    }

    /** The temporary files end with the transaction. Only a statement in autocommit mode runs again. */
    private void keepFootprint() {
        if (!mode.explicit() && !transaction.isOver() && transaction.buffer().isSpilled()) {
            try {
                keptFootprint = readFootprint();
            } catch (ClientException unreadable) {
                // The next attempt then takes no locks first.
            }
        }
    }

    private Footprint readFootprint() {
        if (isTooLargeToLock()) {
            return null;
        }
        List<byte[]> written = new ArrayList<>();
        transaction.buffer().mutations(false).forEachRemaining(mutation -> {
            if (mutation.getKind() != MutationKind.SHARED_LOCK) {
                written.add(mutation.getKey().toByteArray());
            }
        });
        return new Footprint(
                written,
                transaction.readsToValidate().stream()
                        .map(range -> Map.entry(
                                range.getStart().toByteArray(), range.getEnd().toByteArray()))
                        .toList());
    }

    @Override
    public void keepSnapshot(TransactionMode.Isolation isolation) {
        if (isolation != TransactionMode.Isolation.READ_COMMITTED) {
            start();
            transaction.keepSnapshot(isolation == TransactionMode.Isolation.SERIALIZABLE);
        }
    }

    @Override
    public Runnable rollbackUnnoticed() {
        Runnable notice = transaction.endsUnnoticed();
        rollback();
        return notice;
    }

    @Override
    public void rollback() {
        try {
            transaction.rollback();
        } catch (ClientException | KeySpaceException e) {
            // The locks expire after their time to live.
        }
    }
}
