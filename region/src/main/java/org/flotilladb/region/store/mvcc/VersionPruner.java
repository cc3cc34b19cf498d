package org.flotilladb.region.store.mvcc;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.function.LongSupplier;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;

/**
 * Removes overwritten versions as soon as no transaction can read them, without a safe point and without a scan. This is
 * safe only in a Store that has all Regions, all locks and all clients in its own process, and no replica. What this class
 * leaves is removed by {@link VersionCollector}. The loop calls all methods except {@link #allowsRead}.
 */
public final class VersionPruner {
    /** So many new versions share the search for the oldest reader. */
    private static final int BATCH_VERSIONS = 32;

    /** A long transaction lets the queue grow to this size. */
    private static final int MAX_QUEUED = 1 << 14;

    private static final int MAX_LOCKS = 256;

    /** Limits the work for a key that has collected many versions during a long transaction. */
    private static final int MAX_VERSIONS_OF_KEY = 64;

    private static final byte[] FIRST_KEY = new byte[0];

    /** Receives the size of each removed version. */
    public interface Listener {
        void removed(long bytes, long keys);
    }

    private record Version(byte[] storedKey, boolean deletes, Listener listener) {}

    private final KvStore data;
    private final LongSupplier oldestReadTs;
    private final ArrayDeque<Version> versions = new ArrayDeque<>();
    private int addedSincePrune;

    /** Reads below this timestamp may miss a version. */
    private volatile long prunedTs;

    /** @param oldestReadTs no transaction reads below its result; 0 if that is unknown */
    public VersionPruner(KvStore data, LongSupplier oldestReadTs) {
        this.data = data;
        this.oldestReadTs = oldestReadTs;
    }

    /** Whether a storage snapshot that was taken before this call may be read at that timestamp. Any thread. */
    public boolean allowsRead(long readTs) {
        return readTs >= prunedTs;
    }

    /** Records a new version that may hide older ones. It must be visible before the next call of {@link #prune}. */
    public void add(byte[] storedKey, byte[] record, Listener listener) {
        if (!WriteRecord.isLock(record) && !WriteRecord.isDrop(record) && versions.size() < MAX_QUEUED) {
            versions.add(new Version(storedKey, WriteRecord.isDelete(record), listener));
        }
        addedSincePrune++;
    }

    /** Whether enough versions have arrived for a call of {@link #prune}. */
    public boolean isDue() {
        return addedSincePrune >= BATCH_VERSIONS;
    }

    /** Removes the versions that are hidden from all transactions. */
    public void prune() {
        addedSincePrune = 0;
        long oldestTs = versions.isEmpty() ? 0 : oldestReadTs.getAsLong();
        long[] locking = isHiding(versions.peek(), oldestTs) ? transactionsWithLocks() : null;
        if (locking == null) {
            return;
        }
        KvBatch batch = data.batch();
        long highestTs = prunedTs;
        try (KvCursor cursor = data.cursor(Family.WRITE, null, null)) {
            while (isHiding(versions.peek(), oldestTs)) {
                Version version = versions.poll();
                highestTs = Math.max(highestTs, MvccKeys.commitTs(version.storedKey));
                removeHidden(version, cursor, locking, batch);
            }
        }
        // Before the write: a reader checks it after it has taken its storage snapshot.
        prunedTs = highestTs;
        data.write(batch);
    }

    private static boolean isHiding(Version version, long oldestTs) {
        return version != null && MvccKeys.commitTs(version.storedKey) <= oldestTs;
    }

    /**
     * The start timestamps of the transactions that have stored locks, ascending; null if there are too many locks. The
     * versions of these transactions must stay, because they decide the outcome of the locks.
     */
    private long[] transactionsWithLocks() {
        long[] starts = new long[0];
        int count = 0;
        try (KvCursor locks = data.cursor(Family.LOCK, null, null)) {
            for (boolean more = locks.seek(FIRST_KEY); more; more = locks.next()) {
                if (count == MAX_LOCKS) {
                    return null;
                }
                starts = count < starts.length ? starts : Arrays.copyOf(starts, 2 * count + 4);
                starts[count++] = LockRecord.decode(locks.value()).startTs();
            }
        }
        Arrays.sort(starts, 0, count);
        return Arrays.copyOf(starts, count);
    }

    private static void removeHidden(Version version, KvCursor cursor, long[] locking, KvBatch batch) {
        byte[] key = version.storedKey;
        if (!cursor.seek(key) || !Arrays.equals(cursor.key(), key)) {
            return;
        }
        byte[] record = cursor.value();
        int prefixLength = key.length - MvccKeys.SUFFIX_BYTES;
        boolean allRemoved = true;
        for (int seen = 0; cursor.next() && MvccKeys.sameKey(key, prefixLength, cursor.key()); seen++) {
            if (seen == MAX_VERSIONS_OF_KEY) {
                return;
            }
            allRemoved &= remove(cursor.key(), cursor.value(), locking, version.listener, batch);
            if (!version.deletes && !WriteRecord.isLock(cursor.value())) {
                // The versions before this one were handled when it was new.
                return;
            }
        }
        // Otherwise an older version would become visible again.
        if (version.deletes && allRemoved) {
            remove(key, record, locking, version.listener, batch);
        }
    }

    private static boolean remove(byte[] key, byte[] record, long[] locking, Listener listener, KvBatch batch) {
        long startTs = WriteRecord.startTs(record);
        if (WriteRecord.isDrop(record) || WriteRecord.isLarge(record) || Arrays.binarySearch(locking, startTs) >= 0) {
            return false;
        }
        batch.delete(Family.WRITE, key);
        listener.removed(key.length + record.length, 1);
        return true;
    }
}
