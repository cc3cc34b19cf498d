package org.flotilladb.region.store.txn;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.proto.Region;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.region.store.mvcc.MvccReader;
import org.flotilladb.region.store.mvcc.WriteRecord;

/**
 * Caches what the newest state of a Region contains: the newest versions of some keys, which keys have
 * locks, and how recently transactions were rolled back. Most checks of a commit need no access to the data store.
 *
 * <p>A cache is valid for one term and one range. It ends when an entry changes more than single rows. The loop calls
 * the methods of {@link KvReader}. Any thread may call {@link #get(byte[], long)} and {@link #prefetch}.
 */
public final class RegionReadCache implements KvReader {
    /**
     * The time between a change of locks and the next scan. An earlier scan would have to skip the deletion markers of
     * the locks.
     */
    private static final long LOCKS_QUIET_NS = 1_000_000_000L;

    /** If the keys exist, the lookup for their run is an additional one. */
    private static final int MIN_RUN_KEYS = 16;

    private final KvStore data;
    private final VersionCache versions;
    private final Clock clock;
    private final FailPoints failPoints;
    private final byte[] lower;
    private final byte[] upper;
    /**
     * Identifies this cache in the entries of {@link VersionCache}. An entry may stay there long after the cache has ended,
     * and must not keep it on the heap.
     */
    private final Object owner = new Object();
    /** Applied versions that are not visible yet. */
    private final List<Pair> applied = new ArrayList<>();
    /** No transaction that started after this timestamp was rolled back before the cache was created. */
    private long rolledBackBefore;
    /** The highest start timestamp of a transaction that was rolled back since. */
    private long rolledBackSince;
    /** Increases when a lock is applied, and again when it is visible. */
    private final AtomicLong lockChanges = new AtomicLong();
    /**
     * The value of {@link #lockChanges} when the last scan found no lock. While lockChanges has this value, the Region
     * has no locks.
     */
    private volatile long unlockedAt = -1;
    /** The next scan for locks may start at this time. */
    private volatile long nextLockScanNs;

    private boolean locksApplied;

    /** Null until a lock is applied, and while the Region has too many locks. */
    private volatile LockedKeys lockedKeys;

    /** The loop may list the locks again at this time. */
    private long nextLockListNs;

    /**
     * @param rolledBackUpTo a timestamp allocated after all rows from other Regions were here; {@link Long#MAX_VALUE}
     *     until one is known
     */
    public RegionReadCache(
            KvStore data,
            VersionCache versions,
            Clock clock,
            FailPoints failPoints,
            Region region,
            long rolledBackUpTo) {
        this.data = data;
        this.versions = versions;
        this.clock = clock;
        this.failPoints = failPoints;
        this.lower = MvccKeys.lowerBound(region.getStart().toByteArray());
        this.upper = MvccKeys.upperBound(region.getEnd().toByteArray());
        this.rolledBackBefore = rolledBackUpTo;
        this.nextLockScanNs = clock.nanoTime();
        this.nextLockListNs = nextLockScanNs;
    }

    // ---- changes ---------------------------------------------------------------------------------------------------

    /**
     * Records the effect of an applied write that is not visible yet.
     *
     * @param value null for a deletion
     */
    public void apply(KvStore.Family family, byte[] key, byte[] value) {
        if (family == KvStore.Family.WRITE) {
            // A deleted version is older than another one, or marks a deleted row. Reads return the same without it.
            if (value != null && !failPoints.hit("known-version-kept")) {
                versions.changing(key, key.length - MvccKeys.SUFFIX_BYTES);
                applied.add(new Pair(key, value));
            }
        } else if (family == KvStore.Family.ROLLBACK) {
            rolledBackSince = Math.max(rolledBackSince, MvccKeys.suffixTs(key));
        } else if (family == KvStore.Family.LOCK && !failPoints.hit("known-free-of-locks")) {
            applyLock(key, value != null);
        }
    }

    private void applyLock(byte[] key, boolean exists) {
        lockChanges.incrementAndGet();
        locksApplied = true;
        LockedKeys known = lockedKeys;
        if (known != null && !exists) {
            known.release(key);
        } else if (known != null && !known.add(key)) {
            lockedKeys = null;
        }
    }

    /** Whether the key of this version is known to have no other version. */
    public boolean isNew(byte[] storedKey) {
        int prefixLength = storedKey.length - MvccKeys.SUFFIX_BYTES;
        VersionCache.Entry entry = versions.at(storedKey, prefixLength);
        return VersionCache.tells(entry, owner, storedKey, prefixLength) && entry.newest == null;
    }

    /** Sets a timestamp that was allocated after this cache was created. */
    public void setRolledBackBefore(long timestamp) {
        rolledBackBefore = timestamp;
    }

    /** Updates the cache when all applied writes are visible. Their latches are still held. */
    public void visible() {
        for (Pair version : applied) {
            // A transaction may release a shared lock after a transaction with a later commit timestamp did. Then the
            // last version is not the newest.
            versions.changed(
                    WriteRecord.isLock(version.value()) ? null : owner,
                    version.key().length - MvccKeys.SUFFIX_BYTES,
                    version);
        }
        applied.clear();
        if (locksApplied) {
            locksApplied = false;
            lockChanges.incrementAndGet();
            locksVisible(clock.nanoTime());
        }
    }

    private void locksVisible(long nowNs) {
        nextLockScanNs = nowNs + LOCKS_QUIET_NS;
        LockedKeys known = lockedKeys;
        if (known != null) {
            known.visible();
        } else if (nowNs - nextLockListNs >= 0) {
            nextLockListNs = nowNs + LOCKS_QUIET_NS;
            lockedKeys = listLocks();
        }
    }

    private LockedKeys listLocks() {
        try {
            return LockedKeys.read(data, lower, upper);
        } catch (StorageException e) {
            // A command that needs the same locks reads them again, and handles the error.
            return null;
        }
    }

    // ---- reads of the loop -----------------------------------------------------------------------------------------

    @Override
    public byte[] get(KvStore.Family family, byte[] key) {
        boolean known = family == KvStore.Family.ROLLBACK
                ? MvccKeys.suffixTs(key) > Math.max(rolledBackBefore, rolledBackSince)
                : family == KvStore.Family.LOCK && hasNoLocks(key, Arrays.copyOf(key, key.length + 1));
        return known ? null : data.get(family, key);
    }

    @Override
    public Pair first(KvStore.Family family, byte[] key, byte[] end) {
        if (family == KvStore.Family.LOCK && hasNoLocks(key, end)) {
            return null;
        }
        if (family == KvStore.Family.WRITE && MvccKeys.prefixLength(key) == key.length) {
            return newest(key, end);
        }
        return data.first(family, key, end);
    }

    private Pair newest(byte[] prefix, byte[] end) {
        VersionCache.Entry entry = versions.at(prefix, prefix.length);
        if (VersionCache.tells(entry, owner, prefix, prefix.length)) {
            return entry.newest;
        }
        Pair newest = data.first(KvStore.Family.WRITE, prefix, end);
        versions.found(entry, owner, prefix, prefix.length, newest);
        return newest;
    }

    /**
     * Learns with one lookup that a run of adjacent keys has no versions, as in a bulk insert. The keys of a run differ
     * only in their last byte, so the lookup cannot pass many deletion markers of other keys.
     *
     * @param keys in ascending order
     * @return the positions of the keys that were found to be new. The cache may already have displaced some of them */
    public BitSet prefetchNewKeys(List<LatchedKey> keys) {
        BitSet areNew = new BitSet(0);
        for (int from = 0, to = 0; from + MIN_RUN_KEYS <= keys.size(); from = to) {
            byte[] first = keys.get(from).key();
            do {
                to++;
            } while (to < keys.size() && areAdjacent(first, keys.get(to).key()));
            if (to - from >= MIN_RUN_KEYS && prefetchRun(keys.subList(from, to))) {
                areNew.set(from, to);
            }
        }
        return areNew;
    }

    private static boolean areAdjacent(byte[] one, byte[] other) {
        return one.length == other.length && Arrays.mismatch(one, other) == one.length - 1;
    }

    private boolean prefetchRun(List<LatchedKey> run) {
        byte[] end = MvccKeys.prefixEnd(MvccKeys.prefix(run.get(run.size() - 1).key()));
        if (data.first(KvStore.Family.WRITE, MvccKeys.prefix(run.get(0).key()), end) != null) {
            return false;
        }
        // Only the loop writes versions, so the result still holds.
        for (LatchedKey each : run) {
            byte[] prefix = MvccKeys.prefix(each.key());
            versions.found(versions.at(prefix, prefix.length), owner, prefix, prefix.length, null);
        }
        return true;
    }

    @Override
    public KvCursor cursor(KvStore.Family family, byte[] from, byte[] end) {
        return data.cursor(family, from, end);
    }

    /** Whether {@code [from, end)} is known to have no locks. Any thread. */
    private boolean hasNoLocks(byte[] from, byte[] end) {
        LockedKeys known = lockedKeys;
        return known != null ? !known.anyIn(from, end) : hasNoLocks();
    }

    /** Whether the Region has no locks of any kind. Any thread. */
    private boolean hasNoLocks() {
        long now = lockChanges.get();
        if (unlockedAt == now) {
            return true;
        }
        long nowNs = clock.nanoTime();
        if (nowNs - nextLockScanNs < 0) {
            return false;
        }
        nextLockScanNs = nowNs + LOCKS_QUIET_NS;
        if (data.first(KvStore.Family.LOCK, lower, upper) == null) {
            unlockedAt = now;
        }
        return unlockedAt == lockChanges.get();
    }

    // ---- reads on any thread ---------------------------------------------------------------------------------------

    /**
     * Returns the value of a key at a timestamp, or null if the read needs a storage snapshot. The caller has raised
     * {@code max_ts} and then checked the latches. Therefore every commit at or below the timestamp is visible, or has
     * a lock in the Region.
     */
    public Read get(byte[] key, long readTs) {
        byte[] prefix = MvccKeys.prefix(key);
        byte[] end = MvccKeys.prefixEnd(prefix);
        // This check comes first: the transaction of a later lock commits above the timestamp.
        if (!hasNoLocks(prefix, end)) {
            return null;
        }
        Pair newest = newest(prefix, end);
        if (newest == null) {
            return Read.ABSENT;
        }
        byte[] record = newest.value();
        if (MvccKeys.commitTs(newest.key()) > readTs || WriteRecord.isLock(record) || WriteRecord.isLarge(record)) {
            return null;
        }
        return WriteRecord.isDelete(record) ? Read.ABSENT : new Read(WriteRecord.value(record), null);
    }

    /** Looks up the newest version of a key before the loop needs it. */
    public void prefetch(byte[] key) {
        byte[] prefix = MvccKeys.prefix(key);
        newest(prefix, MvccKeys.prefixEnd(prefix));
    }

    /** Like {@link MvccReader#get}, for the loop. */
    public Read get(byte[] key, long readTs, long[] bypass) {
        Read read = get(key, readTs);
        return read == null ? MvccReader.get(data, key, readTs, bypass) : read;
    }
}
