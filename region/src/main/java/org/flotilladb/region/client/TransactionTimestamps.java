package org.flotilladb.region.client;

import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.Optimization;
import org.flotilladb.region.client.buffer.SchemaVersions;
import org.flotilladb.region.client.buffer.WriteBuffer;
import org.flotilladb.region.client.read.LateStatement;
import org.flotilladb.region.client.routing.RegionClient;
import org.flotilladb.region.client.routing.SpareTimestamps.Spare;
import org.flotilladb.region.runtime.LateTimestamps;

/**
 * The timestamps of one {@link Transaction}, whose monitor guards them.
 *
 * <ul>
 * <li>The start timestamp identifies the transaction. From {@link #start} until {@link #unregister}, its versions are kept.
 * <li>Under READ COMMITTED each statement has its own read timestamp. One that arrives after its statement has ended is ignored.
 * <li>A statement that has deferred its timestamp is either {@link #confirmed} or undone, before the next one begins.
 * </ul>
 */
final class TransactionTimestamps {
    private final Transaction transaction;
    private final RegionClient regions;
    private final WriteBuffer buffer;
    private final SchemaVersions schemaVersions;

    private long startTs;
    /** 0, or the start with which the transaction commits, see {@link LongTransaction}. */
    private volatile long renewedTs;

    private long startedNs;
    /** Whether the Placement Driver keeps the versions that this transaction may read. */
    private boolean isRegistered;

    /** Of the current statement; 0 until it needs one. */
    private long readTs;

    private long firstReadTs;
    private long highestReadTs;
    private long statementNumber;

    /** Whether the transaction has read versions that may be newer than every timestamp it knows. */
    private boolean hasReadNewerVersions;

    /** Null unless the statement runs before it has its timestamp. */
    private volatile LateStatement late;

    /** The position in the buffer at which that statement has begun. */
    private long lateMark;

    TransactionTimestamps(Transaction transaction, WriteBuffer buffer, SchemaVersions schemaVersions) {
        this.transaction = transaction;
        this.regions = transaction.client().regionClient();
        this.buffer = buffer;
        this.schemaVersions = schemaVersions;
    }

    // ---- the start timestamp ---------------------------------------------------------------------------------------

    /** 0 until the transaction needs one. */
    long startTs() {
        synchronized (transaction) {
            return startTs;
        }
    }

    void start(long ts, long atNs) {
        synchronized (transaction) {
            startTs = ts;
            startedNs = atNs;
            if (!transaction.isOver()) {
                isRegistered = true;
                transaction.client().open().begins(ts, transaction);
            }
        }
    }

    /** Reads at this timestamp from now on, without registration: garbage collection does not wait for this transaction. */
    void readAt(long ts) {
        synchronized (transaction) {
            startTs = ts;
            useReadTs(ts);
        }
    }

    long renewedTs() {
        return renewedTs;
    }

    /** Requires the monitor. The transaction is open, and nothing that it relies on has changed up to the timestamp. */
    void renew(long ts, long atNs) {
        transaction.client().open().moves(startTs, transaction.commitStartTs(), ts);
        schemaVersions.renew(ts);
        renewedTs = ts;
        startedNs = atNs;
    }

    /** Allows the garbage collection of the versions that only this transaction could read. */
    void unregister() {
        synchronized (transaction) {
            if (isRegistered) {
                transaction.client().open().ends(startTs, transaction.commitStartTs());
                isRegistered = false;
            }
        }
    }

    // ---- the read timestamp ----------------------------------------------------------------------------------------

    /** Requires the monitor. */
    void statementBegins() {
        if (transaction.readCommitted()) {
            readTs = 0;
            ignoreRequested();
        }
    }

    /** Makes the timestamps that are on their way useless. Requires the monitor. */
    void ignoreRequested() {
        statementNumber++;
    }

    /** The read timestamp, or 0. */
    long current() {
        synchronized (transaction) {
            return readTs;
        }
    }

    /** The read timestamp, or -1 if the caller must {@link #request} one from the Placement Driver. */
    long tryReadTs() {
        long requestedBy;
        synchronized (transaction) {
            if (readTs != 0) {
                return readTs;
            }
            if (late != null) {
                return -1;
            }
            if (!transaction.readCommitted() && startTs != 0) {
                useReadTs(startTs);
                return readTs;
            }
            requestedBy = statementNumber;
        }
        // Not under the monitor: the call may run the Store's event loop on this thread.
        return transaction.client().open().tryRequest(fresh -> received(fresh, requestedBy));
    }

    CompletableFuture<Long> request() {
        LateStatement statement = late;
        if (statement != null) {
            return statement.confirm().thenApply(timestamp -> confirmed(statement, timestamp));
        }
        long ts = tryReadTs();
        if (ts > 0) {
            return CompletableFuture.completedFuture(ts);
        }
        long requestedBy;
        synchronized (transaction) {
            requestedBy = statementNumber;
        }
        return transaction.client().open().request(fresh -> received(fresh, requestedBy));
    }

    private long received(long fresh, long requestedBy) {
        synchronized (transaction) {
            if (requestedBy != statementNumber) {
                return fresh;
            }
            if (readTs == 0) {
                useReadTs(!transaction.readCommitted() && startTs != 0 ? startTs : fresh);
            }
            return readTs;
        }
    }

    private void useReadTs(long ts) {
        readTs = ts;
        firstReadTs = firstReadTs == 0 ? ts : firstReadTs;
        // The timestamp was requested after those reads, so it is above the versions that they returned.
        hasReadNewerVersions = false;
        highestReadTs = Math.max(highestReadTs, ts);
        if (startTs == 0) {
            start(ts, regions.nowNs());
        }
    }

    /** Notes a timestamp that the commit timestamp must exceed. */
    void noteReadTs(long ts) {
        synchronized (transaction) {
            highestReadTs = Math.max(highestReadTs, ts);
        }
    }

    /** Notes that the next reads may return versions newer than every timestamp that this transaction knows. */
    void noteNewestReads() {
        synchronized (transaction) {
            hasReadNewerVersions = true;
        }
    }

    /** Not for READ COMMITTED. Requires the monitor. */
    long snapshotTs() {
        return Math.max(startTs, readTs);
    }

    /** The read timestamp, or 0 for the start timestamp. Requires the monitor. */
    long readTsAfterStart() {
        return readTs > startTs ? readTs : 0;
    }

    /**
     * The timestamp above which a version from another transaction conflicts with a write of this statement; 0 for the start timestamp.
     * Requires the monitor.
     *
     * @param isUnlocked see {@link Transaction#skipsLock}
     */
    long writeTs(boolean isUnlocked) {
        if (isUnlocked && firstReadTs != 0) {
            return firstReadTs > startTs ? firstReadTs : 0;
        }
        return late != null ? LateTimestamps.PENDING : readTsAfterStart();
    }

    // ---- a deferred timestamp --------------------------------------------------------------------------------------

    /** See {@link Transaction#deferTimestamp}. */
    CompletableFuture<Void> defer(boolean readsEarly) {
        if (regions.placement().lateTimestampNode() == null
                || tryReadTs() > 0
                || Optimization.LATE_TIMESTAMPS.isOff()) {
            return CompletableFuture.completedFuture(null);
        }
        long requestedBy;
        synchronized (transaction) {
            if (!transaction.readCommitted()) {
                // The snapshot is the start, so it cannot be a spare timestamp.
                beginLate(false);
                return CompletableFuture.completedFuture(null);
            }
            requestedBy = statementNumber;
            Spare spare = startTs == 0 ? regions.placement().spares().take() : null;
            if (spare != null) {
                start(spare.timestamp(), spare.receivedNs());
            }
            if (startTs != 0) {
                beginLate(readsEarly);
                return CompletableFuture.completedFuture(null);
            }
        }
        return regions.placement().timestamp().thenAccept(fresh -> {
            synchronized (transaction) {
                if (requestedBy == statementNumber && startTs == 0 && !transaction.isOver()) {
                    start(fresh, regions.nowNs());
                    beginLate(readsEarly);
                }
            }
        });
    }

    private void beginLate(boolean readsEarly) {
        lateMark = buffer.mark();
        late = new LateStatement(regions, readsEarly, this::confirmed);
    }

    /** Null unless the statement runs before it has its timestamp. */
    LateStatement late() {
        return late;
    }

    /** Uses a late timestamp, unless its statement has ended or has received another one. Returns that of the statement. */
    long confirmed(LateStatement statement, long timestamp) {
        synchronized (transaction) {
            if (late == statement) {
                buffer.confirm(lateMark, timestamp);
                schemaVersions.confirm(timestamp);
                useReadTs(timestamp);
                late = null;
            }
            return readTs;
        }
    }

    /** Like {@link #confirmed}, but the timestamp serves only the conflicts of the writes. No read may use it. */
    boolean confirmedByLock(LateStatement statement, long lockTs) {
        synchronized (transaction) {
            if (late != statement) {
                return false;
            }
            buffer.confirm(lateMark, lockTs);
            late = null;
            return true;
        }
    }

    /** The leader has confirmed the statement with the commit. */
    void committed() {
        late = null;
    }

    void undoUnconfirmed() {
        synchronized (transaction) {
            if (late != null && !transaction.isOver()) {
                buffer.rollbackTo(lateMark);
                schemaVersions.removePending();
                late = null;
            }
        }
    }

    /** Requires the monitor. */
    void rolledBackTo(long mark) {
        lateMark = Math.min(lateMark, mark);
    }

    // ---- the commit ------------------------------------------------------------------------------------------------

    /** Obtains the timestamps that the commit needs from the Placement Driver, and returns the start timestamp. */
    CompletableFuture<Long> forCommit() {
        long known = startTs();
        LateStatement statement = late;
        if (statement != null) {
            return known != 0 && statement.fitsCommit(buffer)
                    ? CompletableFuture.completedFuture(known)
                    : request().thenApply(ts -> startTs());
        }
        CompletableFuture<Long> start = known != 0 ? CompletableFuture.completedFuture(known) : request();
        synchronized (transaction) {
            if (!hasReadNewerVersions) {
                return start;
            }
        }
        // A leader may have chosen the commit timestamp of a version that was read just above the last timestamp of
        // the Placement Driver. This new timestamp is at least as high, and the commit timestamp will be above it.
        return start.thenCompose(ts -> regions.placement().timestamp().thenApply(fresh -> {
            noteReadTs(fresh);
            return ts;
        }));
    }

    /** Requires the monitor, like the next method. */
    long startedNs() {
        return startTs == 0 ? regions.nowNs() : startedNs;
    }

    long highestReadTs() {
        return highestReadTs;
    }
}
