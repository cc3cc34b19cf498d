package org.flotilladb.region.client;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.KeyRun;
import org.flotilladb.base.Optimization;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.Fence;
import org.flotilladb.proto.LockGrant;
import org.flotilladb.proto.ReadRange;
import org.flotilladb.proto.RowReferences;
import org.flotilladb.region.client.buffer.ReadSet;
import org.flotilladb.region.client.buffer.SchemaVersions;
import org.flotilladb.region.client.buffer.WriteBuffer;
import org.flotilladb.region.client.commit.CommitInput;
import org.flotilladb.region.client.commit.TransactionCommitter;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.lock.LockGuards;
import org.flotilladb.region.client.read.LateStatement;
import org.flotilladb.region.client.read.PushdownPage;
import org.flotilladb.region.runtime.LateTimestamps;
import org.flotilladb.region.runtime.LocalNode;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;

/**
 * One transaction. It reads committed rows, merges them with its buffered writes, and commits these in one or two phases.
 *
 * <p>A statement reads in one of three ways:
 *
 * <ol>
 * <li>At its timestamp, which the first read requests ({@link TimestampView}). This is the default.
 * <li>Before it has its timestamp ({@link EarlyView}), after {@link #deferTimestamp}. Its results are valid only when the timestamp has
 *     confirmed them.
 * <li>By a lease, without a timestamp ({@link NewestReadStatement}). It then neither writes nor locks.
 * </ol>
 *
 * <p>One caller at a time uses a transaction. Futures complete on the thread that receives the response, or within the
 * call. A caller that starts another call without waiting for a future abandons the earlier call: its late result has
 * no effect on the transaction. Responses update the buffer, the {@link TransactionTimestamps timestamps} and the {@link
 * TransactionLocks locks}, so this object's monitor guards all three. It is never held while a request is sent.
 */
public final class Transaction {
    /** Used in place of a timestamp for reads of the newest versions, see {@link NewestReadStatement}. */
    public static final long NEWEST = Long.MAX_VALUE;

    private final TransactionClient client;
    private volatile boolean readCommitted;
    /** The read set; null unless the transaction is serializable. */
    private volatile ReadSet readSet;

    private final WriteBuffer buffer;
    private final SchemaVersions schemaVersions = new SchemaVersions();

    private final SelectedRows selected = new SelectedRows();

    private final TransactionTimestamps timestamps;
    private final TransactionLocks locks;
    /** Null unless locks of FOR UPDATE protect the commit. Set before the first statement. */
    private TransactionGuard guard;

    private volatile boolean ended;
    private volatile boolean isCommitting;

    /** Guarded by the client, like the next field. */
    boolean isGivenUp;

    Transaction nextGivenUp;

    private volatile long commitTs;

    /** Null before the commit. Not volatile, like the next field: other threads only show them. */
    private TransactionCommitter running;

    private long sessionId;

    /** Set before the commit begins. Not volatile, because the fence of its first write would slow down each read. */
    private BooleanSupplier givesUp = () -> false;

    private volatile boolean freesSpace;

    /** See {@link #skipsLock}. */
    private boolean skipsLocks;

    private final NewestReadStatement newest;
    private final TimestampView atTimestamp;
    private final LongTransaction aging;

    Transaction(TransactionClient client, IsolationLevel isolation) {
        this.client = client;
        this.buffer = new WriteBuffer(client.memory());
        this.readCommitted = isolation == IsolationLevel.READ_COMMITTED;
        this.readSet = isolation == IsolationLevel.SERIALIZABLE ? new ReadSet() : null;
        this.timestamps = new TransactionTimestamps(this, buffer, schemaVersions);
        this.locks = new TransactionLocks(this, buffer);
        this.newest = new NewestReadStatement(this);
        this.atTimestamp = new TimestampView(this);
        this.aging = new LongTransaction(this, buffer);
    }

    /** The buffered writes. The caller's thread only. */
    public WriteBuffer buffer() {
        aging.isUsed();
        locks.cancelWait();
        return buffer;
    }

    /** Reads the buffered writes without ending a {@link #rest}. Null after the end of the transaction. The caller's thread only. */
    synchronized <T> T inspect(Function<WriteBuffer, T> reader) {
        return ended ? null : reader.apply(buffer);
    }

    /** The read set that the commit must validate. A transaction without writes needs no validation. */
    public synchronized List<ReadRange> readsToValidate() {
        return readSet == null || !buffer.hasWrites() ? List.of() : readSet.list(timestamps.readTsAfterStart());
    }

    /**
     * Raises the isolation of a transaction under READ COMMITTED that has only locked keys. Its snapshot is the timestamp of its
     * statement, which must be known.
     */
    public synchronized void keepSnapshot(boolean serializable) {
        readCommitted = false;
        readSet = serializable ? new ReadSet() : null;
    }

    TransactionTimestamps timestamps() {
        return timestamps;
    }

    TransactionLocks locks() {
        return locks;
    }

    LongTransaction aging() {
        return aging;
    }

    void addReadKey(byte[] key) {
        if (readSet != null) {
            readSet.addKey(key);
        }
    }

    /** Adds the part of {@code [start, end)} that a page covers to the read set. */
    Page addToReadSet(byte[] start, byte[] end, boolean reverse, Page page) {
        if (readSet != null && page.resumeKey() == null) {
            readSet.add(start, end);
        } else if (readSet != null && reverse) {
            readSet.add(page.resumeKey(), end);
        } else if (readSet != null) {
            readSet.add(start, page.resumeKey());
        }
        return page;
    }

    public boolean isOver() {
        return ended;
    }

    /** The start timestamp; 0 until the transaction needs one. */
    public long startTs() {
        return timestamps.startTs();
    }

    /** The start that the versions of the transaction have. It is later than {@link #startTs} after a renewal. */
    public long commitStartTs() {
        return Math.max(startTs(), timestamps.renewedTs());
    }

    /** Lets the commit end a wait for locks as after its timeout. It asks between two requests, on any thread. */
    public void giveUpLocksIf(BooleanSupplier condition) {
        givesUp = condition;
    }

    /**
     * Lets the commit depend on the locks of FOR UPDATE that these guards have, and makes this transaction one of them with its
     * own such locks. Called before the first statement. The locks of a database with one Store cannot be lost, but its process
     * may have lost some as a guest of the directory.
     */
    public void join(LockGuards process) {
        LocalNode local = client.regionClient().environment().local();
        if (guard == null && (local == null || LocalNode.isReached(local.address()) || !process.isIdle())) {
            guard = new TransactionGuard(process, client.regionClient(), locks);
        }
    }

    /** After {@link #join}: lets the commit also depend on the guards of an application in another process. */
    public void relyOn(Supplier<CompletableFuture<List<Long>>> guards) {
        if (guard != null) {
            guard.relyOn(guards);
        }
    }

    /** How many locks of FOR UPDATE can protect other transactions. Any thread that has seen {@link #join}. */
    public long guardLocks() {
        return guard == null || ended ? 0 : guard.lockCount();
    }

    /** Copies the locks of FOR UPDATE to the log now. Fails with LOCK_LOST. Any thread that has seen {@link #join}. */
    public CompletableFuture<?> copyGuardLocks() {
        return guard == null ? CompletableFuture.completedFuture(null) : guard.copyNow();
    }

    /** Requires this object's monitor. */
    void guarded(byte[] key, LockGrant grant, Object thread) {
        if (guard != null) {
            guard.locked(startTs(), key, grant, thread);
        }
    }

    /** Notes that the application will not know of the rollback. Its commits that rely on the locks then fail. Any thread. */
    public void abandon() {
        locks.abandon();
    }

    /** Administrators see this session if the transaction holds the safe point. */
    public void belongsTo(long session) {
        sessionId = session;
    }

    long sessionId() {
        return sessionId;
    }

    /** 0 unless writes were committed. Any thread. */
    public long commitTs() {
        return commitTs;
    }

    /** How far a commit of many keys has come, or -1. Any thread. */
    public int commitPercent() {
        TransactionCommitter committer = running;
        return committer == null ? -1 : committer.percentDone();
    }

    /** A number that changes with each part of a large commit that has its response. Any thread. */
    public long commitSteps() {
        TransactionCommitter committer = running;
        return committer == null ? 0 : committer.sentKeys();
    }

    /** The keys that an open transaction has locked. Any thread. */
    public synchronized List<byte[]> lockedKeys() {
        return ended ? List.of() : buffer.lockedKeys();
    }

    public TransactionClient client() {
        return client;
    }

    boolean readCommitted() {
        return readCommitted;
    }

    /**
     * Starts a statement. Under READ COMMITTED, its reads see everything that was committed before this call.
     *
     * @throws ClientException if the transaction has expired, see {@link #rest}
     */
    public void beginStatement() {
        aging.isUsed();
        aging.checkNotExpired();
        newest.end();
        locks.cancelWait();
        locks.claims().statementEnds();
        atTimestamp.statementBegins();
        synchronized (this) {
            dropUnconfirmed();
            timestamps.statementBegins();
        }
    }

    /**
     * Says that the statement has ended, and that the next use begins another one. Meanwhile the transaction needs no
     * history: under READ COMMITTED it is renewed when it gets old, and with a snapshot it expires after the retention time.
     *
     * @param isReading whether a result of an earlier statement still reads. Any thread asks it
     */
    public void rest(BooleanSupplier isReading) {
        locks.claims().statementEnds();
        aging.rests(isReading);
    }

    /** Ends a {@link #rest}. Any other use does so too, unless it may be that of an open result. */
    public void wake() {
        aging.wakes();
    }

    /** Lets the next read of a statement that has deferred its timestamp take it. */
    public void stopEarlyReads() {
        LateStatement statement = timestamps.late();
        if (statement != null) {
            statement.stopEarlyReads();
        }
    }

    /**
     * Lets a statement that has just begun run without its timestamp, if that can save a request. Its first lock, its commit
     * or {@link #readTs} then takes the timestamp. They fail with UNCONFIRMED if the statement would have read other rows or
     * another catalog epoch at it. Until then its results are not valid.
     *
     * @param readsEarly false if the first read takes the timestamp
     */
    public CompletableFuture<Void> deferTimestamp(boolean readsEarly) {
        return timestamps.defer(readsEarly);
    }

    /** Whether the statement has deferred its timestamp, and still has none. */
    public boolean isUnconfirmed() {
        return timestamps.late() != null;
    }

    /** Undoes a statement that has ended without its timestamp. It has no locks. */
    public void dropUnconfirmed() {
        if (isUnconfirmed()) {
            locks.cancelWait();
            timestamps.undoUnconfirmed();
        }
    }

    /** The reads of the newest versions by the current statement. The caller's thread only. */
    public NewestReadStatement newest() {
        return newest;
    }

    /**
     * Describes how the current statement reads the Region of a key, and which node serves the read. Null when all
     * nodes are in this process.
     */
    public CompletableFuture<String> describeReads(byte[] key) {
        return view().describe(key);
    }

    /** The read timestamp of the current statement. */
    public CompletableFuture<Long> readTs() {
        return newest.isOn() ? CompletableFuture.completedFuture(NEWEST) : timestamps.request();
    }

    // ---- reads -----------------------------------------------------------------------------------------------------

    /** How the current statement reads. */
    private ReadView view() {
        return viewAt(newest.isOn() ? NEWEST : isUnconfirmed() ? LateTimestamps.PENDING : 0);
    }

    /** How a scan reads that has begun with this timestamp. */
    private ReadView viewAt(long ts) {
        return ts == NEWEST ? newest : ts == LateTimestamps.PENDING ? new EarlyView(this, atTimestamp) : atTimestamp;
    }

    /** The value of a key including buffered writes, or null. Complete on return if this process has the value. */
    public CompletableFuture<byte[]> get(byte[] key) {
        WriteBuffer.Change own = buffer().get(key);
        if (own != null && own.isWritten()) {
            return CompletableFuture.completedFuture(own.value());
        }
        addReadKey(key);
        ReadView view = view();
        Read local = view.tryGet(key);
        return local != Read.NOT_SERVED ? CompletableFuture.completedFuture(local.value()) : view.get(key);
    }

    /** The values of many keys including buffered writes, in the order of the keys; null for a key without a value. */
    public CompletableFuture<List<byte[]>> getAll(List<byte[]> keys) {
        keys.forEach(this::addReadKey);
        return getAll(keys, true, false);
    }

    /** As {@link #getAll(List)}, but the keys do not join the read set: a later version of them causes no conflict. */
    public CompletableFuture<List<byte[]>> peekAll(List<byte[]> keys) {
        // Callers keep what they learn here beyond the statement, so an early read will not do.
        return !isUnconfirmed() ? getAll(keys, true, true) : readTs().thenCompose(ts -> getAll(keys, true, true));
    }

    /** As {@link #getAll(List)}, without buffered writes. */
    public CompletableFuture<List<byte[]>> getAllCommitted(List<byte[]> keys) {
        keys.forEach(this::addReadKey);
        return getAll(keys, false, false);
    }

    /** Keeps a result of {@link #getAllCommitted} for the further reads of this statement. */
    public void remember(byte[] key, byte[] value) {
        atTimestamp.remember(key, value);
    }

    private CompletableFuture<List<byte[]>> getAll(List<byte[]> keys, boolean merged, boolean peeks) {
        List<byte[]> values = Arrays.asList(new byte[keys.size()][]);
        List<Integer> missing = new ArrayList<>();
        ReadView view = view();
        view.prefetch(keys);
        for (int i = 0; i < keys.size(); i++) {
            byte[] key = keys.get(i);
            WriteBuffer.Change own = merged ? buffer().get(key) : null;
            if (own != null && own.isWritten()) {
                values.set(i, own.value());
                continue;
            }
            Read local = peeks ? view.tryPeek(key) : view.tryGet(key);
            if (local == Read.NOT_SERVED) {
                missing.add(i);
            } else {
                values.set(i, local.value());
            }
        }
        if (missing.isEmpty()) {
            return CompletableFuture.completedFuture(values);
        }
        return view.getAll(missing.stream().map(keys::get).toList()).thenApply(fetched -> {
            for (int i = 0; i < fetched.size(); i++) {
                values.set(missing.get(i), fetched.get(i));
            }
            return values;
        });
    }

    /**
     * A page of committed rows of {@code [start, end)}, without buffered writes. {@link Page} states where the next
     * page starts. The page never contains a lock.
     */
    public CompletableFuture<Page> scan(byte[] start, byte[] end, boolean reverse, int limit, int maxBytes) {
        long ts = view().tryTimestamp();
        return ts > 0
                ? scan(start, end, reverse, limit, maxBytes, ts)
                : readTs().thenCompose(fresh -> atTimestamp.scan(start, end, reverse, limit, maxBytes, fresh));
    }

    /**
     * As {@link #scan(byte[], byte[], boolean, int, int)}, at a timestamp at which this transaction has already read,
     * or at {@link LateTimestamps#PENDING} for that of a statement that has deferred it.
     */
    public CompletableFuture<Page> scan(byte[] start, byte[] end, boolean reverse, int limit, int maxBytes, long ts) {
        ReadView view = viewAt(ts);
        Page local = view.tryScan(start, end, reverse, limit, maxBytes, ts);
        return local != Page.NOT_SERVED
                ? CompletableFuture.completedFuture(local)
                : view.scan(start, end, reverse, limit, maxBytes, ts);
    }

    /** Completes with null if the caller must read at the timestamp. */
    CompletableFuture<PushdownPage> scanEarly(byte[] start, byte[] end, int limit, RowReferences references) {
        LateStatement statement = timestamps.late();
        return statement == null
                ? CompletableFuture.completedFuture(null)
                : statement.scan(start, end, limit, references);
    }

    /**
     * Whether a scan may be in progress during other calls. It then changes no state of the transaction, and with a known timestamp
     * another thread may also start it.
     */
    public boolean mayScanAhead() {
        return readSet == null && view() == atTimestamp;
    }

    /** As {@link #scan(byte[], byte[], boolean, int, int, long)} on the caller's thread, or {@link Page#NOT_SERVED}. */
    public Page tryScan(byte[] start, byte[] end, boolean reverse, int limit, int maxBytes, long ts) {
        return viewAt(ts).tryScan(start, end, reverse, limit, maxBytes, ts);
    }

    // ---- writes ----------------------------------------------------------------------------------------------------

    synchronized long writeTs() {
        return timestamps.writeTs(skipsLocks);
    }

    public void put(byte[] key, byte[] value) {
        buffer().put(key, value, writeTs());
    }

    /** Writes a key that must not exist at commit. */
    public void insert(byte[] key, byte[] value) {
        buffer().insert(key, value, writeTs());
    }

    /**
     * Writes many keys, whose span the transaction must not use again. The commit fails with UNCONFIRMED unless their span is unused, and one request to
     * its Region can commit it.
     */
    public void insertRun(KeyRun run) {
        if (client.placement().clusterVersion() < ClusterVersion.SENT_RUNS) {
            throw new ClientException(FailureKind.UNCONFIRMED, "some nodes do not know sorted runs");
        }
        buffer().insertRun(run, writeTs());
    }

    public void delete(byte[] key) {
        buffer().delete(key, writeTs());
    }

    /**
     * Drops all keys in {@code [start, end)} with a single write. Readers at older timestamps can still read them. The
     * Stores remove the keys after the safe point has passed the commit. Until then, {@code start} reads as
     * {@code end}.
     *
     * <p>After the commit, no transaction may write a key of the range or commit an earlier write to it. The caller
     * must guarantee this when it allocates keys.
     */
    public void dropRange(byte[] start, byte[] end) {
        if (Arrays.compareUnsigned(start, end) >= 0) {
            throw new IllegalArgumentException("invalid range: its end must be above its start");
        }
        buffer().dropRange(start, end, writeTs());
    }

    /**
     * Marks a transaction that drops tables or indexes and writes little else. Stores with a full disk accept its
     * commit.
     */
    public void makesRoom() {
        freesSpace = true;
    }

    /** Adds a key to the read set of a serializable transaction, as if the transaction had read it. */
    public void dependOn(byte[] key) {
        addReadKey(key);
    }

    /**
     * Declares that the next writes to keys with this prefix rely on the schema of this statement's read timestamp,
     * which must be known. The commit fails if {@link TransactionClient#raiseFence a schema fence} was raised for the
     * prefix after that timestamp.
     */
    public void plans(byte[] prefix) {
        long mark = buffer().mark();
        synchronized (this) {
            schemaVersions.add(prefix, isUnconfirmed() ? LateTimestamps.PENDING : timestamps.current(), mark);
        }
    }

    public synchronized boolean hasPlanned(byte[] prefix) {
        return schemaVersions.contains(prefix);
    }

    /** The read timestamps at which the writes were planned, by key prefix. */
    List<Fence> plans() {
        return schemaVersions.list();
    }

    /**
     * Takes a shared lock at commit: the commit fails if another transaction has written the key. Shared locks do not
     * conflict with one another.
     */
    public void lockShared(byte[] key) {
        buffer().lockShared(key, writeTs());
    }

    public long mark() {
        locks.cancelWait();
        return buffer.mark();
    }

    /** Undoes the writes after a savepoint position. Locks remain held, except the locks of undone inserts. */
    public void rollbackTo(long mark) {
        locks.cancelWait();
        List<byte[]> undone;
        // The late timestamp of a cancelled statement may arrive now.
        synchronized (this) {
            undone = buffer.rollbackTo(mark);
            schemaVersions.rollbackTo(mark, buffer);
            timestamps.rolledBackTo(mark);
        }
        locks.releaseInserted(undone);
    }

    public boolean hasWrites() {
        locks.cancelWait();
        return !buffer.isEmpty();
    }

    /**
     * Returns whether the caller should write a key without locking it first, because the locks have used up their memory. From then on,
     * the commit checks each new key for versions above the first read timestamp. That of the statement would not do: a trigger may
     * have taken a newer one since the key was read. The start timestamp may be a spare one from before the session's last commit.
     */
    public synchronized boolean skipsLock() {
        // The caller may have collected a part that it has not locked yet.
        skipsLocks |= !buffer.hasRoomForLocks(2 * LockAttempt.MAX_PART_KEYS);
        return skipsLocks;
    }

    /** Makes {@link #skipsLock} return true from now on, whatever the memory. */
    public synchronized void stopLocking() {
        skipsLocks = true;
    }

    /**
     * Locks a key exclusively in the memory of its Region's leader.
     *
     * @param waitMs how long to wait for a lock of another transaction
     * @return the newest value including buffered writes
     */
    public CompletableFuture<byte[]> lock(byte[] key, long waitMs) {
        WriteBuffer.Change own = buffer().get(key);
        if (own != null && own.isWritten() && own.held()) {
            return CompletableFuture.completedFuture(own.value());
        }
        return locks.lock(key, waitMs, false, null).thenApply(LockedRow::value);
    }

    /**
     * Like {@link #lock}, for FOR UPDATE: the lock also prevents schema fences, and protects the other commits of the {@link #join process}.
     *
     * @param thread identifies the caller. Its own commits are protected at once, the others after 100 ms
     */
    public CompletableFuture<byte[]> lockForUpdate(byte[] key, long waitMs, Object thread) {
        // The lock of a written key returns the own value, which a rollback to a savepoint may undo.
        boolean isStored = readCommitted && !buffer().isWritten(key);
        return locks.lock(key, waitMs, false, thread).thenApply(row -> {
            if (isStored && row.value() != null && !Optimization.SELECTED_ROWS.isOff()) {
                selected.add(key, row.value());
            }
            return row.value();
        });
    }

    /** Like {@link #lock}, in place of a read. Without a value in the result, the caller must read and lock as usual. */
    public CompletableFuture<LockedRow> lockIfPresent(byte[] key, long waitMs) {
        WriteBuffer.Change own = buffer().get(key);
        if (!locks.readsNewest() || (own != null && (!own.held() || own.isWritten()))) {
            return CompletableFuture.completedFuture(new LockedRow(null, false));
        }
        byte[] value = own == null ? null : selected.take(key);
        if (value == null) {
            return locks.lock(key, waitMs, true, null);
        }
        LateStatement statement = timestamps.late();
        if (statement != null) {
            statement.usesSelectedRow(own.forUpdateTs());
        }
        return CompletableFuture.completedFuture(new LockedRow(value, false));
    }

    /**
     * Confirms a statement without a request if it has read only a row that FOR UPDATE had locked. The statement must read and write nothing afterwards.
     *
     * @param isCatalogNewest whether the catalog of the statement is still the newest one
     * @return false if the statement still needs its timestamp, or has it
     */
    public boolean confirmBySelectedRow(BooleanSupplier isCatalogNewest) {
        LateStatement statement = timestamps.late();
        long lockTs = statement == null ? 0 : statement.selectedRowTs();
        synchronized (this) {
            if (lockTs == 0 || schemaVersions.hasPending()) {
                return false;
            }
        }
        return isCatalogNewest.getAsBoolean() && timestamps.confirmedByLock(statement, lockTs);
    }

    /**
     * Locks keys that this statement has read, with few requests and without a wait. Fails with UNCONFIRMED, and locks none
     * of them, if another transaction holds one or has changed it since.
     */
    public CompletableFuture<Void> lockUnchanged(List<byte[]> keys) {
        return locks.lockUnchanged(keys);
    }

    /**
     * Locks the keys that this statement inserts, before or after it has buffered them, and finds the keys that exist.
     * Existing keys are not locked. The lock of a key is released when its insert is undone. Each Region receives one
     * request per 1024 keys.
     *
     * <p>A transaction with more than {@value TransactionLocks#MAX_INSERT_LOCKS} of these locks reads the keys instead.
     * If another transaction inserts the same key concurrently, the later commit then fails.
     *
     * @param keys in ascending order; no earlier statement of this transaction has written them
     * @param waitMs how long to wait for locks of other transactions
     */
    public CompletableFuture<InsertLockResult> lockNew(List<byte[]> keys, long waitMs) {
        return locks.lockNew(keys, waitMs);
    }

    /**
     * Takes the place of {@link #lockNew} for keys from a sequence, if the statement then needs no request. It has buffered
     * the keys. They are treated like locks that their leader has lost: the next heartbeat requests them, and the commit fails
     * if another transaction has inserted one.
     *
     * @return false if the caller must lock the keys now
     */
    public boolean lockNewLater(List<byte[]> keys) {
        LateStatement statement = timestamps.late();
        // Statements share an arrived timestamp, so it cannot be a start.
        long timestamp = statement == null ? timestamps.current() : startTs() == 0 ? 0 : statement.arrivedTimestamp();
        if (timestamp == 0
                || !locks.hasRoomFor(keys)
                || !LateStatement.areAbsentAtFollower(client.regionClient(), keys)) {
            return false;
        }
        if (statement != null) {
            timestamps.confirmed(statement, timestamp);
        }
        locks.leaveToHeartbeats(keys);
        return true;
    }

    // ---- the end ---------------------------------------------------------------------------------------------------

    /**
     * Commits and ends the transaction. The future completes when a majority has stored the commit durably. It fails
     * with CONFLICT if the transaction was certainly not committed, and with UNKNOWN_OUTCOME if the outcome could not
     * be determined in time.
     */
    public CompletableFuture<Void> commit() {
        return commit(client.regionClient().settings().operationTimeoutMs());
    }

    /**
     * As {@link #commit()}.
     *
     * @param lockWaitMs how long to wait for rows that other transactions have locked but not written; then the commit
     *     fails with LOCK_TIMEOUT
     */
    public CompletableFuture<Void> commit(long lockWaitMs) {
        return commit(lockWaitMs, this);
    }

    /**
     * As {@link #commit(long)}. It also fails with LOCK_LOST if a lock that protects it has ended early.
     *
     * @param thread as for {@link #lockForUpdate}
     */
    public CompletableFuture<Void> commit(long lockWaitMs, Object thread) {
        boolean hasTimestamp;
        newest.end();
        locks.cancelWait();
        synchronized (this) {
            if (!end()) {
                return CompletableFuture.failedFuture(new IllegalStateException("the transaction has ended"));
            }
            timestamps.ignoreRequested();
            hasTimestamp = startTs() != 0;
        }
        if (aging.expiry() != null) {
            release();
            return CompletableFuture.failedFuture(aging.expiry());
        }
        if (buffer.isEmpty()) {
            // Without a timestamp the transaction is not registered, and has sent no request for a lock.
            if (hasTimestamp) {
                timestamps.unregister();
                var unused = locks.releaseAll(false);
            }
            buffer.giveBack();
            return CompletableFuture.completedFuture(null);
        }
        isCommitting = true;
        buffer.beginCommit();
        CompletableFuture<List<Long>> guards =
                guard == null ? CompletableFuture.completedFuture(List.of()) : guard.endForCommit(thread);
        return guards.thenCompose(known -> timestamps.forCommit())
                .whenComplete((ts, failure) -> {
                    if (failure != null) {
                        buffer.giveBack();
                    }
                })
                .thenCompose(ts -> commitFrom(ts, guards.join(), lockWaitMs))
                .handle((done, failure) -> afterCommit(failure))
                .thenCompose(next -> next);
    }

    private CompletableFuture<Void> afterCommit(Throwable failure) {
        if (failure == null) {
            timestamps.committed();
        }
        timestamps.unregister();
        // The row locks of a renewed transaction outlast its commit. The next statement must find them released.
        boolean isRenewed = timestamps.renewedTs() != 0;
        CompletableFuture<Void> released = locks.releaseAll(failure == null && !isRenewed);
        if (guard != null) {
            guard.close(failure == null);
        }
        if (failure != null) {
            return CompletableFuture.failedFuture(failure);
        }
        return isRenewed ? released.exceptionally(unreached -> null) : CompletableFuture.completedFuture(null);
    }

    /** Returns false if the transaction has ended before. */
    private synchronized boolean end() {
        if (ended) {
            return false;
        }
        ended = true;
        return true;
    }

    private CompletableFuture<Void> commitFrom(long ts, List<Long> guards, long lockWaitMs) {
        TransactionCommitter committer;
        try {
            committer = new TransactionCommitter(
                    client.regionClient(),
                    client.resolver(),
                    client.commits(),
                    commitInput(ts, guards),
                    lockWaitMs,
                    givesUp);
        } catch (ClientException unreadable) {
            buffer.giveBack();
            throw unreadable;
        }
        running = committer;
        return committer.run().whenComplete((done, failure) -> {
            commitTs = committer.committedTs();
            committer.remaining().whenComplete((end, trouble) -> buffer.giveBack());
        });
    }

    private synchronized CommitInput commitInput(long ts, List<Long> guards) {
        LateStatement late = timestamps.late();
        boolean isRenewed = timestamps.renewedTs() != 0;
        return new CommitInput(
                buffer,
                readsToValidate(),
                plans(),
                commitStartTs(),
                isRenewed ? ts : 0,
                timestamps.startedNs(),
                timestamps.highestReadTs(),
                freesSpace,
                late == null ? null : late.request(null),
                isRenewed ? null : locks.owner(),
                guards);
    }

    /**
     * Called before a rollback while the application believes that the transaction goes on. If it is a guard, the other commits of
     * the application fail until the result runs.
     */
    public Runnable endsUnnoticed() {
        return guard == null ? () -> {} : guard.endsUnnoticed();
    }

    /** Ends the transaction without a commit. */
    public void rollback() {
        try {
            newest.end();
            locks.cancelWait();
            if (end()) {
                release();
            }
        } catch (Error e) {
            giveUp(e);
            throw e;
        }
    }

    /**
     * Called if an Error has interrupted the commit or the rollback, or the wait for it. It needs no memory. The locks and the snapshot end
     * when the client resumes. Otherwise their heartbeats would go on for ever.
     */
    public void giveUp(Throwable failure) {
        client.addGivenUp(this);
        Mishaps.note(failure);
    }

    /** A commit may still be running. So it keeps its writes, and only loses what a paused process would lose. */
    void letGo() {
        end();
        if (!isCommitting) {
            release();
            return;
        }
        // A Store in memory would remove versions at once that the commit checks.
        client.open().keepAllVersions();
        timestamps.unregister();
        client.keeper().ends(startTs());
        if (running != null) {
            running.stopHeartbeats();
        }
        if (guard != null) {
            guard.close(false);
        }
    }

    private void release() {
        // A statement on another thread may have started a read since the first call.
        newest.end();
        timestamps.unregister();
        if (guard != null) {
            guard.close(false);
        }
        var unused = locks.releaseAll(false);
        buffer.giveBack();
    }
}
