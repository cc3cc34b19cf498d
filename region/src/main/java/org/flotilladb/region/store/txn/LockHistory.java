package org.flotilladb.region.store.txn;

import java.util.Arrays;
import java.util.TreeMap;
import org.flotilladb.proto.LockGrant;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.store.mvcc.MvccKeys;

/**
 * The keys that a new leader has locked in the first seconds of its term. With it, a transaction whose lock ended with the
 * previous leader learns whether another one has had the lock since. Used by the loop alone.
 */
final class LockHistory {
    private static final long KEPT_NS = 20_000_000_000L;
    private static final int MAX_BYTES = 1 << 20;
    private static final int KEY_OVERHEAD_BYTES = 80;
    private static final long SEVERAL = 0;

    /** The start of the transaction that has had each key. Null if the history is incomplete. */
    private TreeMap<byte[], Long> lockedBy;

    private LockGrant previousLeader;
    private long firstTs;
    private long untilNs;
    private long sizeBytes;

    /** @param freshTs below the commit timestamps of this term */
    void begin(LockGrant previous, long freshTs, long nowNs) {
        lockedBy = previous.getTerm() > 0 ? new TreeMap<>(Arrays::compareUnsigned) : null;
        previousLeader = previous;
        firstTs = freshTs;
        untilNs = nowNs + KEPT_NS;
        sizeBytes = 0;
    }

    void end() {
        lockedBy = null;
    }

    void locked(byte[] key, long startTs, long nowNs) {
        if (lockedBy == null) {
            return;
        }
        int known = lockedBy.size();
        lockedBy.merge(key, startTs, (one, other) -> one.equals(other) ? startTs : SEVERAL);
        sizeBytes += lockedBy.size() > known ? key.length + KEY_OVERHEAD_BYTES : 0;
        if (sizeBytes > MAX_BYTES || nowNs - untilNs > 0) {
            end();
        }
    }

    /**
     * Whether it is certain that no other transaction has locked or written the key since the grant.
     *
     * @param newest the newest version of the key, or null
     */
    boolean isUntouched(byte[] key, long startTs, LockGrant grant, Pair newest) {
        return lockedBy != null
                && grant.equals(previousLeader)
                && lockedBy.getOrDefault(key, startTs) == startTs
                && (newest == null || MvccKeys.commitTs(newest.key()) <= firstTs);
    }
}
