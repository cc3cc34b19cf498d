package org.flotilladb.region.store.txn;

import java.util.Arrays;
import org.flotilladb.proto.ChangesRequest;
import org.flotilladb.proto.ChangesResponse;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.proto.ReadRange;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.mvcc.ChangePage;
import org.flotilladb.region.store.mvcc.LockRecord;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.region.store.mvcc.MvccReader;

/**
 * One execution of a request for changes. It is a read at the end of its interval, so no commit enters the interval later. See
 * docs/internals/history.md. Used by the loop alone, on a leader that serves.
 */
final class ChangeReads {
    private final RegionTransactions txn;
    private final StoreResources store;
    private final PendingCommand command;
    private final ChangesRequest request;
    private final long[] bypass;
    private int locksLeft;

    /** The lock that blocks the read, or null. */
    private LockInfo blocking;

    /** The key before which the page must end, because there are too many locks; or null. */
    private byte[] locksEnd;

    ChangeReads(RegionTransactions txn, StoreResources store, PendingCommand command) {
        this.txn = txn;
        this.store = store;
        this.command = command;
        this.request = command.request.getChanges();
        this.bypass = command.bypass();
        this.locksLeft = ChangePage.maxSteps(request);
    }

    /** Returns null if the command waits. */
    ChangesResponse.Builder run() {
        if (!store.failPoints().hit("changes-max-ts-not-raised")) {
            txn.raiseMaxTs(request.getReadTs());
        }
        txn.reader().recentVersions().want(request.getReadTs());
        for (ReadRange range : request.getRangesList()) {
            byte[] hiding = txn.latches.firstHiding(
                    range.getStart().toByteArray(), range.getEnd().toByteArray(), request.getReadTs());
            if (hiding != null && !store.failPoints().hit("changes-latches-unseen")) {
                txn.waitQueue.park(command, hiding, Long.MAX_VALUE);
                return null;
            }
        }
        ChangesResponse.Builder page =
                request.getAfterTs() < request.getReadTs() ? read() : ChangesResponse.newBuilder();
        if (blocking != null && txn.latches.holds(blocking.getKey().toByteArray())) {
            txn.waitQueue.park(command, blocking.getKey().toByteArray(), Long.MAX_VALUE);
            return null;
        }
        return blocking == null ? page : ChangesResponse.newBuilder().setLocked(blocking);
    }

    private ChangesResponse.Builder read() {
        ChangePage page = new ChangePage(store.data(), txn.reader().recentVersions(), request);
        long firstKeyTs = request.getResumeTs() == 0 ? request.getReadTs() : request.getResumeTs();
        for (ReadRange range : request.getRangesList()) {
            byte[] start = range.getStart().toByteArray();
            byte[] end = range.getEnd().toByteArray();
            txn.reader().visitLocks(MvccKeys.prefix(start), MvccKeys.upperBound(end), lock -> passes(lock, start));
            if (blocking != null || !page.add(start, firstKeyTs, locksEnd == null ? end : locksEnd)) {
                break;
            }
            if (locksEnd != null) {
                page.endBefore(locksEnd, 0);
                break;
            }
            firstKeyTs = request.getReadTs();
        }
        return page.response();
    }

    private boolean passes(Pair stored, byte[] start) {
        if (!MvccKeys.isExclusiveLock(stored.key()) || store.failPoints().hit("changes-locks-unseen")) {
            return true;
        }
        byte[] key = MvccKeys.userKey(stored.key());
        LockRecord lock = LockRecord.decode(stored.value());
        if (MvccReader.blocks(lock, request.getReadTs(), bypass)) {
            blocking = lock.info(key);
        } else if (locksLeft-- <= 0 && !Arrays.equals(key, start)) {
            locksEnd = key;
        }
        return blocking == null && locksEnd == null;
    }
}
