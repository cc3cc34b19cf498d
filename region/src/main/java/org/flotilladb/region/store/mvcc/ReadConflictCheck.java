package org.flotilladb.region.store.mvcc;

import java.util.Arrays;
import java.util.NavigableSet;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore.Family;

/**
 * Validates the reads of a transaction: whether a range has the same content at the commit timestamp as at the start
 * timestamp. This fails if another transaction has a version between the two timestamps, or a lock with which it may
 * still commit there. Locks that change no value, and the writes of the transaction itself, are ignored.
 */
public final class ReadConflictCheck {
    private static final int FEW_KEYS = 16;

    private final KvReader reader;
    private final long startTs;
    private final long commitTs;
    private final long[] bypass;
    private int locksLeft;
    private int versionsLeft;

    /** Or null. */
    private RecentVersions recent;

    /**
     * The result. Without a lock and a conflict, the content is unchanged up to the resume key.
     *
     * @param locked a lock of a transaction that may commit at or below the timestamp, or null
     * @param conflictKey a key with a newer version, or null
     * @param resumeKey where the next call must continue, or null if the whole range was checked
     */
    public record Finding(LockInfo locked, byte[] conflictKey, long conflictTs, byte[] resumeKey) {
        public static final Finding SAME = new Finding(null, null, 0, null);
    }

    /**
     * @param bypass start timestamps, ascending, of transactions that will commit above {@code commitTs}
     * @param maxSteps the maximum number of locks, and of versions, that all calls together examine
     */
    public ReadConflictCheck(KvReader reader, long startTs, long commitTs, long[] bypass, int maxSteps) {
        this.reader = reader;
        this.startTs = startTs;
        this.commitTs = commitTs;
        this.bypass = bypass;
        this.locksLeft = maxSteps;
        this.versionsLeft = maxSteps;
    }

    /** Lets long ranges be checked by the recent versions of the same data. Then only the loop may use this object. */
    public ReadConflictCheck using(RecentVersions versions) {
        recent = versions;
        return this;
    }

    /**
     * Checks {@code [start, end)}. If {@code end} is empty, there is no upper bound.
     *
     * @param readTs when the range was read, if that was after the start of the transaction
     */
    public Finding look(byte[] start, byte[] end, long readTs) {
        byte[] lower = MvccKeys.lowerBound(start);
        byte[] upper = MvccKeys.upperBound(end);
        byte[] locksEnd = null;
        try (KvCursor locks = reader.cursor(Family.LOCK, lower, upper)) {
            for (boolean more = locks.seek(lower); more; more = locks.next()) {
                if (locksLeft-- <= 0) {
                    locksEnd = MvccKeys.userKey(locks.key());
                    break;
                }
                LockRecord lock = LockRecord.decode(locks.value());
                if (blocks(lock)) {
                    return new Finding(lock.info(MvccKeys.userKey(locks.key())), null, 0, null);
                }
            }
        }
        Finding versions =
                versions(lower, locksEnd == null ? upper : MvccKeys.prefix(locksEnd), Math.max(startTs, readTs));
        boolean toTheEnd = versions.conflictKey == null && versions.resumeKey == null;
        return toTheEnd && locksEnd != null ? new Finding(null, null, 0, locksEnd) : versions;
    }

    private boolean blocks(LockRecord lock) {
        return lock.startTs() != startTs && MvccReader.blocks(lock, commitTs, bypass);
    }

    private Finding versions(byte[] lower, byte[] upper, long readTs) {
        try (KvCursor writes = reader.cursor(Family.WRITE, lower, upper)) {
            // One seek may pass millions of the markers that garbage collection has left in the data store.
            NavigableSet<byte[]> changed = recent != null && recent.coversWithFew(readTs, commitTs)
                    ? recent.keys(lower, upper, readTs, commitTs, Math.max(0, versionsLeft) + 1)
                    : null;
            boolean more = changed == null ? writes.seek(lower) : !changed.isEmpty() && writes.seek(changed.first());
            for (int keys = 1; more; keys++) {
                byte[] at = writes.key();
                if (versionsLeft-- <= 0) {
                    return new Finding(null, null, 0, MvccKeys.userKey(at));
                }
                int prefixLength = MvccKeys.prefixLength(at);
                long conflictTs = MvccKeys.commitTs(at) > readTs ? newerVersion(writes, at, prefixLength, readTs) : 0;
                if (conflictTs != 0) {
                    return new Finding(null, MvccKeys.userKey(at), conflictTs, null);
                }
                byte[] next = MvccKeys.prefixEnd(Arrays.copyOf(at, prefixLength));
                if (keys == FEW_KEYS && changed == null && recent != null) {
                    // The poll of a queue has read a range with all deleted rows of the history.
                    recent.want(commitTs);
                    changed = recent.covers(readTs)
                            ? recent.keys(next, upper, readTs, commitTs, Math.max(0, versionsLeft) + 1)
                            : null;
                }
                next = changed == null ? next : changed.ceiling(next);
                more = next != null && writes.seek(next);
            }
        }
        return Finding.SAME;
    }

    /** The commit timestamp of another transaction's version of the key in {@code (startTs, commitTs]}, or 0. */
    private long newerVersion(KvCursor writes, byte[] at, int prefixLength, long readTs) {
        for (boolean more = true; more && MvccKeys.sameKey(at, prefixLength, writes.key()); more = writes.next()) {
            long ts = MvccKeys.commitTs(writes.key());
            if (ts <= readTs) {
                return 0;
            }
            versionsLeft--;
            byte[] record = writes.value();
            if (WriteRecord.isLock(record)) {
                if (WriteRecord.changedTs(record, ts) <= readTs) {
                    return 0;
                }
            } else if (ts <= commitTs && WriteRecord.startTs(record) != startTs) {
                return ts;
            }
        }
        return 0;
    }
}
